/** What a connection is once it is open: a user in a vhost, with channels. */

import type { FlowGate, LimitSlot, Principal, PublishMeter, RouteCache } from '@warren/broker'
import {
  AmqpError,
  CHANNEL_OPEN,
  encodeMethodFrame,
  expectedChannelOpen,
  expectedMethodFrame,
  FRAME_METHOD,
  type FrameScanner,
  type Method,
  ReplyCode,
  readMethodId,
  undecodableMethod,
} from '@warren/codec'
import type { Timer, UserName, VhostName } from '@warren/kernel'
import type { Outbox, Reading } from '@warren/session'
import type { BrokerContext } from '../broker-context.ts'
import { Channel } from '../channel/channel.ts'
import type { ChannelHost } from '../channel/channel-scope.ts'
import { channelLimitReached } from '../errors/limit-errors.ts'
import { Channels } from './channels.ts'
import { AlarmBlock } from './flow/alarm-block.ts'
import type { FrameIntake } from './frame-intake.ts'
import type { Handshake } from './handshake/handshake.ts'

/** Buffers of assembled messages that a connection keeps between messages, all its channels together. */
const KEPT_BYTES_MAX = 4_194_304

export interface SessionOptions {
  readonly broker: BrokerContext
  readonly serial: number
  readonly name: string
  readonly ownerId: string
  readonly handshake: Handshake
  readonly frameBytesMax: number
  readonly outbox: Outbox
  readonly reading: Reading
  readonly intake: FrameIntake
  /** Decides what an error of a channel's method ends. */
  readonly raise: (error: unknown, channelNumber: number) => void
}

export class OpenConnection implements ChannelHost {
  readonly serial: number
  readonly name: string
  readonly ownerId: string
  readonly user: UserName
  readonly principal: Principal
  readonly vhost: VhostName
  readonly frameBytesMax: number
  readonly outbox: Outbox
  readonly routes: RouteCache
  readonly takesConsumerCancel: boolean
  readonly channels: Channels
  readonly #broker: BrokerContext
  readonly #handshake: Handshake
  readonly #reading: Reading
  readonly #intake: FrameIntake
  readonly #block: AlarmBlock
  readonly #raise: (error: unknown, channelNumber: number) => void
  #ownsQueues = false
  #hasEnded = false
  /** Ends the wait of `finish`. */
  #finishing: Timer | undefined = undefined
  #heldBytes = 0
  /** What counts its publishes, as of that generation of the limits. */
  #meters: readonly PublishMeter[] = []
  #metersOf = 0

  constructor(options: SessionOptions) {
    const { broker, handshake } = options
    this.serial = options.serial
    this.name = options.name
    this.ownerId = options.ownerId
    this.user = handshake.user
    this.principal = handshake.principal
    this.vhost = handshake.vhost
    this.frameBytesMax = options.frameBytesMax
    this.outbox = options.outbox
    this.routes = broker.routesOf(handshake.vhost, handshake.principal)
    this.takesConsumerCancel = handshake.isCapable('consumer_cancel_notify')
    this.#broker = broker
    this.channels = new Channels(broker, handshake)
    this.#handshake = handshake
    this.#reading = options.reading
    this.#intake = options.intake
    this.#raise = options.raise
    const isTold = handshake.isCapable('connection.blocked')
    this.#block = new AlarmBlock({
      alarms: broker.alarms,
      clock: broker.clock,
      reading: options.reading,
      intake: options.intake,
      tell: (method) => {
        if (isTold) this.write(0, method)
      },
    })
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  get isBlocked(): boolean {
    return this.#block.isBlocked
  }

  get blockFacts(): AlarmBlock['facts'] {
    return this.#block.facts
  }

  /** A frame of a channel. Throws what ends the channel or the connection. */
  receive(scanner: FrameScanner): void {
    const channel = this.channels.get(scanner.channel)
    if (channel === undefined) this.#openChannel(scanner)
    else channel.receive(scanner)
  }

  /** All alarms have ended. */
  alarmsEnded(): void {
    this.#block.alarmsEnded()
  }

  /** Room in the outbox again. */
  drained(): void {
    for (const channel of this.channels.all()) channel.creditReturned()
  }

  /**
   * The client says no more: lets the channels carry out what they have received, for `closeTimeoutMs` at most. `done` is
   * called once, unless `end` is called before.
   */
  finish(done: () => void): void {
    let waitingFor = 1
    const finished = (): void => {
      waitingFor -= 1
      if (waitingFor > 0 || this.#hasEnded) return
      this.#finishing?.cancel()
      done()
    }
    for (const channel of Array.from(this.channels.all())) {
      waitingFor += 1
      channel.whenIdle(finished)
    }
    if (waitingFor > 1) this.#finishing = this.#broker.timers.after(this.#broker.config.closeTimeoutMs, done)
    finished()
  }

  /** Ends all channels; `done` when their queues know and the connection's own queues are gone. */
  end(done: () => void): void {
    this.#hasEnded = true
    this.#handshake.leave()
    this.#block.end()
    this.#finishing?.cancel()
    let waitingFor = 2
    const settled = (): void => {
      waitingFor -= 1
      if (waitingFor === 0) done()
    }
    this.channels.terminate(settled)
    if (!this.#ownsQueues) {
      settled()
      return
    }
    this.#ownsQueues = false
    this.#broker.releaseOwner(this.ownerId, settled)
  }

  write(channelNumber: number, method: Method): void {
    const { writer } = this.#broker
    writer.reset()
    encodeMethodFrame(method, channelNumber, writer)
    this.outbox.append(writer.view())
  }

  guard(channelNumber: number, action: () => void): void {
    try {
      action()
    } catch (error) {
      this.#raise(error, channelNumber)
    }
  }

  holdsPublishes(): boolean {
    return this.#block.holds()
  }

  whenAlarmsEnd(action: () => void): void {
    this.#block.wait(action)
  }

  meterPublish(bodyBytes: number): void {
    const { meters } = this.#broker
    if (this.#metersOf !== meters.generation) {
      this.#metersOf = meters.generation
      this.#meters = meters.of(this.vhost, this.user)
    }
    for (let i = 0; i < this.#meters.length; i += 1) {
      const gate = this.#meters[i]?.take(bodyBytes)
      if (gate !== undefined) this.waitAtGate(gate)
    }
  }

  waitAtGate(gate: FlowGate): void {
    this.#reading.waitAtGate(gate)
  }

  holdReading(isHeld: boolean): void {
    if (isHeld) this.#reading.hold()
    else this.#reading.release()
  }

  holdBytes(change: number): void {
    this.#heldBytes += change
    const bytesMax = this.#broker.config.unfinishedBytesMax
    if (change <= 0 || this.#heldBytes <= bytesMax) return
    throw new AmqpError(
      ReplyCode.resourceError,
      `unfinished messages of a connection take more than ${bytesMax} octets`,
    )
  }

  get mayKeepBytes(): boolean {
    return this.#heldBytes <= KEPT_BYTES_MAX
  }

  ownsQueue(): void {
    this.#ownsQueues = true
  }

  channelGone(channelNumber: number): void {
    this.channels.remove(channelNumber)
  }

  #openChannel(scanner: FrameScanner): void {
    const { buffer, payloadStart, payloadEnd, channel: number } = scanner
    const id = scanner.type === FRAME_METHOD ? readMethodId(buffer, payloadStart, payloadEnd) : 0
    if (scanner.type === FRAME_METHOD && id === 0) {
      throw undecodableMethod({ kind: 'truncated' }, buffer, payloadStart, payloadEnd)
    }
    this.channels.checkLimit()
    if (scanner.type !== FRAME_METHOD) throw expectedMethodFrame()
    if (id !== CHANNEL_OPEN) throw expectedChannelOpen().withMethod(id >>> 16, id & 0xffff)
    const stay = this.channels.arrive()
    if (stay.enterFreely()) this.#addChannel(number, stay)
    else this.#askForChannel(number, stay)
  }

  /** The user may have so many in the whole cluster: what follows waits for the answer. */
  #askForChannel(number: number, stay: LimitSlot): void {
    this.#intake.hold()
    this.#reading.hold()
    stay.enter((full) => {
      if (this.#hasEnded) {
        stay.leave()
        return
      }
      this.#reading.release()
      this.guard(0, () => {
        if (full !== undefined) throw channelLimitReached(full, this.user)
        this.#addChannel(number, stay)
      })
      this.#intake.resume()
    })
  }

  #addChannel(number: number, stay: LimitSlot): void {
    this.channels.add(new Channel(this.#broker, this, number), stay)
    this.write(number, { kind: 'channel.open-ok' })
  }
}

/** The channels of an open connection by number. */
import {
  AmqpError,
  CHANNEL_OPEN,
  expectedChannelOpen,
  expectedMethodFrame,
  FRAME_METHOD,
  type FrameScanner,
  ReplyCode,
  readMethodId,
  undecodableMethod,
} from '@warren/codec'
import { whenAll } from '@warren/session'
import { Channel, type ChannelHost } from '../channel/channel.ts'

export class Channels {
  readonly host: ChannelHost
  readonly #channelMax: number
  readonly #byNumber = new Map<number, Channel>()
  /** The channel of the previous frame, which most frames share. */
  #last: Channel | undefined = undefined
  #isTerminated = false

  constructor(connection: Omit<ChannelHost, 'receive' | 'remove' | 'reopen'>, channelMax: number) {
    this.host = {
      ...connection,
      receive: (scanner) => this.receive(scanner),
      remove: (number) => this.#remove(number),
      reopen: (number) => this.#admit(number),
    }
    this.#channelMax = channelMax
  }

  get(number: number): Channel | undefined {
    const last = this.#last
    if (last !== undefined && last.number === number) return last
    const channel = this.#byNumber.get(number)
    if (channel !== undefined) this.#last = channel
    return channel
  }

  /** Processes a frame for a channel other than 0. Throws the error that closes the channel or the connection. */
  receive(scanner: FrameScanner): void {
    const channel = this.get(scanner.channel)
    if (channel === undefined) this.#open(scanner)
    else channel.receive(scanner)
  }

  outputDrained(): void {
    for (const channel of this.#byNumber.values()) channel.outputDrained()
  }

  /** Waits until the channels have processed their frames. `terminate` cancels `done`. */
  finish(done: () => void): void {
    const finished = (): void => {
      if (!this.#isTerminated) done()
    }
    whenAll(Array.from(this.#byNumber.values()), (channel, idle) => channel.whenIdle(idle), finished)
  }

  /** Called when the connection closes. The caller closes the session, which aborts its channels together. */
  terminate(): void {
    this.#isTerminated = true
    for (const channel of this.#byNumber.values()) channel.terminate()
    this.#byNumber.clear()
    this.#last = undefined
  }

  #remove(number: number): void {
    this.#byNumber.delete(number)
    if (this.#last?.number === number) this.#last = undefined
  }

  #open(scanner: FrameScanner): void {
    const { buffer, payloadStart, payloadEnd, channel: number } = scanner
    const id = scanner.type === FRAME_METHOD ? readMethodId(buffer, payloadStart, payloadEnd) : 0
    if (scanner.type === FRAME_METHOD && id === 0) {
      throw undecodableMethod({ kind: 'truncated' }, buffer, payloadStart, payloadEnd)
    }
    // As in RabbitMQ, channel_max limits the count and not the channel number.
    const { size } = this.#byNumber
    if (this.#channelMax > 0 && size >= this.#channelMax) {
      const text = `number of channels opened (${size}) has reached the negotiated channel_max (${this.#channelMax})`
      throw new AmqpError(ReplyCode.notAllowed, text)
    }
    if (scanner.type !== FRAME_METHOD) throw expectedMethodFrame()
    if (id !== CHANNEL_OPEN) throw expectedChannelOpen().withMethod(id >>> 16, id & 0xffff)
    this.#admit(number)
  }

  #admit(number: number): void {
    this.host.session.admitChannel((create) => {
      this.#byNumber.set(number, new Channel(this.host, number, create))
      this.host.write(number, { kind: 'channel.open-ok' })
    })
  }
}

/** The channels of one connection by number. */
import type { LimitSlot } from '@warren/broker'
import { AmqpError, ReplyCode } from '@warren/codec'
import type { BrokerContext } from '../broker-context.ts'
import type { Channel } from '../channel/channel.ts'
import { releaseConsumers } from '../channel/delivering/release-consumers.ts'
import { nodeChannelLimitReached } from '../errors/limit-errors.ts'
import type { Handshake } from './handshake/handshake.ts'

type ChannelDependencies = Pick<
  BrokerContext,
  'config' | 'counters' | 'connectionLimiter' | 'events' | 'metadata' | 'nodeId'
>

export class Channels {
  readonly #byNumber = new Map<number, Channel>()
  readonly #stays = new Map<number, LimitSlot>()
  readonly #broker: ChannelDependencies
  readonly #handshake: Pick<Handshake, 'tuning' | 'user'>
  /** The one of the last frame: most frames follow one of the same channel. */
  #last: Channel | undefined = undefined

  constructor(broker: ChannelDependencies, handshake: Pick<Handshake, 'tuning' | 'user'>) {
    this.#broker = broker
    this.#handshake = handshake
  }

  get count(): number {
    return this.#byNumber.size
  }

  get(number: number): Channel | undefined {
    const last = this.#last
    if (last !== undefined && last.number === number) return last
    const channel = this.#byNumber.get(number)
    if (channel !== undefined) this.#last = channel
    return channel
  }

  /** Only the count is limited, not the number itself (RabbitMQ). */
  checkLimit(): void {
    const { channelMax } = this.#handshake.tuning
    if (channelMax > 0 && this.#byNumber.size >= channelMax) {
      throw new AmqpError(
        ReplyCode.notAllowed,
        `number of channels opened (${this.#byNumber.size}) has reached the negotiated channel_max (${channelMax})`,
      )
    }
    const { config, counters, metadata, nodeId } = this.#broker
    const { channelsPerNodeMax: max } = config
    if (max === undefined || counters.channelsOpened - counters.channelsClosed < max) return
    throw nodeChannelLimitReached(metadata.metadata.member(nodeId)?.name ?? nodeId, max)
  }

  /** One more, which counts for the user. */
  arrive(): LimitSlot {
    return this.#broker.connectionLimiter.arrive([{ what: 'channels', kind: 'user', name: this.#handshake.user }])
  }

  add(channel: Channel, stay: LimitSlot): void {
    this.#byNumber.set(channel.number, channel)
    this.#stays.set(channel.number, stay)
    this.#broker.counters.channelsOpened += 1
    this.#broker.events.channel('created', channel)
  }

  remove(number: number): void {
    const channel = this.#byNumber.get(number)
    if (channel !== undefined) this.#closed(channel)
    this.#byNumber.delete(number)
    this.#stays.get(number)?.leave()
    this.#stays.delete(number)
    if (this.#last?.number === number) this.#last = undefined
  }

  all(): IterableIterator<Channel> {
    return this.#byNumber.values()
  }

  /** Ends all of them; `done` is called when their queues know. */
  terminate(done: () => void): void {
    const channels = Array.from(this.#byNumber.values())
    for (const channel of channels) this.#closed(channel)
    for (const stay of this.#stays.values()) stay.leave()
    this.#byNumber.clear()
    this.#stays.clear()
    this.#last = undefined
    for (const channel of channels) channel.terminate()
    releaseConsumers(channels, done)
  }

  #closed(channel: Channel): void {
    this.#broker.counters.channelClosed(channel)
    this.#broker.events.channel('closed', channel)
  }
}

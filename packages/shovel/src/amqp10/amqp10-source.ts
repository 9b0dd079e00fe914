/** Consumes over an AMQP 1.0 link. Its credit is the prefetch count minus the unsettled deliveries. */
import { Code } from '@warren/amqp10'
import { type MapEntry, type Sections, symbolValue, type Value } from '@warren/amqp10-codec'
import type { Source } from '../carrying/ends.ts'
import type { Amqp10ClientConnection } from '../client/amqp10-connection.ts'
import { type ClientLink, Ended, type LinkOptions } from '../client/amqp10-session.ts'
import type { Consumers, StreamStart } from '../client/channel-calls.ts'
import type { ConnectionOwner } from '../client/frame-reader.ts'
import { DeliveryReporter, UnsettledIds } from './deliveries.ts'

/** The credit that stands for an unlimited prefetch count. */
const CREDIT_MAX = 65_535
const OFFSET_SPEC = symbolValue('rabbitmq:stream-offset-spec')

function filterOf(start: StreamStart | 'last'): MapEntry {
  return [OFFSET_SPEC, { type: 'described', descriptor: OFFSET_SPEC, value: offsetSpecOf(start) }]
}

function offsetSpecOf(start: StreamStart | 'last'): Value {
  if (start === 'last') return { type: 'string', value: start }
  const { offset, timeMs = 0 } = start
  return offset === undefined ? { type: 'timestamp', value: timeMs } : { type: 'ulong', value: offset }
}

export class Amqp10Source implements Source, Consumers {
  readonly #connection: Amqp10ClientConnection
  readonly #options: LinkOptions
  readonly #isStored: boolean
  readonly #reporter: DeliveryReporter
  readonly #unsettled = new UnsettledIds()
  #link: ClientLink | undefined
  #consumerTag = ''
  /** 0 while the link is being stopped. */
  #prefetch = 0

  /** With `isStored`, the link must have the property `STORED_CONTENT`. */
  constructor(connection: Amqp10ClientConnection, options: Omit<LinkOptions, 'isReceiver'>, isStored = false) {
    this.#connection = connection
    this.#options = { ...options, isReceiver: true }
    this.#isStored = isStored
    this.#reporter = new DeliveryReporter(connection.isRabbitmq)
  }

  get isRedelivered(): boolean {
    return this.#reporter.isRedelivered
  }

  get original(): Sections | undefined {
    return this.#reporter.original
  }

  get wasInterrupted(): boolean {
    return this.#connection.wasInterrupted
  }

  get heldBytes(): number {
    return this.#connection.session.heldBytes
  }

  listen(owner: ConnectionOwner): void {
    this.#connection.listen({
      delivered: (id, isSettled, buffer, start, end) => {
        const tag = this.#unsettled.add(isSettled ? undefined : id)
        if (this.#isStored) this.#reporter.stored(owner, tag, buffer, start, end)
        else this.#reporter.message(owner, tag, buffer, start, end)
        // The mode `no-ack` settles nothing, although a broker may ignore the request for settled deliveries.
        if (this.#options.isSettled === true) this.settle(tag, false, true)
      },
      settled: () => undefined,
      turnEnded: () => {
        owner.turnEnded()
        this.flush()
      },
      drained: () => undefined,
      lost: (reason) => owner.lost(reason),
    })
  }

  /** RabbitMQ confirms the filter of `attachToStream` for a queue too, so only this shows that the source is a stream. */
  get isCertainlyStream(): boolean {
    return this.#link?.offersExpressions === true
  }

  /**
   * Attaches without credit. Resolves to false if the source is no stream, and the connection must then be closed.
   * `wasStream`: the source has delivered an offset before.
   */
  async attachToStream(start: StreamStart | 'last', wasStream: boolean): Promise<boolean> {
    try {
      this.#link = await this.#connection.session.attach({ ...this.#options, filter: filterOf(start) })
      return this.#link.isFiltered
    } catch (error) {
      // A queue of Warren or RabbitMQ 4 accepts the filter. Other brokers, whose addresses differ, may refuse it.
      const mayRefuse = !this.#options.address.startsWith('/queues/')
      if (!mayRefuse || !(error instanceof Ended) || error.condition === 'amqp:not-found') throw error
      // RabbitMQ reports a stream without a running replica on the node as an internal error.
      if (wasStream && error.condition === 'amqp:internal-error') throw error
      return false
    }
  }

  /** Attaches without credit, which creates a durable subscription. */
  async subscribe(): Promise<void> {
    this.#link = await this.#connection.session.attach(this.#options)
  }

  /** One link serves all consumers, and has the prefetch count of the latest. */
  async consume(consumerTag: string, prefetch: number, start?: StreamStart): Promise<void> {
    this.#consumerTag = consumerTag
    this.#prefetch = prefetch || CREDIT_MAX
    this.#link ??= await this.#connection.session.attach({ ...this.#options, filter: start && filterOf(start) })
    this.flush()
  }

  /** Waits for the deliveries that are under way, because the detach would requeue them. */
  async cancel(consumerTag: string): Promise<void> {
    const link = this.#link
    if (link === undefined || consumerTag !== this.#consumerTag) return
    this.#prefetch = 0
    if (link.credit > 0) this.#connection.session.grant(link, link.credit, true)
    await this.#connection.until(() => link.credit === 0 && this.#unsettled.size === 0)
    this.#link = undefined
    await this.#connection.session.detach(link)
  }

  settle(tag: number, multiple: boolean, positive: boolean): void {
    this.#unsettled.take(tag, multiple, positive ? this.#accept : this.#release)
  }

  flush(): void {
    const link = this.#link
    const credit = this.#prefetch - this.#unsettled.size
    if (link !== undefined && credit > 2 * link.credit) this.#connection.session.grant(link, credit)
    this.#connection.flush()
    this.#connection.wake()
  }

  pause(): void {
    this.#connection.pause()
  }

  resume(): void {
    this.#connection.resume()
  }

  readonly #accept = (first: number, last: number): void => this.#connection.session.settle(first, last, Code.accepted)
  readonly #release = (first: number, last: number): void => this.#connection.session.settle(first, last, Code.released)
}

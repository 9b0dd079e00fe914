/** Hot path: delivers to one consumer from its feeds, one for each stream that it reads, while the consumer has credit. */
import { Descriptor, FormatCode, Sections, writeDescriptor, writeRange } from '@warren/amqp10-codec'
import type {
  ConsumeOptions,
  QueueConsumerFacts as ConsumerFacts,
  ConsumerHandle,
  Stream,
  Turn,
  TurnMember,
} from '@warren/broker'
import { ByteWriter } from '@warren/codec'
import { copyUnits, type LogIndex, WORK } from '@warren/kernel'
import type { StreamConsumeOptions, StreamMessage } from './consume-options.ts'
import type { ContentCache, ContentFormat } from './content-cache.ts'
import type { CursorFilters } from './message-cursor.ts'

export interface Feed {
  /** Checked once per turn. A feed that says no calls `wake` when that changes. */
  readonly mayDeliver: boolean
  readonly cursor: { readonly stream: Stream; readonly position: number; readonly nextBytes: number }
  /** Delivers at most one message, and returns the work in bytes. After -1, it calls `wake` when there may be more. */
  step(): number
}

/** Where a subscription's feeds come from. */
export interface FeedSource {
  /** No more is delivered. Unacknowledged messages can still be settled. */
  stop(): void
}

/** The work of one turn, so that a replay or a selective filter does not hold up other clients. */
export const TURN_BYTES_MAX: number = 512 * 1024
/** Each step counts as this many bytes on top of its message. */
export const STEP_BYTES = 256

export class StreamSubscription implements ConsumerHandle, TurnMember {
  isFlushScheduled = false
  readonly options: ConsumeOptions
  readonly streamOptions: StreamConsumeOptions
  readonly filters: CursorFilters
  #source: FeedSource | undefined = undefined
  #stopped: (() => void) | undefined = undefined
  readonly #turn: Turn
  readonly #contents: ContentCache
  readonly #sections: Sections | undefined
  /** The feeds that may have a message, in the order in which they get their turn. */
  readonly #awake = new Set<Feed>()
  readonly #feeds = new Set<Feed>()
  /** A drain ends when each feed has reached the end that its stream had when the drain began. */
  #drain: { readonly ends: Map<Feed, number>; readonly done: () => void } | undefined = undefined
  /** The feed whose next message the sink is asked about. */
  #current: Feed | undefined = undefined
  #isStopped = false

  constructor(options: ConsumeOptions, streamOptions: StreamConsumeOptions, turn: Turn, contents: ContentCache) {
    this.options = options
    this.streamOptions = streamOptions
    const { filters, matchesUnfiltered, filterValues } = streamOptions
    const values = new Set(filterValues.map((value) => Buffer.from(value).toString('latin1')))
    this.filters = { filters, matchesUnfiltered, values }
    this.#turn = turn
    this.#contents = contents
    this.#sections = streamOptions.entrySink === undefined ? undefined : new Sections()
  }

  /** `stopped` is called once, when the consumer is cancelled. */
  start(source: FeedSource, stopped: () => void): void {
    this.#source = source
    this.#stopped = stopped
  }

  facts(active: boolean): ConsumerFacts {
    const { consumerTag, channelName, connectionId, user, noAck, prefetch } = this.options
    const identity = { consumerTag, channelName, connectionId, user }
    return { ...identity, noAck, exclusive: false, priority: 0, prefetch, arguments: this.options.arguments, active }
  }

  wake(feed: Feed): void {
    this.#awake.add(feed)
    this.#feeds.add(feed)
    this.creditAvailable()
  }

  remove(feed: Feed): void {
    this.#awake.delete(feed)
    this.#feeds.delete(feed)
    if (this.#current === feed) this.#current = undefined
    if (this.#drain !== undefined) this.creditAvailable()
  }

  deliver(index: number, redelivered: boolean, message: StreamMessage, format: ContentFormat): void {
    message.stream.counts.delivered += 1
    const { entrySink } = this.streamOptions
    if (entrySink !== undefined) {
      const sections = this.#sections
      const isMessage = sections?.scan(message.source, message.start, message.end) && sections.checkNestedValues()
      entrySink.deliverEntry(index, redelivered, isMessage ? message : asDataSection(message))
      return
    }
    const contents = this.#contents
    contents.convert(message, format)
    this.options.sink.deliver(index as LogIndex, redelivered, contents.source, contents.start, contents.end)
  }

  flush(): void {
    const { sink } = this.options
    let bytesLeft = TURN_BYTES_MAX
    for (const feed of this.#awake) {
      this.#current = feed
      let bytes = feed.mayDeliver ? 0 : -1
      while (bytes >= 0 && bytesLeft > 0 && !this.#isStopped && sink.hasCredit()) {
        bytes = feed.step()
        bytesLeft -= STEP_BYTES + bytes
        if (bytes >= 0) this.#turn.scheduler.charge(WORK.delivery + copyUnits(bytes))
      }
      if (!this.#awake.delete(feed) || bytes < 0) continue
      this.#awake.add(feed) // The other feeds come first next time.
      if (bytesLeft <= 0) this.creditAvailable()
      break
    }
    if (this.#drain !== undefined) this.#checkDrain(this.#drain.ends, this.#drain.done)
  }

  estimateNextBytes(): number {
    return this.#current?.cursor.nextBytes ?? 0
  }

  /** Cancels the consumer from the broker's side. */
  abort(): void {
    if (this.#isStopped) return
    this.cancel(() => this.options.sink.cancelled('queueDeleted'))
  }

  cancel(done: () => void): void {
    if (!this.#isStopped) {
      this.#isStopped = true
      this.#source?.stop()
      this.#stopped?.()
    }
    done()
  }

  creditAvailable(): void {
    if (!this.#isStopped) this.#turn.deliveriesDue(this)
  }

  setCredit(): void {
    this.creditAvailable()
  }

  afterDeliveries(done: () => void): void {
    const ends = new Map<Feed, number>()
    this.#drain = { ends, done }
    for (const feed of this.#feeds) {
      ends.set(feed, Number.POSITIVE_INFINITY)
      feed.cursor.stream.resolve({ kind: 'next' }, (end) => {
        ends.set(feed, end.ok ? end.value : 0)
        this.creditAvailable()
      })
    }
    this.creditAvailable()
  }

  // A stream has no deliveries in flight or pending, and a group hands over when its messages are settled.
  deliverNow(): void {}
  widen(): void {}
  handOver(): void {}

  #checkDrain(ends: ReadonlyMap<Feed, number>, done: () => void): void {
    const isBehind = (feed: Feed): boolean => feed.mayDeliver && feed.cursor.position < (ends.get(feed) ?? 0)
    if (this.options.sink.hasCredit() && [...this.#feeds].some(isBehind)) return
    this.#drain = undefined
    done()
  }
}

/** Wraps an entry that is not an AMQP 1.0 message. */
function asDataSection({ stream, offset, source, start, end }: StreamMessage): StreamMessage {
  const writer = new ByteWriter(end - start + 8)
  writeDescriptor(writer, Descriptor.DATA)
  writeRange(writer, FormatCode.BINARY8, source, start, end)
  return { stream, offset, source: writer.buffer, start: 0, end: writer.length }
}

/** The consumers of streams on this node that receive single messages, over any protocol but the stream protocol. */

import type {
  ConsumeOptions,
  ConsumerHandle,
  GroupSettlement,
  OffsetSpec,
  QueueError,
  SettleOutcome,
  Stream,
  StreamDone,
} from '@warren/broker'
import { fail, ok, type QueueUid, type Result } from '@warren/kernel'
import type { MetadataEvent } from '@warren/model'
import type { MemoryRefusal } from '@warren/resources'
import { SubBatchCache } from '../access/sub-batch-cache.ts'
import type { ConsumerDependencies, GroupOptions, StreamConsumeOptions } from './consume-options.ts'
import { ContentCache } from './content-cache.ts'
import type { GroupDependencies, GroupFeed } from './group-feed.ts'
import { GroupMember, partitionsOf } from './group-member.ts'
import { JOINED_PARTITION_BYTES } from './group-partition.ts'
import { PlainFeed, UNTRACKED_INDEX } from './plain-feed.ts'
import { RejectedMessages } from './rejected-messages.ts'
import { type FeedSource, StreamSubscription } from './stream-subscription.ts'

const PARTITION_EVENTS: ReadonlySet<MetadataEvent['kind']> = new Set([
  'bound',
  'unbound',
  'queueDeleted',
  'exchangeDeleted',
  'vhostDeleted',
])
/** Estimates of the heap for a consumer with its reader, for a filter value, and for a partition in a member's lists. */
const CONSUMER_BYTES = 3_000
const FILTER_VALUE_BYTES = 100
const LISTED_PARTITION_BYTES = 100
const FIRST: OffsetSpec = { kind: 'first' }
const TOO_MANY_GROUPS: QueueError = { kind: 'unavailable', text: 'the stream stores too many offsets and groups' }
const OTHER_FILTER: QueueError = {
  kind: 'selectorRefused',
  argument: 'x-stream-group',
  text: 'the members of the group have other filters: use the same filters or another group, or stop all members first',
}

export class StreamConsumers {
  readonly #dependencies: GroupDependencies
  /** The unsettled deliveries of groups, by index. */
  readonly #deliveries = new Map<number, { readonly feed: GroupFeed; readonly offset: number }>()
  readonly #members = new Set<GroupMember>()
  readonly #subscriptions: readonly (() => void)[]
  #lastIndex = UNTRACKED_INDEX
  #isRefreshDue = false

  constructor(dependencies: ConsumerDependencies) {
    const contents = new ContentCache(dependencies.frameBytesMax, dependencies.log)
    this.#dependencies = {
      ...dependencies,
      contents,
      subBatches: new SubBatchCache(dependencies.account, dependencies.decompress),
      rejected: new RejectedMessages(dependencies, contents),
      register: (feed, offset) => {
        this.#lastIndex += 1
        this.#deliveries.set(this.#lastIndex, { feed, offset })
        return this.#lastIndex
      },
    }
    const { metadata } = dependencies
    this.#subscriptions = [
      metadata.onRestored(() => this.#refreshSoon()),
      metadata.onEvents((events) => {
        if (this.#members.size > 0 && events.some(({ kind }) => PARTITION_EVENTS.has(kind))) this.#refreshSoon()
      }),
    ]
  }

  /** For a super stream, `stream` is its first partition, through which all deliveries are settled. */
  consume(
    stream: Stream,
    options: ConsumeOptions,
    streamOptions: StreamConsumeOptions,
    done: (result: Result<ConsumerHandle, QueueError | MemoryRefusal>) => void,
  ): void {
    const dependencies = this.#dependencies
    const subscription = new StreamSubscription(options, streamOptions, dependencies.turn, dependencies.contents)
    const { group, start, filterValues } = streamOptions
    const account = dependencies.account.ofVhost(stream.record.vhost)
    const partitions = group === undefined ? 0 : partitionsOf(stream, group, dependencies).length
    const valueBytes = filterValues.reduce((sum, value) => sum + FILTER_VALUE_BYTES + 2 * value.length, 0)
    const bytes = CONSUMER_BYTES + valueBytes + partitions * LISTED_PARTITION_BYTES
    // The member may get all partitions, each of which charges for itself.
    const taken = account.take('subscription', bytes + partitions * JOINED_PARTITION_BYTES)
    if (!taken.ok) {
      dependencies.timers.soon(() => done(taken))
      return
    }

    const lease = taken.value
    const failed: typeof done = (result) => {
      lease.release()
      done(result)
    }
    const started = (source: FeedSource): void => {
      lease.resize(bytes)
      subscription.start(source, () => lease.release())
      done(ok(subscription))
    }

    if (group === undefined) {
      resolveStart(stream, start, (offset) => {
        if (!offset.ok || stream.isDeleted) return failed(offset.ok ? fail({ kind: 'notFound' }) : offset)
        const format = dependencies.contents.formatOf(stream, false)
        started(new PlainFeed(stream, offset.value, subscription, format, dependencies))
      })
      return
    }
    this.#createGroup(stream, group, { start, user: options.user }, (error) => {
      if (error !== undefined) return failed(fail(error))
      const member: GroupMember = new GroupMember(stream, group, subscription, dependencies, () =>
        this.#members.delete(member),
      )
      this.#members.add(member)
      started(member)
      member.refresh()
    })
  }

  /** Hot. */
  settle(stream: Stream, index: number, outcome: SettleOutcome): void {
    if (index === UNTRACKED_INDEX) {
      if (outcome === 'ack') stream.counts.acknowledged += 1
      return
    }
    const delivery = this.#deliveries.get(index)
    this.#deliveries.delete(index)
    delivery?.feed.settle(delivery.offset, outcome)
  }

  /**
   * The parts of a commit that acknowledges or discards the deliveries with these indexes, by stream. A consumer outside
   * a group stores nothing, and so has no part.
   */
  settlementsOf(outcomes: ReadonlyMap<number, SettleOutcome>): ReadonlyMap<QueueUid, readonly GroupSettlement[]> {
    const parts = new Map<QueueUid, GroupSettlement[]>()
    const feeds = new Map<GroupFeed, Map<number, SettleOutcome>>()
    for (const [index, outcome] of outcomes) {
      const delivery = this.#deliveries.get(index)
      if (delivery === undefined) continue
      feeds.set(delivery.feed, (feeds.get(delivery.feed) ?? new Map()).set(delivery.offset, outcome))
    }
    for (const [feed, settled] of feeds) {
      const { uid } = feed.cursor.stream.record
      parts.set(uid, [...(parts.get(uid) ?? []), feed.settlementOf(settled)])
    }
    return parts
  }

  close(): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#dependencies.rejected.close()
  }

  /**
   * Stores the start of a new group in all partitions before the consumer is accepted, so that no later message is missed
   * whichever member gets a partition. The first partition comes last: its position shows that the group is complete, and
   * that a partition without one was added later and is read from its start. A group whose position the first partition
   * has dropped is not new, so it starts at the first message wherever it has no position (OBSOLETE-3).
   */
  #createGroup(
    first: Stream,
    options: GroupOptions,
    { start: requested, user }: { readonly start: OffsetSpec; readonly user: string },
    done: (error?: QueueError) => void,
  ): void {
    const { groups } = this.#dependencies
    const group = options.name
    const store = (stream: Stream, spec: OffsetSpec, stored: (error?: QueueError) => void): void =>
      resolveStart(stream, spec, (start) => {
        if (!start.ok) return stored(start.error)
        groups.request(stream, { kind: 'position', group, start: start.value, user }, (reply) => {
          stored(reply.ok ? reply.value.refusal && TOO_MANY_GROUPS : reply.error)
        })
      })
    groups.request(first, { kind: 'position', group, filterDigest: options.filterDigest }, (known) => {
      if (known.ok && known.value.refusal === 'otherFilter') return done(OTHER_FILTER)
      if (!known.ok || known.value.position !== undefined) return done(known.ok ? undefined : known.error)
      const spec = known.value.isForgotten === true ? FIRST : requested
      const others = partitionsOf(first, options, this.#dependencies).slice(1)
      let left = others.length + 1
      let failure: QueueError | undefined
      const stored = (error?: QueueError): void => {
        failure ??= error
        left -= 1
        if (left > 0) return
        if (failure === undefined) store(first, spec, done)
        else done(failure)
      }
      for (const { stream } of others) store(stream, spec, stored)
      stored()
    })
  }

  #refreshSoon(): void {
    if (this.#isRefreshDue) return
    this.#isRefreshDue = true
    this.#dependencies.timers.soon(() => {
      this.#isRefreshDue = false
      for (const member of [...this.#members]) member.refresh()
    })
  }
}

/** A consumer that starts beyond the end of the stream waits until the stream gets there. */
function resolveStart(stream: Stream, spec: OffsetSpec, done: StreamDone<number>): void {
  stream.resolve(spec, (offset) =>
    done(offset.ok && spec.kind === 'offset' ? ok(Math.max(offset.value, spec.offset)) : offset),
  )
}

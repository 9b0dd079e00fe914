/**
 * The feed of a group's member from one stream, for the time of one grant.
 *
 * GROUPFEED-1 The committed position is the lowest offset that is not finished. A message is finished when it is
 * acknowledged, filtered out, or rejected and safely dead-lettered. A group therefore skips nothing.
 * GROUPFEED-2 Requeued messages are delivered again before any later message, in the order of their offsets.
 * GROUPFEED-3 A stopping feed delivers nothing, and lets go of the stream only when the client has settled all its
 * messages.
 * GROUPFEED-4 The feed keeps only offsets, and reads a requeued or rejected message again. One that the stream has
 * removed meanwhile is finished, and counts as missed.
 * GROUPFEED-5 A message that a transaction of an earlier member has settled is not delivered again. If the transaction
 * rejected it, the feed dead-letters it.
 */

import type {
  ChunkListener,
  GroupProgress,
  GroupSettlement,
  SettledRanges,
  SettleOutcome,
  Stream,
} from '@warren/broker'
import { advanceTo, countOffsets, mergeRanges, type OffsetRange } from '@warren/broker'
import type { Refusals, Timer } from '@warren/kernel'
import type { Account, GateWaiter, Lease } from '@warren/resources'
import type { GroupClaim } from '../groups/group-claim.ts'
import type { ConsumerDependencies, StreamMessage } from './consume-options.ts'
import type { ContentCache, ContentFormat } from './content-cache.ts'
import { type CursorDependencies, MessageCursor } from './message-cursor.ts'
import { MessageLookup } from './message-lookup.ts'
import { PendingRejections, type RejectedMessages, type RejectionOutcome } from './rejected-messages.ts'
import type { Feed, StreamSubscription } from './stream-subscription.ts'

export interface GroupDependencies extends ConsumerDependencies, CursorDependencies {
  readonly refusals: Refusals
  readonly contents: ContentCache
  readonly rejected: RejectedMessages
  /** Registers a delivery, and returns the index with which it will be settled. */
  register(feed: GroupFeed, offset: number): number
}

/** Each commit costs the stream a sync, so acknowledgements are collected for this long. */
const COMMIT_DELAY_MS = 100
/** Deliveries pause while this many rejected messages wait for their dead-letter queue. */
const REJECTED_MAX = 1_000
/** While the node's memory for subscriptions is used up, deliveries pause at this many unsettled messages. */
const UNSETTLED_MIN = 100
/** The heap that the feed and the table of deliveries take for an unfinished message. */
const UNFINISHED_BYTES = 160

export class GroupFeed implements Feed, ChunkListener, GateWaiter {
  readonly cursor: MessageCursor
  readonly #claim: GroupClaim
  readonly #subscription: StreamSubscription
  readonly #dependencies: GroupDependencies
  readonly #account: Account
  /** Pays for the unfinished offsets. */
  readonly #lease: Lease
  readonly #format: ContentFormat
  /** The offsets that are delivered and not finished, in ascending order. */
  readonly #unfinished = new Set<number>()
  /** In descending order, unless `#isUnsorted`. */
  readonly #requeued: number[] = []
  #isUnsorted = false
  /** Messages at the client, and rejected messages on their way to the dead-letter exchange. */
  #unsettled = 0
  readonly #lookup: MessageLookup
  readonly #rejections: PendingRejections
  /** `mayDeliver` was false because of a limit that a settlement can lift. */
  #isThrottled = false
  /** Removed messages count as missed once the position has passed them, so that no other member counts them again. */
  readonly #gaps: { readonly end: number; readonly count: number }[] = []
  /** From the grant, in descending order (GROUPFEED-5). */
  readonly #finishedBefore: OffsetRange[]
  readonly #rejectedBefore: OffsetRange[]
  #progress: GroupProgress
  #deliveredEnd: number
  #commitTimer: Timer | undefined = undefined
  #stopped: (() => void) | undefined = undefined

  constructor(
    stream: Stream,
    start: GroupProgress & SettledRanges,
    claim: GroupClaim,
    subscription: StreamSubscription,
    dependencies: GroupDependencies,
  ) {
    this.#claim = claim
    this.#subscription = subscription
    this.#dependencies = dependencies
    this.#account = dependencies.account.ofVhost(stream.record.vhost)
    this.#lease = this.#account.lease('subscription')
    this.#format = dependencies.contents.formatOf(stream, true)
    this.#progress = { position: start.position, missed: start.missed, deliveredEnd: start.deliveredEnd }
    this.#deliveredEnd = start.deliveredEnd
    this.#finishedBefore = start.finished?.toReversed() ?? []
    this.#rejectedBefore = start.rejected?.toReversed() ?? []
    const { filters, streamOptions } = subscription
    this.cursor = new MessageCursor(stream, start.position, filters, this, dependencies)
    const createLookup = (readable: () => void): MessageLookup =>
      new MessageLookup(stream, filters, dependencies, readable)
    this.#lookup = createLookup(() => this.readable())
    this.#rejections = new PendingRejections(
      createLookup,
      {
        publish: (message, reached, ended, begun, isRetained) =>
          dependencies.rejected.publish(message, this.#format, streamOptions.group, reached, ended, begun, isRetained),
        ended: (offset, outcome) => this.#rejectionEnded(offset, outcome),
      },
      dependencies,
    )
    this.readable()
  }

  get mayDeliver(): boolean {
    const gate = this.#unsettled < UNSETTLED_MIN ? undefined : this.#account.gateIfFull('subscription')
    gate?.wait(this)
    this.#isThrottled = gate !== undefined || this.#rejections.size >= REJECTED_MAX
    return !this.#isThrottled && this.#claim.mayDeliver
  }

  step(): number {
    if (this.#stopped !== undefined) return -1
    if (this.#requeued.length > 0) return this.#redeliver()
    const { cursor } = this
    const step = cursor.step()
    if (cursor.gap > 0) this.#noteGap(cursor.gap, step === 'message' ? cursor.offset : cursor.position)
    if (step === 'message' && !advanceTo(this.#finishedBefore, cursor.offset)) {
      this.#unfinished.add(cursor.offset)
      this.#lease.resizeAdmitted(this.#unfinished.size * UNFINISHED_BYTES) // `mayDeliver` has admitted the message.
      if (advanceTo(this.#rejectedBefore, cursor.offset)) {
        this.#unsettled += 1
        this.settle(cursor.offset, 'discard')
      } else this.#deliver(cursor)
    } else if (this.#unfinished.size === 0 && cursor.position > this.#progress.position) this.#commitSoon()
    cursor.forgetMessage()
    return step === 'idle' ? -1 : cursor.workBytes
  }

  settle(offset: number, outcome: SettleOutcome): void {
    if (this.#isDeadLettered(outcome)) {
      this.#rejections.add(offset)
      return
    }
    if (outcome === 'ack') this.cursor.stream.counts.acknowledged += 1
    if (outcome === 'ack' || outcome === 'discard') this.#finish(offset)
    else {
      this.#requeued.push(offset)
      this.#isUnsorted = true
      this.readable()
    }
    this.#settled()
  }

  /** The group's progress if a transaction acknowledges or discards these offsets. The feed itself does not change. */
  settlementOf(outcomes: ReadonlyMap<number, SettleOutcome>): GroupSettlement {
    const finished: OffsetRange[] = []
    const rejected: OffsetRange[] = []
    let position: number | undefined
    let [from, left] = [0, outcomes.size]
    for (const offset of this.#unfinished) {
      const outcome = outcomes.get(offset)
      if (outcome !== undefined) left -= 1
      if (outcome !== undefined && !this.#isDeadLettered(outcome)) continue
      if (outcome !== undefined) rejected.push([offset, offset + 1])
      if (position !== undefined && from < offset) finished.push([from, offset])
      position ??= offset
      from = left === 0 ? this.cursor.position : offset + 1
      if (left === 0) break
    }
    if (position !== undefined && from < this.cursor.position) finished.push([from, this.cursor.position])
    position ??= this.cursor.position
    let { missed } = this.#progress
    for (const { end, count } of this.#gaps) if (end <= position) missed += count
    const { group, id, generation } = this.#claim.report()
    const member = this.#dependencies.groups.memberId(id)
    return { group, member, generation, position, missed, finished, rejected: mergeRanges(position, rejected) ?? [] }
  }

  /** A later call replaces `done`. */
  stop(done: () => void): void {
    if (this.#stopped === undefined) {
      this.cursor.close()
      this.#lookup.close()
      this.#rejections.stop()
      this.#account.node.shares.subscription.gate.forget(this)
      this.#lease.release()
    }
    this.#stopped = done
    this.#subscription.remove(this)
    this.#endIfSettled()
  }

  releaseBatch(): number {
    return this.cursor.releaseBatch()
  }

  readable(): void {
    if (this.#stopped === undefined) this.#subscription.wake(this)
  }

  /** A client that acknowledges in large batches settles nothing until it receives more. */
  gateOpened(): void {
    this.readable()
  }

  /** The member notices a deleted stream in the metadata. */
  deleted(): void {}

  #isDeadLettered(outcome: SettleOutcome): boolean {
    return outcome === 'discard' && this.#subscription.streamOptions.group?.deadLetterExchange !== undefined
  }

  /** Requeued messages are delivered before any later message, in the order of their offsets. */
  #redeliver(): number {
    const requeued = this.#requeued
    const lookup = this.#lookup
    if (this.#isUnsorted) requeued.sort((one, other) => other - one)
    this.#isUnsorted = false
    const offset = requeued.at(-1) as number // The caller has checked the length.
    const step = lookup.step(offset)
    if (step === 'idle') return -1
    if (step === 'reading') return lookup.workBytes
    requeued.pop()
    if (step === 'removed') this.#finishRemoved(offset)
    else this.#deliver(step)
    lookup.forgetMessage()
    return lookup.workBytes
  }

  #deliver(message: StreamMessage): void {
    const { offset } = message
    const redelivered = offset < this.#deliveredEnd
    if (!redelivered) this.#deliveredEnd = offset + 1
    const { noAck } = this.#subscription.options
    this.#unsettled += 1
    this.#subscription.deliver(
      noAck ? 0 : this.#dependencies.register(this, offset),
      redelivered,
      message,
      this.#format,
    )
    if (noAck) this.settle(offset, 'ack')
  }

  #rejectionEnded(offset: number, outcome: RejectionOutcome): void {
    if (outcome === 'deadLettered') this.#finish(offset)
    else if (outcome === 'removed') this.#finishRemoved(offset)
    this.#settled()
  }

  /** A message that the stream has removed meanwhile counts as missed. */
  #finishRemoved(offset: number): void {
    this.#noteGap(1, offset + 1)
    this.#finish(offset)
  }

  #finish(offset: number): void {
    this.#unfinished.delete(offset)
    this.#lease.resize(this.#unfinished.size * UNFINISHED_BYTES)
    this.#commitSoon()
  }

  #settled(): void {
    this.#unsettled -= 1
    if (this.#isThrottled) this.readable()
    this.#endIfSettled()
  }

  #endIfSettled(): void {
    if (this.#stopped === undefined || this.#unsettled > 0) return
    this.#commit()
    this.#stopped()
  }

  /** The gaps that compaction and promotions leave are not missed messages. */
  #noteGap(offsets: number, end: number): void {
    const count = countOffsets(end - offsets, end, this.cursor.stream.committed.gaps)
    const { name, vhost, settings } = this.cursor.stream.record
    if (count === 0 || settings.stream?.compactionKey !== undefined) return
    this.#dependencies.refusals.record({ cause: 'streamRetention', outcome: 'drop', queue: { vhost, name }, count })
    const before = this.#gaps.findLastIndex((gap) => gap.end <= end)
    // Removed messages are found one by one, and a run of them is logged once.
    const isLogged = this.#gaps[before]?.end === end - offsets
    this.#gaps.splice(before + 1, 0, { end, count })
    if (isLogged) return
    const group = this.#subscription.streamOptions.group?.name
    this.#dependencies.log.warn('consumer group missed messages: they were removed before it read them', {
      stream: name,
      vhost,
      group,
      messages: count,
    })
  }

  #commitSoon(): void {
    this.#commitTimer ??= this.#dependencies.timers.after(COMMIT_DELAY_MS, () => this.#commit())
  }

  #commit(): void {
    this.#commitTimer?.cancel()
    this.#commitTimer = undefined
    const [position = this.cursor.position] = this.#unfinished
    if (position === this.#progress.position && this.#stopped === undefined) return
    let { missed } = this.#progress
    while (this.#gaps[0] !== undefined && this.#gaps[0].end <= position) missed += this.#gaps.shift()?.count ?? 0
    this.#progress = { position, missed, deliveredEnd: this.#deliveredEnd }
    this.#claim.commit(this.#progress)
  }
}

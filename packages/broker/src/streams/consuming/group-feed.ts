/**
 * The feed of a group's member from one stream, for the time of one grant.
 *
 * F1 The committed position is the lowest offset that is not finished. A message is finished when it is acknowledged,
 *    filtered out, or rejected and safely dead-lettered. A group therefore skips nothing.
 * F2 Requeued messages are delivered again before any later message, in the order of their offsets.
 * F3 A stopping feed delivers nothing, and lets go of the stream only when the client has settled all its messages.
 */
import type { QueueUid, Timer } from '@warren/kernel'
import type { SettleOutcome } from '../../queue-operations.ts'
import type { ChunkListener, Stream } from '../../stream-operations.ts'
import type { GroupClaim } from '../groups/group-claim.ts'
import type { GroupProgress } from '../groups/group-messages.ts'
import type { ConsumerDependencies, StreamMessage } from './consume-options.ts'
import type { ContentCache, ContentFormat } from './content-cache.ts'
import { MessageCursor } from './message-cursor.ts'
import type { RejectedMessages } from './rejected-messages.ts'
import type { Feed, StreamSubscription } from './stream-subscription.ts'

export interface GroupDependencies extends ConsumerDependencies {
  readonly contents: ContentCache
  readonly rejected: RejectedMessages
  /** Registers a delivery, and returns the index with which it will be settled. */
  register(feed: GroupFeed, message: StreamMessage): number
}

/** Each commit costs the stream a sync, so acknowledgements are collected for this long. */
const COMMIT_DELAY_MS = 100
/** Deliveries pause while this many rejected messages wait for their dead-letter queue. */
const REJECTED_MAX = 1_000
const DEAD_LETTER_RETRY_MS = 1_000

export class GroupFeed implements Feed, ChunkListener {
  readonly cursor: MessageCursor
  readonly #claim: GroupClaim
  readonly #subscription: StreamSubscription
  readonly #dependencies: GroupDependencies
  readonly #format: ContentFormat
  /** The offsets that are delivered and not finished, in ascending order. */
  readonly #unfinished = new Set<number>()
  /** In descending order of their offsets, unless `#isUnsorted`. */
  readonly #requeued: StreamMessage[] = []
  #isUnsorted = false
  /** Messages at the client, and rejected messages on their way to the dead-letter exchange. */
  #unsettled = 0
  #rejecting = 0
  /** Removed messages count as missed once the position has passed them, so that no other member counts them again. */
  readonly #gaps: { readonly end: number; readonly count: number }[] = []
  #progress: GroupProgress
  #deliveredEnd: number
  #commitTimer: Timer | undefined = undefined
  #stopped: (() => void) | undefined = undefined

  constructor(
    stream: Stream,
    start: GroupProgress,
    claim: GroupClaim,
    subscription: StreamSubscription,
    dependencies: GroupDependencies,
  ) {
    this.#claim = claim
    this.#subscription = subscription
    this.#dependencies = dependencies
    this.#format = dependencies.contents.formatOf(stream, true)
    this.#progress = { position: start.position, missed: start.missed, deliveredEnd: start.deliveredEnd }
    this.#deliveredEnd = start.deliveredEnd
    this.cursor = new MessageCursor(stream, start.position, subscription.streamOptions, this, dependencies)
    this.readable()
  }

  get mayDeliver(): boolean {
    return this.#rejecting < REJECTED_MAX && this.#claim.mayDeliver
  }

  step(): number {
    if (this.#stopped !== undefined) return -1
    if (this.#isUnsorted) this.#requeued.sort((one, other) => other.offset - one.offset)
    this.#isUnsorted = false
    const requeued = this.#requeued.pop()
    if (requeued !== undefined) {
      this.#deliver(requeued)
      return requeued.end
    }
    const { cursor } = this
    const step = cursor.step()
    if (cursor.gap > 0) this.#noteGap(cursor.gap, step === 'message' ? cursor.offset : cursor.position)
    if (step === 'message') {
      const { stream, offset, start, end } = cursor
      const source = Buffer.allocUnsafe(end - start)
      cursor.source.copy(source, 0, start, end)
      this.#unfinished.add(offset)
      this.#deliver({ stream, offset, source, start: 0, end: source.length })
    } else if (this.#unfinished.size === 0 && cursor.position > this.#progress.position) this.#commitSoon()
    return step === 'idle' ? -1 : cursor.workBytes
  }

  settle(message: StreamMessage, outcome: SettleOutcome): void {
    if (outcome === 'discard') {
      this.#rejecting += 1
      this.#deadLetter(message, new Set())
      return
    }
    if (outcome === 'ack') {
      message.stream.counts.acknowledged += 1
      this.#finish(message)
    } else {
      this.#requeued.push(message)
      this.#isUnsorted = true
      this.readable()
    }
    this.#settled()
  }

  /** A later call replaces `done`. */
  stop(done: () => void): void {
    if (this.#stopped === undefined) this.cursor.close()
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

  /** The member notices a deleted stream in the metadata. */
  deleted(): void {}

  #deliver(message: StreamMessage): void {
    const redelivered = message.offset < this.#deliveredEnd
    if (!redelivered) this.#deliveredEnd = message.offset + 1
    const { noAck } = this.#subscription.options
    this.#unsettled += 1
    this.#subscription.deliver(
      noAck ? 0 : this.#dependencies.register(this, message),
      redelivered,
      message,
      this.#format,
    )
    if (noAck) this.settle(message, 'ack')
  }

  #deadLetter(message: StreamMessage, reached: Set<QueueUid>): void {
    const { rejected, timers } = this.#dependencies
    const ended = (isSafe: boolean): void => {
      if (!isSafe && this.#stopped === undefined) {
        timers.after(DEAD_LETTER_RETRY_MS, () => this.#deadLetter(message, reached))
        return
      }
      if (isSafe) this.#finish(message)
      this.#rejecting -= 1
      if (this.#rejecting === REJECTED_MAX - 1) this.readable()
      this.#settled()
    }
    rejected.publish(message, this.#format, this.#subscription.streamOptions.group, reached, ended)
  }

  #finish({ offset }: StreamMessage): void {
    this.#unfinished.delete(offset)
    this.#commitSoon()
  }

  #settled(): void {
    this.#unsettled -= 1
    this.#endIfSettled()
  }

  #endIfSettled(): void {
    if (this.#stopped === undefined || this.#unsettled > 0) return
    this.#commit()
    this.#stopped()
  }

  /** The gaps that compaction leaves are not missed messages. */
  #noteGap(count: number, end: number): void {
    const { name, vhost, settings } = this.cursor.stream.record
    if (settings.stream?.compactionKey !== undefined) return
    this.#gaps.push({ end, count })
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

/**
 * The primary's side of the standby replicas of queues (decision 0069): one `MemberFeed` for each standby member, kept
 * in line with the metadata, and the marks of the rounds.
 *
 * QUEUEMARK-1 A report is clean only if no queue was behind when the marks were written, every standby member has answered
 * that it lacks nothing, and no gap has occurred since the node was asked.
 * QUEUEMARK-2 The marks are written only once the commit parts that were prepared when the node was asked have ended. Until
 * then their messages are notes, which the standby defers.
 * QUEUEMARK-3 Beginning or ceasing to lead a covered queue is a gap, unless the queue is declared or deleted.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, LogIndex, NodeId, QueueUid, Scheduler, Timer, Timers } from '@warren/kernel'
import { begunIndex, isStandbyOf, isStream, type MetadataEvent, type QueueRecord, standbysOf } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { Mark, MarkReport, StandbySource } from '../../standby/standby-source.ts'
import { StandbySyncRate } from '../../standby/sync-rate.ts'
import type { Turn } from '../../turn.ts'
import type { LocalHandle } from '../leader/local-handle.ts'
import type { StandbyWriter } from '../mirror/mirrored-queue.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import { requeueNotesPerSlice } from '../records/notes/return-notes.ts'
import { copiedNote } from './catch-up.ts'
import { type FedQueues, type FeedHost, MemberFeed, type StandbyLane } from './member-feed.ts'

/** Twice a lane's window, so that a burst does not put the queues behind. */
const WAITING_BYTES_MAX = 16_777_216
/** A commit part usually ends within a few syncs. */
const PARTS_POLL_MS = 5

/** A queue's part of a two-phase commit. */
export interface CommitPart {
  readonly isPending: boolean
  readonly queue: { readonly isClosed: boolean; readonly record: QueueRecord }
}

export interface StandbyFeedsOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly leadership: { readonly isAnnounced: boolean; covers(record: QueueRecord): boolean }
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  /** The limit for the missing messages that this node sends to each standby member. */
  readonly standbySyncBytesPerSecond?: number | undefined
  readonly commits?: { parts?(): readonly CommitPart[] } | undefined
  readonly openLane: (node: NodeId) => StandbyLane | undefined
  readonly roles: () => { isIdle(record: QueueRecord): boolean }
  readonly localHandle: (uid: QueueUid) => LocalHandle | undefined
  readonly table: { leader(uid: QueueUid): LocalHandle | undefined }
}

export class StandbyFeeds implements StandbySource, StandbyWriter, FeedHost {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly scheduler: Scheduler
  readonly clock: Clock
  readonly timers: Timers
  readonly syncRate: StandbySyncRate
  /** Tests and the simulator lower it. */
  waitingBytesMax = WAITING_BYTES_MAX
  copiesAll = false
  writeCount = 0
  readonly #options: StandbyFeedsOptions
  readonly #feeds = new Map<NodeId, MemberFeed>()
  #gaps = 0
  /** Identifies the switchover for which the queues have been compared. */
  #switchoverAt: number | undefined = undefined
  /** Numbers the calls of `mark`. Only the latest is answered. */
  #lastCall = 0
  /** The mark that waits for commit parts (QUEUEMARK-2). */
  #delayed: { readonly mark: Mark; readonly timer: Timer } | undefined = undefined

  constructor(options: StandbyFeedsOptions) {
    this.#options = options
    this.messageLog = options.messageLog
    this.turn = options.turn
    this.scheduler = options.turn.scheduler
    this.clock = options.clock
    this.timers = options.timers
    this.syncRate = new StandbySyncRate(options.clock, options.standbySyncBytesPerSecond)
  }

  /** Hot. Undefined unless the node is a standby member and this one is not. */
  feedOf(node: NodeId | undefined): MemberFeed | undefined {
    return node === undefined || this.#feeds.size === 0 ? undefined : this.#feeds.get(node)
  }

  message(record: QueueRecord, index: LogIndex, isLogged: boolean, source: Buffer, start: number, end: number): void {
    if (!(isLogged || this.copiesAll)) return // Transient messages are copied only during a switchover.
    this.writeCount += 1
    this.feedOf(record.standby)?.message(record, index, source, start, end)
    if (record.extraStandbys === undefined) return
    for (const node of record.extraStandbys.nodes) this.feedOf(node)?.message(record, index, source, start, end)
  }

  note(record: QueueRecord, note: Note): void {
    const copied = copiedNote(note, this.copiesAll)
    if (copied === undefined) return
    this.feedOf(record.standby)?.note(record, copied)
    if (record.extraStandbys === undefined) return
    for (const node of record.extraStandbys.nodes) this.feedOf(node)?.note(record, copied)
  }

  settled(record: QueueRecord, index: LogIndex): void {
    this.feedOf(record.standby)?.settled(record, index)
    if (record.extraStandbys === undefined) return
    for (const node of record.extraStandbys.nodes) this.feedOf(node)?.settled(record, index)
  }

  mark(mark: Mark, done: (report: MarkReport) => void): void {
    // The previous round has failed. Its mark still lets the standby apply released changes, and limit the others.
    const previous = this.#delayed
    previous?.timer.cancel()
    if (previous !== undefined) this.#writeMarks({ ...previous.mark, mayRelease: false }, () => {})

    this.#lastCall += 1
    const [call, gapsBefore] = [this.#lastCall, this.#gaps]
    const answered = (isComplete: boolean): void => {
      const isClean = isComplete && this.#gaps === gapsBefore && this.#options.leadership.isAnnounced
      if (call === this.#lastCall) done({ ...this.reportNow(), isClean })
    }

    const parts = this.#options.commits?.parts?.() ?? []
    this.#markAfter(parts, mark, answered)
  }

  reportNow(): MarkReport {
    let [behindCount, pendingBytes] = [0, 0]
    for (const feed of this.#feeds.values()) {
      behindCount += feed.behindCount
      pendingBytes += feed.pendingBytes
    }
    return { isClean: false, gaps: this.#gaps, behindCount, pendingBytes }
  }

  /** Call before the queues learn of the events, so that no record of a new epoch precedes its session. */
  onEvents(events: readonly MetadataEvent[]): void {
    this.#followSites()
    if (this.#feeds.size === 0) return

    for (const event of events) {
      if (event.kind === 'queueChanged') this.#changed(event.before, event.queue)
      else if (event.kind === 'queueDeleted') {
        for (const node of standbysOf(event.queue)) this.feedOf(node)?.forget(event.queue.uid)
      } else if (event.kind === 'queueDeclared' && this.#leads(event.queue)) {
        this.feedOf(event.queue.standby)?.declared(event.queue)
      }
    }
  }

  /** After a start or a metadata snapshot, nothing is known about any standby replica. */
  reconcile(): void {
    for (const feed of this.#feeds.values()) feed.fallBehindWithAll()
    this.#followSites()
    this.countGap() // The standby may lack what another leader has confirmed.
  }

  tick(): void {
    for (const feed of this.#feeds.values()) feed.tick()
  }

  /** The application stops. */
  stop(): void {
    this.#delayed?.timer.cancel()
    this.#delayed = undefined
    for (const feed of this.#feeds.values()) feed.stop()
    this.#feeds.clear()
  }

  countGap(): void {
    this.#gaps += 1
  }

  begunIndex(): number {
    return begunIndex(this.#options.metadata.current)
  }

  appliedIndex(): number {
    return this.#options.metadata.current.appliedIndex
  }

  requeueNotesMax(): number {
    return requeueNotesPerSlice(this.turn)
  }

  /** Writes the marks once the prepared commit parts have ended, because the standby defers their notes until then. */
  #markAfter(parts: readonly CommitPart[], mark: Mark, answered: (isComplete: boolean) => void): void {
    const pending = parts.filter(
      ({ isPending, queue }) => isPending && !queue.isClosed && queue.record.standby !== undefined,
    )
    if (pending.length === 0) {
      this.#writeMarks(mark, answered)
      return
    }
    this.#delayed = { mark, timer: this.timers.after(PARTS_POLL_MS, () => this.#markAfter(pending, mark, answered)) }
  }

  /** Calls `answered` once: with false as soon as one standby member is not complete, and with true once all are. */
  #writeMarks(mark: Mark, answered: (isComplete: boolean) => void): void {
    this.#delayed = undefined
    const feeds = [...this.#feeds.values()]
    if (feeds.length === 0) answered(false)

    let awaitedCount = feeds.length
    for (const feed of feeds) {
      feed.mark(mark, (isComplete) => {
        if (awaitedCount === 0) return
        awaitedCount = isComplete ? awaitedCount - 1 : 0
        if (awaitedCount === 0) answered(isComplete)
      })
    }
  }

  /** Adds and removes feeds, and has all queues compared again when a switchover begins. O(members) otherwise. */
  #followSites(): void {
    const { nodeId, openLane } = this.#options
    const { current: metadata } = this.#options.metadata
    const isPrimary = metadata.member(nodeId)?.isStandby !== true

    for (const [node, feed] of this.#feeds) {
      if (isPrimary && metadata.member(node)?.isStandby === true) continue
      feed.stop()
      this.#feeds.delete(node)
      this.countGap()
    }

    const switchoverAt = metadata.sites.switchover?.begunAt
    const hasBegun = switchoverAt !== undefined && switchoverAt !== this.#switchoverAt
    this.#switchoverAt = switchoverAt
    this.copiesAll = switchoverAt !== undefined
    if (hasBegun) for (const feed of this.#feeds.values()) feed.fallBehindWithAll()

    for (const { id } of isPrimary ? metadata.standbyMembers() : []) {
      if (this.#feeds.has(id)) continue
      const feed = new MemberFeed(this, id, this.#queuesOf(id))
      this.#feeds.set(id, feed)
      feed.fallBehindWithAll()

      const lane = openLane(id)
      if (lane !== undefined) feed.opened(lane)
    }
  }

  /** QUEUEMARK-3. A conversion to a quorum queue makes the transient messages durable. */
  #changed(before: QueueRecord, queue: QueueRecord): void {
    const { nodeId, table } = this.#options
    const isLedAlike =
      before.leader === queue.leader &&
      before.epoch === queue.epoch &&
      (before.state === 'down') === (queue.state === 'down')
    const isCopiedAlike = isLedAlike && before.settings.type === queue.settings.type
    const isPlacedAlike = before.standby === queue.standby && before.extraStandbys === queue.extraStandbys
    if ((isCopiedAlike && isPlacedAlike) || isStream(queue)) return

    for (const node of before.leader === nodeId ? standbysOf(before) : []) {
      if (isCopiedAlike && isStandbyOf(queue, node)) continue
      this.feedOf(node)?.forget(queue.uid)
      this.countGap()
    }

    for (const node of this.#leads(queue) ? standbysOf(queue) : []) {
      const isNew = !isStandbyOf(before, node)
      const bytes = isNew ? (table.leader(queue.uid)?.storedBytes ?? 0) : 0
      if (isNew || !isCopiedAlike) this.feedOf(node)?.fallBehind(queue.uid, bytes)
    }
  }

  #leads(record: QueueRecord): boolean {
    return !isStream(record) && this.#options.leadership.covers(record)
  }

  #queuesOf(node: NodeId): FedQueues {
    const { metadata, roles, localHandle } = this.#options
    const isFed = (record: QueueRecord): boolean => isStandbyOf(record, node) && this.#leads(record)
    const recordOf = (uid: QueueUid): QueueRecord | undefined => {
      const record = metadata.current.queueByUid(uid)
      return record !== undefined && isFed(record) ? record : undefined
    }

    return {
      *candidates(): Generator<QueueUid, undefined> {
        for (const { uid } of metadata.current.queues()) yield uid
      },
      has: (uid) => recordOf(uid) !== undefined,
      find: (uid) => {
        const record = recordOf(uid)
        return record && { record, handle: roles().isIdle(record) ? undefined : localHandle(uid) }
      },
    }
  }
}

/**
 * A leader's side of its mirrors: streams to them what the queue takes in and lets go, fills those that lag, and says what all
 * members of the sync set have: only that may be confirmed, for each of them may lead next.
 *
 * L1 `safe` is the least of what the members of the sync set have acknowledged: those of the committed set, and those whose way
 *    into it has been proposed. One whose way out has been proposed counts until that is committed.
 * L2 A publish is told only when it is safe. What waits when this leader ends is told as failed: unknown; unless the queue is deleted.
 * L3 A mirror that joins has everything that lives here, and all that was confirmed without it, before it is proposed.
 * L4 What a mirror has told does not count for one that was made anew, or whose node has started anew: each answer names its replication session.
 * L5 Of a quorum queue nothing becomes safe while fewer than a majority are in step.
 */

import type { LogIndex, NodeId } from '@warren/kernel'
import { isBelowMinimum, needsMajority } from '@warren/model'
import { type IndexRuns, MirrorProgress, type Producer, SettleRanges } from '@warren/queue'
import type { ConfirmParts } from '../../confirm-parts.ts'
import { SafeIndex } from '../../pending-parts.ts'
import { sureNote } from '../deduplication/seen-ids.ts'
import type { Note } from '../notes/queue-notes.ts'
import {
  KIND_MIRROR_SETTLE,
  writeMirrorMessage,
  writeMirrorNote,
  writeMirrorOpen,
  writeMirrorRuns,
  writeNumberedMessage,
} from '../wire/mirror-codec.ts'
import { fillSlice, isSyncedByItself } from './mirror-fill.ts'
import type { MirroredQueue, MirrorLeaderHost } from './mirrored-queue.ts'
import { ackTimeoutMs, SyncSetChanges } from './sync-set-changes.ts'

export class MirrorLeader {
  readonly #queue: MirroredQueue
  readonly #host: MirrorLeaderHost
  readonly #mirrors = new Map<NodeId, MirrorProgress>()
  /** What all that are in step have, whether a quorum queue may confirm it or not: for notes. */
  readonly known = new SafeIndex()
  readonly #safe = new SafeIndex()
  readonly #settled = new SettleRanges()
  readonly #changes: SyncSetChanges
  /** The replication session begun last to each mirror; one of an epoch and leader has a number of its own. */
  readonly #sessions = new Map<NodeId, number>()
  #lastSession = 0
  readonly #parted = new Map<NodeId, { readonly index: number; readonly incarnation: number }>()
  /** Of the members of the sync set, when they came into it. */
  readonly #incarnations = new Map<NodeId, number>()
  /** The committed sync set, when the record was last looked at. */
  #inSync: readonly NodeId[] = []
  /** Of the record, when it was last looked at. */
  #mirrorsChangedAt = 0
  #isClosed = false

  constructor(queue: MirroredQueue, host: MirrorLeaderHost) {
    this.#queue = queue
    this.#host = host
    this.#changes = new SyncSetChanges(queue, host.propose, () => this.#advance())
    this.update()
  }

  /** All members of the sync set have everything up to here. */
  get safe(): number {
    return this.#safe.value
  }

  /** That replica has everything up to here. */
  reachedBy(node: NodeId): number {
    if (node === this.#host.nodeId) return Number.POSITIVE_INFINITY // Its own log is awaited apart.
    return this.#mirrors.get(node)?.acknowledged ?? 0
  }

  /** The queue's record has changed. */
  update(): void {
    const { mirrors, syncSet, mirrorsChangedAt } = this.#queue.record
    const isChanged = mirrorsChangedAt !== this.#mirrorsChangedAt
    this.#mirrorsChangedAt = mirrorsChangedAt
    const before = new Map(this.#mirrors)
    for (const node of before.keys()) {
      // L4: perhaps it was dropped and made anew, or its node has started anew.
      if (mirrors.includes(node) && (!isChanged || syncSet.includes(node))) continue
      const incarnation = this.#incarnations.get(node) ?? 0
      if (this.#inSync.includes(node)) this.#parted.set(node, { index: this.reachedBy(node), incarnation })
      this.#mirrors.delete(node)
      this.#changes.end(node)
    }
    for (const node of mirrors) {
      if (this.#mirrors.has(node)) continue
      this.#mirrors.set(node, new MirrorProgress(this.#host.incarnationOf(node), before.get(node)))
      this.opened(node)
    }
    for (const node of syncSet) {
      this.#changes.end(node)
      this.#parted.delete(node)
    }
    for (const node of this.#incarnations.keys()) if (!syncSet.includes(node)) this.#incarnations.delete(node)
    for (const node of syncSet) {
      if (!this.#incarnations.has(node)) this.#incarnations.set(node, this.#host.incarnationOf(node))
    }
    this.#inSync = syncSet
    this.#advance()
  }

  /** Who left the sync set of this leader, as which start of the node, and up to which index it had everything then. */
  get parted(): readonly { readonly node: NodeId; readonly index: number; readonly incarnation: number }[] {
    return Array.from(this.#parted, ([node, { index, incarnation }]) => ({ node, index, incarnation }))
  }

  /** A session with the node has begun: compares, then streams. */
  opened(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    const lane = this.#host.lane(node)
    if (progress === undefined || lane === undefined || this.#isClosed) return
    this.#writeSettled() // What is gone is not among what lives, and must not be told twice.
    progress.opened(this.#queue.lastIndex)
    const alive = this.#queue.heldRuns()
    this.#lastSession += 1
    this.#sessions.set(node, this.#lastSession)
    const { mirrorsChangedAt } = this.#queue.record
    const numbers = { mirrorsChangedAt, session: this.#lastSession, wallMs: this.#host.clock.wallMs() }
    const { notes } = this.#queue
    writeMirrorOpen(lane.writer, this.#queue, numbers, alive, notes.producers.since, notes.all().map(sureNote))
    lane.mark()
  }

  /** Hot. Whether the mirror on that node has a message that lives, by when it reads what is written to its lane now. */
  isAt(node: NodeId, index: LogIndex): boolean {
    return this.#mirrors.get(node)?.hasBeenSent(index) === true
  }

  /** The other members of the sync set that have a message that lives; `untold` while none has said so, and one may have it. */
  holdersOf(index: LogIndex): readonly NodeId[] | 'untold' {
    const others = this.#queue.record.syncSet.filter((node) => node !== this.#host.nodeId)
    const words = others.map((node) => this.#mirrors.get(node)?.knowsOf(index) ?? 'untold')
    const holders = others.filter((_, i) => words[i] === 'has')
    return holders.length === 0 && words.includes('untold') ? 'untold' : holders
  }

  sessionOf(node: NodeId): number | undefined {
    return this.#sessions.get(node)
  }

  closed(node: NodeId): void {
    this.#mirrors.get(node)?.closed()
    this.#changes.stopJoining(node)
  }

  /** The lane to the node has room again. */
  writable(node: NodeId): void {
    if (this.#mirrors.get(node)?.mayFill) this.#host.mark()
  }

  /** Hot. The queue has taken a message in under `index`; every mirror gets its record. Returns one that is waited for and has no room. */
  append(
    index: LogIndex,
    source: Buffer,
    start: number,
    end: number,
    producer: Producer | undefined,
    sequence: number,
  ): NodeId | undefined {
    let full: NodeId | undefined
    for (const [node, progress] of this.#mirrors) {
      if (!progress.isStreaming) continue
      const lane = this.#host.lane(node)
      if (lane === undefined) continue
      if (lane.isCongested && !this.#isAwaited(node)) {
        progress.closed() // Nobody waits for it: compared anew at a tick when its lane has room, and filled.
        continue
      }
      if (producer === undefined) writeMirrorMessage(lane.writer, this.#queue, index, 0, source, start, end)
      else writeNumberedMessage(lane.writer, this.#queue, index, 0, source, start, end, producer.number, sequence)
      lane.mark()
      if (lane.isCongested && this.#isAwaited(node)) full = node
    }
    return full
  }

  /** What is appended from now on comes behind it. With an `index`, which no message has, `known` tells when it is there. */
  noted(note: Note, index = 0 as LogIndex): void {
    for (const [node, progress] of this.#mirrors) {
      const lane = progress.isStreaming ? this.#host.lane(node) : undefined
      if (lane === undefined) continue
      writeMirrorNote(lane.writer, this.#queue, note, index)
      lane.mark()
    }
  }

  /** Tells `tracker` once the message with `index`, and all before it, is safe. */
  await(index: LogIndex, tracker: ConfirmParts, seqNo: number): void {
    if (this.#isClosed) tracker.partFailed(seqNo)
    else this.#safe.await(index, tracker, seqNo)
  }

  /** Those that wait for more to be safe: somebody else sees to it that they hear. */
  takeWaiting(take: (index: number, tracker: ConfirmParts, seqNo: number) => void): void {
    this.#safe.takeWaiting(take)
  }

  /** The message is gone from the queue. */
  settled(index: LogIndex): void {
    if (this.#mirrors.size === 0) return
    this.#settled.add(index)
    this.#host.mark()
  }

  /** The turn's end: what is gone is told, what is missing is filled in. */
  flush(): void {
    if (this.#isClosed) return
    this.#writeSettled()
    for (const [node, progress] of this.#mirrors) if (progress.mayFill) this.#fill(node, progress)
  }

  /** The mirror's node has told what it holds of what lived. */
  compared(node: NodeId, have: IndexRuns): void {
    this.#parted.delete(node) // It has been there since, perhaps made anew.
    const progress = this.#mirrors.get(node)
    if (progress?.isInSync) progress.opened(this.#queue.lastIndex) // Nobody has asked: some of what it had is damaged.
    // A member of the sync set is waited for. Of others the operator decides; if he has not, one that returns gets what it missed, and
    // a new mirror is filled if the policy says so.
    const isAutomatic = isSyncedByItself(this.#queue.record)
    const isFilled = this.#isAwaited(node) || (progress?.isWanted ?? (have.total > 0 || isAutomatic))
    progress?.compared(this.#queue.heldRuns().without(have), isFilled)
    this.#host.mark()
  }

  /** sync_queue: fills all that lag. The number of those. */
  sync(): number {
    this.#host.mark()
    return Array.from(this.#mirrors.values()).filter((progress) => progress.setFilling(true)).length
  }

  /** cancel_sync_queue. The number of those that were being filled. */
  cancelSync(): number {
    const optional = Array.from(this.#mirrors).filter(([node]) => !this.#isAwaited(node))
    const filling = optional.filter(([, { phase }]) => phase === 'filling')
    for (const [, progress] of optional) progress.setFilling(false)
    return filling.length
  }

  /** Messages that every mirror that is being filled has been sent; undefined when none is. */
  get syncedCount(): number | undefined {
    const counts = Array.from(this.#mirrors.values()).flatMap(({ filledCount }) => filledCount ?? [])
    return counts.length === 0 ? undefined : Math.min(...counts)
  }

  acknowledged(node: NodeId, index: number): void {
    const progress = this.#mirrors.get(node)
    progress?.acknowledge(index)
    this.#advance()
    if (progress !== undefined && this.#changes.isJoining(node)) this.#changes.grow(node, progress)
  }

  filled(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    if (progress === undefined) return
    const restMs = progress.confirmedFill(this.#host.clock.nowMs())
    if (restMs > 0) this.#host.timers.after(restMs, () => this.#rested(progress))
    else if (progress.mayFill) this.#host.mark()
    this.#advance()
    this.#changes.grow(node, progress)
  }

  /** Now and then: who does not answer is proposed to be left out, who is in step to be let in. */
  tick(nowMs: number): void {
    const { record } = this.#queue
    for (const [node, progress] of this.#mirrors) {
      // Not as soon as there is room: to compare a long queue takes as long as the lane does to be full again.
      if (progress.phase === 'closed' && this.#host.lane(node)?.isCongested === false) this.opened(node)
      if (progress.drain((index) => this.#queue.holds(index as LogIndex))) this.#host.mark()
      const timeoutMs = ackTimeoutMs(record, node)
      const isOverdue = this.#isAwaited(node) && progress.isOverdue(this.#queue.lastIndex, nowMs, timeoutMs)
      if (isOverdue) this.#changes.stopJoining(node)
      if (this.#changes.isInDoubt(node)) this.#changes.shrink(node)
      else if (!record.syncSet.includes(node)) this.#changes.grow(node, progress)
      else if (isOverdue) this.#changes.shrink(node)
    }
  }

  /** It leads no more, or the queue has been deleted: then what was published to it counts as done (RabbitMQ: confirm.ack). */
  close(isDeleted: boolean): void {
    this.#isClosed = true
    this.#changes.close()
    this.#safe.close(isDeleted)
  }

  #advance(): void {
    const { record } = this.#queue
    if (this.#isClosed) return
    let safe = Number.POSITIVE_INFINITY
    for (const node of record.syncSet) safe = Math.min(safe, this.reachedBy(node))
    for (const node of this.#changes.coming()) safe = Math.min(safe, this.reachedBy(node))
    this.known.advance(safe)
    if (!needsMajority(record) || !isBelowMinimum(record)) this.#safe.advance(safe) // L5
  }

  /** What is confirmed waits for it. */
  #isAwaited(node: NodeId): boolean {
    return this.#changes.isComing(node) || this.#queue.record.syncSet.includes(node)
  }

  #fill(node: NodeId, progress: MirrorProgress): void {
    const lane = this.#host.lane(node)
    if (lane === undefined) return
    const { messageLog, clock, mark } = this.#host
    const goesOn = fillSlice(this.#queue, progress, lane, messageLog, this.#isAwaited(node), clock.nowMs(), mark)
    if (goesOn) this.#host.mark()
    lane.mark()
  }

  #rested(progress: MirrorProgress): void {
    progress.rested()
    if (progress.mayFill && !this.#isClosed) this.#host.mark()
  }

  #writeSettled(): void {
    if (this.#settled.size === 0) return
    for (const [node, progress] of this.#mirrors) {
      const lane = progress.isStreaming ? this.#host.lane(node) : undefined
      if (lane === undefined) continue
      writeMirrorRuns(lane.writer, KIND_MIRROR_SETTLE, this.#queue, this.#settled)
      lane.markLater()
    }
    this.#settled.clear()
  }
}

/**
 * The leader's side of replication (decision 0011). It sends every message, settlement and note to the mirrors,
 * synchronises those that lag, and tracks the index that the whole sync set has. Confirms go no further than that
 * index, because any member of the sync set may be the next leader.
 *
 * A replication session runs: open -> have, then messages, notes and settlements -> ack. Missing messages are sent in
 * slices, each ending with filled -> fillAck. The records are in mirror-codec.ts.
 *
 * MIRROR-1 `safe` is the lowest index that the members of the sync set have acknowledged. This includes mirrors whose
 * addition has been proposed. A mirror whose removal has been proposed counts until the removal is committed.
 * MIRROR-2 A publish is confirmed only when it is safe. Publishes that still wait when this leader closes are failed,
 * which means that their outcome is unknown. If the queue was deleted, they are confirmed.
 * MIRROR-3 A mirror is proposed for the sync set only when it has every message of the queue, including all that were
 * confirmed without it.
 * MIRROR-4 An answer does not count for a replica that was recreated, or whose node has restarted: each answer names
 * its replication session.
 * MIRROR-5 In a quorum queue nothing becomes safe while fewer than a majority of the replicas are in sync.
 * MIRROR-6 A planned change of leader takes the former leader out of the sync set until it has compared its messages.
 * If that costs a quorum queue its majority, publishes wait by MIRROR-5 instead of being refused.
 * MIRROR-7 While a converted queue cannot form its group (QUORUM-4), its publishes are refused, and those that wait are
 * failed.
 *
 * If a mirror crashes, confirms wait until its removal from the sync set is committed. If the leader crashes, the
 * metadata promotes a member of the sync set, which has every confirmed message by MIRROR-1.
 */

import type { LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { cannotForm, isBelowMinimum, mayConfirm, needsMajority, placeOfQueue, replicasMin } from '@warren/model'
import { type IndexRuns, MirrorProgress, type Producer, SettleRanges } from '@warren/queue'
import type { ConfirmParts } from '../../confirm-parts.ts'
import { SafeIndex } from '../../pending-parts.ts'
import { sureNote } from '../deduplication/remembered-ids.ts'
import type { Note } from '../notes/note-kinds.ts'
import {
  KIND_MIRROR_SETTLE,
  writeMirrorMessage,
  writeMirrorNote,
  writeMirrorOpen,
  writeMirrorRuns,
  writeNumberedMessage,
} from '../wire/mirror-codec.ts'
import { fillSlice, isSyncedAutomatically } from './mirror-fill.ts'
import type { MirroredQueue, MirrorLeaderHost } from './mirrored-queue.ts'
import { ackTimeoutMs, keepsProgress, SyncSetChanges } from './sync-set-changes.ts'

export class MirrorLeader {
  /** MIRROR-6 */
  awaitsFormerLeader = false
  /** MIRROR-7 */
  cannotForm = false
  readonly #queue: MirroredQueue
  readonly #host: MirrorLeaderHost
  readonly #mirrors = new Map<NodeId, MirrorProgress>()
  /** The index that the sync set has, even without a majority (MIRROR-5). Delivery watermarks wait for it. */
  readonly known = new SafeIndex()
  readonly #safe = new SafeIndex()
  readonly #settled = new SettleRanges()
  readonly #changes: SyncSetChanges
  /** The latest replication session of each mirror. Numbers are unique for this leader. */
  readonly #sessions = new Map<NodeId, number>()
  #lastSession = 0
  #parted: Map<NodeId, { readonly index: number; readonly incarnation: number }> | undefined = undefined
  /** The incarnation that each member of the sync set had when it joined. */
  readonly #incarnations = new Map<NodeId, number>()
  /** The committed sync set at the last `update`. */
  #inSync: readonly NodeId[] = []
  /** The record's `mirrorsChangedAt` at the last `update`. */
  #mirrorsChangedAt = 0
  #isClosed = false

  constructor(queue: MirroredQueue, host: MirrorLeaderHost) {
    this.#queue = queue
    this.#host = host
    this.#changes = new SyncSetChanges(queue, host.propose, () => this.#advance())
    this.update()
  }

  /** Every member of the sync set has everything up to this index. */
  get safe(): number {
    return this.#safe.value
  }

  /** The index up to which the node's replica has everything. */
  reachedBy(node: NodeId): number {
    if (node === this.#host.nodeId) return Number.POSITIVE_INFINITY // The local log is awaited separately.
    return this.#mirrors.get(node)?.acknowledged ?? 0
  }

  /** The metadata of the queue changed. */
  update(): void {
    const { mirrors, syncSet, mirrorsChangedAt } = this.#queue.record
    const changedAtBefore = this.#mirrorsChangedAt
    this.#mirrorsChangedAt = mirrorsChangedAt
    const before = new Map(this.#mirrors)
    for (const node of before.keys()) {
      if (keepsProgress(this.#queue.record, changedAtBefore, node)) continue // MIRROR-4
      const incarnation = this.#incarnations.get(node) ?? 0
      this.#parted ??= new Map()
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
      this.#parted?.delete(node)
    }
    for (const node of this.#incarnations.keys()) if (!syncSet.includes(node)) this.#incarnations.delete(node)
    for (const node of syncSet) {
      if (!this.#incarnations.has(node)) this.#incarnations.set(node, this.#host.incarnationOf(node))
    }
    this.#inSync = syncSet
    this.awaitsFormerLeader = this.#isAfterHandOver()
    this.#advance()
    this.#checkForming()
  }

  /**
   * MIRROR-7. Also called periodically, because the record does not change when a mirror that is not in sync goes down.
   */
  #checkForming(): void {
    this.cannotForm = cannotForm(this.#queue.record, this.#host.isRunning)
    if (this.cannotForm) this.#safe.close(false)
  }

  /** True if a quorum queue lacks its majority, its former leader runs, and no mirror has changed since the promotion. */
  #isAfterHandOver(): boolean {
    const { record } = this.#queue
    const [began, former] = [record.epochs.at(-1), record.mirrors.at(-1)]
    if (began === undefined || former === undefined || !needsMajority(record) || !isBelowMinimum(record)) return false
    const isUnchanged = placeOfQueue(began.begunAt as QueueUid).index === record.mirrorsChangedAt // Encoded like a uid.
    return isUnchanged && record.syncSet.length + 1 >= replicasMin(record) && this.#host.isRunning(former)
  }

  /** The mirrors that left this leader's sync set, each with its incarnation and the index that it had reached. */
  get parted(): readonly { readonly node: NodeId; readonly index: number; readonly incarnation: number }[] {
    return Array.from(this.#parted ?? [], ([node, { index, incarnation }]) => ({ node, index, incarnation }))
  }

  /** Starts a replication session with the node: first a comparison, then new messages. */
  opened(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    const lane = this.#host.lane(node)
    if (progress === undefined || lane === undefined || this.#isClosed) return
    this.#writeSettled() // Settled messages are absent from `alive`, and must not be reported again.
    progress.opened(this.#queue.lastIndex)
    const alive = this.#queue.storedRuns()
    this.#lastSession += 1
    this.#sessions.set(node, this.#lastSession)
    const { mirrorsChangedAt } = this.#queue.record
    const numbers = { mirrorsChangedAt, session: this.#lastSession, wallMs: this.#host.clock.wallMs() }
    const { notes } = this.#queue
    writeMirrorOpen(lane.writer, this.#queue, numbers, alive, notes.producers.since, notes.all().map(sureNote))
    lane.mark()
  }

  /** Hot. Whether the node's replica will have the message by the time it reads what is written to its lane now. */
  isAt(node: NodeId, index: LogIndex): boolean {
    return this.#mirrors.get(node)?.hasBeenSent(index) === true
  }

  /** The other members of the sync set that have the message. `untold` if none has reported it but one may have it. */
  holdersOf(index: LogIndex): readonly NodeId[] | 'untold' {
    const others = this.#queue.record.syncSet.filter((node) => node !== this.#host.nodeId)
    const words = others.map((node) => this.#mirrors.get(node)?.reportOn(index) ?? 'untold')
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

  /** The lane to the node is writable again. */
  writable(node: NodeId): void {
    if (this.#mirrors.get(node)?.mayFill) this.#host.mark()
  }

  /**
   * Hot. Sends a newly enqueued message to every mirror. Returns an awaited mirror whose lane is congested, if there is
   * one.
   */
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
      if (lane.isCongested && !this.#changes.isAwaited(node)) {
        progress.closed() // No confirm waits for this mirror. A later tick starts a new session with it.
        continue
      }
      if (producer === undefined) writeMirrorMessage(lane.writer, this.#queue, index, 0, source, start, end)
      else writeNumberedMessage(lane.writer, this.#queue, index, 0, source, start, end, producer.number, sequence)
      lane.mark()
      if (lane.isCongested && this.#changes.isAwaited(node)) full = node
    }
    return full
  }

  /**
   * Sends a note to the mirrors, ahead of all later messages. Given an `index` that no message uses, `known` reaches
   * that index when the sync set has the note.
   */
  noted(note: Note, index = 0 as LogIndex): void {
    for (const [node, progress] of this.#mirrors) {
      const lane = progress.isStreaming ? this.#host.lane(node) : undefined
      if (lane === undefined) continue
      writeMirrorNote(lane.writer, this.#queue, note, index)
      lane.mark()
    }
  }

  /** Reports to `tracker` once the message at `index`, and every earlier one, is safe. */
  await(index: LogIndex, tracker: ConfirmParts, seqNo: number): void {
    if (this.#isClosed) tracker.partFailed(seqNo)
    else this.#safe.await(index, tracker, seqNo)
  }

  /** Hands the waiting publishes to the caller, which must answer them. */
  takeWaiting(take: (index: number, tracker: ConfirmParts, seqNo: number) => void): void {
    this.#safe.takeWaiting(take)
  }

  /** The message has left the queue. */
  settled(index: LogIndex): void {
    if (this.#mirrors.size === 0) return
    this.#settled.add(index)
    this.#host.mark()
  }

  /** At the end of the turn: sends the settlements, and the next slice to each mirror that is being synchronised. */
  flush(): void {
    if (this.#isClosed) return
    this.#writeSettled()
    for (const [node, progress] of this.#mirrors) if (progress.mayFill) this.#fill(node, progress)
  }

  /** A mirror has reported which of the queue's messages it has. */
  compared(node: NodeId, have: IndexRuns): void {
    this.#parted?.delete(node) // The replica may have been recreated since it left the sync set.
    const progress = this.#mirrors.get(node)
    // An unsolicited report: some of the mirror's messages are damaged.
    if (progress?.isInSync) progress.opened(this.#queue.lastIndex)
    // An awaited mirror is always synchronised. For the others an operator's command decides. Without one, a returning
    // mirror is synchronised, and a new mirror only if the policy says so.
    const isAutomatic = isSyncedAutomatically(this.#queue.record)
    const shouldSync = this.#changes.isAwaited(node) || (progress?.isWanted ?? (have.total > 0 || isAutomatic))
    progress?.compared(this.#queue.storedRuns().without(have), shouldSync)
    this.#host.mark()
  }

  /** `sync_queue`: synchronises all mirrors that lag, and returns their number. */
  sync(): number {
    this.#host.mark()
    return Array.from(this.#mirrors.values()).filter((progress) => progress.setFilling(true)).length
  }

  /** `cancel_sync_queue`: returns the number of mirrors whose synchronisation was stopped. */
  cancelSync(): number {
    const optional = Array.from(this.#mirrors).filter(([node]) => !this.#changes.isAwaited(node))
    const filling = optional.filter(([, { phase }]) => phase === 'filling')
    for (const [, progress] of optional) progress.setFilling(false)
    return filling.length
  }

  /** True if the queue's move waits, because an operator has cancelled the synchronisation of the new replica. */
  get isMovePaused(): boolean {
    const { move } = this.#queue.record
    const progress = move === undefined ? undefined : this.#mirrors.get(move.to)
    return progress?.phase === 'draining' && progress.isWanted === false
  }

  /** The fewest messages sent to any mirror that is being synchronised. Undefined if none is. */
  get syncedCount(): number | undefined {
    const counts = Array.from(this.#mirrors.values()).flatMap(({ syncedCount }) => syncedCount ?? [])
    return counts.length === 0 ? undefined : Math.min(...counts)
  }

  acknowledged(node: NodeId, index: number): void {
    const progress = this.#mirrors.get(node)
    progress?.acknowledge(index)
    this.#advance()
    if (progress !== undefined && this.#changes.isJoining(node)) this.#changes.grow(node, progress)
  }

  sliceAcknowledged(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    if (progress === undefined) return
    const restMs = progress.confirmedFill(this.#host.clock.nowMs())
    if (restMs > 0) this.#host.timers.after(restMs, () => this.#resumeFill(progress))
    else if (progress.mayFill) this.#host.mark()
    this.#advance()
    this.#changes.grow(node, progress)
  }

  /**
   * Called periodically. Proposes to remove unresponsive mirrors from the sync set, and to add those that are in sync.
   */
  tick(nowMs: number): void {
    const { record } = this.#queue
    this.#checkForming()
    for (const [node, progress] of this.#mirrors) {
      // Not done as soon as the lane is writable: comparing a long queue takes long enough for the lane to fill again.
      if (progress.phase === 'closed' && this.#host.lane(node)?.isCongested === false) this.opened(node)
      if (progress.drain((index) => this.#queue.holds(index as LogIndex))) this.#host.mark()
      const timeoutMs = ackTimeoutMs(record, node)
      // A mirror that timed out while joining is still in sync by its phase. It must not join again until it answers.
      const owesAnswers = progress.isInSync || this.#changes.isAwaited(node)
      const isOverdue = owesAnswers && progress.isOverdue(this.#queue.lastIndex, nowMs, timeoutMs)
      this.#changes.review(node, progress, { mayStay: !isOverdue, mayJoin: !isOverdue })
    }
  }

  /** This node no longer leads the queue. If the queue was deleted, pending publishes are confirmed, as in RabbitMQ. */
  close(isDeleted: boolean): void {
    this.#isClosed = true
    this.#changes.close()
    this.#safe.close(isDeleted)
  }

  #advance(): void {
    const { record } = this.#queue
    if (this.#isClosed) return
    const safe = this.#changes.lowestIndex(this)
    this.known.advance(safe)
    // MIRROR-5. The index is infinite if the queue had no mirror in sync before it became a quorum queue.
    this.#safe.advance(mayConfirm(record) ? safe : Math.min(this.#safe.value, this.#queue.lastIndex))
  }

  #fill(node: NodeId, progress: MirrorProgress): void {
    const lane = this.#host.lane(node)
    if (lane === undefined) return
    const { messageLog, clock, mark } = this.#host
    const goesOn = fillSlice(
      this.#queue,
      progress,
      lane,
      messageLog,
      this.#changes.isAwaited(node),
      clock.nowMs(),
      mark,
    )
    if (goesOn) this.#host.mark()
    lane.mark()
  }

  #resumeFill(progress: MirrorProgress): void {
    progress.resumeFill()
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

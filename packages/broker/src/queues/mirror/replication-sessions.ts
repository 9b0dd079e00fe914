/**
 * Writes a queue's records to its mirrors. `MirrorLeader` evaluates their answers.
 *
 * A replication session runs: open -> have, then messages, notes and settlements -> ack. Missing messages are sent in
 * slices, each ending with filled -> fillAck. A session of a queue that falls asleep ends with sleep. The
 * records are in mirror-codec.ts.
 */

import { assert, type LogIndex, type NodeId, present } from '@warren/kernel'
import { type MirrorProgress, type Producer, SettleRanges } from '@warren/queue'
import { sureNote } from '../deduplication/remembered-ids.ts'
import { NOTES, type Note } from '../records/notes/note-kinds.ts'
import { RequeueNoteTransfer } from '../records/notes/requeue-note-transfer.ts'
import {
  KIND_MIRROR_SETTLE,
  KIND_MIRROR_SLEEP,
  type SessionNumbers,
  writeMessageReference,
  writeMirrorMessage,
  writeMirrorNote,
  writeMirrorNumbers,
  writeMirrorOpen,
  writeMirrorRequeues,
  writeMirrorRuns,
  writeNumberedMessage,
} from '../records/wire/mirror-codec.ts'
import { REFERENCED_BYTES_MAX } from './message-references.ts'
import { fillSlice, PacedFill } from './mirror-fill.ts'
import { isBackedUp, type MirroredQueue, type MirrorLane, type MirrorLeaderHost } from './mirrored-queue.ts'
import type { SyncSetChanges } from './sync-set-changes.ts'

export class ReplicationSessions {
  /** Numbers are unique for this leader, however often its queue falls asleep (MIRROR-4). */
  lastNumber = 0
  readonly #queue: MirroredQueue
  readonly #host: MirrorLeaderHost
  readonly #mirrors: ReadonlyMap<NodeId, MirrorProgress>
  readonly #syncSet: Pick<SyncSetChanges, 'isAwaited'>
  /** The messages that have left the queue in this turn. */
  readonly #settled = new SettleRanges()
  /** The number of each mirror's latest session. */
  readonly #numbers = new Map<NodeId, number>()
  /** Both are allocated on first use. */
  #fills: Map<NodeId, PacedFill> | undefined = undefined
  #transfers: Map<NodeId, RequeueNoteTransfer> | undefined = undefined

  constructor(
    queue: MirroredQueue,
    host: MirrorLeaderHost,
    mirrors: ReadonlyMap<NodeId, MirrorProgress>,
    syncSet: Pick<SyncSetChanges, 'isAwaited'>,
  ) {
    this.#queue = queue
    this.#host = host
    this.#mirrors = mirrors
    this.#syncSet = syncSet
  }

  numberOf(node: NodeId): number | undefined {
    return this.#numbers.get(node)
  }

  /** Starts a session with the node, if it is a mirror and its lane is open. */
  open(node: NodeId): void {
    const progress = this.#mirrors.get(node)
    const lane = this.#host.lane(node)
    if (progress === undefined || lane === undefined) return

    this.endFill(node)
    this.lastNumber += 1
    this.#numbers.set(node, this.lastNumber)
    this.#transfers?.delete(node)
    if (this.#queue.notes.returnsCount <= this.#host.requeueNotesMax()) {
      this.#writeOpen(node, progress, lane, false)
      return
    }

    progress.closed() // The mirror receives nothing else until the last slice opens the session.
    this.#transfers ??= new Map()
    this.#transfers.set(node, new RequeueNoteTransfer(this.#queue.epoch, this.#queue.notes))
    this.#host.scheduleFlush()
  }

  /** True while the requeue notes are sent ahead of the node's session. */
  isOpening(node: NodeId): boolean {
    return this.#transfers?.has(node) === true
  }

  /** The lane to the node has closed. */
  cancelOpening(node: NodeId): void {
    this.#transfers?.delete(node)
  }

  /** The mirror has synced the missing messages that were sent so far. */
  sliceAcknowledged(node: NodeId, progress: MirrorProgress): void {
    this.#fills?.get(node)?.acknowledged()
    if (progress.isInSync) this.endFill(node)
  }

  /** Returns the mirror's part of its node's window. */
  endFill(node: NodeId): void {
    this.#fills?.get(node)?.end()
    this.#fills?.delete(node)
    if (this.#fills?.size === 0) this.#fills = undefined
  }

  #writeOpen(node: NodeId, progress: MirrorProgress, lane: MirrorLane, skipsReturns: boolean): void {
    // The settled messages are absent from the list that opens the session, and must not be reported after it.
    this.#writeSettled()
    progress.opened(this.#queue.lastIndex)

    const { notes } = this.#queue
    const alive = this.#queue.storedRuns()
    const sent = notes.all({ skipsReturns }).map(sureNote)
    const { inheritedText } = notes.producers
    if (inheritedText !== '') sent.push([NOTES.inherited, inheritedText])
    writeMirrorOpen(lane.writer, this.#queue, this.#sessionNumbers(node), alive, notes.producers.since, sent)
    lane.scheduleFlush()
  }

  #sessionNumbers(node: NodeId): SessionNumbers {
    const session = present(this.#numbers.get(node), '`open` has numbered the session')
    return { mirrorsChangedAt: this.#queue.record.mirrorsChangedAt, session, wallMs: this.#host.clock.wallMs() }
  }

  /** A congested lane resumes the transfer when it is writable. */
  #sendRequeueNotes(node: NodeId, transfer: RequeueNoteTransfer): void {
    const progress = this.#mirrors.get(node)
    const lane = this.#host.lane(node)
    if (progress === undefined || lane === undefined) {
      this.cancelOpening(node)
      return
    }
    if (transfer.epoch !== this.#queue.epoch) {
      this.open(node) // A mirror takes the first slice of another epoch for the start of a transfer.
      return
    }
    if (lane.isCongested) return

    const slice = transfer.takeSlice(this.#host.requeueNotesMax())
    writeMirrorRequeues(lane.writer, this.#queue, this.#sessionNumbers(node), slice)
    lane.scheduleFlush()
    if (!transfer.isComplete) {
      this.#host.scheduleFlush()
      return
    }

    this.#transfers?.delete(node)
    this.#writeOpen(node, progress, lane, true)
  }

  /** Hot. As `MirrorLeader.append`. */
  sendMessage(
    index: LogIndex,
    source: Buffer,
    start: number,
    end: number,
    producer: Producer | undefined,
    sequence: number,
  ): NodeId | undefined {
    let congested: NodeId | undefined
    for (const [node, progress] of this.#mirrors) {
      const lane = this.#laneInSession(node, progress)
      if (lane === undefined) continue

      // A mirror that no confirm waits for must not slow the queue down. A later tick starts a new session with it.
      if (isBackedUp(lane) && !this.#syncSet.isAwaited(node)) {
        progress.closed()
        this.endFill(node)
        continue
      }

      // A mirror that is not in sync may resolve a reference only after the publish has been answered (DEFERRED-3).
      if (producer === undefined) writeMirrorMessage(lane.writer, this.#queue, index, 0, source, start, end)
      else if (producer.node === node && end - start <= REFERENCED_BYTES_MAX && progress.isInSync)
        writeMessageReference(lane.writer, this.#queue, index, source, start, end, producer.number, sequence)
      else writeNumberedMessage(lane.writer, this.#queue, index, 0, source, start, end, producer.number, sequence)
      lane.scheduleFlush()
      if (isBackedUp(lane) && this.#syncSet.isAwaited(node)) congested = node
    }
    return congested
  }

  sendNote(note: Note, index: LogIndex): void {
    if (this.#transfers !== undefined && note[0].startsWith(NOTES.returns)) {
      for (const transfer of this.#transfers.values()) transfer.noteChanged(note)
    }

    for (const [node, progress] of this.#mirrors) {
      const lane = this.#laneInSession(node, progress)
      if (lane === undefined) continue
      writeMirrorNote(lane.writer, this.#queue, note, index)
      lane.scheduleFlush()
    }
  }

  /** Hot. The message has left the queue. `flush` sends the settlement. */
  addSettled(index: LogIndex): void {
    if (this.#mirrors.size === 0) return
    this.#settled.add(index)
    this.#host.scheduleFlush()
  }

  /** At the end of the turn: sends the settlements, and the next slice to each mirror that is being synchronised. */
  flush(): void {
    this.#writeSettled()
    for (const [node, progress] of this.#mirrors) if (progress.mayFill) this.#sendSlice(node, progress)
    if (this.#transfers === undefined) return
    for (const [node, transfer] of this.#transfers) this.#sendRequeueNotes(node, transfer)
  }

  /** The queue falls asleep. Each mirror in session gets the last settlements, and then the announcement. */
  announceDormancy(): void {
    this.#writeSettled()
    for (const [node, progress] of this.#mirrors) {
      const lane = progress.isInSync ? this.#host.lane(node) : undefined
      if (lane === undefined) continue
      writeMirrorNumbers(lane.writer, KIND_MIRROR_SLEEP, this.#queue)
      lane.scheduleFlush()
    }
  }

  #sendSlice(node: NodeId, progress: MirrorProgress): void {
    const lane = this.#host.lane(node)
    if (lane === undefined) return

    // The last slice lets the mirror join the sync set, where it must have no message that the queue has settled.
    assert(this.#settled.size === 0, 'MIRROR-3: the settlements precede each slice')
    const { messageLog, scheduleFlush } = this.#host
    if (this.#syncSet.isAwaited(node)) {
      const { stop } = fillSlice(this.#queue, progress, lane, messageLog, scheduleFlush)
      if (stop === 'endOfTurn') scheduleFlush()
    } else {
      const isPaused = progress.isWanted !== true && this.#host.slowPeers.isCopyPaused(this.#queue.record, node)
      this.#fillOf(node).send(progress, lane, isPaused)
    }
    lane.scheduleFlush()
  }

  #fillOf(node: NodeId): PacedFill {
    this.#fills ??= new Map()
    const fill = this.#fills.get(node) ?? new PacedFill(this.#queue, this.#host, this.#host.slowPeers.windows.of(node))
    this.#fills.set(node, fill)
    return fill
  }

  #writeSettled(): void {
    if (this.#settled.size === 0) return
    for (const [node, progress] of this.#mirrors) {
      const lane = this.#laneInSession(node, progress)
      if (lane === undefined) continue
      writeMirrorRuns(lane.writer, KIND_MIRROR_SETTLE, this.#queue, this.#settled)
      lane.scheduleFlushLater()
    }
    this.#settled.clear()
  }

  /** Undefined if the mirror has no session, or its lane is closed. */
  #laneInSession(node: NodeId, progress: MirrorProgress): MirrorLane | undefined {
    return progress.isStreaming ? this.#host.lane(node) : undefined
  }
}

/**
 * Brings one queue's standby replica up to date with the start of a replication session: open -> have, then the missing
 * messages. It reads a dormant queue as it is, and ends with the last missing message, so it keeps no queue open.
 */
import { assert, type Clock, type LogIndex, type Position, type Scheduler, WORK } from '@warren/kernel'
import { QUEUE_TYPES, type QueueRecord } from '@warren/model'
import { IndexRuns, MirrorProgress, readProducerNote } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { durableNote, sureNote } from '../deduplication/remembered-ids.ts'
import type { LocalHandle } from '../leader/local-handle.ts'
import type { LocalQueue } from '../leader/local-queue.ts'
import { flushSoon } from '../leader/views/cluster-views.ts'
import { fillSlice } from '../mirror/mirror-fill.ts'
import type { MirrorLane } from '../mirror/mirrored-queue.ts'
import { NOTES, type Note } from '../records/notes/note-kinds.ts'
import { RequeueNoteTransfer } from '../records/notes/requeue-note-transfer.ts'
import { type SessionNumbers, writeMirrorOpen, writeMirrorRequeues } from '../records/wire/mirror-codec.ts'

/** The size of a record that opens a session, and of each run in it. */
const OPEN_BYTES = 64
const RUN_BYTES = 12
const NO_RUNS = IndexRuns.of([])

/** A queue that this node leads. An idle queue has no handle, and no messages. */
export interface CopiedQueue {
  readonly record: QueueRecord
  readonly handle: LocalHandle | undefined
}

export interface CatchUpHost {
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** True during a switchover, which also copies the transient messages and the delivery watermarks. */
  readonly copiesAll: boolean
  appliedIndex(): number
  /** The index of the last command that this node has begun to apply. */
  begunIndex(): number
  /** The most notes for one record. */
  requeueNotesMax(): number
}

export class CatchUp {
  readonly record: QueueRecord
  readonly session: number
  /** An estimate of the bytes that have yet to be sent. */
  pendingBytes: number
  readonly #handle: LocalHandle | undefined
  readonly #host: CatchUpHost
  readonly #progress = new MirrorProgress()
  /** The notes that precede the session, and the open queue that they belong to. */
  #requeues: { readonly transfer: RequeueNoteTransfer; readonly queue: LocalQueue } | undefined = undefined

  constructor({ record, handle }: CopiedQueue, session: number, pendingBytes: number, host: CatchUpHost) {
    this.record = record
    this.session = session
    this.pendingBytes = pendingBytes
    this.#handle = handle
    this.#host = host
  }

  /** `opening`: the session has not opened yet. `sent`: every missing message is on the lane. */
  get phase(): 'opening' | 'comparing' | 'filling' | 'sent' {
    const { phase } = this.#progress
    if (phase === 'closed') return 'opening'
    return phase === 'comparing' || phase === 'filling' ? phase : 'sent'
  }

  /** A note that changes during the transfer is sent again. */
  noteChanged(note: Note): void {
    this.#requeues?.transfer.noteChanged(note)
  }

  /**
   * Opens the session, or sends the next slice of the notes that precede it. Returns the bytes written, or
   * `outdated` if the queue has fallen asleep since the first slice.
   */
  open(lane: MirrorLane): number | 'outdated' {
    assert(this.phase === 'opening', 'QUEUEFEED-3: a queue that falls behind again gets a new session')
    const queue = this.#handle?.queue
    const notesMax = this.#host.requeueNotesMax()
    if (this.#requeues === undefined && queue !== undefined && queue.notes.size > notesMax) {
      this.#requeues = { transfer: new RequeueNoteTransfer(this.record.epoch, queue.notes, 'all'), queue }
    }
    if (this.#requeues === undefined) return this.#writeOpen(lane, false)
    if (this.#requeues.queue !== queue) return 'outdated'

    const { transfer } = this.#requeues
    const slice = this.#copiedNotes(transfer.takeSlice(notesMax))
    writeMirrorRequeues(lane.writer, this.record, this.#numbers(), slice)
    this.#host.scheduler.charge(slice.length * WORK.note)
    if (!transfer.isComplete) return bytesOf(slice)

    this.#requeues = undefined
    return bytesOf(slice) + this.#writeOpen(lane, true)
  }

  /** The standby has reported which of the queue's messages it has. */
  compared(have: IndexRuns): void {
    assert(this.phase === 'comparing', 'the feed ignores an answer that the session does not await')
    const source = this.#source()
    const stored = source?.storedRuns() ?? NO_RUNS
    const missing = stored.without(have)
    this.#progress.compared(missing)
    this.pendingBytes = Math.round(((source?.storedBytes ?? 0) * missing.total) / Math.max(1, stored.total))
  }

  /** False if no message is left to send, although the standby has not been told so yet. */
  get needsMessages(): boolean {
    return this.pendingBytes > 0
  }

  /** Sends one slice of the missing messages. `isBlocked`: the lane is congested, or `arrived` will be called. */
  fill(lane: MirrorLane, arrived: () => void): { readonly bytes: number; readonly isBlocked: boolean } {
    const { messageLog, scheduler } = this.#host
    let bytes = 0
    const positionOf = (index: LogIndex): Position | undefined => {
      const position = this.#positionToSend(index)
      const isSent = position !== undefined && messageLog.isInMemory(position)
      if (isSent) bytes += messageLog.recordBytesOf(position)
      scheduler.charge(isSent ? WORK.replication : 1)
      return position
    }

    const { uid, epoch } = this.record
    const { stop } = fillSlice({ uid, epoch, positionOf }, this.#progress, lane, messageLog, arrived)
    this.pendingBytes = Math.max(1, this.pendingBytes - bytes)
    return { bytes, isBlocked: stop === 'blocked' }
  }

  /** QUEUEFEED-2. Undefined if the message has left the queue, is damaged, or is transient and not copied. */
  #positionToSend(index: LogIndex): Position | undefined {
    const source = this.#source()
    const position = source?.positionOf(index)
    if (position === undefined || this.#host.messageLog.damage.has(position)) return undefined

    const isAlwaysSent = this.#host.copiesAll || QUEUE_TYPES[this.record.settings.type].isAlwaysDurable
    return isAlwaysSent || source?.transientPositionOf(index) === undefined ? position : undefined
  }

  #writeOpen(lane: MirrorLane, hasSentNotes: boolean): number {
    const { queue, dormant } = this.#handle ?? {}
    const { copiesAll, scheduler } = this.#host

    // QUEUEFEED-6: a queue of transient messages has had no reason to keep a watermark.
    if (copiesAll && dormant !== undefined && dormant.size > 0 && !dormant.hasWatermark) dormant.writeWatermark()
    if (copiesAll && queue !== undefined) flushSoon(queue)

    const source = this.#source()
    const alive = source?.storedRuns() ?? NO_RUNS
    const notes = hasSentNotes ? [] : this.#copiedNotes(queue?.notes.all() ?? [...(dormant?.notes() ?? [])])
    this.#progress.opened(source?.lastIndex ?? 0)
    writeMirrorOpen(lane.writer, this.record, this.#numbers(), alive, 0, notes)

    scheduler.charge(WORK.dormantQueue + alive.size + notes.length * WORK.note)
    return OPEN_BYTES + alive.size * RUN_BYTES + bytesOf(notes)
  }

  #copiedNotes(notes: readonly Note[]): readonly Note[] {
    return notes.flatMap((note) => {
      const copied = copiedNote(note, this.#host.copiesAll)
      if (copied === undefined) return []
      const isDeletion = copied[1] === ''
      return [isDeletion ? copied : sureNote(copied)]
    })
  }

  #source(): LocalQueue | LocalHandle['dormant'] {
    return this.#handle?.queue ?? this.#handle?.dormant
  }

  /** The standby waits for the sender's metadata, so that it checks the session against that record or a later one. */
  #numbers(): SessionNumbers {
    return { mirrorsChangedAt: this.#host.begunIndex(), session: this.session, wallMs: this.#host.clock.wallMs() }
  }
}

/** The note as the standby gets it, or undefined. It needs no producers, because every node restarts before it leads. */
export function copiedNote(note: Note, copiesAll: boolean): Note | undefined {
  if (readProducerNote(...note) !== undefined) return undefined
  if (copiesAll) return durableNote(note)
  return note[0] === NOTES.delivered ? undefined : note
}

function bytesOf(notes: readonly Note[]): number {
  return notes.reduce((sum, [key, text]) => sum + 8 + key.length + text.length, 0)
}

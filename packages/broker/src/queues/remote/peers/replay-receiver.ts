/**
 * The receiving end of `ReplaySender`, which has REPLAY-1 to REPLAY-4.
 *
 * REPLAY-5 A note in the message log follows the logged publishes of each turn, and has the number of the next one. A
 * number is reported only when that note is synced. So after a restart, each logged publish is either covered by the note
 * or sent again, and both only if a crash has split a turn of several megabytes (TURN-2).
 * REPLAY-6 A transient publish needs no note, so a restarted node cannot know whether it has had one, and skips it.
 * REPLAY-7 A node that stops in order reports every publish that it has handled, and handles none after that. It closes
 * the lane, which discards the batches in transit, only when the peer has answered a barrier behind that report, or
 * after `LEAVE_MS_MAX`.
 * REPLAY-8 The sender's copies are bounded: beyond `UNSYNCED_BYTES_MAX`, its publishers wait for this node's disk. Only
 * a disk that hangs gives up REPLAY-5 instead, because it must not stop the publishes that need no disk.
 * REPLAY-9 A copy that the sender saves at its own stop keeps its number. Each session begins with the progress of the
 * last incarnation that has numbered its publishes, so the restarted sender skips the copies that this node has had.
 */
import { readU16, readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import { Fifo, HEAD_PERSISTENT, headFlags } from '@warren/kernel'
import { isMemberAbsent } from '@warren/model'
import { FlowGate } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { Turn, TurnMember } from '../../../turn.ts'
import {
  HANDLED_BYTES,
  KIND_HANDLED,
  KIND_RECEIVED,
  PUBLISH_HEADER_BYTES,
  RECEIVED_BYTES,
  UID_BYTES,
} from '../../records/wire/peer-codec.ts'
import type { ReplayOptions } from './publish-replay.ts'

/** A report costs a write, so it waits for this much or for the next tick. */
const REPORT_BYTES = 262_144
const REPORT_COUNT = 512
/** REPLAY-8. A busy disk syncs this much in a fraction of a second. */
const UNSYNCED_BYTES_MAX = 33_554_432
/** REPLAY-8. A disk hangs if it completes no sync in this many ticks, which are at least two seconds. */
const HUNG_TICKS = 3
/** The key is followed by the peer's id. The value is `incarnation next firstAccepted`. */
const NOTE_PREFIX = 'replay '

export interface ReceiverOptions extends ReplayOptions {
  readonly messageLog: Pick<MessageLog, 'appendedSequence' | 'durableSequence' | 'appendNodeNote' | 'nodeNotes'>
  readonly turn: Pick<Turn, 'notesDirty' | 'logDirty'>
  /** Stops the peer's publishers until the gate opens. */
  readonly stopPeer: (gate: FlowGate) => void
}

/** The publishes from `first` on are reported when the log has synced `sequence`. */
interface UnsyncedNote {
  readonly sequence: number
  readonly first: number
  /** The value of `#bytes` before these publishes. */
  readonly bytes: number
}

export class ReplayReceiver implements TurnMember {
  isFlushScheduled = false
  /** The peer has begun to number its publishes in this session. */
  isNumbering = false
  readonly #options: ReceiverOptions
  /** The incarnation of the peer to which the numbers belong. */
  #peerIncarnation: number | undefined = undefined
  /** The number of the session's next publish. */
  #next = 1
  /** Lower numbers are repetitions. */
  #firstNew = 1
  /** Lower numbers were first sent to an earlier incarnation of this node. */
  #firstSinceRestart = 1
  /** REPLAY-4. No publish from this number on was refused or skipped. */
  #firstAccepted = 1
  /** The size of all handled publishes. */
  #bytes = 0
  /** `#next`, `#bytes` and the log's sequence before the first publish that `flush` has yet to note. */
  #unnotedFirst = 0
  #unnotedBytes = 0
  #unnotedSequence = 0
  #unsynced = new Fifo<UnsyncedNote>()
  /** The highest number that was reported in this session. */
  #reported = 0
  /** `#next` and `#bytes` at the last attempt to report. */
  #checkedNext = 0
  #checkedBytes = 0
  /** REPLAY-8. Each session has its own. */
  #gate = new FlowGate()
  /** The ticks since the last sync, while notes have waited for one. */
  #unsyncedTicks = 0

  constructor(options: ReceiverOptions) {
    this.#options = options
  }

  /** Hot. Whether the session's next publish may have reached a consumer before this node restarted. */
  get isFromBeforeRestart(): boolean {
    return this.#next < this.#firstSinceRestart
  }

  /** REPLAY-4. For a repetition. */
  get wasAccepted(): boolean {
    return this.#next >= this.#firstAccepted
  }

  /** Hot. REPLAY-3: this node's queues would refuse a publish now. */
  get mustPark(): boolean {
    const { metadata, nodeId, incarnation } = this.#options
    const { current } = metadata
    const member = current.member(nodeId)
    if (member?.running !== true) return isMemberAbsent(member)
    return member.incarnation < incarnation || current.unfinished?.startingNode === nodeId
  }

  /** Hot. Precedes the session's next publish, whose record begins at `start`. Returns false if it must be skipped. */
  admit(buffer: Buffer, start: number): boolean {
    if (this.#unnotedFirst === 0) {
      this.#unnotedFirst = this.#next
      this.#unnotedBytes = this.#bytes
      this.#unnotedSequence = this.#options.messageLog.appendedSequence
      this.#options.turn.notesDirty(this)
    }
    if (this.#next < this.#firstNew) return false
    if (!this.isFromBeforeRestart) return true

    const messageStart = start + PUBLISH_HEADER_BYTES + readU16(buffer, start + 8) * UID_BYTES
    const isPersistent = (headFlags(buffer, messageStart) & HEAD_PERSISTENT) !== 0
    if (!isPersistent) this.refused()
    return isPersistent
  }

  /** A queue has refused the session's next publish. */
  refused(): void {
    this.#firstAccepted = this.#next + 1
  }

  /** REPLAY-9. Call it when a session opens, after which no record of an earlier one can follow. */
  reportProgress(): void {
    const { lane, scheduleFlush } = this.#options
    if (!lane.isOpen) return

    const isKnown = this.#peerIncarnation !== undefined
    const [incarnation = 0, next = 0] = isKnown ? [this.#peerIncarnation, this.#firstNew] : this.#readNote()
    lane.writer.begin(KIND_HANDLED, HANDLED_BYTES)
    writeU32(lane.writer.buffer, lane.writer.offset, incarnation)
    writeU64(lane.writer.buffer, lane.writer.offset + 4, next)
    lane.writer.end()
    scheduleFlush()
  }

  /** Handles a numbering record. */
  numbering(buffer: Buffer, start: number): void {
    const peerIncarnation = readU32(buffer, start)
    const hasRestarted = readU32(buffer, start + 4) !== this.#options.incarnation
    const firstUnsent = readU64(buffer, start + 16)
    this.flush()
    this.isNumbering = true
    this.#next = readU64(buffer, start + 8)
    this.#reported = this.#next - 1
    this.#checkedNext = this.#next

    if (peerIncarnation !== this.#peerIncarnation) {
      this.#peerIncarnation = peerIncarnation
      this.#unsynced = new Fifo()
      this.#firstNew = this.#next
      this.#firstAccepted = this.#next
      this.#firstSinceRestart = hasRestarted ? firstUnsent : this.#next
      if (hasRestarted) this.#recall()
    }
    // A peer that has forgotten this node, in another lineage, begins its numbers again.
    this.#firstNew = Math.min(this.#firstNew, firstUnsent)
    this.#firstSinceRestart = Math.min(this.#firstSinceRestart, firstUnsent)
    this.#firstAccepted = Math.min(this.#firstAccepted, this.#firstNew)
  }

  /** REPLAY-5. Continues behind the publishes that an earlier run of this node has logged. */
  #recall(): void {
    const [incarnation, next = 0, firstAccepted = 0] = this.#readNote()
    if (incarnation !== this.#peerIncarnation) return
    this.#firstNew = Math.max(this.#next, next)
    this.#firstAccepted = firstAccepted
  }

  #readNote(): readonly number[] {
    const { messageLog, lane } = this.#options
    const note = messageLog.nodeNotes().get(NOTE_PREFIX + lane.peer)
    return note?.split(' ').map(Number) ?? []
  }

  /** Hot. The session's next publish was handled or skipped. */
  advance(bytes: number): void {
    this.#next += 1
    if (this.#next > this.#firstNew) this.#firstNew = this.#next
    this.#bytes += bytes
  }

  /** REPLAY-5. Must precede each write of the log. */
  flush(): void {
    const { messageLog, lane, turn } = this.#options
    const first = this.#unnotedFirst
    if (first === 0) return
    this.#unnotedFirst = 0

    if (messageLog.appendedSequence > this.#unnotedSequence) {
      const value = `${this.#peerIncarnation} ${this.#firstNew} ${this.#firstAccepted}`
      messageLog.appendNodeNote(NOTE_PREFIX + lane.peer, value)
      this.#unsynced.push({ sequence: messageLog.appendedSequence, first, bytes: this.#unnotedBytes })
      turn.logDirty()
    }
    if (this.#bytes - this.#checkedBytes >= REPORT_BYTES || this.#next - this.#checkedNext >= REPORT_COUNT)
      this.report()
  }

  /** The next session may be with another incarnation, to which a report would not apply. */
  closed(): void {
    this.flush()
    this.isNumbering = false
    this.#reported = Number.POSITIVE_INFINITY
    this.#gate = new FlowGate()
  }

  /** Called every second. */
  tick(): void {
    if (this.#unsynced.size > 0) this.#unsyncedTicks += 1
    this.report()
  }

  /** The log has synced a block. */
  logSynced(): void {
    this.#unsyncedTicks = 0
    if (this.#gate.isShut) this.report()
  }

  /** `isLeaving`: this node stops in order, so it is about to sync its log, and the peer need not keep any copy. */
  report(isLeaving = false): void {
    const { lane, messageLog, scheduleFlush, stopPeer } = this.#options
    const isFarBehind = ({ bytes }: UnsyncedNote): boolean => this.#bytes - bytes > UNSYNCED_BYTES_MAX
    const isReportable = (note: UnsyncedNote): boolean =>
      note.sequence <= messageLog.durableSequence || (this.#unsyncedTicks >= HUNG_TICKS && isFarBehind(note))
    this.#checkedNext = this.#next
    this.#checkedBytes = this.#bytes
    let oldest = this.#unsynced.peek()
    for (; oldest !== undefined && isReportable(oldest); oldest = this.#unsynced.peek()) this.#unsynced.shift()

    if (oldest !== undefined && isFarBehind(oldest)) {
      this.#gate.shut()
      stopPeer(this.#gate)
    } else this.#gate.open()

    const firstUnsafe = oldest?.first ?? (this.#unnotedFirst > 0 ? this.#unnotedFirst : this.#next)
    const last = (isLeaving ? this.#next : Math.min(firstUnsafe, this.#next)) - 1
    if (last <= this.#reported || !lane.isOpen) return
    this.#reported = last
    lane.writer.begin(KIND_RECEIVED, RECEIVED_BYTES)
    writeU64(lane.writer.buffer, lane.writer.offset, last)
    lane.writer.end()
    scheduleFlush()
  }
}

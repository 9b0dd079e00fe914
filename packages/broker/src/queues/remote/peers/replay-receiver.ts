/**
 * The receiving end of `ReplaySender`, which has REPLAY-1 to REPLAY-4.
 *
 * REPLAY-5 A note in the message log follows the logged publishes of each turn, and has the number of the next one. A
 * number is reported only when that note is synced. So after a restart, each logged publish is either covered by the note
 * or sent again, and both only if a crash has separated the note from its publishes.
 * REPLAY-6 A transient publish needs no note, so a restarted node cannot know whether it has had one, and skips it.
 * REPLAY-7 A node that stops in order reports every publish that it has handled, and handles none after that. It closes
 * the lane, which discards the batches in transit, only when the peer has answered a barrier behind that report, or
 * after `LEAVE_MS_MAX`. A copy that the peer saves at its own stop loses its number, and would be stored again.
 */
import { readU16, readU32, readU64, writeU64 } from '@warren/codec'
import { Fifo, HEAD_PERSISTENT, headFlags } from '@warren/kernel'
import { hasCapability, isMemberAbsent } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { Turn, TurnMember } from '../../../turn.ts'
import { KIND_RECEIVED, PUBLISH_HEADER_BYTES, RECEIVED_BYTES, UID_BYTES } from '../../records/wire/peer-codec.ts'
import type { ReplayOptions } from './publish-replay.ts'

/** A report costs a write, so it waits for this much or for the next tick. */
const REPORT_BYTES = 262_144
const REPORT_COUNT = 512
/** The sender's copies must not grow while this node's disk hangs, so beyond this size they are reported unsynced. */
const UNSYNCED_BYTES_MAX = 33_554_432
/** The key is followed by the peer's id. The value is `incarnation next firstAccepted`. */
const NOTE_PREFIX = 'replay '

export interface ReceiverOptions extends ReplayOptions {
  readonly messageLog: Pick<MessageLog, 'appendedSequence' | 'durableSequence' | 'appendNodeNote' | 'nodeNotes'>
  readonly turn: Pick<Turn, 'queueDirty' | 'logDirty'>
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
      this.#options.turn.queueDirty(this)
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
      if (hasRestarted) this.#recall(firstUnsent)
    }
    // A peer that has forgotten this node, in another lineage, begins its numbers again.
    this.#firstNew = Math.min(this.#firstNew, firstUnsent)
    this.#firstSinceRestart = Math.min(this.#firstSinceRestart, firstUnsent)
    this.#firstAccepted = Math.min(this.#firstAccepted, this.#firstNew)
  }

  /** REPLAY-5. Without the capability, an earlier run may have had all copies without a note. */
  #recall(firstUnsent: number): void {
    const note = this.#options.messageLog.nodeNotes().get(NOTE_PREFIX + this.#options.lane.peer)
    const [incarnation, next = 0, firstAccepted = 0] = note?.split(' ').map(Number) ?? []
    if (!this.#writesNotes) {
      this.#firstNew = firstUnsent
      this.#firstAccepted = firstUnsent
    } else if (incarnation === this.#peerIncarnation) {
      this.#firstNew = Math.max(this.#next, next)
      this.#firstAccepted = firstAccepted
    }
  }

  get #writesNotes(): boolean {
    return hasCapability(this.#options.metadata.current.featureFlags, 'replayAfterRestart')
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

    if (messageLog.appendedSequence > this.#unnotedSequence && this.#writesNotes) {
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
  }

  /** `isLeaving`: this node stops in order, so it is about to sync its log, and the peer need not keep any copy. */
  report(isLeaving = false): void {
    const { lane, messageLog, scheduleFlush } = this.#options
    const isReportable = ({ sequence, bytes }: UnsyncedNote): boolean =>
      sequence <= messageLog.durableSequence || this.#bytes - bytes > UNSYNCED_BYTES_MAX
    this.#checkedNext = this.#next
    this.#checkedBytes = this.#bytes
    let oldest = this.#unsynced.peek()
    for (; oldest !== undefined && isReportable(oldest); oldest = this.#unsynced.peek()) this.#unsynced.shift()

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

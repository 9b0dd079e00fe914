/**
 * The records between a primary node and a standby member that concern no single queue (decision 0069). The others are
 * those of mirror-codec.ts.
 *
 *   mark    u64 id | u64 round | u64 released round | u64 sender's metadata index | u64 sender's clock | u8 may release.
 *           Round 0 belongs to no round: it only asks for an answer, which paces the missing messages.
 *   marked  u64 id | u32 number of queues that lack something | u8 1 if the standby member accepts messages.
 *           Everything before that mark is on disk.
 *
 * A leader fetches from a standby replica with two more records. Both start with the header of
 * mirror-codec.ts, whose `message` and `requeues` records carry the messages and the notes in between.
 *
 *   fetch    u64 sender's metadata index | runs of the wanted messages. Without runs, it asks for a list and the notes.
 *   fetched  u64 index | u64 sender's clock | runs. After a list: the replica's last index, and all its messages.
 *            Otherwise: the last wanted index that it has looked up, and no runs.
 */
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { Mark } from '../../../standby/standby-source.ts'
import type { BatchWriter } from './batch-writer.ts'

export const KIND_STANDBY_MARK = 44
export const KIND_STANDBY_MARKED = 45
export const KIND_STANDBY_FETCH = 46
export const KIND_STANDBY_FETCHED = 47
export const MARK_BYTES = 41
export const MARKED_BYTES = 13
/** A smaller difference between the clocks is ignored, because it may be the latency between the sites. */
const AHEAD_MS_MIN = 250

export const NO_ROUND: Mark = { round: 0, mayRelease: false, releasedRound: 0 }

export interface SentMark extends Mark {
  readonly id: number
  readonly appliedIndex: number
  /** Part of the record's layout. A standby member converts times by `LaneClock`. */
  readonly wallMs: number
}

export interface MarkAnswer {
  readonly id: number
  readonly lackingCount: number
  readonly acceptsMessages: boolean
}

export function isStandbyKind(kind: number): boolean {
  return kind >= KIND_STANDBY_MARK && kind <= KIND_STANDBY_FETCHED
}

/** How far this node's clock is ahead of one in the other site, from the difference that a record has shown. */
export function clockLeadMs(differenceMs: number): number {
  return Math.abs(differenceMs) < AHEAD_MS_MIN ? 0 : Math.round(differenceMs)
}

export function writeMark(writer: BatchWriter, mark: SentMark): void {
  writer.begin(KIND_STANDBY_MARK, MARK_BYTES)
  const { buffer, offset } = writer
  writeU64(buffer, offset, mark.id)
  writeU64(buffer, offset + 8, mark.round)
  writeU64(buffer, offset + 16, mark.releasedRound)
  writeU64(buffer, offset + 24, mark.appliedIndex)
  writeU64(buffer, offset + 32, Math.floor(mark.wallMs))
  buffer[offset + 40] = mark.mayRelease ? 1 : 0
  writer.end()
}

export function readMark(buffer: Buffer, start: number): SentMark {
  return {
    id: readU64(buffer, start),
    round: readU64(buffer, start + 8),
    releasedRound: readU64(buffer, start + 16),
    appliedIndex: readU64(buffer, start + 24),
    wallMs: readU64(buffer, start + 32),
    mayRelease: buffer[start + 40] === 1,
  }
}

export function writeMarkAnswer(writer: BatchWriter, answer: MarkAnswer): void {
  writer.begin(KIND_STANDBY_MARKED, MARKED_BYTES)
  const { buffer, offset } = writer
  writeU64(buffer, offset, answer.id)
  writeU32(buffer, offset + 8, answer.lackingCount)
  buffer[offset + 12] = answer.acceptsMessages ? 1 : 0
  writer.end()
}

export function readMarkAnswer(buffer: Buffer, start: number): MarkAnswer {
  return {
    id: readU64(buffer, start),
    lackingCount: readU32(buffer, start + 8),
    acceptsMessages: buffer[start + 12] === 1,
  }
}

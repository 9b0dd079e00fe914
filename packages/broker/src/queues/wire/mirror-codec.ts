/**
 * The records between a queue's leader and its mirrors, on the same lanes as the others (peer-codec.ts). Each names the queue
 * and the leader's epoch; one of an epoch that is over is dropped.
 *
 * To a mirror:
 *   open      u64 uid | u32 epoch | u64 mirrors changed at (a metadata index) | u64 session | u64 the leader's clock | runs: what lives | u32 epoch since which
 *             producers are known | u32 count | count x note: all there are; a replication session begins
 *   note      u64 uid | u32 epoch | note: one that is new, or has another text | u64 index, which is acknowledged as a message's is, or 0
 *   message   u64 uid | u32 epoch | u64 index | u8 flags (bit 1 filled in, bit 2 numbered by its producer)
 *             | with bit 2: u32 producer's number, u64 sequence | record, as it is in the leader's log
 *   settle    u64 uid | u32 epoch | runs: gone
 *   filled    u64 uid | u32 epoch | u8: 1 when all that was missing has been sent, 0 for a slice of it
 * To the leader:
 *   have      u64 uid | u32 epoch | u64 session | runs: of those that live
 *   ack       u64 uid | u32 epoch | u64 session | u64 index: everything streamed up to here is where it must be
 *   fillAck   u64 uid | u32 epoch | u64 session: so is everything that was filled in, up to the last `filled`
 * Between the leader and one that mirrors the queue no more (parted-replicas.ts):
 *   leave     u64 uid | u32 epoch: may this node let go what it has?
 *   mayLeave  u64 uid | u32 epoch: it may
 * where runs = u32 count | count x (u64 first, u32 length), and note = longstr key | longstr text
 */
import { ByteReader, ByteWriter, readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import type { Note } from '../notes/queue-notes.ts'
import type { BatchWriter } from './batch-writer.ts'

export const KIND_MIRROR_NOTE = 31
export const KIND_MIRROR_OPEN = 32
export const KIND_MIRROR_MESSAGE = 33
export const KIND_MIRROR_SETTLE = 34
export const KIND_MIRROR_FILLED = 35
export const KIND_MIRROR_HAVE = 36
export const KIND_MIRROR_ACK = 37
export const KIND_MIRROR_FILL_ACK = 38
export const KIND_MIRROR_LEAVE = 39
export const KIND_MIRROR_MAY_LEAVE = 40

export const MIRROR_HEADER_BYTES = 12
export const MIRROR_MESSAGE_HEADER_BYTES = MIRROR_HEADER_BYTES + 9
export const MIRROR_FILL = 2
export const MIRROR_NUMBERED = 4
/** In front of the record of a numbered message. */
export const MIRROR_NUMBER_BYTES = 12
const RUN_BYTES = 12

export function isMirrorKind(kind: number): boolean {
  return kind >= KIND_MIRROR_NOTE && kind <= KIND_MIRROR_MAY_LEAVE
}

export interface MirrorHeader {
  readonly uid: QueueUid
  readonly epoch: Epoch
}

/** Begins a record: `bodyBytes` after the header, from the offset that is returned on. The caller ends it. */
function beginMirrorRecord(writer: BatchWriter, kind: number, header: MirrorHeader, bodyBytes: number): number {
  writer.begin(kind, MIRROR_HEADER_BYTES + bodyBytes)
  writeU64(writer.buffer, writer.offset, header.uid)
  writeU32(writer.buffer, writer.offset + 8, header.epoch)
  return writer.offset + MIRROR_HEADER_BYTES
}

/** A record of up to two numbers. */
export function writeMirrorNumbers(
  writer: BatchWriter,
  kind: number,
  header: MirrorHeader,
  first?: number,
  second?: number,
): void {
  const at = beginMirrorRecord(writer, kind, header, first === undefined ? 0 : second === undefined ? 8 : 16)
  if (first !== undefined) writeU64(writer.buffer, at, first)
  if (second !== undefined) writeU64(writer.buffer, at + 8, second)
  writer.end()
}

/** `first` and `second` go in front of the runs. */
export function writeMirrorRuns(
  writer: BatchWriter,
  kind: number,
  header: MirrorHeader,
  runs: { readonly firsts: Float64Array; readonly counts: Float64Array; readonly size: number },
  first?: number,
  second?: number,
): void {
  const beforeBytes = first === undefined ? 0 : second === undefined ? 8 : 16
  let at = beginMirrorRecord(writer, kind, header, beforeBytes + 4 + runs.size * RUN_BYTES)
  const { buffer } = writer
  if (first !== undefined) writeU64(buffer, at, first)
  if (second !== undefined) writeU64(buffer, at + 8, second)
  at += beforeBytes
  writeU32(buffer, at, runs.size)
  at += 4
  for (let i = 0; i < runs.size; i += 1) {
    writeU64(buffer, at, runs.firsts[i] as number) // i < size.
    writeU32(buffer, at + 8, runs.counts[i] as number)
    at += RUN_BYTES
  }
  writer.end()
}

export function readMirrorRuns(buffer: Buffer, start: number): IndexRuns {
  const count = readU32(buffer, start)
  const firsts = new Float64Array(count)
  const counts = new Float64Array(count)
  let at = start + 4
  for (let i = 0; i < count; i += 1) {
    firsts[i] = readU64(buffer, at)
    counts[i] = readU32(buffer, at + 8)
    at += RUN_BYTES
  }
  return new IndexRuns(firsts, counts)
}

/** What lives at the leader, and which publishes it has taken in: a replication session begins. */
export function writeMirrorOpen(
  writer: BatchWriter,
  header: MirrorHeader,
  numbers: { readonly mirrorsChangedAt: number; readonly session: number; readonly wallMs: number },
  alive: IndexRuns,
  producersSince: number,
  notes: readonly Note[],
): void {
  const body = new ByteWriter()
  body.u64(numbers.mirrorsChangedAt)
  body.u64(numbers.session)
  body.u64(Math.floor(numbers.wallMs))
  body.u32(alive.size)
  for (let i = 0; i < alive.size; i += 1) {
    body.u64(alive.firsts[i] as number) // i < size.
    body.u32(alive.counts[i] as number)
  }
  body.u32(producersSince)
  body.u32(notes.length)
  for (const note of notes) writeNote(note, body)
  writeBody(writer, KIND_MIRROR_OPEN, header, body)
}

export interface MirrorOpen {
  readonly session: number
  /** The leader's clock: it tells when messages arrived. */
  readonly wallMs: number
  readonly alive: IndexRuns
  readonly producersSince: number
  readonly notes: readonly Note[]
}

/** From behind the metadata index on. */
export function readMirrorOpen(buffer: Buffer, start: number, end: number): MirrorOpen {
  const session = readU64(buffer, start)
  const wallMs = readU64(buffer, start + 8)
  const alive = readMirrorRuns(buffer, start + 16)
  const reader = new ByteReader(buffer, start + 20 + alive.size * RUN_BYTES, end)
  const producersSince = reader.u32()
  const notes: Note[] = []
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) notes.push(readNote(reader))
  return { session, wallMs, alive, producersSince, notes }
}

export function writeMirrorNote(writer: BatchWriter, header: MirrorHeader, note: Note, index: LogIndex): void {
  const body = new ByteWriter()
  writeNote(note, body)
  body.u64(index)
  writeBody(writer, KIND_MIRROR_NOTE, header, body)
}

export function readMirrorNote(buffer: Buffer, start: number, end: number): readonly [Note, index: number] {
  const reader = new ByteReader(buffer, start, end)
  return [readNote(reader), reader.u64()]
}

/** Hot. A message of the replication session, or one that was missing: its record lies from `start` to `end` of `source`. */
export function writeMirrorMessage(
  writer: BatchWriter,
  header: MirrorHeader,
  index: LogIndex,
  flags: number,
  source: Buffer,
  start: number,
  end: number,
): void {
  const at = beginMirrorRecord(writer, KIND_MIRROR_MESSAGE, header, 9 + end - start)
  writeU64(writer.buffer, at, index)
  writer.buffer[at + 8] = flags
  source.copy(writer.buffer, at + 9, start, end)
  writer.end()
}

export function writeMirrorFilled(writer: BatchWriter, header: MirrorHeader, isAll: boolean): void {
  const at = beginMirrorRecord(writer, KIND_MIRROR_FILLED, header, 1)
  writer.buffer[at] = isAll ? 1 : 0
  writer.end()
}

/** Hot. A message of the replication session, with the number that its producer gave it. */
export function writeNumberedMessage(
  writer: BatchWriter,
  header: MirrorHeader,
  index: LogIndex,
  flags: number,
  source: Buffer,
  start: number,
  end: number,
  producer: number,
  sequence: number,
): void {
  const at = beginMirrorRecord(writer, KIND_MIRROR_MESSAGE, header, 9 + MIRROR_NUMBER_BYTES + end - start)
  const { buffer } = writer
  writeU64(buffer, at, index)
  buffer[at + 8] = flags | MIRROR_NUMBERED
  writeU32(buffer, at + 9, producer)
  writeU64(buffer, at + 13, sequence)
  source.copy(buffer, at + 9 + MIRROR_NUMBER_BYTES, start, end)
  writer.end()
}

function writeBody(writer: BatchWriter, kind: number, header: MirrorHeader, body: ByteWriter): void {
  const at = beginMirrorRecord(writer, kind, header, body.length)
  body.buffer.copy(writer.buffer, at, 0, body.length)
  writer.end()
}

function writeNote([key, text]: Note, body: ByteWriter): void {
  body.longstr(key)
  body.longstr(text)
}

function readNote(reader: ByteReader): Note {
  const key = reader.longstr()
  return [key, reader.longstr()]
}

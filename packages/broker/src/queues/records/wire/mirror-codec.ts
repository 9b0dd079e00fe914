/**
 * The records between a queue's leader and its mirrors. They share the lanes and the framing of peer-codec.ts. Each
 * starts with `u64 uid | u32 epoch`, and a record of a past epoch is dropped. The remaining fields are:
 *
 * To a mirror:
 *   open      u64 metadata index of the last mirror change | u64 session | u64 leader's clock | runs of all messages
 *             | u32 epoch since which producers are known | u32 count | count x note. Starts a replication session.
 *   note      note, new or changed | u64 index to acknowledge as if it were a message, or 0
 *   message   u64 index | u8 flags (bit 1 sent to synchronise, bit 2 numbered by its producer, bit 3 a reference)
 *             | with bit 2: u32 producer number, u64 sequence | the record as it is in the leader's log
 *             A reference is numbered, and has u32 content bytes and the head instead of the record.
 *   settle    runs of messages that have left the queue
 *   filled    u8 1 after the last missing message, 0 after a slice
 *   sleep     The queue is dormant, and the replication session ends.
 *   requeues  u64 metadata index of the last mirror change | u64 session | u64 leader's clock | u32 count | count x note.
 *             A slice of the requeue notes, ahead of an `open` that omits them.
 * To the leader:
 *   have      u64 session | runs of the leader's messages that the mirror has
 *   ack       u64 session | u64 index up to which the new messages are stored
 *   fillAck   u64 session. The missing messages up to the last `filled` are stored.
 *   wake      The mirror has no replication session and is not dormant.
 *   restart   u64 session, which the mirror has ended because it could not resolve a reference.
 * Between the leader and a former mirror (parted-replicas.ts):
 *   leave     The former mirror asks whether it may drop its replica.
 *   mayLeave  The leader agrees.
 *
 * runs = u32 count | count x (u64 first, u32 length)
 * note = longstr key | longstr text
 */

import { ByteReader, ByteWriter, readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import { contentStartOf, type Epoch, type LogIndex, type QueueUid } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import type { Note } from '../notes/note-kinds.ts'
import type { BatchWriter } from './batch-writer.ts'

export const KIND_MIRROR_NOTE = 31
export const KIND_MIRROR_OPEN = 32
export const KIND_MIRROR_MESSAGE = 33
export const KIND_MIRROR_SETTLE = 34
export const KIND_MIRROR_SLICE_END = 35
export const KIND_MIRROR_HAVE = 36
export const KIND_MIRROR_ACK = 37
export const KIND_MIRROR_FILL_ACK = 38
export const KIND_MIRROR_LEAVE = 39
export const KIND_MIRROR_MAY_LEAVE = 40
export const KIND_MIRROR_SLEEP = 41
export const KIND_MIRROR_WAKE = 42
export const KIND_MIRROR_REQUEUES = 43
export const KIND_MIRROR_RESTART = 50

export const MIRROR_HEADER_BYTES = 12
export const MIRROR_MESSAGE_HEADER_BYTES = MIRROR_HEADER_BYTES + 9
export const MIRROR_FILL = 2
export const MIRROR_NUMBERED = 4
export const MIRROR_REFERENCE = 8
/** The producer number and the sequence that precede the record of a numbered message. */
export const MIRROR_NUMBER_BYTES = 12
/** The size of the content, which precedes the head in a reference. */
export const MIRROR_REFERENCE_BYTES = 4
const RUN_BYTES = 12

export function isMirrorKind(kind: number): boolean {
  return (kind >= KIND_MIRROR_NOTE && kind <= KIND_MIRROR_REQUEUES) || kind === KIND_MIRROR_RESTART
}

function mayHaveTimes(kind: number): boolean {
  return (
    kind === KIND_MIRROR_MESSAGE ||
    kind === KIND_MIRROR_NOTE ||
    kind === KIND_MIRROR_OPEN ||
    kind === KIND_MIRROR_REQUEUES
  )
}

export interface MirrorHeader {
  readonly uid: QueueUid
  readonly epoch: Epoch
}

/** Starts a record and writes its header. The caller writes `bodyBytes` at the returned offset, and ends the record. */
function beginMirrorRecord(
  writer: BatchWriter,
  kind: number,
  header: MirrorHeader,
  bodyBytes: number,
  contentBytes = 0,
): number {
  if (mayHaveTimes(kind)) writer.clock?.send(writer)
  writer.begin(kind, MIRROR_HEADER_BYTES + bodyBytes, contentBytes)
  writeU64(writer.buffer, writer.offset, header.uid)
  writeU32(writer.buffer, writer.offset + 8, header.epoch)
  return writer.offset + MIRROR_HEADER_BYTES
}

/** Writes a record of up to two numbers. */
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

/** Writes a record of runs, preceded by `first` and `second` if they are given. */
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
  const { firsts, counts, size } = runs
  for (let i = 0; i < size; i += 1) {
    writeU64(buffer, at, firsts[i] as number) // i < size.
    writeU32(buffer, at + 8, counts[i] as number)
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

/** Hot. Passes each run of a settle record to `target`, without allocating. */
export function readMirrorSettle(
  buffer: Buffer,
  start: number,
  target: { settleRun(first: number, count: number): void },
): void {
  const end = start + 4 + readU32(buffer, start) * RUN_BYTES
  for (let at = start + 4; at < end; at += RUN_BYTES) target.settleRun(readU64(buffer, at), readU32(buffer, at + 8))
}

export interface SessionNumbers {
  readonly mirrorsChangedAt: number
  readonly session: number
  readonly wallMs: number
}

/** Starts a replication session with the leader's messages, producers and notes. */
export function writeMirrorOpen(
  writer: BatchWriter,
  header: MirrorHeader,
  numbers: SessionNumbers,
  alive: IndexRuns,
  producersSince: number,
  notes: readonly Note[],
): void {
  const body = bodyWith(numbers)
  body.u32(alive.size)
  for (let i = 0; i < alive.size; i += 1) {
    body.u64(alive.firsts[i] as number) // i < size.
    body.u32(alive.counts[i] as number)
  }
  body.u32(producersSince)
  writeNotes(notes, body)
  writeBody(writer, KIND_MIRROR_OPEN, header, body)
}

export interface MirrorOpen {
  readonly session: number
  /** The leader's clock. It is part of the record's layout, but a replica converts times by `LaneClock`. */
  readonly wallMs: number
  readonly alive: IndexRuns
  readonly producersSince: number
  readonly notes: readonly Note[]
}

/** `start` is the offset after the metadata index. */
export function readMirrorOpen(buffer: Buffer, start: number, end: number): MirrorOpen {
  const session = readU64(buffer, start)
  const wallMs = readU64(buffer, start + 8)
  const alive = readMirrorRuns(buffer, start + 16)
  const reader = new ByteReader(buffer, start + 20 + alive.size * RUN_BYTES, end)
  const producersSince = reader.u32()
  return { session, wallMs, alive, producersSince, notes: readNotes(reader) }
}

export function writeMirrorRequeues(
  writer: BatchWriter,
  header: MirrorHeader,
  numbers: SessionNumbers,
  notes: readonly Note[],
): void {
  const body = bodyWith(numbers)
  writeNotes(notes, body)
  writeBody(writer, KIND_MIRROR_REQUEUES, header, body)
}

export type MirrorRequeues = Pick<MirrorOpen, 'session' | 'wallMs' | 'notes'>

/** `start` is the offset after the metadata index. */
export function readMirrorRequeues(buffer: Buffer, start: number, end: number): MirrorRequeues {
  const notes = readNotes(new ByteReader(buffer, start + 16, end))
  return { session: readU64(buffer, start), wallMs: readU64(buffer, start + 8), notes }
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

/** Hot. Writes a new or a missing message, whose record is the range `start` to `end` of `source`. */
export function writeMirrorMessage(
  writer: BatchWriter,
  header: MirrorHeader,
  index: LogIndex,
  flags: number,
  source: Buffer,
  start: number,
  end: number,
): void {
  const at = beginMirrorRecord(writer, KIND_MIRROR_MESSAGE, header, 9 + end - start, end - start)
  writeU64(writer.buffer, at, index)
  writer.buffer[at + 8] = flags
  writer.endWithContent(source, start, end)
}

export function writeMirrorSliceEnd(writer: BatchWriter, header: MirrorHeader, isAll: boolean): void {
  const at = beginMirrorRecord(writer, KIND_MIRROR_SLICE_END, header, 1)
  writer.buffer[at] = isAll ? 1 : 0
  writer.end()
}

/** Hot. Writes a new message with the number that its producer gave it. */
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
  const at = beginMirrorRecord(writer, KIND_MIRROR_MESSAGE, header, 9 + MIRROR_NUMBER_BYTES + end - start, end - start)
  writeNumbers(writer.buffer, at, index, flags, producer, sequence)
  writer.endWithContent(source, start, end)
}

/** Hot. As `writeNumberedMessage`, but without the content, for the producer's own node (message-references.ts). */
export function writeMessageReference(
  writer: BatchWriter,
  header: MirrorHeader,
  index: LogIndex,
  source: Buffer,
  start: number,
  end: number,
  producer: number,
  sequence: number,
): void {
  const contentStart = contentStartOf(source, start)
  const headBytes = contentStart - start
  const bodyBytes = 9 + MIRROR_NUMBER_BYTES + MIRROR_REFERENCE_BYTES + headBytes
  const at = beginMirrorRecord(writer, KIND_MIRROR_MESSAGE, header, bodyBytes, headBytes)
  writeU32(
    writer.buffer,
    writeNumbers(writer.buffer, at, index, MIRROR_REFERENCE, producer, sequence),
    end - contentStart,
  )
  writer.endWithContent(source, start, contentStart)
}

/** Hot. Writes the fields of a numbered message that precede its record, and returns the offset after them. */
function writeNumbers(
  buffer: Buffer,
  at: number,
  index: LogIndex,
  flags: number,
  producer: number,
  sequence: number,
): number {
  writeU64(buffer, at, index)
  buffer[at + 8] = flags | MIRROR_NUMBERED
  writeU32(buffer, at + 9, producer)
  writeU64(buffer, at + 13, sequence)
  return at + 9 + MIRROR_NUMBER_BYTES
}

function writeBody(writer: BatchWriter, kind: number, header: MirrorHeader, body: ByteWriter): void {
  const at = beginMirrorRecord(writer, kind, header, body.length)
  body.buffer.copy(writer.buffer, at, 0, body.length)
  writer.end()
}

function bodyWith({ mirrorsChangedAt, session, wallMs }: SessionNumbers): ByteWriter {
  const body = new ByteWriter()
  body.u64(mirrorsChangedAt)
  body.u64(session)
  body.u64(Math.floor(wallMs))
  return body
}

function writeNotes(notes: readonly Note[], body: ByteWriter): void {
  body.u32(notes.length)
  for (const note of notes) writeNote(note, body)
}

function readNotes(reader: ByteReader): Note[] {
  const notes: Note[] = []
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) notes.push(readNote(reader))
  return notes
}

function writeNote([key, text]: Note, body: ByteWriter): void {
  body.longstr(key)
  body.longstr(text)
}

function readNote(reader: ByteReader): Note {
  const key = reader.longstr()
  return [key, reader.longstr()]
}

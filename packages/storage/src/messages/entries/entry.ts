/**
 * The form of an entry, in memory and on disk alike. Numbers are big-endian; a u64 holds a safe integer.
 *
 * every one  u32 entryBytes | u32 checksum of all that follows (checksum.ts) | u8 kind | u8 flags | u16 count | ...
 * message    count x (u64 uid, u32 epoch, u64 index) | record: head and content (kernel's message-head.ts)
 * settle     u64 uid | u32 epoch | u64 operationIndex | count x (u64 first, u32 messages)
 * note       u64 uid | u32 epoch | u64 operationIndex | key, of count octets | value, both UTF-8
 *
 * A settle without ranges only says how far the queue's indexes have come; a note without a value forgets it. The checksum begins with
 * the seed of the segment's blocks, so that no content can hold an entry. A message that is in memory only has none.
 * A kind from 128 on may be left out by who does not know it.
 */
import { checksumOf } from './checksum.ts'

export const KIND_MESSAGE = 1
export const KIND_SETTLE = 2
export const KIND_NOTE = 3
export const KIND_OPTIONAL_MIN = 128
/** Of a message: its producer has numbered it, and sends it again where it is in doubt. */
export const FLAG_NUMBERED = 1

export const ENTRY_PREFIX_BYTES = 12
export const TARGET_BYTES = 20
export const QUEUE_ENTRY_BYTES = 32
export const RANGE_BYTES = 12
export const TARGETS_MAX = 65535

const ENTRY_CHECKSUM = 4
const ENTRY_CHECKED = 8

/** Where things are in an entry; older segments have them elsewhere (`LAYOUT_1`). */
export interface EntryLayout {
  readonly prefixBytes: number
  readonly kind: number
  readonly flags: number
  readonly count: number
  readonly targets: number
  /** Of a settle or note: uid, epoch and operation index; ranges or key follow. */
  readonly queue: number
}

export const ENTRY_LAYOUT: EntryLayout = {
  prefixBytes: ENTRY_PREFIX_BYTES,
  kind: 8,
  flags: 9,
  count: 10,
  targets: ENTRY_PREFIX_BYTES,
  queue: ENTRY_PREFIX_BYTES,
}
export const ENTRY_KIND = 8
export const ENTRY_FLAGS = 9
export const ENTRY_COUNT = 10
export const MESSAGE_TARGETS = ENTRY_PREFIX_BYTES
const QUEUE_EPOCH = 20
const QUEUE_OPERATION = 24

const TWO_32 = 4294967296

/** A safe integer as a u64. `setUint32` truncates, which is what the high half needs. */
export function setNumber(view: DataView, offset: number, value: number): void {
  view.setUint32(offset, value / TWO_32)
  view.setUint32(offset + 4, value >>> 0)
}

export function getNumber(view: DataView, offset: number): number {
  return view.getUint32(offset) * TWO_32 + view.getUint32(offset + 4)
}

/** What every entry begins with, but for its checksum. */
export function writePrefix(
  view: DataView,
  at: number,
  entryBytes: number,
  kind: number,
  flags: number,
  count: number,
): void {
  view.setUint32(at, entryBytes)
  view.setUint32(at + ENTRY_CHECKSUM, 0)
  view.setUint32(at + ENTRY_KIND, (kind << 24) | (flags << 16) | count)
}

export function writeTarget(view: DataView, at: number, uid: number, epoch: number, index: number): void {
  setNumber(view, at, uid)
  view.setUint32(at + 8, epoch)
  setNumber(view, at + 12, index)
}

/** Behind the prefix of a settle or a note. */
export function writeQueue(view: DataView, at: number, uid: number, epoch: number, operationIndex: number): void {
  setNumber(view, at + ENTRY_PREFIX_BYTES, uid)
  view.setUint32(at + QUEUE_EPOCH, epoch)
  setNumber(view, at + QUEUE_OPERATION, operationIndex)
}

export function entryChecksum(view: DataView, at: number): number {
  return view.getUint32(at + ENTRY_CHECKSUM)
}

/** Hot. The entry from `at` to `end` is complete, and goes into a segment with that seed. */
export function sealEntry(view: DataView, at: number, end: number, seed: number): void {
  view.setUint32(at + ENTRY_CHECKSUM, checksumOf(view, at + ENTRY_CHECKED, end, seed))
}

export function isEntryIntact(view: DataView, at: number, end: number, seed: number): boolean {
  return entryChecksum(view, at) === checksumOf(view, at + ENTRY_CHECKED, end, seed)
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Entries of segments of format 1, which are read as long as there are any:
 *
 * message  u32 entryBytes | u8 1 | u8 flags (bit 0: persistent) | u16 targets | u64 producer | u64 sequence
 *          | targets x (u64 uid, u32 epoch, u64 index) | content
 * settle   u32 entryBytes | u8 2 | u8 0 | u16 ranges | u64 uid | u32 epoch | u64 operationIndex
 *          | ranges x (u64 first, u32 count)
 */
export const LAYOUT_1: EntryLayout = { prefixBytes: 8, kind: 4, flags: 5, count: 6, targets: 24, queue: 8 }

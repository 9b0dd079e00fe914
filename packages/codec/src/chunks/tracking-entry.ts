/**
 * Tracking entries are a stream's keyed state. They travel in chunk trailers, and the last entry for a name wins.
 *
 *   u8 kind (bit 7: the name is deleted) | u16 name length | name | u64 value, or for a state u32 length | UTF-8
 */
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { readU16, readU32 } from '../bytes/integers.ts'
import { chunkBytes, chunkDeliveredBytes, chunkFilterBytes, TRAILER_FIXED_BYTES } from './chunk.ts'

/** An undefined value deletes the name. A name has at most 65,535 bytes. */
export type TrackingEntry =
  /** The highest publishing id of a named publisher. */
  | { readonly kind: 'sequence'; readonly name: string; readonly value: bigint | undefined }
  /** The stored offset of a consumer or a group. */
  | { readonly kind: 'offset'; readonly name: string; readonly value: bigint | undefined }
  /** Any other text, such as the state of a consumer group. */
  | { readonly kind: 'state'; readonly name: string; readonly value: string | undefined }
  /** Removes the messages below this offset once the entry is committed. */
  | { readonly kind: 'head'; readonly name: ''; readonly value: bigint }

/** The position in this list is the stored code. */
const KINDS = ['sequence', 'offset', 'state', 'head'] as const
const DELETED = 0x80
const NO_ENTRIES: readonly TrackingEntry[] = []

export function writeTrackingEntry(writer: ByteWriter, { kind, name, value }: TrackingEntry): void {
  writer.u8(KINDS.indexOf(kind) | (value === undefined ? DELETED : 0))
  const nameBytes = Buffer.byteLength(name)
  writer.u16(nameBytes)
  const nameAt = writer.reserve(nameBytes)
  writer.buffer.write(name, nameAt)
  if (typeof value === 'string') writer.longstr(value)
  else if (value !== undefined) writer.exactU64(value)
}

/** Decodes entries whose checksum has been verified. */
export function readTrackingEntries(buffer: Buffer, start: number, end: number): readonly TrackingEntry[] {
  if (start === end) return NO_ENTRIES
  const entries: TrackingEntry[] = []
  for (let at = start; at < end;) {
    const code = buffer[at] as number
    const kind = KINDS[code & ~DELETED]
    const valueAt = at + 3 + readU16(buffer, at + 1)
    const name = buffer.toString('utf8', at + 3, valueAt)
    if (kind === undefined) break
    if (kind === 'head') {
      entries.push({ kind, name: '', value: buffer.readBigUInt64BE(valueAt) })
      at = valueAt + 8
    } else if (code >= DELETED) {
      entries.push({ kind, name, value: undefined })
      at = valueAt
    } else if (kind === 'state') {
      at = valueAt + 4 + readU32(buffer, valueAt)
      entries.push({ kind, name, value: buffer.toString('utf8', valueAt + 4, at) })
    } else {
      entries.push({ kind, name, value: buffer.readBigUInt64BE(valueAt) })
      at = valueAt + 8
    }
  }
  return entries
}

export function chunkTracking(buffer: Buffer, at = 0): readonly TrackingEntry[] {
  const start = at + chunkDeliveredBytes(buffer, at) + TRAILER_FIXED_BYTES + chunkFilterBytes(buffer, at)
  return readTrackingEntries(buffer, start, at + chunkBytes(buffer, at))
}

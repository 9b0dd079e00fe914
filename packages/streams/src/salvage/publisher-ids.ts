/**
 * Records which entries of a chunk came from named publishers, and with which ids, so that salvage can recognise the
 * messages that both sides of a partition have stored. The record is the value of an ordinary state in the chunk's
 * trailer. Compaction removes it.
 */
import { type ChunkCrc32, chunkTracking, type EntryCursor, type TrackingEntry } from '@warren/codec'
import { INTERNAL_STREAM_STATES, parseJson } from '@warren/model'

const STATE = INTERNAL_STREAM_STATES.publisherIds
export const ID_BYTES = 8

/**
 * Consecutive entries of one publisher: several messages, or one sub-batch. `ids` has all of their ids in base64, or only
 * the first if the others follow it without a gap.
 */
export type IdRun = readonly [publisher: string, firstOffset: number, entries: number, ids: string]

export interface PublisherId {
  readonly publisher: string
  readonly id: bigint
}

/** `ids` are ascending, and not empty. */
export function idRun(publisher: string, firstOffset: number, ids: Buffer): IdRun {
  const entries = ids.length / ID_BYTES
  const hasNoGap = lastId(ids) - ids.readBigUInt64BE(0) === BigInt(entries - 1)
  return [publisher, firstOffset, entries, ids.toString('base64', 0, hasNoGap ? ID_BYTES : ids.length)]
}

export function lastId(ids: Buffer): bigint {
  return ids.readBigUInt64BE(ids.length - ID_BYTES)
}

export function idRunsEntry(runs: readonly IdRun[]): TrackingEntry {
  return { kind: 'state', name: STATE, value: JSON.stringify(runs) }
}

/** The ids that a chunk records, by the offsets of their entries. */
export function publisherIdsOf(chunks: Buffer, at: number): ReadonlyMap<number, PublisherId> {
  const byOffset = new Map<number, PublisherId>()
  const value = chunkTracking(chunks, at).findLast(({ kind, name }) => kind === 'state' && name === STATE)?.value
  const runs = typeof value === 'string' ? parseJson(value) : undefined
  for (const [publisher, firstOffset, entries, text] of Array.isArray(runs) ? (runs as IdRun[]) : []) {
    const ids = Buffer.from(text, 'base64')
    for (let i = 0; i < entries; i += 1) {
      const id = ids.length > ID_BYTES ? ids.readBigUInt64BE(i * ID_BYTES) : ids.readBigUInt64BE(0) + BigInt(i)
      byOffset.set(firstOffset + i, { publisher, id })
    }
  }
  return byOffset
}

/**
 * An id alone does not identify a message after a partition: a publisher that asks a side for its last id may give the
 * following ids to other messages than it did on the other side.
 */
export function entryChecksum(
  { buffer, entryStart, end }: Pick<EntryCursor, 'buffer' | 'entryStart' | 'end'>,
  crc32: ChunkCrc32,
): number {
  return crc32(buffer.subarray(entryStart, end)) >>> 0
}

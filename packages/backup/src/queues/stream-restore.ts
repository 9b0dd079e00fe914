/**
 * Writes the chunks of a backup to a stream that this node leads, with their offsets and times. Each chunk carries the
 * progress of the restore as a tracking entry, so every later leader has both or neither.
 */

import { countOffsets, FORGOTTEN_PAGE_PREFIX, mergeForgotten } from '@warren/broker'
import {
  CHUNK_HEADER_BYTES,
  ChunkBuilder,
  type ChunkCrc32,
  checkChunk,
  chunkBytes,
  chunkDeliveredBytes,
  chunkEndOffset,
  chunkEntries,
  chunkFilterBytes,
  chunkFirstOffset,
  chunkRecords,
  chunkTimeMs,
  EntryCursor,
  FILTER_VALUE_BYTES_MAX,
  TRAILER_FIXED_BYTES,
} from '@warren/codec'
import { INTERNAL_STREAM_STATES } from '@warren/model'
import type { LeaderService } from '@warren/streams'
import { GROUP_STATE_PREFIX, gapEntry, gapsOf, nextOffsetOf } from '@warren/streams'
import { z } from 'zod'
import { listOf, parseBoundedJson } from '../format/bounded-json.ts'
import type { RestoreTarget } from './queue-restore.ts'
import type { StreamState } from './stream-backup.ts'

/** The state's value is the source offset up to which the stream is restored, `same` or `moved`, and `end` at the end. */
const PROGRESS_STATE = INTERNAL_STREAM_STATES.restoreProgress

const RANGES = listOf(z.tuple([z.number(), z.number()])).optional()
/** The member that held a group belongs to the cluster of the backup, so it is dropped. */
const GROUP_STATE = z.object({
  generation: z.number(),
  isAtStart: z.boolean().optional(),
  missed: z.number(),
  deliveredEnd: z.number(),
  finished: RANGES,
  rejected: RANGES,
})

export interface StreamWrite {
  /** The messages that the stream had already. */
  readonly skipped: number
  /** The stream has other messages, so the restored ones get new offsets. */
  readonly isMoved: boolean
  /** Only at the end: the stored offsets and sequences that were not written, because the stream has its own. */
  readonly outdated?: number
}

/** Splits the bytes of a backup into chunks of messages. Returns undefined if a chunk is malformed. */
export function readChunks(bytes: Buffer, crc32: ChunkCrc32): readonly Buffer[] | undefined {
  const chunks: Buffer[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
    if (checkChunk(bytes, at, bytes.length, crc32) !== 'valid') return undefined
    const chunk = bytes.subarray(at, at + chunkBytes(bytes, at))
    if (!hasValidEntries(chunk) || !Number.isSafeInteger(chunkEndOffset(chunk) + chunkTimeMs(chunk))) return undefined
    chunks.push(chunk)
  }
  return chunks
}

function hasValidEntries(chunk: Buffer): boolean {
  const entriesEnd = chunkDeliveredBytes(chunk)
  const filtersEnd = entriesEnd + TRAILER_FIXED_BYTES + chunkFilterBytes(chunk)
  let [entries, records, end] = [0, 0, CHUNK_HEADER_BYTES]
  for (const entry = new EntryCursor().open(chunk); entry.next(); end = entry.end) {
    const isFilterValid = entry.filterEnd <= filtersEnd && entry.filterEnd - entry.filterStart <= FILTER_VALUE_BYTES_MAX
    if (!isFilterValid || entry.records === 0) return false
    entries += 1
    records += entry.records
  }
  const isCounted = entries > 0 && entries === chunkEntries(chunk) && records === chunkRecords(chunk)
  return isCounted && end === entriesEnd && filtersEnd <= chunk.length
}

export class StreamRestore {
  readonly #service: LeaderService
  readonly #name: string
  readonly #builder = new ChunkBuilder()

  constructor(service: LeaderService, restoreId: string) {
    this.#service = service
    this.#name = PROGRESS_STATE + restoreId
  }

  /** A stream whose messages were removed is not empty, because their offsets cannot be used again. */
  get target(): RestoreTarget {
    const isClaimed = this.#service.intake.tracking.states.has(this.#name)
    const { leader, intake } = this.#service
    return {
      messages: countOffsets(0, leader.log.endOffset, gapsOf(intake.tracking)),
      bytes: 0,
      isClaimed,
      hasSessionOwner: false,
    }
  }

  /** Resolves once the chunks are committed. Undefined if the stream has other messages and `mayAppend` is false. */
  async write(chunks: readonly Buffer[], mayAppend: boolean): Promise<StreamWrite | undefined> {
    const { leader } = this.#service
    const progress = this.#progress()
    const { isMoved } = progress
    const missing = chunks.filter((chunk) => chunkFirstOffset(chunk) >= progress.offset)
    if (isMoved && !mayAppend && missing.length > 0) return undefined
    let skipped = chunks.reduce((sum, chunk) => sum + chunkRecords(chunk), 0)
    for (const chunk of missing) {
      skipped -= chunkRecords(chunk)
      for (const entry = new EntryCursor().open(chunk); entry.next();) this.#builder.copyEntry(entry)
      this.#track(`${chunkEndOffset(chunk)} ${isMoved ? 'moved' : 'same'}`)
      // The next offset can be above the log's end after a promotion.
      const offset = isMoved ? nextOffsetOf(leader.log) : chunkFirstOffset(chunk)
      if (isMoved && offset > leader.log.endOffset) this.#builder.track(gapEntry(leader.log))
      leader.appendRestored(this.#builder, offset, chunkTimeMs(chunk))
    }
    await this.#committed()
    return { skipped, isMoved }
  }

  /**
   * Restores the state that follows the last chunk, except for names that clients have used meanwhile. Stored offsets
   * would be wrong for messages that have moved.
   */
  async finish({ firstOffset, endOffset, sequences, offsets, states }: StreamState): Promise<StreamWrite> {
    const { isMoved, isFinished } = this.#progress()
    const builder = this.#builder
    const { tracking } = this.#service.intake
    let outdated = 0
    if (!isFinished && !isMoved) {
      const restore = (kind: 'sequence' | 'offset', [name, value]: readonly [string, string]): void => {
        if ((kind === 'offset' ? tracking.offsets : tracking.sequences).has(name)) outdated += 1
        else builder.track({ kind, name, value: BigInt(value) })
      }
      for (const pair of sequences) restore('sequence', pair)
      for (const pair of offsets) restore('offset', pair)
      for (const [name, text] of states) {
        if (name.startsWith(FORGOTTEN_PAGE_PREFIX)) {
          // Merging keeps every name that either side has forgotten.
          builder.track({ kind: 'state', name, value: mergeForgotten(tracking.states.get(name), text) })
          continue
        }
        // Only an edited file has a prepared part, which the stream's leader would read without validating it.
        if (tracking.states.has(name) || name.startsWith(INTERNAL_STREAM_STATES.preparedCommit)) continue
        const isGroup = name.startsWith(GROUP_STATE_PREFIX)
        builder.track({
          kind: 'state',
          name,
          value: isGroup ? JSON.stringify(GROUP_STATE.safeParse(parseBoundedJson(text)).data) : text,
        })
      }
      if (firstOffset > 0) builder.track({ kind: 'head', name: '', value: BigInt(firstOffset) })
    }
    if (!isFinished) {
      this.#track(`${endOffset} ${isMoved ? 'moved' : 'same'} end`)
      this.#service.leader.appendRestored(builder, isMoved ? 0 : endOffset, 0)
    }
    await this.#committed()
    return { skipped: 0, isMoved, outdated }
  }

  #progress(): { readonly offset: number; readonly isMoved: boolean; readonly isFinished: boolean } {
    const text = this.#service.intake.tracking.states.get(this.#name) ?? '0 same'
    const [offset, mode, end] = text.split(' ')
    const isFinished = end !== undefined
    const hasOthers = !isFinished && this.#service.leader.log.endOffset !== Number(offset)
    return { offset: Number(offset), isMoved: mode === 'moved' || hasOthers, isFinished }
  }

  #track(value: string): void {
    this.#builder.track({ kind: 'state', name: this.#name, value })
  }

  #committed(): Promise<void> {
    return new Promise((resolve) => this.#service.intake.whenCommitted(resolve))
  }
}

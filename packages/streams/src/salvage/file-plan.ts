/** Decides which entries of a saved file may be sent now (newer-messages.ts). Republishing and its dry run both ask here. */
import type { QueueStatistics, Stream } from '@warren/broker'
import type { EntryCursor } from '@warren/codec'
import { MAY_UNDO_DELETION } from '@warren/salvage'
import type { StreamTracking } from '@warren/storage'
import type { NewerMessages } from './newer-messages.ts'
import type { OtherReplicas } from './other-replicas.ts'
import { ask } from './read-stream.ts'
import type { NamedEntry, StoredCopies } from './stored-copies.ts'

/** Upper estimates: an entry's id and the length of its filter value; a chunk's header and tracking entries; a file header. */
const ENTRY_OVERHEAD_BYTES = 16
const BATCH_OVERHEAD_BYTES = 512
const SEGMENT_OVERHEAD_BYTES = 64

export const NO_SPACE = 'they could push newer messages out of the stream: raise or remove its max-length-bytes'
export const REFUSED = 'the stream refuses them'

export interface SavedEntry
  extends Pick<EntryCursor, 'entryStart' | 'end' | 'filterStart' | 'filterEnd' | 'offset' | 'records'> {
  /** The replicas that have saved the same chunks derive the same publisher name, so the leader stores each entry once. */
  readonly salvageName: string
  readonly named: NamedEntry | undefined
}

export interface SavedFile {
  readonly file: string
  readonly chunks: Buffer
  readonly entries: readonly SavedEntry[]
  /** The decision also republishes messages that may undo the deletion of a compaction key. */
  readonly isForced: boolean
}

/** The searches of one stream for one set of files, which continue from file to file. */
export interface Searches {
  readonly stream: Stream
  readonly copies: StoredCopies
  readonly others: OtherReplicas
  readonly newer: NewerMessages
}

export interface FilePlan {
  readonly entries: readonly SavedEntry[]
  /** Retention removes messages because of them, but no newer one. */
  readonly removesOlder: boolean
  /** Only a forced decision has allowed the plan (NEWER-3). */
  readonly mayRestoreKeys: boolean
}

/** Returns the reason if the file must wait. `plannedBytes` are those that a dry run would have appended so far. */
export async function planFile(searches: Searches, saved: SavedFile, plannedBytes = 0): Promise<FilePlan | string> {
  const { bytesMax, compactionKey } = searches.stream.record.settings.stream ?? {}

  // Saved messages wait if `max-length-bytes` could remove a newer message because of them.
  const removed = bytesMax === undefined ? 'none' : await removedBy(searches, saved.entries, bytesMax - plannedBytes)
  if (removed === undefined) return REFUSED
  if (removed === 'newer') return NO_SPACE
  const removesOlder = removed === 'older'
  if (compactionKey === undefined) return { entries: saved.entries, removesOlder, mayRestoreKeys: false }

  // Compaction would have removed a message whose key has a newer value, had the histories not forked.
  const superseded = await searches.newer.supersededIn(saved.file, saved.chunks, compactionKey)
  if (superseded === undefined) return REFUSED
  const entries = saved.entries.filter(({ offset }) => !superseded.has(offset))

  // The search proves nothing if a later message has been removed, because it may have been a deletion.
  const mayRestoreKeys = await searches.newer.mayUndoDeletion(
    saved.chunks,
    new Set(entries.map(({ offset }) => offset)),
  )
  if (mayRestoreKeys === undefined) return REFUSED
  return mayRestoreKeys && !saved.isForced ? MAY_UNDO_DELETION : { entries, removesOlder, mayRestoreKeys }
}

/** The messages that the size limit could remove because of these entries. Undefined if the stream is unavailable. */
async function removedBy(
  { stream, copies, newer }: Searches,
  entries: readonly SavedEntry[],
  bytesMax: number,
): Promise<'none' | 'older' | 'newer' | undefined> {
  const statistics = await ask<QueueStatistics>((done) => stream.statistics(done))
  if (statistics === undefined) return undefined
  // Retention removes the oldest segment once the later ones hold the limit.
  const { firstOffset = 0, segments = 1, oldestSegmentBytes = 0 } = statistics.stream ?? {}
  const freeBytes = Math.max(0, bytesMax - statistics.messageBytesReady + oldestSegmentBytes)
  if (storedBytesOf(entries) <= freeBytes) return 'none'

  // The entries that another replica or an earlier attempt has sent need no space (REPUBLISH-1, REPUBLISH-3).
  const tracking = await ask<StreamTracking>((done) => stream.tracking(done))
  const searched = await copies.search(entries.flatMap(({ named }) => named ?? []))
  if (tracking === undefined || searched === undefined) return undefined
  const isMissing = ({ named, salvageName, offset }: SavedEntry): boolean =>
    named?.isStored !== true && offset > (tracking.sequences.get(salvageName) ?? -1n)
  const neededBytes = storedBytesOf(entries.filter(isMissing))
  if (neededBytes <= freeBytes) return 'none'

  const newerBytes = await newer.bytesFromFirst(firstOffset)
  if (newerBytes === undefined) return undefined

  // The newest bytes stay, up to the limit.
  const keptBytes = bytesMax - segments * SEGMENT_OVERHEAD_BYTES
  return newerBytes > 0 && newerBytes + neededBytes > keptBytes ? 'newer' : 'older'
}

export function storedBytesOf(entries: readonly SavedEntry[]): number {
  let bytes = 0
  for (const [at, { entryStart, end, filterStart, filterEnd, records, salvageName }] of entries.entries()) {
    bytes += end - entryStart + (filterStart < 0 ? 0 : filterEnd - filterStart) + ENTRY_OVERHEAD_BYTES
    if (records > 1 || salvageName !== entries[at - 1]?.salvageName) bytes += BATCH_OVERHEAD_BYTES
  }
  return bytes
}

export function messageCountOf(entries: readonly SavedEntry[]): number {
  return entries.reduce((sum, { records }) => sum + records, 0)
}

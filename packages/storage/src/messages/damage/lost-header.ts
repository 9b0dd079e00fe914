/**
 * Reconstructs a damaged segment header. The file's blocks contain the segment id, and all segments of one run share a
 * salt. A candidate header is correct if a block in the file is valid under it.
 *
 * A retired file also has a zeroed header and valid old blocks. It differs in that its id is lower than that of every
 * segment in use, and its summary was removed first. newest-segment.ts handles the newest segment if this fails.
 */

import type { Crc32 } from '../../block.ts'
import { findLaterBlock, ownersNamedIn } from '../../block.ts'
import { claimedSalt, FILE_HEADER_BYTES, type FileHeader } from '../../file-header.ts'
import { NO_PAUSE } from '../../pause.ts'
import type { SegmentFile } from '../segments/segment.ts'
import { segmentOf } from '../segments/segment.ts'
import { readAround } from './unreadable-sectors.ts'

/** Every start searches this much of each spare file too, which takes a millisecond or two. */
export const SEARCH_BYTES = 4 * 1024 * 1024

interface HeaderlessFile {
  readonly file: SegmentFile
  /** False if the header is invalid but not all zero. */
  readonly isZeroed: boolean
  readonly hasSummary: boolean
}

interface HeaderSearch {
  /** The valid headers of the other files. */
  readonly whole: readonly FileHeader[]
  readonly nodeId: string
  readonly crc32: Crc32
}

/** Returns undefined if the header cannot be reconstructed, or if nothing shows that the file was in use. */
export async function findLostHeader(
  { file, isZeroed, hasSummary }: HeaderlessFile,
  { whole, nodeId, crc32 }: HeaderSearch,
): Promise<FileHeader | undefined> {
  if (file.handle === undefined || file.bytes <= FILE_HEADER_BYTES) return undefined
  const buffer = Buffer.allocUnsafeSlow(Math.min(file.bytes, SEARCH_BYTES))
  // Unreadable ranges are logged later, if the file turns out to be a segment.
  const bytes = buffer.subarray(0, await readAround(file.handle, buffer, 0, () => {}))
  const ids = new Set(whole.map(({ id }) => id))
  const oldest = whole.reduce((least, { id }) => Math.min(least, id), Number.POSITIVE_INFINITY)
  const salts = new Set(whole.map(({ salt }) => salt))
  // A salt of zero is not tried, because a client could forge a block for it.
  if (!isZeroed) salts.add(claimedSalt(bytes))
  for (const id of ownersNamedIn(bytes)) {
    const mayBeInUse = !isZeroed || id > oldest || (hasSummary && id === oldest - 1)
    if (ids.has(id) || !mayBeInUse) continue
    for (const salt of salts) {
      const header = { id, nodeId, salt }
      const { owner } = segmentOf(header, file.bytes, crc32)
      if ((await findLaterBlock({ bytes, usedBytes: bytes.length, owner }, FILE_HEADER_BYTES, NO_PAUSE)) >= 0)
        return header
    }
  }
  return undefined
}

/**
 * What the header of a segment's file said before it was damaged. Its blocks name the segment, and the salt is that of all segments made in one
 * run: a block that is valid behind the header that these give shows that this was the one.
 *
 * A header of zeroes is also that of a file that was given back, whose old blocks are as valid as ever. Those are older than all segments in use,
 * and lost their summary first.
 */

import type { Crc32 } from '../../block.ts'
import { findLaterBlock, ownersNamedIn } from '../../block.ts'
import { claimedSalt, FILE_HEADER_BYTES, type FileHeader } from '../../file-header.ts'
import { NO_PAUSE } from '../../pause.ts'
import { segmentOf } from '../segments/segment.ts'
import type { SegmentFile } from '../segments/segment-files.ts'

/** Looked through for a whole block, of each spare file too at each start: a millisecond or two. */
const SOUGHT_BYTES = 4 * 1024 * 1024

interface HeaderlessFile {
  readonly file: SegmentFile
  /** Else all that is known is that the header is wrong. */
  readonly isZeroed: boolean
  readonly hasSummary: boolean
}

interface HeaderSearch {
  /** Of the other files. */
  readonly whole: readonly FileHeader[]
  readonly nodeId: string
  readonly crc32: Crc32
}

/** Undefined when nothing shows what it was, or that the file was in use. */
export async function findLostHeader(
  { file, isZeroed, hasSummary }: HeaderlessFile,
  { whole, nodeId, crc32 }: HeaderSearch,
): Promise<FileHeader | undefined> {
  if (file.handle === undefined || file.bytes <= FILE_HEADER_BYTES) return undefined
  const room = Buffer.allocUnsafeSlow(Math.min(file.bytes, SOUGHT_BYTES))
  const bytes = room.subarray(0, await file.handle.read(room, 0))
  const ids = new Set(whole.map(({ id }) => id))
  const oldest = whole.reduce((least, { id }) => Math.min(least, id), Number.POSITIVE_INFINITY)
  const salts = new Set(whole.map(({ salt }) => salt))
  if (!isZeroed) salts.add(claimedSalt(bytes)) // Anybody could put a block into a message that is valid with zeroes.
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

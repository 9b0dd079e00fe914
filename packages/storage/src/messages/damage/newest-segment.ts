/**
 * Finds the newest segment among the files with a zeroed header, when no other header proves that it was in use.
 *
 * The newest segment with blocks is never retired. A file with a valid block was therefore in use if its id follows that
 * of the newest segment with blocks, or if no other segment has blocks. A crash while a file is created or recycled
 * leaves only blocks of older segments, or a torn block.
 *
 * The salt is computed from a block's CRC, and the checksums of the block's entries confirm it. A message body can
 * contain a block that is valid under a salt of the client's choice, so only the first block of a file is trusted.
 */
import type { DiskFile } from '@warren/kernel'
import {
  BLOCK_HEADER_BYTES,
  blockSequenceAt,
  type Crc32,
  findLaterBlock,
  isBlockHeader,
  ownersNamedIn,
  validBlockBytes,
} from '../../block.ts'
import { FILE_HEADER_BYTES, type FileHeader, ownerOf } from '../../file-header.ts'
import { NO_PAUSE } from '../../pause.ts'
import { joinChecksum } from '../entries/checksum.ts'
import { ENTRY_PREFIX_BYTES, entryChecksum, viewOf } from '../entries/entry.ts'
import { NO_ENTRIES, sealEntryBlock } from '../entries/entry-block.ts'
import type { SegmentFile } from '../segments/segment.ts'
import { segmentOf } from '../segments/segment.ts'
import { SEARCH_BYTES } from './lost-header.ts'
import { readAround } from './unreadable-sectors.ts'

/** A message body may be full of block headers, and each attempt may read the rest of the file. */
const ATTEMPTS_MAX = 16
const BLOCK_LENGTH = 4
const BLOCK_CRC = 8

export interface NewestSegment {
  readonly file: SegmentFile
  readonly header: FileHeader
  /** False if the first block is damaged too. The header then comes from bytes that a client may have chosen. */
  readonly isTrusted: boolean
  /** Whether no other segment has blocks. */
  readonly isOnly: boolean
}

interface NewestSearch {
  readonly headers: ReadonlyMap<SegmentFile, FileHeader>
  readonly zeroed: readonly SegmentFile[]
  readonly nodeId: string
  readonly crc32: Crc32
}

/** Returns undefined if all zeroed files are unused. All files must be open. */
export async function findNewestSegment(search: NewestSearch): Promise<NewestSegment | undefined> {
  const { headers, zeroed, nodeId, crc32 } = search
  if (zeroed.length === 0) return undefined
  const ids = Array.from(headers.values(), ({ id }) => id)
  const writtenId = await newestWrittenId(search)
  const mayBeNewest = (id: number): boolean => {
    if (ids.includes(id)) return false
    return writtenId === undefined ? ids.length === 0 || ids.includes(id + 1) : id === writtenId + 1
  }

  let newest: NewestSegment | undefined
  for (const file of zeroed) {
    const candidates = [...possibleIds(await readStart(file, SEARCH_BYTES))].filter(mayBeNewest)
    if (candidates.length === 0) continue
    const found = firstValidBlock(await readStart(file, file.bytes), candidates, nodeId, crc32)
    if (found === undefined || found.header.id <= (newest?.header.id ?? 0)) continue
    newest = { file, header: found.header, isTrusted: found.at === FILE_HEADER_BYTES, isOnly: writtenId === undefined }
  }
  return newest
}

/** The first block names a file's segment. Later block headers may be in a message body, so they count only without it. */
function possibleIds(start: Buffer): ReadonlySet<number> {
  const ofFirstBlock = ownersNamedIn(start.subarray(FILE_HEADER_BYTES, FILE_HEADER_BYTES + BLOCK_HEADER_BYTES))
  return ofFirstBlock.size > 0 ? ofFirstBlock : ownersNamedIn(start)
}

/** The id of the newest segment that has a header and is not merely prepared. */
async function newestWrittenId({ headers, crc32 }: NewestSearch): Promise<number | undefined> {
  for (const [file, header] of [...headers].sort(([, a], [, b]) => b.id - a.id)) {
    const { owner } = segmentOf(header, file.bytes, crc32)
    const bytes = await readStart(file, SEARCH_BYTES)
    if (isBlockHeader(bytes, FILE_HEADER_BYTES, owner)) return header.id
    const later = await findLaterBlock({ bytes, usedBytes: bytes.length, owner }, FILE_HEADER_BYTES, NO_PAUSE)
    if (later >= 0) return header.id
  }
  return undefined
}

async function readStart(file: SegmentFile, bytesMax: number): Promise<Buffer> {
  const buffer = Buffer.allocUnsafeSlow(Math.min(file.bytes, bytesMax))
  // The file is open. Unreadable ranges are logged later, if the file turns out to be a segment.
  return buffer.subarray(0, await readAround(file.handle as DiskFile, buffer, 0, () => {}))
}

/** Finds the first block that belongs to one of the segments `ids` and is valid under some salt. */
function firstValidBlock(
  bytes: Buffer,
  ids: readonly number[],
  nodeId: string,
  crc32: Crc32,
): { readonly at: number; readonly header: FileHeader } | undefined {
  let attempts = 0
  for (let at = bytes.indexOf('WBLK'); at >= 0 && attempts < ATTEMPTS_MAX; at = bytes.indexOf('WBLK', at + 1)) {
    const id = ids.find((each) => isBlockHeader(bytes, at, { id: each, seed: 0, crc32 }))
    if (id === undefined) continue
    attempts += 1
    const header = headerFor(bytes.subarray(at), id, nodeId, crc32)
    if (header === undefined) continue
    const { owner } = segmentOf(header, bytes.length, crc32)
    if (validBlockBytes(bytes, at, bytes.length, owner) > 0) return { at, header }
  }
  return undefined
}

/** Returns the header under which the block at the start of `bytes` has its CRC. The entries are not verified. */
function headerFor(bytes: Buffer, id: number, nodeId: string, crc32: Crc32): FileHeader | undefined {
  const view = viewOf(bytes)
  const blockBytes = view.getUint32(BLOCK_LENGTH)
  // A block without entries is valid under some salt, whatever its CRC.
  if (blockBytes <= BLOCK_HEADER_BYTES || blockBytes > bytes.length) return undefined

  let joined = NO_ENTRIES
  for (let at = BLOCK_HEADER_BYTES; at < blockBytes; at += view.getUint32(at)) {
    if (at + ENTRY_PREFIX_BYTES > blockBytes || view.getUint32(at) < ENTRY_PREFIX_BYTES) return undefined
    joined = joinChecksum(joined, entryChecksum(view, at))
  }

  const sequence = blockSequenceAt(bytes, 0)
  const sealed = Buffer.alloc(BLOCK_HEADER_BYTES)
  const crcUnder = (salt: number): number => {
    sealEntryBlock(sealed, blockBytes, sequence, joined, ownerOf('segment', { id, nodeId, salt }, crc32))
    return sealed.readUInt32BE(BLOCK_CRC)
  }
  return { id, nodeId, salt: invertCrc(crcUnder, view.getUint32(BLOCK_CRC)) }
}

/** Solves `crcOf(input) === crc` by Gaussian elimination. A CRC is an affine bijection of 32 adjacent input bits. */
function invertCrc(crcOf: (input: number) => number, crc: number): number {
  const base = crcOf(0)
  /** Input bits and the CRC bits that they flip, keyed by the leading zeroes of the latter. */
  const rows = new Map<number, { readonly input: number; readonly flipped: number }>()
  const reduce = (input: number, flipped: number): { readonly input: number; readonly flipped: number } => {
    const row = flipped === 0 ? undefined : rows.get(Math.clz32(flipped))
    return row === undefined ? { input, flipped } : reduce(input ^ row.input, flipped ^ row.flipped)
  }

  for (let bit = 0; bit < 32; bit += 1) {
    const row = reduce(2 ** bit, crcOf(2 ** bit) ^ base)
    rows.set(Math.clz32(row.flipped), row)
  }
  return reduce(0, crc ^ base).input >>> 0
}

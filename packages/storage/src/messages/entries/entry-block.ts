/**
 * Blocks of the message log have the layout in block.ts, but their CRC covers only the header and the joined checksums
 * of the entries. Each byte is thus checksummed once, an entry can be verified without its block, and a torn block is
 * still detected.
 */
import { BLOCK_HEADER_BYTES, type BlockOwner, sealBlock } from '../../block.ts'
import { joinChecksum } from './checksum.ts'
import { ENTRY_PREFIX_BYTES, entryChecksum, isEntryIntact, viewOf } from './entry.ts'

/** The joined checksum of a block without entries. */
export const NO_ENTRIES = 1
const CRC_OFFSET = 8

/** Fills `header`. `joined` is `joinChecksum` folded over the block's entries, starting with `NO_ENTRIES`. */
export function sealEntryBlock(
  header: Buffer,
  blockBytes: number,
  sequence: number,
  joined: number,
  owner: BlockOwner,
): void {
  const sum = Buffer.alloc(4)
  sum.writeUInt32BE(joined)
  sealBlock(header, [sum], blockBytes, sequence, owner)
}

/** Implements `BlockOwner.isIntact`. */
export function isEntryBlockIntact(bytes: Buffer, offset: number, blockBytes: number, owner: BlockOwner): boolean {
  const view = viewOf(bytes)
  const end = offset + blockBytes
  let joined = NO_ENTRIES
  for (let at = offset + BLOCK_HEADER_BYTES; at < end;) {
    const entryBytes = at + ENTRY_PREFIX_BYTES <= end ? view.getUint32(at) : 0
    if (entryBytes < ENTRY_PREFIX_BYTES || at + entryBytes > end) return false
    if (!isEntryIntact(view, at, at + entryBytes, owner.seed)) return false
    joined = joinChecksum(joined, entryChecksum(view, at))
    at += entryBytes
  }
  const header = Buffer.alloc(BLOCK_HEADER_BYTES)
  bytes.copy(header, 0, offset, offset + BLOCK_HEADER_BYTES)
  const crc = header.readUInt32BE(CRC_OFFSET)
  sealEntryBlock(
    header,
    blockBytes,
    view.getUint32(offset + 16) * 4294967296 + view.getUint32(offset + 20),
    joined,
    owner,
  )
  return header.readUInt32BE(CRC_OFFSET) === crc
}

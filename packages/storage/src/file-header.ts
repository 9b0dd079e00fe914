/**
 * The first sector of a segment or Raft log file. Its checksum seeds the checksums of the file's blocks (block.ts).
 *
 *   0  u32 magic            'WSEG' or 'WRFT'
 *   4  u16 format version
 *   6  u16 length of the node id
 *   8  u64 id               the segment id, or the generation of the Raft log
 *  16  node id, UTF-8, at most 200 bytes
 * 216  u8  flags            bit 0: a spill file, which is not recovered
 * 248  u32 salt             random for each run of the node
 * 252  u32 crc32            of the preceding 252 bytes
 *
 * Blocks begin at byte 512, so writing them never rewrites the header's sector. Sector writes are assumed to be atomic,
 * so a header is valid, all zero (the file is unused) or corrupt.
 */
import type { BlockOwner, Crc32 } from './block.ts'

export const FILE_HEADER_BYTES = 512
const ENCODED_BYTES = 256
const CRC_OFFSET = 252
const NODE_ID_OFFSET = 16
const NODE_ID_BYTES_MAX = 200
const SALT_OFFSET = 248
const FLAGS_OFFSET = 216
const FLAG_SPILL = 1
const TWO_32 = 4294967296

type FileKind = 'segment' | 'raft'
const MAGICS: Readonly<Record<FileKind, number>> = { segment: 0x57534547, raft: 0x57524654 }
/** The formats that this version writes. All earlier formats remain readable. */
const FORMAT_VERSIONS: Readonly<Record<FileKind, number>> = { segment: 2, raft: 1 }

export interface FileHeader {
  readonly id: number
  readonly nodeId: string
  /** Below 2^32. Must be unpredictable, so that a client cannot place valid blocks inside a message. */
  readonly salt: number
  /** Defaults to the current format version. */
  readonly version?: number
  /** Marks a spill file. Recovery discards its contents. */
  readonly isSpill?: boolean
}

type ParsedHeader =
  | { readonly kind: 'valid'; readonly header: Required<FileHeader> }
  /** Never used, or retired. */
  | { readonly kind: 'unused' }
  | { readonly kind: 'invalid'; readonly reason: string }

export function encodeFileHeader(kind: FileKind, header: FileHeader, crc32: Crc32): Buffer {
  const bytes = Buffer.alloc(FILE_HEADER_BYTES)
  const nodeId = Buffer.from(header.nodeId).subarray(0, NODE_ID_BYTES_MAX)
  bytes.writeUInt32BE(MAGICS[kind], 0)
  bytes.writeUInt16BE(header.version ?? FORMAT_VERSIONS[kind], 4)
  bytes.writeUInt16BE(nodeId.length, 6)
  bytes.writeUInt32BE(Math.floor(header.id / TWO_32), 8)
  bytes.writeUInt32BE(header.id % TWO_32, 12)
  bytes.set(nodeId, NODE_ID_OFFSET)
  bytes.writeUInt8(header.isSpill === true ? FLAG_SPILL : 0, FLAGS_OFFSET)
  bytes.writeUInt32BE(header.salt, SALT_OFFSET)
  bytes.writeUInt32BE(crc32(bytes.subarray(0, CRC_OFFSET)), CRC_OFFSET)
  return bytes
}

export function ownerOf(kind: FileKind, header: FileHeader, crc32: Crc32): BlockOwner {
  return { id: header.id, seed: encodeFileHeader(kind, header, crc32).readUInt32BE(CRC_OFFSET), crc32 }
}

export function parseFileHeader(kind: FileKind, bytes: Buffer, crc32: Crc32): ParsedHeader {
  if (bytes.length < ENCODED_BYTES || isZero(bytes)) return { kind: 'unused' }
  if (bytes.readUInt32BE(0) !== MAGICS[kind]) return { kind: 'invalid', reason: 'not a Warren log file' }
  if (crc32(bytes.subarray(0, CRC_OFFSET)) !== bytes.readUInt32BE(CRC_OFFSET)) {
    return { kind: 'invalid', reason: 'wrong checksum of the file header' }
  }
  const version = bytes.readUInt16BE(4)
  if (version < 1 || version > FORMAT_VERSIONS[kind]) {
    const reason = `has format ${version}; this version reads up to ${FORMAT_VERSIONS[kind]}. Start the version that wrote it.`
    return { kind: 'invalid', reason }
  }
  const nodeId = bytes.toString('utf8', NODE_ID_OFFSET, NODE_ID_OFFSET + bytes.readUInt16BE(6))
  const id = bytes.readUInt32BE(8) * TWO_32 + bytes.readUInt32BE(12)
  const salt = bytes.readUInt32BE(SALT_OFFSET)
  const isSpill = (bytes.readUInt8(FLAGS_OFFSET) & FLAG_SPILL) !== 0
  return { kind: 'valid', header: { id, nodeId, salt, version, isSpill } }
}

/** Reads the salt of an invalid header. That field may have survived the damage. */
export function claimedSalt(bytes: Buffer): number {
  return bytes.readUInt32BE(SALT_OFFSET)
}

function isZero(bytes: Buffer): boolean {
  for (let i = 0; i < ENCODED_BYTES; i += 1) if (bytes[i] !== 0) return false
  return true
}

/**
 * The blocks of a backup file. Their contents are the node's business. packages/backup/FORMAT.md describes both.
 *
 *   file   signature | u8 version | block* | end block, whose two lengths are 0
 *   block  u32 storedBytes | u32 plainBytes | u32 CRC-32 of all stored bytes so far | u32 CRC-32 of these 12 bytes | data
 *   data   zstd, or uncompressed if the two lengths are equal
 */
import { promisify } from 'node:util'
import zlib from 'node:zlib'
import { errorMessage } from '@warren/kernel'

/** As in PNG, the first byte and the line endings reveal a transfer in text mode. */
const SIGNATURE = Buffer.from('\x89WARREN\r\n\x1a\n', 'latin1')
const VERSION = 1
const BLOCK_HEADER_BYTES = 16
export const BLOCK_BYTES_MAX = 1_048_576
/** Incompressible data grows a little. */
const STORED_BYTES_MAX = BLOCK_BYTES_MAX + 16_384
/** After a block that shrinks less, as encrypted or compressed messages do, the next ones are not compressed. */
const USEFUL_RATIO_MAX = 0.9
const SKIPPED_BLOCKS = 7

/** The file is not a complete and intact backup. */
export class BadBackupFile extends Error {
  override readonly name = 'BadBackupFile'
}

export class BackupFileWriter {
  /** The size of the file so far. */
  bytes = 0
  readonly #write: (bytes: Buffer) => Promise<void>
  /** Reused, because garbage collection would otherwise take most of the time. */
  readonly #block = Buffer.allocUnsafe(BLOCK_BYTES_MAX)
  #blockBytes = 0
  /** The blocks that are still to be stored without an attempt to compress them. */
  #skipped = 0
  #checksum = 0

  /** `write` must not use its bytes after it has resolved. */
  constructor(write: (bytes: Buffer) => Promise<void>) {
    this.#write = write
  }

  /** `piece` has at most `BLOCK_BYTES_MAX` bytes. */
  async add(piece: Buffer): Promise<void> {
    if (this.#blockBytes + piece.length > BLOCK_BYTES_MAX) await this.#flush()
    this.#blockBytes += piece.copy(this.#block, this.#blockBytes)
  }

  /** Only this makes the file complete. */
  async end(): Promise<void> {
    await this.#flush()
    await this.#writeBlock(Buffer.alloc(0), 0)
  }

  async #flush(): Promise<void> {
    const plain = this.#block.subarray(0, this.#blockBytes)
    this.#blockBytes = 0
    if (plain.length > 0) await this.#writeBlock(await this.#compressed(plain), plain.length)
  }

  async #compressed(plain: Buffer): Promise<Buffer> {
    this.#skipped -= 1
    if (this.#skipped >= 0) return plain
    const options = { chunkSize: STORED_BYTES_MAX, params: { [zlib.constants.ZSTD_c_compressionLevel]: 1 } }
    const stored = await promisify(zlib.zstdCompress)(plain, options)
    if (stored.length > plain.length * USEFUL_RATIO_MAX) this.#skipped = SKIPPED_BLOCKS
    return stored.length < plain.length ? stored : plain
  }

  async #writeBlock(stored: Buffer, plainBytes: number): Promise<void> {
    if (stored.length > 0) this.#checksum = zlib.crc32(stored, this.#checksum)
    const header = Buffer.alloc(BLOCK_HEADER_BYTES)
    header.writeUInt32BE(stored.length, 0)
    header.writeUInt32BE(plainBytes, 4)
    header.writeUInt32BE(this.#checksum, 8)
    header.writeUInt32BE(zlib.crc32(header.subarray(0, 12)), 12)
    const start = this.bytes === 0 ? [SIGNATURE, Buffer.of(VERSION)] : []
    for (const bytes of [Buffer.concat([...start, header]), stored]) {
      this.bytes += bytes.length
      await this.#write(bytes)
    }
  }
}

interface StoredBlock {
  readonly position: number
  readonly stored: Buffer
  readonly plainBytes: number
}

/** Yields the verified blocks, and returns only after a valid end. Throws BadBackupFile. */
export async function* readBlocks(source: AsyncIterable<Buffer>): AsyncGenerator<StoredBlock, void> {
  const input = new ExactReader(source)
  try {
    checkStart(await input.take(SIGNATURE.length + 1))
    for (let checksum = 0; ;) {
      const { position } = input
      const header = await input.require(BLOCK_HEADER_BYTES)
      const [storedBytes, plainBytes] = [header.readUInt32BE(0), header.readUInt32BE(4)]
      const isSane = storedBytes <= STORED_BYTES_MAX && plainBytes <= BLOCK_BYTES_MAX && !storedBytes === !plainBytes
      if (!isSane || zlib.crc32(header.subarray(0, 12)) !== header.readUInt32BE(12)) {
        throw damaged(position, input.position, 'the header of this block is invalid')
      }
      const stored = await input.require(storedBytes)
      if (storedBytes > 0) checksum = zlib.crc32(stored, checksum)
      if (checksum !== header.readUInt32BE(8)) throw damaged(position, input.position, 'the checksum does not match')
      if (storedBytes === 0) break
      yield { position, stored, plainBytes }
    }
    const { position } = input
    if ((await input.take(1)).length > 0)
      throw new BadBackupFile(`has other data after the backup, from byte ${position} on`)
  } finally {
    await input.close()
  }
}

/** Allocates no more than the block's header has announced. Throws BadBackupFile. */
export async function decompressBlock({ position, stored, plainBytes }: StoredBlock): Promise<Buffer> {
  if (stored.length === plainBytes) return stored
  const params = { [zlib.constants.ZSTD_d_windowLogMax]: 23 }
  const options = { maxOutputLength: plainBytes, chunkSize: BLOCK_BYTES_MAX, params }
  const end = position + BLOCK_HEADER_BYTES + stored.length
  const plain = await promisify(zlib.zstdDecompress)(stored, options).catch((error: unknown) => {
    throw damaged(position, end, `this block cannot be decompressed: ${errorMessage(error)}`)
  })
  if (plain.length !== plainBytes) throw damaged(position, end, 'this block is shorter than its header says')
  return plain
}

function damaged(start: number, end: number, reason: string): BadBackupFile {
  return new BadBackupFile(`is damaged between bytes ${start} and ${end}: ${reason}`)
}

function checkStart(start: Buffer): void {
  if (start.length === 0) throw new BadBackupFile('is empty')
  if (!SIGNATURE.subarray(0, start.length).equals(start.subarray(0, SIGNATURE.length))) {
    throw new BadBackupFile(otherFormat(start))
  }
  const version = start[SIGNATURE.length] ?? VERSION
  if (version !== VERSION)
    throw new BadBackupFile(`has format version ${version}, and this ctl reads version ${VERSION}`)
}

function otherFormat(start: Buffer): string {
  const text = start.toString('latin1').replaceAll('\0', '')
  if (text.includes('WAR')) return 'was changed by a transfer in text mode. Copy the backup again in binary mode.'
  if (/^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)?\s*\{/.test(text)) {
    return 'is not a backup: it looks like JSON. Use import_definitions for a definitions file.'
  }
  if (text.startsWith('\x1f\x8b') || text.startsWith('PK'))
    return 'is not a backup: it looks like an archive. Unpack it first.'
  return 'is not a backup that ctl backup has written'
}

class ExactReader {
  position = 0
  readonly #source: AsyncIterator<Buffer>
  #rest: Buffer = Buffer.alloc(0)

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /** Returns fewer bytes only at the end. */
  async take(count: number): Promise<Buffer> {
    const parts: Buffer[] = []
    const end = this.position + count
    while (this.position < end) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next()
        if (next.done === true) break
        this.#rest = next.value
      }
      const part = this.#rest.subarray(0, end - this.position)
      this.#rest = this.#rest.subarray(part.length)
      this.position += part.length
      parts.push(part)
    }
    return Buffer.concat(parts)
  }

  async require(count: number): Promise<Buffer> {
    const bytes = await this.take(count)
    if (bytes.length < count) throw new BadBackupFile(`is truncated: it ends at byte ${this.position}`)
    return bytes
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }
}

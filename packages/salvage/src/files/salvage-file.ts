/**
 * A file of salvaged messages, in queue order:
 *
 *   entry   u32 entry bytes | u32 crc32 of the remainder | u64 index | head and content (message-head.ts)
 *
 * The file is written once, and read sequentially in pieces. Integers are big-endian. Format 1 has a byte of flags (bit
 * 0: persistent) in place of the head.
 */

import { takeContent } from '@warren/broker'
import { readU64, writeU64 } from '@warren/codec'
import { type DiskFile, isRecord, MessageRef } from '@warren/kernel'
import type { Crc32 } from '@warren/storage'

export type SalvageFileFormat = 1 | 2
const HEADER_BYTES = 16
const FORMAT_1_FLAGS_BYTES = 1
const CRC_OFFSET = 4
const CHECKED_OFFSET = 8
const INDEX_OFFSET = 8
/** The size of one write or read. A larger entry is written and read by itself. */
const PIECE_BYTES = 262_144

export class SalvageFileWriter {
  readonly #file: DiskFile
  readonly #crc32: Crc32
  readonly #piece = Buffer.allocUnsafe(PIECE_BYTES)
  #used = 0
  #offset = 0

  constructor(file: DiskFile, crc32: Crc32) {
    this.#file = file
    this.#crc32 = crc32
  }

  /** Appends the record from `start` to `end` of `source`. It is copied at once: paging may reuse `source` later. */
  async add(index: number, source: Buffer, start: number, end: number): Promise<void> {
    const bytes = HEADER_BYTES + end - start
    const fits = this.#used + bytes <= PIECE_BYTES
    const piece = fits ? this.#piece : Buffer.allocUnsafe(bytes)
    const at = fits ? this.#used : 0
    piece.writeUInt32BE(bytes, at)
    writeU64(piece, at + INDEX_OFFSET, index)
    source.copy(piece, at + HEADER_BYTES, start, end)
    piece.writeUInt32BE(this.#crc32(piece.subarray(at + CHECKED_OFFSET, at + bytes)), at + CRC_OFFSET)
    if (fits) {
      this.#used += bytes
      return
    }
    await this.#flush()
    await this.#write(piece)
  }

  /** Resolves once the whole file is synced. */
  async end(): Promise<void> {
    await this.#flush()
    await new Promise<void>((resolve, reject) => {
      this.#file.sync((error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  async #flush(): Promise<void> {
    if (this.#used === 0) return
    await this.#write(this.#piece.subarray(0, this.#used))
    this.#used = 0
  }

  async #write(bytes: Buffer): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#file.write([bytes], this.#offset, (error) => (error === undefined ? resolve() : reject(error)))
    })
    this.#offset += bytes.length
  }
}

/** One entry; valid until the next read. */
export interface SalvagedMessage {
  readonly index: number
  /** The file offsets of this entry and of the next one. */
  readonly offset: number
  readonly nextOffset: number
  readonly message: MessageRef
}

/** The file differs from what was written. */
export class DamagedSalvageFileError extends Error {
  override readonly name = 'DamagedSalvageFileError'
}

export class SalvageFileReader {
  readonly #file: DiskFile
  readonly #crc32: Crc32
  readonly #endOffset: number
  readonly #format: SalvageFileFormat
  readonly #message = new MessageRef()
  #piece = Buffer.alloc(0)
  /** The file offset of `#piece`. */
  #base: number

  /** Reads from the entry at `offset` onwards. `endOffset` is the size of the file. */
  constructor(file: DiskFile, crc32: Crc32, offset: number, endOffset: number, format: SalvageFileFormat) {
    this.#file = file
    this.#format = format
    this.#crc32 = crc32
    this.#base = offset
    this.#endOffset = endOffset
  }

  /**
   * The entry at `offset`, or undefined at the end of the file. Rejects with `DamagedSalvageFileError` if it is invalid.
   */
  async read(offset: number): Promise<SalvagedMessage | undefined> {
    if (offset >= this.#endOffset) return undefined
    if (!this.#has(offset, HEADER_BYTES)) await this.#load(offset, PIECE_BYTES)
    if (!this.#has(offset, HEADER_BYTES))
      throw new DamagedSalvageFileError(`${this.#file.name} ends within a record at ${offset}`)
    const bytes = this.#piece.readUInt32BE(offset - this.#base)
    if (bytes < HEADER_BYTES || offset + bytes > this.#endOffset) {
      throw new DamagedSalvageFileError(`${this.#file.name} has no record at ${offset}`)
    }
    if (!this.#has(offset, bytes)) await this.#load(offset, Math.max(bytes, PIECE_BYTES))
    const at = offset - this.#base
    const crc = this.#piece.readUInt32BE(at + CRC_OFFSET)
    if (!this.#has(offset, bytes) || crc !== this.#crc32(this.#piece.subarray(at + CHECKED_OFFSET, at + bytes))) {
      throw new DamagedSalvageFileError(`${this.#file.name} has a damaged record at ${offset}`)
    }
    const index = readU64(this.#piece, at + INDEX_OFFSET)
    this.#take(at + HEADER_BYTES, at + bytes)
    return { index, offset, nextOffset: offset + bytes, message: this.#message }
  }

  #take(start: number, end: number): void {
    if (this.#format === 1) takeContent(this.#message, this.#piece, start + FORMAT_1_FLAGS_BYTES, end)
    else if (isRecord(this.#piece, start, end)) this.#message.read(this.#piece, start, end)
    else throw new DamagedSalvageFileError(`${this.#file.name} has a message without a head`)
  }

  #has(offset: number, bytes: number): boolean {
    return offset >= this.#base && offset + bytes <= this.#base + this.#piece.length
  }

  async #load(offset: number, bytes: number): Promise<void> {
    const piece = Buffer.allocUnsafe(Math.min(bytes, this.#endOffset - offset))
    const read = await this.#file.read(piece, offset)
    this.#piece = piece.subarray(0, read)
    this.#base = offset
  }
}

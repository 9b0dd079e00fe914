/** Hot path: reads the messages of a stream one by one, unpacks sub-batches, and applies a consumer's filters. */
import * as Amqp10 from '@warren/amqp10-codec'
import type { ChunkListener, ChunkReader, Stream } from '@warren/broker'
import {
  ByteWriter,
  chunkBytes,
  chunkEndOffset,
  chunkEntries,
  chunkFirstOffset,
  EntryCursor,
  readU32,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_PLAIN_BYTES_MAX,
  unpackSubBatch,
} from '@warren/codec'
import type { ChunkBatch } from '@warren/storage'
import type { SubBatchCache, UnpackedSubBatch } from '../access/sub-batch-cache.ts'
import type { ConsumerDependencies, StreamConsumeOptions, StreamMessage } from './consume-options.ts'

/** One object serves all cursors of a consumer. */
export interface CursorFilters extends Pick<StreamConsumeOptions, 'filters' | 'matchesUnfiltered'> {
  /** The filter values, read as Latin-1. */
  readonly values: ReadonlySet<string>
}

export interface CursorDependencies extends Pick<ConsumerDependencies, 'clock' | 'log'> {
  readonly subBatches: SubBatchCache
}

/** `skipped`: the cursor has moved, but not to a message for this consumer. `idle`: wait for `readable`. */
type CursorStep = 'message' | 'skipped' | 'idle'

/** A waiting consumer holds one batch, so it is small. */
const BATCH_BYTES = 256 * 1024
/** Any filter reads this many bytes of headers. The most expensive one takes about 1 ms per KiB. */
const FILTERED_HEADER_BYTES_MIN = 256 * 1024
/** Larger headers are filtered if all passes over them together read no more than this. */
const FILTER_WORK_BYTES_MAX = 8 * 1024 * 1024
/** Filtering a byte of headers counts as this many bytes of work. */
const FILTER_WEIGHT = 4
const NO_BYTES: Buffer = Buffer.alloc(0)
/** Stands in for an entry that is not AMQP 1.0 when filters are evaluated. */
const EMPTY_MESSAGE = Buffer.from([0x00, 0x53, 0x75, 0xa0, 0x00])

export class MessageCursor implements StreamMessage {
  readonly stream: Stream
  offset = -1
  source = NO_BYTES
  start = 0
  end = 0
  /** Every message below this offset has been returned, skipped or removed. */
  position: number
  /** The number of removed messages that the last step has passed. */
  gap = 0
  /** The bytes that the last step has read or unpacked, so that the caller can bound its work per turn. */
  workBytes = 0
  /** The messages have passed the filters before. A filter on the time might not pass them again. */
  isRereading = false
  readonly #options: CursorFilters
  readonly #dependencies: CursorDependencies
  readonly #reader: ChunkReader
  readonly #entries = new EntryCursor()
  readonly #sections: Amqp10.Sections | undefined
  readonly #filteredHeaderBytesMax: number
  #batch: ChunkBatch | undefined = undefined
  #nextChunk = 0
  #isInChunk = false
  /** The average size of the entries in the last chunk. */
  #entryBytes = 0
  /** The sub-batch at the entry cursor, if it is compressed. Otherwise its messages are read from the chunk. */
  #unpacked: UnpackedSubBatch | undefined = undefined
  /** The bounds of the rest of the sub-batch. */
  #nextPacked = 0
  #packedEnd = 0

  constructor(
    stream: Stream,
    position: number,
    options: CursorFilters,
    listener: ChunkListener,
    dependencies: CursorDependencies,
  ) {
    this.stream = stream
    this.position = position
    this.#options = options
    this.#dependencies = dependencies
    this.#sections = options.filters.length === 0 ? undefined : new Amqp10.Sections()
    const passes = options.filters.reduce((sum, filter) => sum + filter.passes, 0)
    this.#filteredHeaderBytesMax = Math.max(FILTERED_HEADER_BYTES_MIN, Math.floor(FILTER_WORK_BYTES_MAX / passes))
    this.#reader = stream.openReader(position, listener)
  }

  /** The probable size of the next message. */
  get nextBytes(): number {
    return Math.max(this.#entryBytes, this.#reader.largeBytes)
  }

  /** After `message`, the fields describe the message until the next step. */
  step(): CursorStep {
    this.gap = 0
    this.workBytes = 0
    if (this.#nextPacked < this.#packedEnd) {
      const packed = this.#unpacked === undefined ? this.#entries.buffer : this.#unpacked.entries
      return packed === undefined ? this.#unpack() : this.#selectPacked(packed)
    }
    if (this.#unpacked !== undefined) this.#leaveSubBatch()
    const entry = this.#entries
    if (!this.#isInChunk || !entry.next()) return this.#openChunk()
    const end = entry.offset + entry.records
    if (end <= this.position) return 'skipped'
    this.#jumpTo(entry.offset)
    if (!this.#hasWantedValue()) {
      this.position = end
      return 'skipped'
    }
    return entry.isSubBatch ? this.#unpack() : this.#select(entry.offset, entry.buffer, entry.start, entry.end)
  }

  /** Call it after each step, so that a waiting consumer does not keep a sub-batch that the node has reclaimed. */
  forgetMessage(): void {
    this.source = NO_BYTES
    if (this.#reader.largeBytes === 0 || this.#batch === undefined || this.position < this.#reader.nextOffset) return

    // A consumer may now wait for its client for any length of time, while other readers wait for their turns.
    this.#dropBatch()
    this.#reader.finishBatch()
  }

  /** Continues at `offset`. Returns false if that is outside the chunks that the cursor has. */
  moveTo(offset: number): boolean {
    if (offset < this.position) {
      if (this.#batch === undefined || offset < chunkFirstOffset(this.#batch.bytes)) return false
      this.#leaveSubBatch()
      this.#nextChunk = 0
      this.#isInChunk = false
    } else if (offset > this.position && offset > this.#reader.nextOffset) return false
    this.position = offset
    return true
  }

  /** As in `ChunkListener`. */
  releaseBatch(): number {
    this.#dropBatch()
    return this.position
  }

  close(): void {
    this.#reader.close()
    this.#dropBatch()
  }

  #jumpTo(offset: number): void {
    if (offset <= this.position) return
    this.gap = offset - this.position
    this.position = offset
  }

  #openChunk(): CursorStep {
    if (this.#batch === undefined || this.#nextChunk >= this.#batch.bytes.length) {
      this.#dropBatch()
      this.#batch = this.#reader.read(BATCH_BYTES)
      if (this.#batch === undefined) {
        this.#jumpTo(this.#reader.nextOffset)
        return 'idle'
      }
    }
    const { bytes } = this.#batch
    const at = this.#nextChunk
    this.#nextChunk += chunkBytes(bytes, at)
    this.#isInChunk = chunkEndOffset(bytes, at) > this.position
    this.#entryBytes = (this.#nextChunk - at) / (chunkEntries(bytes, at) || Number.POSITIVE_INFINITY)
    this.#entries.open(bytes, at)
    return 'skipped'
  }

  #dropBatch(): void {
    this.#batch?.release()
    this.#batch = undefined
    this.#nextChunk = 0
    this.#isInChunk = false
    this.source = this.#entries.buffer = NO_BYTES
    this.#leaveSubBatch()
  }

  #leaveSubBatch(): void {
    this.#unpacked?.release()
    this.#unpacked = undefined
    this.#nextPacked = this.#packedEnd = 0
  }

  #hasWantedValue(): boolean {
    if (this.#options.values.size === 0) return true
    const { buffer, filterStart, filterEnd } = this.#entries
    if (filterStart < 0) return this.#options.matchesUnfiltered
    return this.#options.values.has(buffer.toString('latin1', filterStart, filterEnd))
  }

  #passPacked(packed: Buffer): void {
    this.#nextPacked += SIMPLE_ENTRY_HEADER_BYTES + readU32(packed, this.#nextPacked)
  }

  #selectPacked(packed: Buffer): CursorStep {
    const start = this.#nextPacked + SIMPLE_ENTRY_HEADER_BYTES
    this.#passPacked(packed)
    return this.#select(this.offset + 1, packed, start, this.#nextPacked)
  }

  #select(offset: number, source: Buffer, start: number, end: number): CursorStep {
    this.offset = offset
    if (offset < this.position) return 'skipped'
    this.position = offset + 1
    this.source = source
    this.start = start
    this.end = end
    this.workBytes = end - start
    const sections = this.#sections
    if (sections === undefined) return 'message'
    if (!sections.scan(source, start, end)) sections.scan(EMPTY_MESSAGE, 0, EMPTY_MESSAGE.length)
    const headerBytes = (sections.body < 0 ? sections.end : sections.body) - sections.start
    if (headerBytes > this.#filteredHeaderBytesMax) {
      const reason = `the headers are too large for the filter: ${headerBytes} bytes, at most ${this.#filteredHeaderBytesMax}`
      return this.#replaceWithError(reason, 1, source.subarray(start, end))
    }
    this.workBytes += headerBytes * FILTER_WEIGHT
    if (this.isRereading) return 'message'
    const nowMs = this.#dependencies.clock.wallMs()
    for (const filter of this.#options.filters) if (!filter.matches(sections, nowMs)) return 'skipped'
    return 'message'
  }

  /** A sub-batch that cannot be unpacked is delivered as one message that says so, whatever the filters are. */
  #unpack(): CursorStep {
    const { buffer, entryStart, start, end, offset, records, compression } = this.#entries
    this.#leaveSubBatch()
    const opened =
      compression === 0
        ? unpackSubBatch(buffer, entryStart, undefined)
        : this.#dependencies.subBatches.open(this.stream.record.uid, offset, buffer, entryStart)
    if (opened.ok) {
      this.#unpacked = 'release' in opened.value ? opened.value : undefined
      const packed = this.#unpacked?.entries ?? buffer
      const first = packed === buffer ? start : 0
      this.#packedEnd = packed === buffer ? end : packed.length
      this.#nextPacked = first
      // The same step moves on to a message, so the consumer makes progress however soon the sub-batch is reclaimed.
      for (this.offset = offset - 1; this.offset + 1 < Math.min(this.position, offset + records); this.offset += 1)
        this.#passPacked(packed)
      const step = this.#nextPacked < this.#packedEnd ? this.#selectPacked(packed) : 'skipped'
      this.workBytes += this.#packedEnd - first
      return step
    }
    this.offset = Math.max(offset, this.position)
    this.position = offset + records
    this.workBytes = SUB_BATCH_PLAIN_BYTES_MAX
    return this.#replaceWithError(opened.error, records, buffer.subarray(start, end))
  }

  /** The consumer gets a message that names the problem, with the stored bytes as its body. */
  #replaceWithError(reason: string, records: number, data: Buffer): CursorStep {
    const { name, vhost } = this.stream.record
    const fields = { stream: name, vhost, offset: this.offset, messages: records, reason }
    this.#dependencies.log.warn('stream entry cannot be unpacked or filtered: delivered with x-stream-error', fields)
    this.source = unreadableMessage(reason, records, data)
    this.start = 0
    this.end = this.source.length
    return 'message'
  }
}

function unreadableMessage(reason: string, records: number, data: Buffer): Buffer {
  const writer = new ByteWriter()
  Amqp10.writeDescriptor(writer, Amqp10.Descriptor.MESSAGE_ANNOTATIONS)
  Amqp10.writeValue(writer, {
    type: 'map',
    value: [
      [Amqp10.symbolValue('x-stream-error'), Amqp10.stringValue(reason)],
      [Amqp10.symbolValue('x-stream-records'), { type: 'int', value: records }],
    ],
  })
  Amqp10.writeDescriptor(writer, Amqp10.Descriptor.DATA)
  Amqp10.writeBinary(writer, data)
  return writer.view()
}

/**
 * Copies one stream from RabbitMQ, and translates its stored offsets. All progress is stored in Warren's stream, so any
 * node can continue after any failure. The methods throw an Error for the operator.
 *
 * COPY-1 Each entry is copied once: its publishing id is its offset on RabbitMQ, and the stream deduplicates by that
 * id. Nothing is appended after a chunk that has failed, because that chunk would then pass for a duplicate.
 * COPY-2 RabbitMQ's offsets have gaps and Warren's have none, so an offset is translated by counting messages.
 * COPY-3 A translated offset never lies beyond a message that was published on Warren directly. A consumer that has not
 * moved yet has not seen that message, so it receives some messages twice instead of skipping one.
 * COPY-4 An offset that a consumer has stored on Warren is never replaced.
 */

import { entryHeader, Sections } from '@warren/amqp10-codec'
import { isForgotten, type Stream, type StreamDone, type StreamStatus, type StreamTracking } from '@warren/broker'
import {
  ByteWriter,
  CHUNK_HEADER_BYTES,
  chunkEndOffset,
  chunkFirstOffset,
  chunkRecords,
  type Decompress,
  entryBytes,
  entryRecords,
  FILTER_VALUE_BYTES_MAX,
  isSubBatch,
  SIMPLE_ENTRY_HEADER_BYTES,
  type TrackingEntry,
  unpackSubBatch,
} from '@warren/codec'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import type { StreamSource } from './stream-source.ts'

/** The name of the publisher and of the progress state, and the prefix of each translation's state. */
const NAME = INTERNAL_PUBLISHERS.migration
const FILTER_HEADER = Buffer.from('x-stream-filter-value')
/** Converting this much blocks the event loop for a few milliseconds. */
const BATCH_BYTES = 1_048_576
const NOT_STORED = 'the stream on Warren accepts no messages now'

interface Progress {
  /** The first offset on RabbitMQ that has not been copied. */
  readonly next: number
  readonly copied: number
  /** Warren's stream is known to begin with this many copied messages and nothing else (COPY-3). */
  readonly unmixed: number
}

interface Translation {
  /** The stored offset on RabbitMQ. */
  readonly source: number
  /** `count` copied messages precede the offset `next` on RabbitMQ. Absent if RabbitMQ no longer had these. */
  readonly anchor?: { readonly next: number; readonly count: number } | undefined
  /** The offset that was stored on Warren. */
  readonly written?: number | undefined
}

export type Source = Pick<StreamSource, 'bounds' | 'end' | 'chunks'>

export class StreamCopy {
  progress: Progress
  /** The offset after RabbitMQ's last message, when the copy was opened. */
  readonly sourceEnd: number
  readonly #source: Source
  readonly #target: Stream
  readonly #tracking: StreamTracking

  private constructor(source: Source, target: Stream, tracking: StreamTracking, progress: Progress, sourceEnd: number) {
    this.#source = source
    this.#target = target
    this.#tracking = tracking
    this.progress = progress
    this.sourceEnd = sourceEnd
  }

  static async open(source: Source, target: Stream): Promise<StreamCopy> {
    const { name } = target.record
    const tracking = await ask<StreamTracking>((done) => target.tracking(done))
    const progress = stateOf<Progress>(tracking, NAME) ?? { next: 0, copied: 0, unmixed: 0 }
    const { first, lastChunk } = await source.bounds(name)
    // The last chunk is fetched even if it has been copied, because a stream that was declared again looks the same.
    const sourceEnd = lastChunk < 0 ? 0 : await source.end(name)
    if (sourceEnd < progress.next && first < progress.next)
      throw new Error('the stream on RabbitMQ is shorter than its copy: delete it on Warren and run start again')
    return new StreamCopy(source, target, tracking, progress, sourceEnd)
  }

  /** Stops at RabbitMQ's end, or after the batch in which `deadlineMs` passes. */
  async copy(deadlineMs: number, decompress: Decompress | undefined): Promise<void> {
    const scratch = { writer: new ByteWriter(), sections: new Sections(), decompress }
    const target = this.#target
    let [bytes, hasFailed, { next, copied }] = [0, false, this.progress]
    for await (const chunk of this.#source.chunks(target.record.name, next, this.sourceEnd)) {
      if (hasFailed || !target.takesPublishes) throw new Error(NOT_STORED)
      hasFailed = !appendChunk(target, chunk, scratch)
      const answered = new Promise<void>((resolve) => {
        const partFailed = (): void => {
          hasFailed = true
          resolve()
        }
        target.confirm({ expect: () => {}, partDone: () => resolve(), partFailed }, 0)
      })
      next = chunkEndOffset(chunk)
      copied += chunkRecords(chunk)
      bytes += chunk.length
      if (bytes < BATCH_BYTES && next < this.sourceEnd) continue
      await answered
      if (hasFailed) throw new Error(NOT_STORED)
      await this.#save(next, copied)
      if (performance.now() >= deadlineMs) return
      bytes = 0
    }
  }

  /**
   * The names whose offset on RabbitMQ has changed since its translation, and which have not moved to Warren (COPY-4).
   */
  pendingOffsets(offsets: ReadonlyMap<string, number>): readonly string[] {
    return [...offsets].flatMap(([name, offset]) => {
      const known = stateOf<Translation>(this.#tracking, `${NAME}:${name}`)
      const stored = this.#tracking.offsets.get(name)
      const hasMoved = stored !== undefined && Number(stored) !== known?.written
      return known?.source === offset || hasMoved ? [] : [name]
    })
  }

  /** An offset that is ahead of the copy waits for a later call. */
  async translate(offsets: ReadonlyMap<string, number>): Promise<void> {
    for (const name of this.pendingOffsets(offsets)) {
      const source = offsets.get(name) ?? 0
      const next = Math.min(source + 1, this.sourceEnd)
      if (next > this.progress.next) continue
      const known = stateOf<Translation>(this.#tracking, `${NAME}:${name}`)
      const count = await this.#copiedBefore(next, known?.anchor)
      const offset = Math.min(count ?? 0, this.progress.unmixed) - 1
      const anchor = count === undefined ? undefined : { next, count }
      const translation: Translation = { source, anchor, written: offset < 0 ? known?.written : offset }
      const entries: TrackingEntry[] = [{ kind: 'state', name: `${NAME}:${name}`, value: JSON.stringify(translation) }]
      // Counting takes time, in which the consumer may have moved.
      const stored = await ask<bigint | undefined>((done) => this.#target.tracked('offset', name, done))
      const { offsets: before, states } = this.#tracking
      const wasDropped = !before.has(name) && isForgotten(name, (page) => states.get(page))
      if (stored !== before.get(name) && !wasDropped) continue
      if (offset >= 0) entries.push({ kind: 'offset', name, value: BigInt(offset) })
      await ask<void>((done) => this.#target.track(entries, done))
    }
  }

  /** The named publishers whose last id is higher on RabbitMQ. */
  pendingSequences(sequences: ReadonlyMap<string, bigint>): readonly string[] {
    const isHigher = ([name, id]: readonly [string, bigint]) => id > (this.#tracking.sequences.get(name) ?? -1n)
    return [...sequences].filter(isHigher).flatMap(([name]) => (name === NAME ? [] : name))
  }

  /** A sequence says that the messages up to it are stored, so it waits until the copy has reached the end. */
  async copySequences(sequences: ReadonlyMap<string, bigint>): Promise<void> {
    const names = this.progress.next < this.sourceEnd ? [] : this.pendingSequences(sequences)
    // A publisher that has moved during the copy may have a higher id by now.
    const current = names.length === 0 ? undefined : await ask<StreamTracking>((done) => this.#target.tracking(done))
    const entries = names
      .filter((name) => current?.sequences.get(name) === this.#tracking.sequences.get(name))
      .map((name) => ({ kind: 'sequence', name, value: sequences.get(name) }) as const)
    if (entries.length > 0) await ask<void>((done) => this.#target.track(entries, done))
  }

  /** Counts from the consumer's previous offset or from the end of the copy, whichever is nearer. */
  async #copiedBefore(offset: number, anchor: Translation['anchor']): Promise<number | undefined> {
    const { next, copied } = this.progress
    if (anchor !== undefined && anchor.next <= offset && offset - anchor.next < next - offset)
      return anchor.count + (await this.#count(anchor.next, offset))
    const later = await this.#count(offset, next)
    // If retention has removed some of the later messages, the result would be too high.
    const { first } = await this.#source.bounds(this.#target.record.name)
    return first <= offset || offset === next ? copied - later : undefined
  }

  async #count(from: number, end: number): Promise<number> {
    let count = 0
    for await (const chunk of this.#source.chunks(this.#target.record.name, from, end))
      count += Math.max(0, Math.min(chunkEndOffset(chunk), end) - Math.max(chunkFirstOffset(chunk), from))
    return count
  }

  async #save(next: number, copied: number): Promise<void> {
    const target = this.#target
    const { committed } = await ask<StreamStatus>((done) => target.status(done))
    const progress = { next, copied, unmixed: committed.endOffset === copied ? copied : this.progress.unmixed }
    await ask<void>((done) => target.track([{ kind: 'state', name: NAME, value: JSON.stringify(progress) }], done))
    this.progress = progress
  }
}

interface Scratch {
  readonly writer: ByteWriter
  readonly sections: Sections
  readonly decompress: Decompress | undefined
}

/**
 * Returns false if the stream refuses an entry. RabbitMQ does not deliver filter values, but a message that came over AMQP
 * has its value in a header too.
 */
function appendChunk(target: Stream, chunk: Buffer, { writer, sections, decompress }: Scratch): boolean {
  let offset = chunkFirstOffset(chunk)
  for (let at = CHUNK_HEADER_BYTES; at < chunk.length;) {
    const end = at + entryBytes(chunk, at)
    const isBatch = isSubBatch(chunk, at)
    const plain = isBatch && end <= chunk.length ? unpackSubBatch(chunk, at, decompress) : undefined
    if (end > chunk.length || plain?.ok === false)
      throw new Error(
        `the entry at offset ${offset} cannot be copied: ${plain?.ok === false ? plain.error : 'it is cut off'}`,
      )
    const found = isBatch ? undefined : entryHeader(chunk, at + SIMPLE_ENTRY_HEADER_BYTES, end, FILTER_HEADER, sections)
    const filter = found !== undefined && found.length <= FILTER_VALUE_BYTES_MAX ? found : undefined
    writer.reset()
    writer.u64(offset)
    if (filter !== undefined) writer.bytes(filter)
    const start = writer.length
    writer.range(chunk, at, end)
    const [filterStart, filterEnd] = filter === undefined ? [-1, -1] : [start - filter.length, start]
    const records = entryRecords(chunk, at)
    if (records > 0 && !target.append(NAME, writer.buffer, start, writer.length, 0, filterStart, filterEnd))
      return false
    offset += records
    at = end
  }
  return true
}

function stateOf<State>(tracking: StreamTracking, name: string): State | undefined {
  const text = tracking.states.get(name)
  return text === undefined ? undefined : (JSON.parse(text) as State) // Only this module writes these states.
}

function ask<Value>(start: (done: StreamDone<Value>) => void): Promise<Value> {
  return new Promise((resolve, reject) =>
    start((result) =>
      result.ok
        ? resolve(result.value)
        : reject(new Error(`the stream on Warren is not available: ${result.error.kind}`)),
    ),
  )
}

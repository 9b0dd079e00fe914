/**
 * A queue of records in shared memory, for one writing and one reading thread. A record is a header (length, connection,
 * kind, value) and its bytes. It never wraps around the end of the memory.
 *
 * RING-1 The reader gets every published record once, in order and unchanged, except that adjacent records of one
 * connection with the same kind and value may be joined if they have bytes.
 * RING-2 The writer never changes a record that is published, until the reader has passed it.
 * RING-3 No wake-up is lost. A thread sets its flag, checks the other's position, and then sleeps on the flag. If it slept
 * on the position, a late wake-up for records that it has already read could clear the flag just before its sleep.
 */
import { assert } from '@warren/kernel'

/** One read of a socket on the main thread. */
export const RECORD_BYTES_MAX = 262_144
/** Several turns of the main thread. A larger ring would only delay the records of small clients. */
const RING_BYTES = 2_097_152
const HEADER_BYTES = 16
/** The kind of the record that fills the end of the memory. */
const SKIP = 0
/** The indexes of the shared words, each on its own cache line. Positions count bytes modulo 2^32. */
const [HEAD, TAIL, READER_WAITS, WRITER_WAITS] = [0, 16, 32, 48]
const CONTROL_BYTES = 256
/** Below this size a loop is faster than a call into Node.js. */
const LOOP_BYTES_MAX = 48

export interface RingMemory {
  readonly control: SharedArrayBuffer
  readonly data: SharedArrayBuffer
}

export interface RecordTaker {
  /** The record's bytes begin at `start` of the reader's `bytes`, and are valid only during the call. */
  take(id: number, kind: number, value: number, start: number, bytes: number): void
}

/** `bytes` is a power of two. A test begins at a `position` near the overflow. */
export function createRing(bytes = RING_BYTES, position = 0): RingMemory {
  const control = new SharedArrayBuffer(CONTROL_BYTES)
  Object.assign(new Int32Array(control), { [HEAD]: position, [TAIL]: position })
  return { control, data: new SharedArrayBuffer(bytes) }
}

/** Hot path. `Buffer.copy` and `set` move shared memory in single words or bytes, whereas `fill` uses memcpy. */
export function copyShared(target: Buffer, at: number, source: Buffer, start: number, bytes: number): void {
  if (bytes <= LOOP_BYTES_MAX) for (let i = 0; i < bytes; i += 1) target[at + i] = source[start + i] as number
  else target.fill(new Uint8Array(source.buffer, source.byteOffset + start, bytes), at, at + bytes)
}

function sizeOf(bytes: number): number {
  return HEADER_BYTES + ((bytes + HEADER_BYTES - 1) & -HEADER_BYTES)
}

export class RingWriter {
  /** A record of this size always fits into an empty ring, wherever the last one has ended. */
  readonly recordBytesMax: number
  readonly #control: Int32Array
  readonly #bytes: Buffer
  readonly #words: Int32Array
  #head: number
  #published: number
  /** The reader's position when it was last loaded. */
  #tail: number
  /** The offset of the last record while it can still grow, or -1. */
  #last = -1

  constructor({ control, data }: RingMemory) {
    this.#control = new Int32Array(control)
    this.#bytes = Buffer.from(data)
    this.#words = new Int32Array(data)
    this.recordBytesMax = Math.min(RECORD_BYTES_MAX, data.byteLength / 4)
    this.#head = Atomics.load(this.#control, HEAD)
    this.#published = this.#head
    this.#tail = this.#head
  }

  get unpublishedBytes(): number {
    return (this.#head - this.#published) | 0
  }

  /** Hot path. Adds a record without bytes. Returns false if the ring is full. */
  put(id: number, kind: number, value: number): boolean {
    if (this.#add(id, kind, value, 0) < 0) return false
    this.#last = -1
    return true
  }

  /** Hot path. Returns false if the ring is full. */
  putBytes(id: number, kind: number, value: number, source: Buffer, start: number, bytes: number): boolean {
    let at = this.#extend(id, kind, value, bytes)
    if (at < 0) at = this.#add(id, kind, value, bytes)
    if (at < 0) return false
    copyShared(this.#bytes, at, source, start, bytes)
    return true
  }

  /** Lets the reader see the records so far, and wakes it. */
  publish(): void {
    if (this.#published === this.#head) return
    this.#published = this.#head
    this.#last = -1 // RING-2: a published record must not grow.
    Atomics.store(this.#control, HEAD, this.#head)
    wake(this.#control, READER_WAITS)
  }

  /** After a refused record: blocks this thread until the reader may have advanced. */
  waitForSpace(): void {
    this.publish()
    Atomics.store(this.#control, WRITER_WAITS, 1)
    if (Atomics.load(this.#control, TAIL) === this.#tail) Atomics.wait(this.#control, WRITER_WAITS, 1)
  }

  /** Like `waitForSpace`, but calls back. */
  whenSpace(callback: () => void): void {
    this.publish()
    whenChanged(this.#control, WRITER_WAITS, TAIL, this.#tail, callback)
  }

  /** A wait that never ends would keep its callback in memory. */
  endWait(): void {
    wake(this.#control, WRITER_WAITS)
  }

  /** Returns the offset for the record's bytes, or -1. */
  #add(id: number, kind: number, value: number, bytes: number): number {
    assert(bytes <= this.recordBytesMax, 'the caller splits its bytes into records')
    const words = this.#words
    const { length } = this.#bytes
    const size = sizeOf(bytes)
    let at = this.#head & (length - 1)
    const gap = at + size > length ? length - at : 0
    if (!this.#hasSpace(gap + size)) return -1
    if (gap > 0) {
      words[at >> 2] = gap - HEADER_BYTES
      words[(at >> 2) + 2] = SKIP
      at = 0
    }
    words[at >> 2] = bytes
    words[(at >> 2) + 1] = id
    words[(at >> 2) + 2] = kind
    words[(at >> 2) + 3] = value
    this.#head = (this.#head + gap + size) | 0
    this.#last = at
    return at + HEADER_BYTES
  }

  /** Returns the offset at which the last record continues, or -1. One large record is cheaper for the reader. */
  #extend(id: number, kind: number, value: number, bytes: number): number {
    const words = this.#words
    const last = this.#last
    const word = last >> 2
    if (last < 0 || words[word + 1] !== id || words[word + 2] !== kind || words[word + 3] !== value) return -1
    const oldBytes = words[word] as number
    const size = sizeOf(oldBytes + bytes)
    const growth = size - sizeOf(oldBytes)
    const fits = oldBytes + bytes <= this.recordBytesMax && last + size <= this.#bytes.length
    if (!fits || !this.#hasSpace(growth)) return -1
    words[word] = oldBytes + bytes
    this.#head = (this.#head + growth) | 0
    return last + HEADER_BYTES + oldBytes
  }

  #hasSpace(size: number): boolean {
    const { length } = this.#bytes
    if (((this.#head - this.#tail) | 0) + size <= length) return true
    this.#tail = Atomics.load(this.#control, TAIL)
    return ((this.#head - this.#tail) | 0) + size <= length
  }
}

export class RingReader {
  readonly bytes: Buffer
  readonly #control: Int32Array
  readonly #words: Int32Array
  #tail: number

  constructor({ control, data }: RingMemory) {
    this.#control = new Int32Array(control)
    this.bytes = Buffer.from(data)
    this.#words = new Int32Array(data)
    this.#tail = Atomics.load(this.#control, TAIL)
  }

  /** Hot path. Passes on records until one of the limits is reached. Returns false if there was none. */
  read(taker: RecordTaker, recordsMax: number, bytesMax: number): boolean {
    const words = this.#words
    const control = this.#control
    const head = Atomics.load(control, HEAD)
    const from = this.#tail
    if (head === from) return false

    let tail = from
    for (let left = recordsMax; tail !== head && left > 0 && ((tail - from) | 0) < bytesMax; left -= 1) {
      const at = tail & (this.bytes.length - 1)
      const word = at >> 2
      const bytes = words[word] as number
      const kind = words[word + 2] as number
      if (kind !== SKIP)
        taker.take(words[word + 1] as number, kind, words[word + 3] as number, at + HEADER_BYTES, bytes)
      tail = (tail + sizeOf(bytes)) | 0
    }
    this.#tail = tail
    Atomics.store(control, TAIL, tail)
    wake(control, WRITER_WAITS)
    return true
  }

  whenReadable(callback: () => void): void {
    whenChanged(this.#control, READER_WAITS, HEAD, this.#tail, callback)
  }

  /** A wait that never ends would keep its callback in memory. */
  endWait(): void {
    wake(this.#control, READER_WAITS)
  }
}

/** Call it after storing a position. */
function wake(control: Int32Array, flag: number): void {
  if (Atomics.exchange(control, flag, 0) !== 0) Atomics.notify(control, flag)
}

/** RING-3. The callback may also come without a change. */
function whenChanged(control: Int32Array, flag: number, position: number, old: number, callback: () => void): void {
  Atomics.store(control, flag, 1)
  const wait = Atomics.load(control, position) === old ? Atomics.waitAsync(control, flag, 1) : undefined
  if (wait?.async === true) void wait.value.then(callback)
  else setImmediate(callback)
}

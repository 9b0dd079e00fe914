/**
 * The offsets, sizes and head fields of the live messages in a paged-out page. Fields that are constant or regular are stored
 * once, so similar messages that arrived together take two bytes each.
 */
import { headArrival, headPriority, headTtlMs, NO_TTL } from '@warren/kernel'

/** The lowest bit of a message's state. The others are its references, as in `Page.referencesAt`. */
export const STATE_LIVE = 1
const TWO_16 = 65536
const TWO_32 = 4294967296

/** The fields of a message head that remain available while the message is paged out. */
export interface HeadFacts {
  arrivalMs: number
  /** `NO_TTL` if the message has no TTL of its own. */
  ttlMs: number
  /** See `headPriority`. */
  priority: number
  /** Entry flags. */
  flags: number
}

export class EvictedMessages {
  /** Exactly this many messages must be added before any is read. */
  readonly size: number
  /** Ascending. Undefined if the messages are evenly spaced, `#stride` apart. */
  #offsets: Uint32Array | undefined
  #firstOffset = 0
  #stride = 0
  /** Undefined while all messages are live and none is shared. */
  #states: Uint8Array | undefined = undefined
  /** A single number if all messages have the same flags. */
  #flags: Uint8Array | number
  /** Relative to `#firstArrivalMs`. */
  #arrivals: Uint16Array | Uint32Array | Float64Array
  #firstArrivalMs = 0
  /** A single number if all messages have the same priority. */
  #priorities: Uint16Array | number = 0
  #ttls: Float64Array | undefined = undefined
  /** A single number if all records have the same size. */
  #recordBytes: Uint16Array | Uint32Array | number = 0
  #added = 0
  /** The index found last. Messages are usually accessed in order. */
  #latest = 0

  constructor(count: number) {
    this.size = count
    this.#offsets = new Uint32Array(count)
    this.#flags = new Uint8Array(count)
    this.#arrivals = new Float64Array(count)
  }

  /** `head` is the offset of the message head in `buffer`. */
  add(offset: number, references: number, flags: number, buffer: Buffer, head: number, recordBytes: number): void {
    const i = this.#begin(offset, liveState(references), recordBytes)
    this.#setHead(i, headArrival(buffer, head), headTtlMs(buffer, head), headPriority(buffer, head), flags)
  }

  /** Compresses the arrays. Call after the last `add`. */
  end(): this {
    this.#packOffsets()
    this.#packArrivals()
    this.#packRecordBytes()
    this.#flags = singleIfConstant(this.#flags)
    this.#priorities = singleIfConstant(this.#priorities)
    return this
  }

  /** Copies the messages with these indexes. */
  pick(slots: readonly number[]): EvictedMessages {
    const picked = new EvictedMessages(slots.length)
    const facts: HeadFacts = { arrivalMs: 0, ttlMs: NO_TTL, priority: 0, flags: 0 }
    for (const slot of slots) {
      this.read(slot, facts)
      const i = picked.#begin(this.offsetAt(slot), this.stateAt(slot), this.recordBytesAt(slot))
      picked.#setHead(i, facts.arrivalMs, facts.ttlMs, facts.priority, facts.flags)
    }
    return picked.end()
  }

  /** Returns the index of the message that begins at `offset`, or -1. */
  find(offset: number): number {
    const latest = this.#latest
    if (this.#offsets === undefined) {
      const slot = this.#stride === 0 ? 0 : (offset - this.#firstOffset) / this.#stride
      return slot >= 0 && slot < this.size && Number.isInteger(slot) && this.offsetAt(slot) === offset ? slot : -1
    }
    if (this.#offsets[latest] === offset) return latest
    if (this.#offsets[latest + 1] === offset) {
      this.#latest = latest + 1
      return latest + 1
    }
    return this.#search(this.#offsets, offset)
  }

  /** `i` must be in bounds, here and in the following methods. */
  offsetAt(i: number): number {
    return this.#offsets === undefined ? this.#firstOffset + i * this.#stride : (this.#offsets[i] as number)
  }

  recordBytesAt(i: number): number {
    return typeof this.#recordBytes === 'number' ? this.#recordBytes : (this.#recordBytes[i] as number)
  }

  stateAt(i: number): number {
    return this.#states === undefined ? STATE_LIVE : (this.#states[i] as number)
  }

  setState(i: number, state: number): void {
    if (state === STATE_LIVE && this.#states === undefined) return
    this.#states ??= new Uint8Array(this.size).fill(STATE_LIVE)
    this.#states[i] = state
  }

  read(i: number, head: HeadFacts): void {
    head.arrivalMs = this.#firstArrivalMs + (this.#arrivals[i] as number)
    head.ttlMs = this.#ttls?.[i] ?? NO_TTL
    head.priority = typeof this.#priorities === 'number' ? this.#priorities : (this.#priorities[i] as number)
    head.flags = typeof this.#flags === 'number' ? this.#flags : (this.#flags[i] as number)
  }

  #begin(offset: number, state: number, recordBytes: number): number {
    const i = this.#added
    this.#added += 1
    if (this.#offsets !== undefined) this.#offsets[i] = offset
    this.setState(i, state)
    this.#setRecordBytes(i, recordBytes)
    return i
  }

  #setRecordBytes(i: number, recordBytes: number): void {
    if (i === 0) this.#recordBytes = recordBytes
    if (this.#recordBytes === recordBytes) return

    if (typeof this.#recordBytes === 'number') this.#recordBytes = new Uint32Array(this.size).fill(this.#recordBytes)
    this.#recordBytes[i] = recordBytes
  }

  /** Only a page with a single record normally has one above 64 KiB. */
  #packRecordBytes(): void {
    const sizes = this.#recordBytes
    if (typeof sizes !== 'number' && sizes.every((bytes) => bytes < TWO_16)) this.#recordBytes = new Uint16Array(sizes)
  }

  #setHead(i: number, arrivalMs: number, ttlMs: number, priority: number, flags: number): void {
    this.#arrivals[i] = arrivalMs
    if (typeof this.#flags !== 'number') this.#flags[i] = flags
    if (priority > 0) {
      if (typeof this.#priorities === 'number') this.#priorities = new Uint16Array(this.size)
      this.#priorities[i] = priority
    }
    if (ttlMs === NO_TTL) return
    this.#ttls ??= new Float64Array(this.size).fill(NO_TTL)
    this.#ttls[i] = ttlMs
  }

  #packOffsets(): void {
    const offsets = this.#offsets
    const first = offsets?.[0]
    if (offsets === undefined || first === undefined) return
    const stride = (offsets[1] ?? first) - first
    for (let i = 1; i < offsets.length; i += 1) if (offsets[i] !== first + i * stride) return
    this.#offsets = undefined
    this.#firstOffset = first
    this.#stride = stride
  }

  /** The arrival times of a page usually span seconds (16 bits) or at most weeks (32 bits). */
  #packArrivals(): void {
    const arrivals = this.#arrivals
    let [firstMs, lastMs] = [Number.POSITIVE_INFINITY, 0]
    for (let i = 0; i < arrivals.length; i += 1) {
      const arrivalMs = arrivals[i] as number // i < length.
      if (arrivalMs < firstMs) firstMs = arrivalMs
      if (arrivalMs > lastMs) lastMs = arrivalMs
    }
    const spanMs = lastMs - firstMs
    if (!(spanMs < TWO_32)) return
    const small = spanMs < TWO_16 ? new Uint16Array(arrivals.length) : new Uint32Array(arrivals.length)
    for (let i = 0; i < arrivals.length; i += 1) small[i] = (arrivals[i] as number) - firstMs // i < length.
    this.#firstArrivalMs = firstMs
    this.#arrivals = small
  }

  #search(offsets: Uint32Array, offset: number): number {
    let low = 0
    let high = offsets.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((offsets[middle] as number) < offset) low = middle + 1
      else high = middle
    }
    if (offsets[low] !== offset) return -1
    this.#latest = low
    return low
  }
}

export function liveState(references: number): number {
  return STATE_LIVE | (references << 1)
}

export function referencesOf(state: number): number {
  return state >>> 1
}

function singleIfConstant<Values extends Uint8Array | Uint16Array>(values: Values | number): Values | number {
  if (typeof values === 'number') return values
  const first = values[0]
  return first !== undefined && values.every((each) => each === first) ? first : values
}

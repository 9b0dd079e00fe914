/**
 * Counts the messages that a shovel has moved, and samples some by size, hash and time, so that their arrival can be
 * verified.
 */
import { FLAG_EXPIRATION, FRAME_HEAD_BYTES, FRAME_OVERHEAD_BYTES, readU16, readU32 } from '@warren/codec'
import { SourceCount } from './source-count.ts'

/** JSON, because the message is searched for on the node that leads its queue. */
export type BodySample = { readonly atMs: number; readonly bytes: number; readonly hash: number }

const SAMPLES_MAX = 16
/** Only this much of a large body is hashed. */
const HASHED_BYTES_MAX = 65_536
/** In a header frame, after the class, the weight and the body size. */
const FLAGS_OFFSET = FRAME_HEAD_BYTES + 12
const FNV_START = 0x811c9dc5
const FNV_FACTOR = 0x01000193

/** The number of the next message to sample. The count exceeds 32 bits within days. */
export function nextSampleAfter(messageCount: number): number {
  return messageCount + 1 + Math.floor(messageCount / 8)
}

class BodySamples {
  /** Whether a sampled message had a TTL of its own. */
  hasExpiration = false
  #messageCount = 0
  #next = 1
  #taken = 0
  /** Empty until the first sample, because most links never take one. */
  readonly #samples: BodySample[] = []

  /** Whether to sample the next message. The gaps grow, so that the cost becomes negligible. */
  isDue(): boolean {
    this.#messageCount += 1
    return this.#messageCount === this.#next
  }

  /** `header` and `end` delimit the message's frames. */
  take(source: Buffer, header: number, end: number, atMs: number): BodySample {
    this.#next = nextSampleAfter(this.#messageCount)
    this.hasExpiration ||= (readU16(source, header + FLAGS_OFFSET) & FLAG_EXPIRATION) !== 0
    return { atMs, ...fingerprint(source, bodyStart(source, header), end) }
  }

  /** Records the sample of a message that the destination has confirmed. */
  keep(sample: BodySample): void {
    this.#samples[this.#taken % SAMPLES_MAX] = sample
    this.#taken += 1
  }

  list(): readonly BodySample[] {
    return [...this.#samples]
  }
}

/** The position of the first frame after the header frame. */
export function bodyStart(source: Buffer, header: number): number {
  return header + FRAME_OVERHEAD_BYTES + readU32(source, header + 3)
}

/** Hashes a body, regardless of how it is split into frames. */
export function fingerprint(
  source: Buffer,
  start: number,
  end: number,
): { readonly bytes: number; readonly hash: number } {
  let hash = FNV_START
  let bytes = 0
  for (let frame = start; frame < end;) {
    const size = readU32(source, frame + 3)
    const payload = frame + FRAME_HEAD_BYTES
    const hashed = Math.min(size, Math.max(0, HASHED_BYTES_MAX - bytes))
    hash = hashBytes(source, payload, payload + hashed, hash)
    bytes += size
    frame += size + FRAME_OVERHEAD_BYTES
  }
  return { bytes, hash: hash >>> 0 }
}

/** The `hash` of a body that is one range. */
export function hashBytes(source: Buffer, start: number, end: number, seed = FNV_START): number {
  const last = Math.min(end, start + HASHED_BYTES_MAX)
  let hash = seed
  for (let at = start; at < last; at += 1) hash = Math.imul(hash ^ (source[at] as number), FNV_FACTOR) // Within the range.
  return hash >>> 0
}

/** The totals of one direction of a link, over all of its runs on this node. */
export class Tally {
  /** Confirmed by the destination, or merely sent if the acknowledgement mode uses no confirms. */
  confirmed = 0
  /** The part of `confirmed` that was published over AMQP 1.0. */
  confirmedOverAmqp10 = 0
  /** Nacked by the destination. Each retry of a message counts. */
  nacked = 0
  /** Delivered by the source with `redelivered` set. */
  again = 0
  /** In flight when a run was interrupted. These messages are sent again, and may have arrived already. */
  uncertain = 0
  /** In flight now. */
  open = 0
  readonly samples = new BodySamples()
  /** Only a shovel that consumes on demand takes readings. */
  readonly source = new SourceCount()
}

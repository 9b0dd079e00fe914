/** Some of the messages that were carried, ever fewer of the earlier ones: by size and content, with the time when they were sent on. */
import { FRAME_HEAD_BYTES, FRAME_OVERHEAD_BYTES, readU32 } from '@warren/codec'

/** JSON: it is sought on the node that leads its queue. */
export type BodySample = { readonly atMs: number; readonly bytes: number; readonly hash: number }

const KEPT = 16
/** Of a large body. */
const HASHED_BYTES_MAX = 65_536
const FNV_START = 0x811c9dc5
const FNV_FACTOR = 0x01000193

export class BodySamples {
  #seen = 0
  #next = 1
  #taken = 0
  /** Empty until there is one: most links are never asked. */
  readonly #kept: BodySample[] = []

  /** Whether the message that comes is to be looked at; with growing gaps, so that it costs nothing in the end. */
  isDue(): boolean {
    this.#seen += 1
    return this.#seen === this.#next
  }

  /** `header`, `end`: the message's frames. */
  take(source: Buffer, header: number, end: number, atMs: number): BodySample {
    this.#next += 1 + (this.#seen >> 3)
    const body = header + FRAME_OVERHEAD_BYTES + readU32(source, header + 3)
    return { atMs, ...fingerprint(source, body, end) }
  }

  /** Records the sample of a message that the destination has confirmed. */
  keep(sample: BodySample): void {
    this.#kept[this.#taken % KEPT] = sample
    this.#taken += 1
  }

  list(): readonly BodySample[] {
    return [...this.#kept]
  }
}

/** Of a body in its frames, however it is cut. */
export function fingerprint(
  source: Buffer,
  start: number,
  end: number,
): { readonly bytes: number; readonly hash: number } {
  let hash = FNV_START
  let bytes = 0
  for (let frame = start; frame < end; ) {
    const size = readU32(source, frame + 3)
    const payload = frame + FRAME_HEAD_BYTES
    const hashed = Math.min(size, Math.max(0, HASHED_BYTES_MAX - bytes))
    for (let at = payload; at < payload + hashed; at += 1) hash = Math.imul(hash ^ (source[at] as number), FNV_FACTOR) // Within the frame.
    bytes += size
    frame += size + FRAME_OVERHEAD_BYTES
  }
  return { bytes, hash: hash >>> 0 }
}

/**
 * What a link has carried one way, over all of its runs on this node: counts that never go back, and the last of some messages by their content,
 * so that it can be proven that they have arrived.
 */
export class Tally {
  /** The other broker has confirmed them; where confirms are not waited for, they were sent. */
  confirmed = 0
  /** They were handed out before, to whomever. */
  again = 0
  /** On their way when a run broke off: they are carried again, and may have arrived. */
  uncertain = 0
  /** On their way now. */
  open = 0
  readonly samples = new BodySamples()
}

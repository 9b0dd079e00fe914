/**
 * XXH32 (xxHash specification 0.1.1, "XXH32 Algorithm Description"), the checksum of an entry. zlib's CRC is as fast on
 * large inputs, but calling it once per message would double the cost of a message (decision 0019).
 */
import { type Pause, STEP_BYTES } from '../../pause.ts'

const PRIME_1 = 0x9e3779b1 | 0
const PRIME_2 = 0x85ebca77 | 0
const PRIME_3 = 0xc2b2ae3d | 0
const PRIME_4 = 0x27d4eb2f | 0
const PRIME_5 = 0x165667b1 | 0
const STRIPE_BYTES = 16

/** Hot. Returns an unsigned 32-bit checksum of the bytes from `start` to `end`. */
export function checksumOf(view: DataView, start: number, end: number, seed: number): number {
  let at = start
  let sum = (seed + PRIME_5) | 0
  if (end - start >= STRIPE_BYTES) {
    let a = (seed + PRIME_1 + PRIME_2) | 0
    let b = (seed + PRIME_2) | 0
    let c = seed | 0
    let d = (seed - PRIME_1) | 0
    for (const last = end - STRIPE_BYTES; at <= last; at += STRIPE_BYTES) {
      a = round(a, view.getInt32(at, true))
      b = round(b, view.getInt32(at + 4, true))
      c = round(c, view.getInt32(at + 8, true))
      d = round(d, view.getInt32(at + 12, true))
    }
    sum = merge(a, b, c, d)
  }
  return finish(view, at, end, (sum + end - start) | 0)
}

/** Like `checksumOf`, with a pause after each millisecond of work. The range has at least 16 bytes and must not change. */
export async function checksumInSteps(
  view: DataView,
  start: number,
  end: number,
  seed: number,
  pause: Pause,
): Promise<number> {
  const lanes = Int32Array.of(seed + PRIME_1 + PRIME_2, seed + PRIME_2, seed, seed - PRIME_1)
  const stripesEnd = end - ((end - start) % STRIPE_BYTES)
  for (let at = start; at < stripesEnd; at += STEP_BYTES) {
    await pause()
    addStripes(lanes, view, at, Math.min(at + STEP_BYTES, stripesEnd))
  }
  const [a = 0, b = 0, c = 0, d = 0] = lanes
  return finish(view, stripesEnd, end, (merge(a, b, c, d) + end - start) | 0)
}

function addStripes(lanes: Int32Array, view: DataView, start: number, end: number): void {
  let [a = 0, b = 0, c = 0, d = 0] = lanes
  for (let at = start; at < end; at += STRIPE_BYTES) {
    a = round(a, view.getInt32(at, true))
    b = round(b, view.getInt32(at + 4, true))
    c = round(c, view.getInt32(at + 8, true))
    d = round(d, view.getInt32(at + 12, true))
  }
  lanes.set([a, b, c, d])
}

function merge(a: number, b: number, c: number, d: number): number {
  return (((a << 1) | (a >>> 31)) + ((b << 7) | (b >>> 25)) + ((c << 12) | (c >>> 20)) + ((d << 18) | (d >>> 14))) | 0
}

/** Adds the bytes after the last stripe, and mixes the result. */
function finish(view: DataView, start: number, end: number, stripesSum: number): number {
  let at = start
  let sum = stripesSum
  for (; at + 4 <= end; at += 4) {
    sum = (sum + Math.imul(view.getInt32(at, true), PRIME_3)) | 0
    sum = Math.imul((sum << 17) | (sum >>> 15), PRIME_4)
  }
  for (; at < end; at += 1) {
    sum = (sum + Math.imul(view.getUint8(at), PRIME_5)) | 0
    sum = Math.imul((sum << 11) | (sum >>> 21), PRIME_1)
  }
  sum = Math.imul(sum ^ (sum >>> 15), PRIME_2)
  sum = Math.imul(sum ^ (sum >>> 13), PRIME_3)
  return (sum ^ (sum >>> 16)) >>> 0
}

/** Hot. Folds `sum` into an order-dependent checksum of checksums. A different `sum` always changes the result. */
export function joinChecksum(joined: number, sum: number): number {
  return round(joined | 0, sum) >>> 0
}

function round(lane: number, input: number): number {
  const sum = (lane + Math.imul(input, PRIME_2)) | 0
  return Math.imul((sum << 13) | (sum >>> 19), PRIME_1)
}

/**
 * A string hash that must stay the same on every node and in every release, so that a key always reaches the same
 * queue.
 */

const PRIME = 0x01000193 // The 32-bit FNV prime.
const OFFSET = 0x811c9dc5

/** Returns 32 bits. Hot path, O(length). */
export function hashText(text: string): number {
  let hash = OFFSET
  for (let i = 0; i < text.length; i += 1) hash = Math.imul(hash ^ text.charCodeAt(i), PRIME)
  return mixBits(hash)
}

/** Each bit of the result depends on all of `value`. */
export function mixBits(value: number): number {
  let mixed = value ^ (value >>> 16)
  mixed = Math.imul(mixed, 0x85ebca6b)
  mixed ^= mixed >>> 13
  mixed = Math.imul(mixed, 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}

/** MurmurHash3, the x86 32-bit variant, as an unsigned number. */
export function murmurHash3(bytes: Uint8Array, seed: number): number {
  let hash = seed
  let block = 0
  for (let i = 0; i < bytes.length; i += 1) {
    block |= (bytes[i] as number) << ((i & 3) * 8)
    if ((i & 3) < 3) continue
    hash = (Math.imul(rotateLeft(hash ^ scramble(block), 13), 5) + 0xe6546b64) | 0
    block = 0
  }
  return mixBits(hash ^ scramble(block) ^ bytes.length)
}

function scramble(block: number): number {
  return Math.imul(rotateLeft(Math.imul(block, 0xcc9e2d51), 15), 0x1b873593)
}

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits))
}

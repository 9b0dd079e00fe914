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

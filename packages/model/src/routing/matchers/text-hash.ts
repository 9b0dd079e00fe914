/** Numbers from texts: the same on every node and in every release, for what has one key goes to one queue. */

const PRIME = 0x01000193 // FNV's, for 32 bits.
const OFFSET = 0x811c9dc5

/** 32 bits. Hot; O(length). */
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

const FNV_START = 0x811c9dc5
const FNV_FACTOR = 0x01000193

/** FNV-1a with a final mix, which spreads names that differ only in their last bytes. */
export function hash(text: string): number {
  let sum = FNV_START
  for (const byte of Buffer.from(text)) sum = Math.imul(sum ^ byte, FNV_FACTOR)
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b)
  return (sum ^ (sum >>> 13)) >>> 0
}

/**
 * Makes recently decoded, equal strings one object. Consecutive commands repeat their vhost, user, connection and node,
 * and V8 has to hash every new string at its first lookup in a map. The entries of the history also share the strings
 * of their actors.
 */

/** A power of two, and enough for the strings of the commands that are pending at the same time. */
const SLOTS = 256
/** Covers names, ids and the names of connections. */
const STRING_BYTES_MAX = 64

export class SharedStrings {
  /** Only ASCII strings, whose character codes are their bytes. */
  readonly #strings = new Array<string>(SLOTS).fill('')

  /** Returns the string from `start` to `end`, or undefined if it is long or not ASCII. */
  get(bytes: Buffer, start: number, end: number): string | undefined {
    const length = end - start
    if (length > STRING_BYTES_MAX) return undefined

    let hash = 0
    let bits = 0
    for (let at = start; at < end; at += 1) {
      const byte = bytes[at] as number // Within bounds.
      hash = (Math.imul(hash, 31) + byte) | 0
      bits |= byte
    }
    if (bits >= 0x80) return undefined

    const slot = hash & (SLOTS - 1)
    const known = this.#strings[slot] as string // Within bounds.
    if (known.length === length && isAt(known, bytes, start)) return known

    const text = bytes.toString('latin1', start, end)
    this.#strings[slot] = text
    return text
  }
}

function isAt(text: string, bytes: Buffer, start: number): boolean {
  for (let i = 0; i < text.length; i += 1) if (text.charCodeAt(i) !== bytes[start + i]) return false
  return true
}

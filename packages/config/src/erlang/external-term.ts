/** Decodes Erlang's external term format (`term_to_binary`), which is what an encrypted configuration value holds. */
import { binaryText, type ErlangTerm, integerTerm, TERM_DEPTH_MAX } from './erlang-terms.ts'

const VERSION = 131

/** Returns undefined if the bytes are not exactly one term of the types that a configuration file can hold. */
export function decodeExternalTerm(bytes: Buffer): ErlangTerm | undefined {
  let at = 0
  const take = (count: number): Buffer => {
    if (at + count > bytes.length) throw new RangeError('the term is truncated')
    at += count
    return bytes.subarray(at - count, at)
  }
  const unsigned = (size: number): number => take(size).readUIntBE(0, size)
  const terms = (count: number, depth: number): ErlangTerm[] => {
    const items: ErlangTerm[] = []
    while (items.length < count) items.push(term(depth + 1))
    return items
  }
  const term = (depth: number): ErlangTerm => {
    const tag = depth > TERM_DEPTH_MAX ? undefined : unsigned(1)
    switch (tag) {
      case 70: // NEW_FLOAT_EXT
        return take(8).readDoubleBE()
      case 97: // SMALL_INTEGER_EXT
        return unsigned(1)
      case 98: // INTEGER_EXT
        return take(4).readInt32BE()
      case 100: // ATOM_EXT
      case 107: // STRING_EXT
      case 118: // ATOM_UTF8_EXT
        return binaryText(take(unsigned(2)))
      case 115: // SMALL_ATOM_EXT
      case 119: // SMALL_ATOM_UTF8_EXT
        return binaryText(take(unsigned(1)))
      case 109: // BINARY_EXT
        return binaryText(take(unsigned(4)))
      case 104: // SMALL_TUPLE_EXT
        return { tuple: terms(unsigned(1), depth) }
      case 106: // NIL_EXT
        return []
      case 108: // LIST_EXT: the elements, then the tail.
        return terms(unsigned(4) + 1, depth).slice(0, -1)
      case 110: {
        // SMALL_BIG_EXT
        const [size, sign] = [unsigned(1), unsigned(1) === 0 ? 1n : -1n]
        return integerTerm(sign * take(size).reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n))
      }
      case 116: {
        // MAP_EXT
        const map: [ErlangTerm, ErlangTerm][] = []
        for (let left = unsigned(4); left > 0; left -= 1) map.push([term(depth + 1), term(depth + 1)])
        return { map }
      }
      default:
        throw new RangeError('unsupported term')
    }
  }
  try {
    const decoded = unsigned(1) === VERSION ? term(0) : undefined
    return at === bytes.length ? decoded : undefined
  } catch (error) {
    if (Error.isError(error) && error.name === 'RangeError') return undefined
    throw error
  }
}

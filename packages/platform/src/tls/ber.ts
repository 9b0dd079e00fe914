/** Splits BER and DER data (X.690 §8.1) into tag-length-value elements, as used by certificates and LDAP. Pure. */

export interface Element {
  readonly tag: number
  readonly content: Buffer
}

export class MalformedBerError extends Error {}

/** Active Directory always writes lengths with four bytes. */
const LENGTH_BYTES_MAX = 4
/** In the first length byte: the remaining bits count the length bytes. By itself it means an indefinite length. */
const LONG_FORM = 0x80

/** Locates the content of the element at `at`, which may end beyond `bytes`. Undefined if the header is incomplete. */
export function contentRange(bytes: Buffer, at: number): { readonly start: number; readonly end: number } | undefined {
  const first = bytes[at + 1]
  if (first === undefined) return undefined
  const lengthBytes = Math.max(0, first - LONG_FORM)
  if (first === LONG_FORM || lengthBytes > LENGTH_BYTES_MAX) throw new MalformedBerError('unsupported length encoding')
  const start = at + 2 + lengthBytes
  if (start > bytes.length) return undefined
  return { start, end: start + (lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes)) }
}

/** Throws MalformedError unless `bytes` consists of whole elements. */
export function elementsOf(bytes: Buffer): readonly Element[] {
  const elements: Element[] = []
  for (let at = 0; at < bytes.length;) {
    const range = contentRange(bytes, at)
    if (range === undefined || range.end > bytes.length) throw new MalformedBerError('an element is truncated')
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(range.start, range.end) })
    at = range.end
  }
  return elements
}

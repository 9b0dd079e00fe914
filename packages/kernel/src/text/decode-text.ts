/** Turns the bytes of a file or request body into text, in the encodings that editors and PowerShell write. */
import { fail, ok, type Result } from '../result.ts'
import { positionOf } from './text-position.ts'

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

interface EncodingProblem {
  readonly line: number
  /** For the user: names the encoding and the line. */
  readonly message: string
}

/**
 * Reads UTF-8 and UTF-16 in both byte orders, with or without a byte order mark, which is dropped. Bytes that are
 * invalid in the encoding (a Latin-1 file, for example) are refused, never replaced.
 */
export function decodeText(bytes: Uint8Array): Result<string, EncodingProblem> {
  const encoding = encodingOf(bytes)
  try {
    return ok(new TextDecoder(encoding, { fatal: true }).decode(bytes))
  } catch {
    const line = lineOfInvalidBytes(bytes, encoding)
    return fail({ line, message: `invalid ${encoding.toUpperCase()} at line ${line}: save the text as UTF-8` })
  }
}

/** Without a byte order mark, UTF-16 shows in the zero byte of its first character, which is ASCII in our formats. */
function encodingOf(bytes: Uint8Array): Encoding {
  if (bytes.length < 2) return 'utf-8'
  const [first, second] = bytes
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** Compares the input with its lenient decoding, encoded again: they first differ where bytes were replaced. */
function lineOfInvalidBytes(bytes: Uint8Array, encoding: Encoding): number {
  const decoder = new TextDecoder(encoding, { ignoreBOM: true })
  const lenient = Buffer.from(decoder.decode(bytes), encoding === 'utf-8' ? 'utf8' : 'utf16le')
  if (encoding === 'utf-16be') lenient.swap16()
  let at = 0
  while (at < bytes.length && bytes[at] === lenient[at]) at += 1
  const before = decoder.decode(bytes.subarray(0, at))
  return positionOf(before, before.length).line
}

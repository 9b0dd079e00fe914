/** Decodes and inspects message bodies. */

const HEX_LINES_MAX = 4_096
const LINE_BYTES = 16
/** A few screens. The rule `.payload > span` reserves the height of this many lines. */
const BLOCK_LINES = 200

export function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  const binary = atob(base64)
  const bytes = new Uint8Array(binary.length)
  for (let at = 0; at < binary.length; at += 1) bytes[at] = binary.charCodeAt(at)
  return bytes
}

/** Returns undefined for invalid UTF-8. If `isWhole` is false, the last character may be truncated. */
export function decodedText(bytes: Uint8Array, isWhole: boolean): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: !isWhole })
  } catch {
    return undefined
  }
}

/** `00000010  48 65 6c 6c 6f  Hello` */
export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = []
  for (let at = 0; at < bytes.length && lines.length < HEX_LINES_MAX; at += LINE_BYTES) {
    const part = [...bytes.subarray(at, at + LINE_BYTES)]
    const hexBytes = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const text = part.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('')
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hexBytes.padEnd(LINE_BYTES * 3 - 1)}  ${text}`)
  }
  return lines.join('\n')
}

/** Splits `text` after line ends. Only the last block has fewer than `BLOCK_LINES` lines. */
export function lineBlocks(text: string): string[] {
  const blocks: string[] = []
  for (let start = 0, end = 0; start < text.length; start = end) {
    for (let line = 0; line < BLOCK_LINES && end < text.length; line += 1)
      end = text.indexOf('\n', end) + 1 || text.length
    blocks.push(text.slice(start, end))
  }
  return blocks
}

/** The node decompresses `br` and `zstd`, because browsers cannot. */
export type Compression = 'gzip' | 'deflate' | 'br' | 'zstd'

/** The magic number of a Zstandard frame (RFC 8878). */
const ZSTD = [0x28, 0xb5, 0x2f, 0xfd]

/** Detects compression from `content_encoding` or the magic number. */
export function compressionOf(encoding: unknown, bytes: Uint8Array): Compression | undefined {
  const named = typeof encoding === 'string' ? encoding.toLowerCase().replace('x-', '') : ''
  if (named === 'gzip' || named === 'deflate' || named === 'br' || named === 'zstd') return named
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return 'gzip'
  return ZSTD.every((byte, index) => bytes[index] === byte) ? 'zstd' : undefined
}

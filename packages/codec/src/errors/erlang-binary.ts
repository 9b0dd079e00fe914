/** Bytes as RabbitMQ shows them in its error texts: Erlang's `~p` of a binary, without its line breaks. */

const SNIPPET_BYTES = 16 // RabbitMQ shows at most this many bytes of a payload.
const ESCAPES: Readonly<Record<number, string>> = {
  8: '\\b',
  9: '\\t',
  10: '\\n',
  11: '\\v',
  12: '\\f',
  13: '\\r',
  27: '\\e',
  34: '\\"',
  92: '\\\\',
}

/** Returns `<<"abc">>` if every byte is printable, otherwise `<<0,20,0,10>>`. */
export function erlangBinary(bytes: Uint8Array): string {
  if (bytes.length === 0) return '<<>>'
  let text = ''
  for (const byte of bytes) {
    const escaped = ESCAPES[byte]
    if (escaped !== undefined) text += escaped
    else if ((byte >= 32 && byte < 127) || byte >= 160) text += String.fromCharCode(byte)
    else return `<<${bytes.join(',')}>>`
  }
  return `<<"${text}">>`
}

/** Formats a payload, or its first 16 bytes, with RabbitMQ's wording. */
export function payloadSnippet(buffer: Buffer, start: number, end: number): string {
  const shown = Math.min(end - start, SNIPPET_BYTES)
  const which = end - start <= SNIPPET_BYTES ? 'all' : `first ${SNIPPET_BYTES}`
  return `${which} octets = ${erlangBinary(buffer.subarray(start, start + shown))}`
}

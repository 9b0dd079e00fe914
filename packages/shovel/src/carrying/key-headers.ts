/**
 * A destination refuses a header CC or BCC that is not an array of routing keys, which would stop a shovel or a federation
 * link at that message. An application property of an AMQP 1.0 message can become such a header, so it is renamed.
 */
import type { BasicProperties } from '@warren/codec'

const LETTER_B = 0x42
const LETTER_C = 0x43
const TAG_ARRAY = 0x41
const NEW_NAMES: ReadonlyMap<string, string> = new Map([
  ['CC', 'x-original-cc'],
  ['BCC', 'x-original-bcc'],
])

/** Hot path. False if the encoded properties certainly have no such header. */
export function mayHaveInvalidKeyHeader(source: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end - 2; at += 1) {
    if (source[at] !== LETTER_C || source[at + 1] !== LETTER_C || source[at + 2] === TAG_ARRAY) continue
    if (source[at - 1] === 2 || (source[at - 1] === LETTER_B && source[at - 2] === 3)) return true
  }
  return false
}

export function withValidKeyHeaders(properties: BasicProperties): BasicProperties {
  if (properties.headers === undefined) return properties
  const headers = properties.headers.map((entry) => {
    const name = entry.value.type === 'array' ? undefined : NEW_NAMES.get(entry.name)
    return name === undefined ? entry : { ...entry, name }
  })
  return { ...properties, headers }
}

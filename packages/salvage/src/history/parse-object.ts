import { parseJson } from '@warren/model'

/** Undefined unless the bytes are a JSON object or array. */
export function parseObject(bytes: Uint8Array): { readonly [key: string]: unknown } | undefined {
  const json = parseJson(Buffer.from(bytes).toString())
  return typeof json === 'object' && json !== null ? (json as { readonly [key: string]: unknown }) : undefined
}

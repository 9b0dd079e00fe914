/** CORS: the origins that may call the API from a browser (`management.cors.*`). */
import type { IncomingMessage } from 'node:http'

export interface CorsOptions {
  /** `https://console.example:8443`; `*` stands for all. */
  readonly origins: readonly string[]
  /** How long a browser may cache a preflight response. */
  readonly maxAgeSeconds: number
}

/** `methods` lists the methods of the resource, for a preflight request. */
export function corsHeaders(
  { headers, method }: Pick<IncomingMessage, 'headers' | 'method'>,
  { origins, maxAgeSeconds }: CorsOptions,
  methods: string | undefined,
): Readonly<Record<string, string>> {
  const { origin } = headers
  if (origin === undefined || origin === 'null') return {}
  if (!origins.includes(origin) && !origins.includes('*')) return {}
  const allowed = { 'access-control-allow-origin': origin, 'access-control-allow-credentials': 'true' }
  if (method !== 'OPTIONS' || methods === undefined) return allowed
  const wanted = headers['access-control-request-headers']
  return {
    ...allowed,
    'access-control-allow-methods': methods,
    'access-control-max-age': String(maxAgeSeconds),
    ...(wanted === undefined ? {} : { 'access-control-allow-headers': wanted }),
  }
}

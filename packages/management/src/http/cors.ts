/** CORS: the origins that may call the API from a browser (`management.cors.*`). */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { HttpError } from './http-error.ts'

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

/** A browser sends a POST with one of these types, or with none, to any site without a preflight request. */
const FORM_TYPES = /^(?:$|text\/plain|multipart\/form-data|application\/x-www-form-urlencoded)/i

/**
 * Prevents cross-site request forgery. A proxy that signs the user in, and a browser that remembers a password, add
 * `Authorization` also to a form that a page of another site posts.
 */
export function requireOwnSite({ headers, method }: IncomingMessage, { origins }: CorsOptions): void {
  if (method !== 'POST' || headers.authorization === undefined) return
  if (!FORM_TYPES.test(headers['content-type'] ?? '')) return
  if (!isFromOtherOrigin(headers)) return
  if (origins.includes('*') || origins.includes(headers.origin ?? '')) return
  const reason = 'the request comes from a page whose origin is not in management.cors.allow_origins'
  throw new HttpError(403, { error: 'forbidden', reason })
}

/** Browsers send `Sec-Fetch-Site` only to HTTPS and loopback addresses, but `Origin` with every POST. */
function isFromOtherOrigin({ 'sec-fetch-site': site, origin, host }: IncomingHttpHeaders): boolean {
  if (site !== undefined) return site === 'cross-site' || site === 'same-site'
  return origin !== undefined && URL.parse(origin)?.host !== host?.toLowerCase()
}

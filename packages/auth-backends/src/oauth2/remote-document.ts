/**
 * A JSON document of an identity provider: its discovery document or its key set. The last good copy stays in use
 * while the provider is down, and no client can cause more than one request per second.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { OutgoingTls, TokenProvider } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { HttpClient, loggableUrl } from '@warren/platform'
import type { BackendDependencies } from '../contract/backend-dependencies.ts'

export type Document = Readonly<Record<string, unknown>>

const LIMITS = { timeoutMs: 5_000, bodyBytesMax: 1_048_576 }
/** A key that the provider has withdrawn is accepted for at most this long, if the provider can be reached. */
const FRESH_MS = 600_000
const RELOAD_INTERVAL_MS = 1_000
/** While the provider is down, this many milliseconds pass between attempts to replace an old copy. */
const RETRY_MS = 30_000

const ENDPOINT_FIELDS = ['jwks_uri', 'authorization_endpoint', 'token_endpoint', 'end_session_endpoint']

export function providerClient(tls: OutgoingTls): HttpClient {
  return new HttpClient(tls, LIMITS)
}

interface RemoteDocumentOptions<Value> extends Pick<BackendDependencies, 'clock' | 'log'> {
  readonly client: HttpClient
  readonly address: () => string | Promise<string>
  /** Throws if the document is unusable, in which case the previous one is kept. */
  readonly parse: (document: Document) => Value
}

export class RemoteDocument<Value> {
  readonly #options: RemoteDocumentOptions<Value>
  #value: Value | undefined
  #loading: Promise<Value> | undefined
  #requestedAtMs = Number.NEGATIVE_INFINITY
  #staleAtMs = 0

  constructor(options: RemoteDocumentOptions<Value>) {
    this.#options = options
  }

  /** Returns the cached copy, after an attempt to replace it if it is old. Rejects only if there never was one. */
  async get(): Promise<Value> {
    const value = this.#value
    if (value === undefined) return this.reload()
    if (this.#options.clock.nowMs() < this.#staleAtMs) return value
    return this.reload().catch(() => value) // The failure has been logged.
  }

  /** Fetches the document. Concurrent callers share one request. */
  reload(): Promise<Value> {
    this.#loading ??= this.#load().finally(() => {
      this.#loading = undefined
    })
    return this.#loading
  }

  async #load(): Promise<Value> {
    const { clock, log, client, parse } = this.#options
    const waitMs = this.#requestedAtMs + RELOAD_INTERVAL_MS - clock.nowMs()
    if (waitMs > 0) await sleep(waitMs)
    this.#requestedAtMs = clock.nowMs()
    this.#staleAtMs = this.#requestedAtMs + RETRY_MS
    const address = await this.#options.address()
    try {
      const { status, text } = await client.request(address)
      if (status !== 200) throw new Error(`status ${status}`)
      this.#value = parse(jsonObject(text))
      this.#staleAtMs = clock.nowMs() + FRESH_MS
      return this.#value
    } catch (error) {
      const fields = { url: loggableUrl(address), reason: errorMessage(error) }
      if (this.#value === undefined) log.error('request to the OAuth 2 provider failed', fields)
      else log.warn('request to the OAuth 2 provider failed: keeping its previous response', fields)
      throw new Error(`${fields.url}: ${fields.reason}`, { cause: error })
    }
  }
}

function jsonObject(text: string): Document {
  const document: unknown = JSON.parse(text)
  if (typeof document !== 'object' || document === null) throw new Error('the response is not a JSON object')
  return document as Document
}

/** Returns the URL in a field of a discovery document. Throws if the field holds none. */
export function endpointOf(document: Document, field: string): string {
  const address = document[field]
  if (typeof address === 'string' && /^https?:$/.test(URL.parse(address)?.protocol ?? '')) return address
  throw new Error(`the discovery document has no ${field}`)
}

/** Throws if the discovery document at `address` fails a configured check (OpenID Connect Discovery 1.0 §4.3). */
export function checkDiscovery(document: Document, address: string, checks: TokenProvider['discoveryChecks']): void {
  const urlOf = (field: string): URL | null => (typeof document[field] === 'string' ? URL.parse(document[field]) : null)
  const issuer = urlOf('issuer')
  const isBelowIssuer =
    issuer?.protocol === 'https:' && URL.parse(address)?.href.startsWith(issuer.href.replace(/\/?$/, '/'))
  if (checks.issuer && isBelowIssuer !== true)
    throw new Error('the issuer is not the HTTPS URL of this provider (see auth_oauth2.discovery.verify_issuer)')

  const insecure = ENDPOINT_FIELDS.find((field) => document[field] !== undefined && urlOf(field)?.protocol !== 'https:')
  if (checks.httpsEndpoints && insecure !== undefined)
    throw new Error(`${insecure} is not an HTTPS URL (see auth_oauth2.discovery.verify_https_endpoints)`)
}

/** One request after the other to the collector, and what its answer means (OTLP/HTTP Response). */

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import { finished } from 'node:stream/promises'
import type { TracingConfig } from '@warren/config'
import { outgoingContext } from '@warren/platform'
import { type PartialSuccess, readPartialSuccess } from './partial-success.ts'

/** `again`: later it may take the same spans. */
export type CollectorAnswer =
  | ({ readonly kind: 'taken' } & PartialSuccess)
  | { readonly kind: 'again'; readonly reason: string; readonly afterMs: number }
  | { readonly kind: 'refused'; readonly reason: string }

const BUSY = new Set([429, 502, 503, 504])
/** What a collector that asks for patience may ask for. */
const PATIENCE_MS_MAX = 60_000
/** A response holds a count and one message. */
const RESPONSE_BYTES_MAX = 65_536

export class Collector {
  readonly #config: TracingConfig
  readonly #isSecure: boolean
  readonly #agent: HttpAgent

  /** Throws with a text for the operator when a file of its TLS does not fit. */
  constructor(config: TracingConfig) {
    this.#config = config
    this.#isSecure = config.address.startsWith('https:')
    const options = { keepAlive: true, maxSockets: 1 }
    this.#agent = this.#isSecure
      ? new HttpsAgent({ ...options, ...outgoingContext(config.tls) })
      : new HttpAgent(options)
  }

  /** Never rejects. */
  async send(body: Uint8Array): Promise<CollectorAnswer> {
    try {
      const response = await this.#request(body)
      const { statusCode = 0 } = response
      const responseBody = await bodyOf(response)
      const isJson = response.headers['content-type']?.includes('json') ?? this.#config.isJson
      if (statusCode >= 200 && statusCode < 300) return { kind: 'taken', ...readPartialSuccess(responseBody, isJson) }
      const reason = `it answered with status ${statusCode}`
      if (!BUSY.has(statusCode)) return { kind: 'refused', reason }
      const seconds = Number(response.headers['retry-after'] ?? 0)
      return { kind: 'again', reason, afterMs: Math.min(PATIENCE_MS_MAX, Math.max(0, seconds * 1000) || 0) }
    } catch (error) {
      return { kind: 'again', reason: reasonOf(error), afterMs: 0 }
    }
  }

  close(): void {
    this.#agent.destroy()
  }

  #request(body: Uint8Array): Promise<IncomingMessage> {
    const { address, headers, timeoutMs, isJson } = this.#config
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', agent: this.#agent, signal: AbortSignal.timeout(timeoutMs) }
      const own = {
        'content-type': isJson ? 'application/json' : 'application/x-protobuf',
        'content-length': body.length,
        'user-agent': 'OTel-OTLP-Exporter-Warren',
      }
      const asked = (this.#isSecure ? httpsRequest : httpRequest)(address, {
        ...options,
        headers: { ...headers, ...own },
      })
      asked.on('response', resolve).on('error', reject).end(body)
    })
  }
}

/** Reads the whole response, so that the connection can be used again, and keeps its beginning. Never rejects. */
async function bodyOf(response: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = []
  let bytes = 0
  response.on('data', (part: Buffer) => {
    if (bytes < RESPONSE_BYTES_MAX) parts.push(part)
    bytes += part.length
  })
  await finished(response).catch(() => undefined) // The status stands even if the body is cut off.
  return Buffer.concat(parts)
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error.name === 'AbortError' || error.name === 'TimeoutError') return 'it did not answer in time'
  // Of several addresses none could be reached: each has an error of its own.
  return error instanceof AggregateError ? error.errors.map(reasonOf).join(', ') : error.message
}

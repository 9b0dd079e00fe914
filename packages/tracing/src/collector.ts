/** Sends spans to the collector and interprets its responses (OTLP/HTTP). */
import type { TracingConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { HttpClient, HttpError, type HttpResponse } from '@warren/platform'
import { type PartialSuccess, readPartialSuccess } from './partial-success.ts'

/** `again`: the same spans may be sent again later. */
export type CollectorAnswer =
  | ({ readonly kind: 'taken' } & PartialSuccess)
  | { readonly kind: 'again'; readonly reason: string; readonly afterMs: number }
  | { readonly kind: 'refused'; readonly reason: string }

const BUSY = new Set([429, 502, 503, 504])
/** A longer `retry-after` is cut to this. */
const RETRY_AFTER_MS_MAX = 60_000
/** A response holds a count and one message. */
const RESPONSE_BYTES_MAX = 65_536

export class Collector {
  readonly #config: TracingConfig
  readonly #client: HttpClient

  /** Throws an error for the operator when a TLS file cannot be used. */
  constructor(config: TracingConfig) {
    const { address, tls, timeoutMs } = config
    this.#config = config
    // After a redirect to a login page, status 200 would make lost spans count as accepted.
    const options = { timeoutMs, bodyBytesMax: RESPONSE_BYTES_MAX, followsRedirects: false }
    this.#client = new HttpClient(address.startsWith('https:') ? tls : undefined, options)
  }

  /** Never rejects. */
  async send(body: Uint8Array): Promise<CollectorAnswer> {
    const { address, isJson } = this.#config
    const headers = {
      ...this.#config.headers,
      'content-type': isJson ? 'application/json' : 'application/x-protobuf',
      'user-agent': 'OTel-OTLP-Exporter-Warren',
    }
    try {
      return this.#answerOf(await this.#client.request(address, { headers, body }))
    } catch (error) {
      // The status stands even if the body was cut off.
      if (error instanceof HttpError && error.response !== undefined) return this.#answerOf(error.response)
      return { kind: 'again', reason: errorMessage(error), afterMs: 0 }
    }
  }

  close(): void {
    this.#client.close()
  }

  #answerOf({ status, headers, body }: HttpResponse): CollectorAnswer {
    const isJson = headers['content-type']?.includes('json') ?? this.#config.isJson
    if (status >= 200 && status < 300) return { kind: 'taken', ...readPartialSuccess(body, isJson) }
    const reason = `it answered with status ${status}`
    if (!BUSY.has(status)) return { kind: 'refused', reason }
    const seconds = Number(headers['retry-after'] ?? 0)
    return { kind: 'again', reason, afterMs: Math.min(RETRY_AFTER_MS_MAX, Math.max(0, seconds * 1000) || 0) }
  }
}

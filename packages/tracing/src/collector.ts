/** Sends spans to the collector and interprets its responses (OTLP/HTTP). */
import type { TracingConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { HttpClient, HttpClientError, type HttpResponse } from '@warren/platform'
import protobuf from 'protobufjs/minimal.js'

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
      if (error instanceof HttpClientError && error.response !== undefined) return this.#answerOf(error.response)
      return { kind: 'again', reason: errorMessage(error), afterMs: 0 }
    }
  }

  close(): void {
    this.#client.close()
  }

  #answerOf({ status, headers, body }: HttpResponse): CollectorAnswer {
    const isJson = headers['content-type']?.includes('json') ?? this.#config.isJson
    if (status >= 200 && status < 300) return { kind: 'taken', ...readPartialSuccess(body, isJson) }
    const reason = `the collector responded with status ${status}`
    if (!BUSY.has(status)) return { kind: 'refused', reason }
    const seconds = Number(headers['retry-after'] ?? 0)
    return { kind: 'again', reason, afterMs: Math.min(RETRY_AFTER_MS_MAX, Math.max(0, seconds * 1000) || 0) }
  }
}

/** The body of a collector's successful response (`ExportTraceServiceResponse`), which may still reject spans. */
interface PartialSuccess {
  readonly rejectedSpans: number
  readonly errorMessage: string
}

const FULL_SUCCESS: PartialSuccess = { rejectedSpans: 0, errorMessage: '' }
/** Field number and wire type. */
const PARTIAL_SUCCESS_TAG = (1 << 3) | 2
const REJECTED_SPANS_TAG = (1 << 3) | 0
const ERROR_MESSAGE_TAG = (2 << 3) | 2

/** A body that cannot be read reports no rejection: the status has said that the spans were accepted. */
function readPartialSuccess(body: Buffer, isJson: boolean): PartialSuccess {
  try {
    return isJson ? fromJson(body) : fromProtobuf(body)
  } catch {
    return FULL_SUCCESS
  }
}

/** JSON writes a 64-bit integer as a string or as a number. */
function fromJson(body: Buffer): PartialSuccess {
  const { partialSuccess } = JSON.parse(body.toString()) as { readonly partialSuccess?: Partial<PartialSuccess> }
  return {
    rejectedSpans: Number(partialSuccess?.rejectedSpans) || 0,
    errorMessage: String(partialSuccess?.errorMessage ?? ''),
  }
}

function fromProtobuf(body: Buffer): PartialSuccess {
  let { rejectedSpans, errorMessage } = FULL_SUCCESS
  readFields(body, PARTIAL_SUCCESS_TAG, (response) => {
    const partial = response.bytes()
    readFields(partial, REJECTED_SPANS_TAG, (reader) => {
      rejectedSpans = reader.int32()
    })
    readFields(partial, ERROR_MESSAGE_TAG, (reader) => {
      errorMessage = reader.string()
    })
  })
  return { rejectedSpans, errorMessage }
}

function readFields(message: Uint8Array, wantedTag: number, read: (reader: protobuf.Reader) => void): void {
  const reader = protobuf.Reader.create(message)
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (tag === wantedTag) read(reader)
    else reader.skipType(tag & 7)
  }
}

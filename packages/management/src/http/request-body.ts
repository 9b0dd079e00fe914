/** Reads a request body within its size limit and parses it as JSON. */
import type { IncomingMessage } from 'node:http'
import { decodeText, type ExactJson, type JsonProblem, parseJson, type Result } from '@warren/kernel'
import type { Json } from '@warren/model'
import { type Account, type Lease, memoryRefusalText } from '@warren/resources'
import { badRequest, HttpError, notSubmitted } from './http-error.ts'

export type JsonObject = { readonly [name: string]: Json }

/**
 * A parsed value takes memory however short its text is (`{},`). At these limits, parsing peaks at 6 to 14 times the
 * body. They cannot be much lower: minified definitions have up to one value per 13 bytes and one object per 40 bytes.
 */
const BYTES_PER_VALUE = 10
const BYTES_PER_COSTLY_PART = 40
const VALUES_BASE = 100_000

/** A body of this size is always read, so that large ones cannot lock out ordinary requests. */
const ALLOWANCE_BYTES = 65_536
/** A body that waits for memory is refused if no other large request ends for this long, because their clients stall. */
const STALL_MS = 30_000

/** Charges the bodies of the requests in progress, and the messages that they fetch, to the account of their vhost. */
export class RequestBodies {
  readonly #bodyBytesMax: number
  /** In the order of their first charge. */
  readonly #leases = new Map<IncomingMessage, Lease>()
  readonly #stallMs: number
  /** Each resumes a body that waits for memory. */
  readonly #waiting = new Set<() => void>()

  constructor(bodyBytesMax: number, stallMs = STALL_MS) {
    this.#bodyBytesMax = bodyBytesMax
    this.#stallMs = stallMs
  }

  /**
   * A body that does not fit the share is not read until it does. The oldest body may exceed the share, so that one of
   * any size can be read, and the waiting ones always proceed. The caller must call `release`.
   */
  read(request: IncomingMessage, account: Account): Promise<Buffer> {
    return readBody(request, this.#bodyBytesMax, async (bytes) => {
      if (bytes <= ALLOWANCE_BYTES) return undefined
      const lease = this.#leaseOf(request, account)
      for (;;) {
        if (this.#isOldest(request)) lease.resizeAdmitted(bytes)
        const refusal = lease.resize(bytes)
        if (refusal === undefined) return undefined

        const hasProgress = await this.#awaitRelease()
        if (!hasProgress) return notSubmitted(memoryRefusalText(refusal), 'service_unavailable')
      }
    })
  }

  /** Resolves to false if no request has released its memory in time. */
  #awaitRelease(): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isReleased = true): void => {
        clearTimeout(timer)
        this.#waiting.delete(end)
        resolve(isReleased)
      }
      const timer = setTimeout(() => end(false), this.#stallMs).unref()
      this.#waiting.add(end)
    })
  }

  /** Adds a part of the response, which the previous call has admitted. Returns whether a further part may be added. */
  holdResponse(request: IncomingMessage, account: Account, bytes: number): boolean {
    const lease = this.#leaseOf(request, account)
    lease.resizeAdmitted(lease.bytes + bytes)
    return this.#isOldest(request) || lease.bytes <= ALLOWANCE_BYTES || !account.isFull('http')
  }

  release(request: IncomingMessage): void {
    this.#leases.get(request)?.release()
    const hadLease = this.#leases.delete(request)
    if (hadLease) for (const resume of this.#waiting) resume()
  }

  #leaseOf(request: IncomingMessage, account: Account): Lease {
    const lease = this.#leases.get(request) ?? account.lease('http')
    this.#leases.set(request, lease)
    return lease
  }

  #isOldest(request: IncomingMessage): boolean {
    const [oldest] = this.#leases.keys()
    return oldest === request
  }
}

/** `admit` is called with the size so far, and may delay or refuse the request. */
export async function readBody(
  request: IncomingMessage,
  bytesMax: number,
  admit?: (bytes: number) => Promise<HttpError | undefined>,
): Promise<Buffer> {
  const parts: Buffer[] = []
  let refusal: HttpError | undefined
  let bytes = Number(request.headers['content-length'] ?? 0)
  if (bytes <= bytesMax) {
    bytes = 0
    try {
      for await (const part of request.iterator({ destroyOnReturn: false })) {
        bytes += (part as Buffer).length // Streams without an encoding give buffers.
        if (bytes > bytesMax) break
        refusal = await admit?.(bytes)
        if (refusal !== undefined) break
        parts.push(part as Buffer)
      }
    } catch {
      throw badRequest('the connection closed before the request body was complete')
    }
  }
  if (bytes <= bytesMax && refusal === undefined) return Buffer.concat(parts)
  // The rest is discarded. Closing the socket instead would reset it before many clients have read the response.
  request.resume()
  const reason = `the request body exceeds the limit of ${bytesMax} bytes`
  throw refusal ?? new HttpError(413, { error: 'payload_too_large', reason })
}

/** Parses the text of a body within the limits on nesting and on the number of values. */
export function parseBodyText(text: string): Result<ExactJson, JsonProblem> {
  return parseJson(text, {
    valuesMax: VALUES_BASE + Math.floor(text.length / BYTES_PER_VALUE),
    costlyMax: VALUES_BASE + Math.floor(text.length / BYTES_PER_COSTLY_PART),
  })
}

/** An empty body is an empty object, as in RabbitMQ. An integer beyond 2^53 is a `bigint`. */
export function jsonObject(body: Buffer): JsonObject {
  const decoded = decodeText(body)
  if (!decoded.ok) throw badRequest(decoded.error.message)
  if (/^\s*(?:(?:null|undefined)\s*)?$/.test(decoded.value)) return {}
  const parsed = parseBodyText(decoded.value)
  if (!parsed.ok) {
    const { kind, message } = parsed.error
    // Clients compare the reason with RabbitMQ's, so the position of a syntax error has a field of its own.
    if (kind === 'syntax') throw new HttpError(400, { error: 'bad_request', reason: 'not_json', detail: message })
    throw badRequest(message)
  }
  const value = parsed.value as Json
  if (isObject(value)) return value
  throw badRequest('not_json')
}

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** A field of one of RabbitMQ's routes as text. Numbers and booleans are converted; objects and arrays are refused. */
export function textOf(value: Json | undefined, field: string): string {
  if (typeof value === 'object' && value !== null) throw badRequest(`"${field}" must be a string`)
  return String(value ?? '')
}

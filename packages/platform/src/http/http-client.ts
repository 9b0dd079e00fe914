/** The HTTP client of the authentication backends: configurable TLS, keep-alive, redirects, a deadline and a size limit. */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { OutgoingTls } from '@warren/config'
import { outgoingContext } from '../tls/outgoing-context.ts'

const SOCKETS_MAX = 64
const REDIRECTS_MAX = 5
/** These redirects turn a POST into a GET, as in Erlang's HTTP client and in browsers. */
const REDIRECTS_TO_GET = [301, 302, 303]
const REDIRECTS = [...REDIRECTS_TO_GET, 307, 308]

export interface HttpLimits {
  /** For the whole request, including redirects and the response body. */
  readonly timeoutMs: number
  readonly bodyBytesMax: number
}

export interface HttpResponse {
  readonly status: number
  readonly text: string
}

export class HttpClient {
  readonly #limits: HttpLimits
  readonly #plain = new HttpAgent({ keepAlive: true, maxSockets: SOCKETS_MAX })
  readonly #secure: HttpsAgent

  /** Throws an error for the operator when a TLS file cannot be used. */
  constructor(tls: OutgoingTls, limits: HttpLimits) {
    this.#limits = limits
    this.#secure = new HttpsAgent({ keepAlive: true, maxSockets: SOCKETS_MAX, ...outgoingContext(tls) })
  }

  /** Sends a GET, or a POST if `form` is given. Errors never contain the URL, which may hold credentials. */
  async request(address: string, form?: URLSearchParams): Promise<HttpResponse> {
    const signal = AbortSignal.timeout(this.#limits.timeoutMs)
    try {
      return await this.#follow(new URL(address), form?.toString(), signal)
    } catch (error) {
      throw signal.aborted ? new Error(`no response within ${this.#limits.timeoutMs} ms`, { cause: error }) : error
    }
  }

  close(): void {
    this.#plain.destroy()
    this.#secure.destroy()
  }

  async #follow(first: URL, form: string | undefined, signal: AbortSignal): Promise<HttpResponse> {
    let url = first
    let body = form
    for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
      const response = await this.#send(url, body, signal)
      const text = await this.#read(response)
      const { statusCode: status = 0, headers } = response
      if (!REDIRECTS.includes(status) || headers.location === undefined) return { status, text }
      const next = URL.parse(headers.location, url.href)
      if (next === null || ![url.protocol, 'https:'].includes(next.protocol)) {
        throw new Error('refused a redirect to an invalid URL, or from HTTPS to HTTP')
      }
      if (REDIRECTS_TO_GET.includes(status)) body = undefined
      // A form holds a password, a client secret or a refresh token.
      if (body !== undefined && next.hostname !== url.hostname) {
        throw new Error('refused a redirect that would send credentials to another host')
      }
      url = next
    }
    throw new Error(`more than ${REDIRECTS_MAX} redirects`)
  }

  async #send(url: URL, body: string | undefined, signal: AbortSignal, isRetry = false): Promise<IncomingMessage> {
    const isSecure = url.protocol === 'https:'
    const request = (isSecure ? httpsRequest : httpRequest)(url, {
      method: body === undefined ? 'GET' : 'POST',
      agent: isSecure ? this.#secure : this.#plain,
      headers: body === undefined ? {} : formHeaders(body),
      signal,
    })
    try {
      return await new Promise<IncomingMessage>((resolve, reject) => {
        request.on('response', resolve).on('error', reject).end(body)
        // After a 101 response Node emits neither of the events above.
        request.on('close', () => reject(new Error('the connection was closed without a response')))
      })
    } catch (error) {
      // The server may have closed the kept-alive connection just before it was reused.
      if (request.reusedSocket && !isRetry && !signal.aborted) return this.#send(url, body, signal, true)
      throw error
    }
  }

  async #read(response: IncomingMessage): Promise<string> {
    const { bodyBytesMax } = this.#limits
    const chunks: Buffer[] = []
    let bytes = 0
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length
      if (bytes > bodyBytesMax) throw new Error(`the response is larger than ${bodyBytesMax} bytes`)
      chunks.push(chunk)
    }
    return new TextDecoder().decode(Buffer.concat(chunks))
  }
}

function formHeaders(body: string): Record<string, string | number> {
  return { 'content-type': 'application/x-www-form-urlencoded', 'content-length': Buffer.byteLength(body) }
}

/** A URL for logs and errors: without the user information and the query, where credentials may be. */
export function loggableUrl(address: string): string {
  const url = URL.parse(address)
  return url === null ? '<invalid URL>' : `${url.origin}${url.pathname}`
}

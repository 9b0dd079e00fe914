/** The client for all outgoing HTTP requests: configurable TLS, keep-alive, redirects, a deadline and a size limit. */
import { Agent as HttpAgent, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { OutgoingTls } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { connectToHost } from '@warren/rpc'
import { clientContext, outgoingAgent } from '../tls/outgoing-context.ts'
import { ConnectionSlots } from './connection-slots.ts'

const SOCKETS_MAX = 64
const REDIRECTS_MAX = 5
/** These redirects turn a POST into a GET, as in Erlang's HTTP client and in browsers. */
const REDIRECTS_TO_GET = [301, 302, 303]
const REDIRECTS = [...REDIRECTS_TO_GET, 307, 308]
const SYSTEM_TRUST = {
  caCertFile: undefined,
  certFile: undefined,
  keyFile: undefined,
  password: undefined,
  verifies: true,
}

interface HttpOptions {
  /** For the whole request, including redirects and the response body. */
  readonly timeoutMs: number
  readonly bodyBytesMax: number
  /** Default: true. Otherwise a redirect is returned like any other response. */
  readonly followsRedirects?: boolean
  /** Default: false. If true, a redirect that would turn a request with a body into a GET is an error. */
  readonly requiresSameMethod?: boolean
  /** Default: true. Otherwise the client holds no connection between requests and need not be closed. */
  readonly keepAlive?: boolean
}

interface HttpRequest {
  /** Default: POST if there is a body, otherwise GET. */
  readonly method?: string
  /** With names in lower case. */
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array | URLSearchParams | undefined
}

export class HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer

  constructor({ statusCode = 0, headers }: IncomingMessage, body: Buffer) {
    this.status = statusCode
    this.headers = headers
    this.body = body
  }

  /** The body as UTF-8, without a byte order mark. */
  get text(): string {
    return new TextDecoder().decode(this.body)
  }
}

export class HttpClientError extends Error {
  readonly isTimeout: boolean
  /** Set if the status and the headers arrived, but the body was too large, too slow or cut off. Its body is empty. */
  readonly response: HttpResponse | undefined

  constructor(cause: unknown, timeoutMs: number | undefined, head: IncomingMessage | undefined) {
    super(timeoutMs === undefined ? errorMessage(cause) : `no response within ${timeoutMs} ms`, { cause })
    this.isTimeout = timeoutMs !== undefined
    this.response = head && new HttpResponse(head, Buffer.alloc(0))
  }
}

export class HttpClient {
  readonly #options: HttpOptions
  readonly #plain: HttpAgent
  #secure: HttpsAgent | undefined
  readonly #slots = new ConnectionSlots(SOCKETS_MAX)
  /** Each function fails a connection that is being established. */
  readonly #connecting = new Set<() => void>()
  #isClosed = false

  /**
   * Without `tls`, servers are verified against the system's CAs, which are loaded at the first HTTPS request. Throws an
   * error for the operator when a TLS file cannot be used.
   */
  constructor(tls: OutgoingTls | undefined, options: HttpOptions) {
    this.#options = options
    this.#plain = this.#withAllAddresses(new HttpAgent(this.#agentOptions))
    this.#secure = tls && this.#withAllAddresses(outgoingAgent(tls, this.#agentOptions))
  }

  /** Rejects with an HttpError. Its message never contains the URL, which may hold credentials. */
  async request(address: string, first: HttpRequest = {}): Promise<HttpResponse> {
    const { timeoutMs, followsRedirects = true, requiresSameMethod = false } = this.#options
    const signal = AbortSignal.timeout(timeoutMs)
    let unread: IncomingMessage | undefined
    try {
      let url = new URL(address)
      let request = first
      for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
        const response = await this.#slots.use(url.origin, signal, async () => {
          unread = await this.#send(url, request, signal)
          return this.#read(unread)
        })
        unread = undefined
        const { status, headers } = response
        if (!followsRedirects || !REDIRECTS.includes(status) || headers.location === undefined) return response
        if (requiresSameMethod && request.body !== undefined && REDIRECTS_TO_GET.includes(status))
          throw new Error(
            `refused a redirect (status ${status}) that would turn a write into a GET: use the final address`,
          )
        const next = redirectTarget(url, headers.location)
        request = redirectedRequest(request, status, url, next)
        url = next
      }
      throw new Error(`more than ${REDIRECTS_MAX} redirects`)
    } catch (error) {
      throw new HttpClientError(error, signal.aborted ? timeoutMs : undefined, unread)
    }
  }

  /** Aborts the requests in progress. */
  close(): void {
    this.#isClosed = true
    for (const abort of this.#connecting) abort()
    this.#plain.destroy()
    this.#secure?.destroy()
  }

  get #agentOptions(): { readonly keepAlive: boolean } {
    return { keepAlive: this.#options.keepAlive ?? true }
  }

  /** Makes the agent connect with `connectToHost`, until the `deadline` in the options of the request. */
  #withAllAddresses<Agent extends HttpAgent>(agent: Agent): Agent {
    const connect = agent.createConnection.bind(agent)
    agent.createConnection = (given, done) => {
      const { deadline } = given as { readonly deadline: AbortSignal } // From `#send`.
      const finish = (error: Error | null, socket?: Socket): void => {
        cancel()
        this.#connecting.delete(abort)
        deadline.removeEventListener('abort', abort)
        done?.(error, socket as Socket) // With an error, the agent expects no socket.
      }
      const abort = (): void => finish(new Error('the request was aborted'))
      const cancel = connectToHost(
        { host: given.host ?? '', lookup: given.lookup, open: (route) => connect({ ...given, ...route }) as Socket },
        { connected: (socket) => handOverAsNew(socket, () => finish(null, socket)), failed: finish },
      )
      this.#connecting.add(abort)
      deadline.addEventListener('abort', abort)
      return undefined
    }
    return agent
  }

  async #send(url: URL, request: HttpRequest, signal: AbortSignal, isRetry = false): Promise<IncomingMessage> {
    const { body, method = body === undefined ? 'GET' : 'POST' } = request
    const isForm = body instanceof URLSearchParams
    const headers = isForm
      ? { ...request.headers, 'content-type': 'application/x-www-form-urlencoded' }
      : request.headers
    const isSecure = url.protocol === 'https:'
    if (isSecure)
      this.#secure ??= this.#withAllAddresses(
        new HttpsAgent({ ...this.#agentOptions, secureContext: clientContext(SYSTEM_TRUST) }),
      )
    const agent = isSecure ? this.#secure : this.#plain
    signal.throwIfAborted()
    // The agent does not get `signal`, and a request without a socket does not end when it aborts.
    const options = { method, agent, headers, signal, deadline: signal }
    const sent = (isSecure ? httpsRequest : httpRequest)(url, options)
    try {
      return await new Promise<IncomingMessage>((resolve, reject) => {
        // Node sets content-length, because the whole body is passed to `end`.
        sent
          .on('response', resolve)
          .on('error', reject)
          .end(isForm ? body.toString() : body)
        // After a 101 response Node emits neither of the events above.
        sent.on('close', () => reject(new Error('the connection was closed without a response')))
      })
    } catch (error) {
      // The server may have closed the kept-alive connection just before it was reused.
      const mayRetry = sent.reusedSocket && !isRetry && !signal.aborted && !this.#isClosed
      if (mayRetry) return this.#send(url, request, signal, true)
      throw error
    }
  }

  async #read(response: IncomingMessage): Promise<HttpResponse> {
    const { bodyBytesMax } = this.#options
    const chunks: Buffer[] = []
    let bytes = 0
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length
      if (bytes > bodyBytesMax) throw new Error(`the response is larger than ${bodyBytesMax} bytes`)
      chunks.push(chunk)
    }
    return new HttpResponse(response, Buffer.concat(chunks))
  }
}

/**
 * In the tick after a request gets a connected socket, Node.js fails it with "socket hang up" if the socket has unread
 * input. That check is meant for idle pooled sockets, but on a new one it finds a fast server's TLS handshake. Waiting
 * for the handshake would not help, because session tickets follow it. Node.js has no option for this, so the private
 * method is hidden for that tick. A test fails if that stops working.
 */
function handOverAsNew(socket: Socket, handOver: () => void): void {
  const handle: object = Reflect.get(socket, '_handle') ?? {}
  Reflect.defineProperty(handle, 'hasPendingRead', { value: undefined, configurable: true })
  handOver()
  process.nextTick(() => Reflect.deleteProperty(handle, 'hasPendingRead'))
}

function redirectTarget(url: URL, location: string): URL {
  const next = URL.parse(location, url.href)
  if (next !== null && [url.protocol, 'https:'].includes(next.protocol)) return next
  throw new Error('refused a redirect to an invalid URL, or from HTTPS to HTTP')
}

/** Headers and bodies hold passwords, client secrets and tokens, so neither reaches another host. */
function redirectedRequest(request: HttpRequest, status: number, from: URL, to: URL): HttpRequest {
  const headers = to.origin === from.origin ? (request.headers ?? {}) : {}
  if (request.body === undefined) return { ...request, headers }
  if (REDIRECTS_TO_GET.includes(status)) return { headers }
  if (to.hostname !== from.hostname) throw new Error('refused a redirect that would send credentials to another host')
  return { ...request, headers }
}

/** A URL for logs and errors: without the user information and the query, where credentials may be. */
export function loggableUrl(address: string): string {
  const url = URL.parse(address)
  return url === null ? '<invalid URL>' : `${url.origin}${url.pathname}`
}

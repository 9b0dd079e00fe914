/**
 * An HTTP listener. The request handler is loaded on the first request, so an unused API costs no memory. Slow and idle
 * clients are disconnected.
 */
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http'
import { createServer as createTlsServer, type ServerOptions } from 'node:https'
import type { Socket } from 'node:net'
import { Server as TlsServer } from 'node:tls'
import type { Log, Result } from '@warren/kernel'
import { Activity, type NodeControl } from '@warren/operations'
import type { ApiOptions } from './api.ts'
import { setClientAddress } from './http/client-address.ts'
import { ConnectionCap } from './http/connection-cap.ts'
import { accessLine } from './http/request-log.ts'
import type { MetricsOptions } from './metrics/metrics.ts'

interface RequestHandler {
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>
}

interface PortOptions {
  readonly node: NodeControl
  readonly log: Log
  readonly host: string | undefined
  readonly port: number
  readonly connectionsMax: number
  /** A connection is closed when its client neither sends nor reads for this long. */
  readonly idleMs: number
  /** The same between two requests. Default: `idleMs`. */
  readonly keepAliveMs?: number
  /** The limit on the requests of one connection. Default: 0, which is no limit. */
  readonly requestsMax?: number
  readonly compresses?: boolean
  /** Receives a line for the access log after each response. */
  readonly logAccess?: (line: string) => void
  /** Finds the client behind a trusted proxy. If absent, the client is the peer of the socket. */
  readonly proxies?: { clientOf(peer: string, headers: IncomingHttpHeaders): string }
  readonly tls?: HttpsOptions
}

export interface HttpsOptions {
  readonly options: ServerOptions
  /** Called before the server listens, to install the check of client certificates. */
  guard(server: TlsServer): void
}

/** The time limits for a request's headers and for the whole request. */
const HEADERS_MS = 10_000
const REQUEST_MS = 300_000
/** A connection is closed if it has more requests without a complete response. */
const PIPELINED_MAX = 64
/** A monitor that times out and retries would otherwise pile up work on a busy node. */
const ABANDONED_READS_MAX = 100

export class HttpServer {
  readonly #server: Server

  private constructor(name: string, load: () => Promise<RequestHandler>, options: PortOptions) {
    const { log, idleMs, keepAliveMs = idleMs, requestsMax = 0, compresses = true, tls, logAccess } = options
    const activity = new Activity(options.node.scheduler, tls === undefined ? name : `${name} over TLS`)
    const cap = new ConnectionCap(options.connectionsMax)
    let handler: Promise<RequestHandler> | undefined
    // Node's default keep-alive of five seconds would close a connection just when a monitor polls again.
    const limits = { headersTimeout: HEADERS_MS, requestTimeout: REQUEST_MS, keepAliveTimeout: keepAliveMs }
    /** The pending responses of each socket, in order: a client may pipeline requests. */
    const pending = new WeakMap<Socket, Set<ServerResponse>>()
    const reply = (request: IncomingMessage, response: ServerResponse): void => {
      if (!compresses) request.headers['accept-encoding'] = 'identity'
      const peer = request.socket.remoteAddress ?? ''
      setClientAddress(request, options.proxies?.clientOf(peer, request.headers) ?? peer)
      cap.requested(request, response)
      const responses = pending.get(request.socket) ?? new Set()
      const previous = [...responses].at(-1)
      pending.set(request.socket, responses.add(response))
      response.once('close', () => responses.delete(response))
      if (logAccess !== undefined) response.once('finish', () => logAccess(accessLine(request, response, new Date())))
      // One request at a time, or a client that reads nothing would make the node hold all the responses.
      if (responses.size > PIPELINED_MAX) request.socket.destroy()
      else if (previous === undefined) handle(request, response)
      else previous.once('close', () => response.socket?.destroyed === false && handle(request, response))
    }
    /** The reads that are being handled. They continue after their client has disconnected. */
    const reads = new Set<ServerResponse>()
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      if (request.method === 'GET') {
        if ([...reads].filter(({ destroyed }) => destroyed).length >= ABANDONED_READS_MAX) {
          response.writeHead(503, { 'retry-after': '5' }).end()
          return
        }
        reads.add(response)
      }
      handler ??= load().catch((error: unknown) => {
        handler = undefined // Loading opens files, which may succeed next time.
        throw error
      })
      handler
        .then((loaded) => activity.run(() => loaded.handle(request, response)))
        .catch((error: unknown) => {
          log.error('HTTP request could not be handled', { error })
          response.destroy()
        })
        .finally(() => reads.delete(response))
    }
    this.#server =
      tls === undefined ? createServer(limits, reply) : createTlsServer({ ...limits, ...tls.options }, reply)
    if (this.#server instanceof TlsServer) tls?.guard(this.#server)
    this.#server.maxRequestsPerSocket = requestsMax
    this.#server.on('connection', (socket: Socket) => cap.accepted(socket))
    this.#server.setTimeout(idleMs, (socket: Socket) => {
      const [first] = pending.get(socket) ?? []
      // The client is not idle while it waits for the node, for example during a long import.
      const awaitsResponse = first?.req.complete === true && !first.headersSent
      if (!awaitsResponse) socket.destroy()
    })
  }

  /** RabbitMQ's HTTP API. Rejects with the system's error (EADDRINUSE, ...). */
  static async listenForApi(options: PortOptions & ApiOptions): Promise<HttpServer> {
    const opened = await HttpServer.#listen(
      'HTTP API',
      options,
      async () => new (await import('./api.ts')).Api(options),
    )
    if (options.recordsHistory) options.sampler.start()
    opened.#server.once('close', () => options.sampler.stop())
    return opened
  }

  /** The Prometheus endpoint. Rejects like `listenForApi`. */
  static listenForMetrics(options: PortOptions & MetricsOptions): Promise<HttpServer> {
    return HttpServer.#listen(
      'metrics',
      options,
      async () => new (await import('./metrics/metrics.ts')).Metrics(options),
    )
  }

  static async #listen(name: string, options: PortOptions, load: () => Promise<RequestHandler>): Promise<HttpServer> {
    const { host, port, log } = options
    const opened = new HttpServer(name, load, options)
    await new Promise<void>((resolve, reject) => {
      opened.#server.once('error', reject)
      opened.#server.listen({ port, ...(host === undefined ? {} : { host }) }, () => {
        opened.#server.off('error', reject)
        opened.#server.on('error', (error) => log.error('accept failed', { reason: error.message }))
        resolve()
      })
    })
    return opened
  }

  get port(): number {
    const address = this.#server.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  }

  /** Aborts responses in progress. */
  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}

/** The metrics of a node that has no port for them. Their code is loaded at the first call. */
export async function scrapeNode(node: NodeControl, target: string): Promise<Result<string, string>> {
  return (await import('./metrics/metrics.ts')).packedMetrics(node, target)
}

/** Routes a request, authenticates and authorises the caller, and sends the response. Loaded on the first request. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { siteVersion } from '@warren/console'
import type { Log, VhostName } from '@warren/kernel'
import { actorOf, domainErrorProblems } from '@warren/model'
import { type AppControl, actAs, type Intent, type NodeControl, nextSlice } from '@warren/operations'
import findMyWay from 'find-my-way'
import { ACCESS_HEADER, accessDigest } from './access/access-digest.ts'
import { authenticate, hasBearerToken, requireTag, requireVhost, splitCredentials } from './access/caller.ts'
import { CookieCipher } from './access/cookie-cipher.ts'
import { requirePasswordsEnabled, requireRouteEnabled } from './access/restrictions.ts'
import { CONSOLE_HEADER, type SessionOptions, Sessions } from './access/sessions.ts'
import { SETUP_PATH, type SetupLink } from './access/setup-link.ts'
import { SIGN_IN_ROUTES, SignIn } from './access/sign-in.ts'
import type { Call } from './endpoint/call.ts'
import type { Endpoint, HttpMethod, Resource } from './endpoint/endpoint.ts'
import { intentOf } from './endpoint/intent.ts'
import { recordRefusedChange } from './endpoint/refused-changes.ts'
import { clientAddress } from './http/client-address.ts'
import { type CorsOptions, corsHeaders, requireOwnSite } from './http/cors.ts'
import { badRequest, HttpError, missing, notFound, unavailable } from './http/http-error.ts'
import { type Reply, send, withSecurityHeaders } from './http/reply.ts'
import { isObject, RequestBodies } from './http/request-body.ts'
import { loggedTarget, type RequestFact, requestFact } from './http/request-log.ts'
import { ResponseCache } from './http/response-cache.ts'
import { openApiDocument } from './openapi/document.ts'
import { apiReferencePage } from './pages/api-reference.ts'
import { firstAdministrator } from './pages/first-administrator.ts'
import { consoleFile, movedTo, staticPageAt } from './pages/pages.ts'
import { FORMER_PATHS, RESOURCES, ROUTES_BY_TAG } from './route-table.ts'
import type { StatisticsSampler } from './statistics-sampler.ts'
import type { Counters, Rates } from './views/rates.ts'
import { withColumns } from './views/selection.ts'

export interface ApiOptions extends SessionOptions {
  /** Shared by the HTTP and HTTPS listeners. */
  readonly sampler: StatisticsSampler
  /** False if statistics are disabled. Rates are then only sampled by the requests that read them. */
  readonly recordsHistory: boolean
  readonly node: NodeControl
  readonly log: Log
  readonly bodyBytesMax: number
  /** Called after each request other than a read. */
  readonly audited?: ((fact: RequestFact) => void) | undefined
  /** The link that creates the first administrator, if this node has issued one. */
  readonly setupLink?: () => SetupLink | undefined
  readonly cors: CorsOptions
  /** For every response, by lower-case name: `management.csp`, `management.hsts` and `management.headers`. */
  readonly securityHeaders: Readonly<Record<string, string>>
  /** Default query parameters: `disable_stats` and `enable_queue_totals`. */
  readonly presets: Readonly<Record<string, string>>
}

type RoutedEndpoint = Pick<Endpoint, 'needs' | 'run' | 'withoutVhost'> & { readonly route?: string }
type AuthenticatedRequest = Pick<Call, 'app' | 'caller' | 'request' | 'parameters' | 'intent' | 'isConsole'>

const PREFIX = '/api'
const REFERENCE_PATH = '/api/index.html'
const DOCUMENT_PATH = '/api/openapi.json'
/** The longest parameter is an MQTT topic, which only the limit on the URL and headers of a request bounds. */
const PARAMETER_LENGTH_MAX = 16 * 1024

export class Api {
  readonly #node: NodeControl
  readonly #log: Log
  readonly #options: ApiOptions
  readonly #sessions: Sessions
  readonly #signIn: SignIn
  readonly #rates: Rates
  readonly #bodies: RequestBodies
  readonly #shared = new ResponseCache()
  readonly #router = findMyWay({ ignoreTrailingSlash: true, maxParamLength: PARAMETER_LENGTH_MAX })

  /** The authenticated user of each request, for the audit log. */
  readonly #users = new WeakMap<IncomingMessage, string>()
  /** For the requests of the console. */
  readonly #accessDigests = new WeakMap<IncomingMessage, string>()
  /** The reference page and the OpenAPI document by path, generated on the first request. */
  readonly #references = new Map<string, Reply>()

  constructor(options: ApiOptions) {
    this.#node = options.node
    this.#log = options.log
    this.#options = options
    this.#bodies = new RequestBodies(options.bodyBytesMax)
    this.#rates = options.sampler.rates
    const cipher = new CookieCipher(options.secret)
    this.#sessions = new Sessions(options, cipher)
    this.#signIn = new SignIn(options, this.#sessions, cipher)
    for (const path of Object.keys({ ...RESOURCES, ...FORMER_PATHS })) {
      const route = FORMER_PATHS[path] ?? path
      this.#router.on('GET', path, () => undefined, { route, resource: RESOURCES[route] })
    }
  }

  /** Never rejects. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      await this.#send(await this.#reply(request), request, response)
    } catch (error) {
      if (response.headersSent) {
        this.#log.warn('HTTP response aborted', { url: loggedTarget(request.url), error })
        response.destroy()
        return
      }
      await this.#send(this.#failure(error, request), request, response)
    } finally {
      // The socket may still hold the response.
      if (response.destroyed) this.#bodies.release(request)
      else response.once('close', () => this.#bodies.release(request))
      const fact = this.#options.audited && requestFact(request, response, this.#users.get(request) ?? '')
      if (fact !== undefined) this.#options.audited?.(fact)
    }
  }

  async #send(reply: Reply, request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.headers[CONSOLE_HEADER] !== undefined) response.setHeader(CONSOLE_HEADER, siteVersion())
    const access = this.#accessDigests.get(request)
    if (access !== undefined) response.setHeader(ACCESS_HEADER, access)
    const allow = reply.kind === 'empty' ? reply.headers?.['allow'] : undefined
    for (const [name, value] of Object.entries(corsHeaders(request, this.#options.cors, allow)))
      response.setHeader(name, value)
    const cookie = this.#sessions.renewedCookie(request)
    if (cookie !== undefined) response.setHeader('set-cookie', cookie)
    const shown = this.#options.restrictions.hidesAllowHeader ? withoutAllowHeader(reply) : reply
    return send(withSecurityHeaders(shown, this.#options.securityHeaders), request, response)
  }

  #failure(error: unknown, { method, url, headers: asked }: IncomingMessage): Reply {
    if (!(error instanceof HttpError)) {
      this.#log.error('HTTP request failed', { method, url: loggedTarget(url), error })
      return { kind: 'json', status: 500, value: { error: 'internal_error', reason: 'see the log of the node' } }
    }
    const { status, body, problems } = error
    const isExplained = asked[CONSOLE_HEADER] !== undefined && problems.length > 0 && isObject(body)
    const value = isExplained ? { ...body, problems } : body
    // A challenge would make the browser show its own password dialog instead of the console's.
    const { 'www-authenticate': challenge, ...others } = error.headers
    const headers = asked[CONSOLE_HEADER] === undefined ? error.headers : others
    return value === undefined ? { kind: 'empty', status, headers } : { kind: 'json', status, value, headers }
  }

  async #reply(request: IncomingMessage): Promise<Reply> {
    const url = URL.parse(request.url ?? '/', 'http://node')
    if (url === null) throw new HttpError(400)
    const { pathPrefix, presets } = this.#options
    if (pathPrefix !== '' && url.pathname === '/') return movedTo(`${pathPrefix}/`)
    if (!`${url.pathname}/`.startsWith(`${pathPrefix}/`)) throw notFound()
    const whole = url.pathname.slice(pathPrefix.length) || '/'
    const signIn = await this.#signIn.handle(whole, request, url.searchParams, () => this.#app())
    if (signIn !== undefined) return signIn
    if (whole === SETUP_PATH) {
      const dependencies = { node: this.#node, app: this.#app(), setupLink: this.#options.setupLink?.() }
      const actor = actorOf({ user: '', protocol: 'http', address: clientAddress(request), client: 'setup link' })
      return actAs(actor, () =>
        firstAdministrator({ ...dependencies, sessions: this.#sessions }, request, url.searchParams),
      )
    }
    if (whole === REFERENCE_PATH || whole === DOCUMENT_PATH) {
      const run = () => this.#reference(whole)
      if (!this.#options.restrictions.apiReferenceRequiresLogin) return run()
      return this.#run({ needs: 'management', run }, request, url, {})
    }
    const page = consoleFile(whole) ?? (await staticPageAt(whole, pathPrefix))
    if (page !== undefined) return page
    if (whole === '/') throw missing("The console has not been built. Run 'npm install' in Warren's directory.")
    if (!whole.startsWith(`${PREFIX}/`)) throw notFound()
    const { intent, path } = intentOf(whole.slice(PREFIX.length), request)
    for (const [name, value] of Object.entries(request.method === 'GET' ? presets : {}))
      if (!url.searchParams.has(name)) url.searchParams.set(name, value)
    const found = this.#router.find('GET', path)
    if (found === null) throw notFound()
    const { route, resource } = found.store as { route: string; resource: Resource } // As given to `on`.
    const allow = allowed(resource)
    if (request.method === 'OPTIONS') return { kind: 'empty', status: 200, headers: { allow } }
    const method = (request.method === 'HEAD' ? 'GET' : request.method) as HttpMethod // Looked up.
    const declared = Object.hasOwn(resource, method) ? resource[method] : undefined
    if (declared === undefined) throw new HttpError(405, undefined, { allow })
    requireRouteEnabled(this.#options.restrictions, method, route)
    if (intent.kind !== 'run' && declared.hasDryRun !== true) throw missing('this route has no dry run')
    // A form cannot set the console's header, and a proxy in front of the console may have replaced `Host`.
    if (request.headers[CONSOLE_HEADER] === undefined) requireOwnSite(request, this.#options.cors)
    if (declared.needs === 'nobody') return declared.run({ node: this.#node })
    return this.#run(
      { ...declared, route },
      request,
      url,
      unescapeDots(found.params as Readonly<Record<string, string>>, url.searchParams),
      intent,
    )
  }

  async #run(
    endpoint: RoutedEndpoint,
    request: IncomingMessage,
    url: URL,
    parameters: Readonly<Record<string, string>>,
    intent: Intent = { kind: 'run' },
  ): Promise<Reply> {
    const { searchParams: query } = url
    const app = this.#app()
    // A browser that downloads definitions cannot send a header (RabbitMQ).
    const auth = url.pathname.includes(`${PREFIX}/definitions`) ? query.get('auth') : null
    const isBasic = auth !== null || request.headers.authorization !== undefined
    const signedIn = isBasic ? undefined : await this.#sessions.authenticate(app, request)
    const hasToken = auth === null && hasBearerToken(request)
    if (signedIn === undefined && !hasToken) requirePasswordsEnabled(this.#options.restrictions)
    const caller = signedIn ?? (await authenticate(app, request, auth === null ? undefined : splitCredentials(auth)))
    this.#users.set(request, caller.user.name)
    const isConsole = request.headers[CONSOLE_HEADER] !== undefined
    if (isConsole) this.#accessDigests.set(request, accessDigest(app.metadata, caller))
    const asked = { app, caller, request, parameters, intent, isConsole }
    if (isReadRequest(request)) return this.#serve(endpoint, url, asked)

    const client = `${request.method} ${PREFIX}${endpoint.route}`
    return actAs(actorOf({ user: caller.user.name, protocol: 'http', address: caller.peerHost, client }), async () => {
      const route = `${request.method} ${endpoint.route}`
      try {
        const reply = await this.#serve(endpoint, url, asked)
        // A migration with obstacles is refused with its plan as the body.
        if (reply.kind === 'json' && reply.status === 409) recordRefusedChange(asked, route, new HttpError(409))
        return reply
      } catch (error) {
        recordRefusedChange(asked, route, error)
        throw error
      }
    })
  }

  /** Checks the tags and the vhost of an authenticated caller, and runs the endpoint. */
  async #serve(endpoint: RoutedEndpoint, url: URL, asked: AuthenticatedRequest): Promise<Reply> {
    const { app, caller, request, parameters, intent, isConsole } = asked
    const { searchParams: query } = url
    requireTag(caller, 'management')
    // The read barrier makes every node reflect all changes that were committed before the request.
    await app.barrier()
    const vhost = (parameters['vhost'] ?? '') as VhostName // Looked up.
    const hasVhost = parameters['vhost'] !== undefined && app.metadata.vhost(vhost) !== undefined
    if (hasVhost) {
      if (endpoint.needs !== 'administrator') requireVhost(app, caller, vhost)
    } else if (parameters['vhost'] !== undefined) {
      // An empty name would stand for all vhosts.
      if (endpoint.withoutVhost === undefined || vhost === '')
        throw vhostMissing(request.method, url.pathname).explained(
          ...domainErrorProblems({ kind: 'noSuchVhost', vhost }),
        )
      if (endpoint.withoutVhost !== 'runs') throw endpoint.withoutVhost()
    }
    requireTag(caller, endpoint.needs)
    const account = app.memory.open(hasVhost ? vhost : undefined)
    const raw = await this.#bodies.read(request, account)
    const call: Call = {
      node: this.#node,
      app,
      growthOf: (key: string, counters: Counters, isPartial?: boolean) =>
        this.#rates.of(key, counters, query, isPartial),
      log: this.#log,
      caller,
      isConsole,
      restrictions: this.#options.restrictions,
      parameters,
      vhost,
      query,
      request,
      raw,
      intent,
      holdResponse: (bytes) => this.#bodies.holdResponse(request, account, bytes),
      clearRates: () => this.#rates.clear(),
    }
    const run = async (): Promise<Reply> => {
      const isRead = isReadRequest(request)
      // One barrier releases many requests, which would otherwise all take their first slice in the same turn.
      if (isRead) await nextSlice()
      // A missing vhost may have been created while the client was sending the body.
      if (!hasVhost && app.metadata.vhost(vhost) !== undefined) requireVhost(app, caller, vhost)
      const reply = await endpoint.run(call)
      if (!isRead || reply.kind !== 'json' || !isObject(reply.value)) return reply
      return { ...reply, value: withColumns(query)(reply.value) }
    }
    const ageMs = ageMsOf(request)
    if (ageMs === 0 || caller.user.permissions !== undefined) return run()
    // The key includes the metadata generation, so that a change of permissions invalidates the cached response.
    return this.#shared.get(`${app.metadata.generation} ${caller.user.name} ${request.url}`, ageMs, run)
  }

  #reference(path: string): Reply {
    let reference = this.#references.get(path)
    if (reference === undefined) {
      const routes = { ...ROUTES_BY_TAG, Authentication: SIGN_IN_ROUTES }
      const document = openApiDocument(routes, `${this.#options.pathPrefix}${PREFIX}`, this.#node.snapshot().version)
      reference =
        path === REFERENCE_PATH
          ? apiReferencePage(document)
          : { kind: 'text', type: 'application/json', parts: [JSON.stringify(document)] }
      this.#references.set(path, reference)
    }
    return reference
  }

  /** Throws HttpError while the application is stopped. */
  #app(): AppControl {
    const app = this.#node.app()
    if (app === undefined) throw unavailable('the application is not running on this node')
    return app
  }
}

function isReadRequest({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD'
}

/** The maximum age of a cached response that the console accepts when it polls; 0 for other clients. */
function ageMsOf({ method, headers }: IncomingMessage): number {
  const seconds = /^max-age=(\d{1,2})$/.exec(headers['cache-control'] ?? '')?.[1]
  return method === 'GET' && headers[CONSOLE_HEADER] !== undefined ? Number(seconds ?? 0) * 1000 : 0
}

/** RabbitMQ's error for a missing vhost depends on the method and the route. */
function vhostMissing(method: string | undefined, path: string): HttpError {
  if (method !== 'PUT') return notFound()
  return path.includes('permissions/') ? badRequest('vhost_or_user_not_found') : missing('vhost_not_found')
}

function allowed(resource: Resource): string {
  const methods = Object.keys(resource)
  return [...(methods.includes('GET') ? ['HEAD'] : []), ...methods, 'OPTIONS'].join(', ')
}

/**
 * URL parsers resolve the path segments `.` and `..`, so they cannot name an object. With `escaped_dots=true`, the
 * client appends two dots to every name that consists only of dots. Removes that parameter from `query`.
 */
function unescapeDots(
  parameters: Readonly<Record<string, string>>,
  query: URLSearchParams,
): Readonly<Record<string, string>> {
  if (query.get('escaped_dots') !== 'true') return parameters
  query.delete('escaped_dots')
  return Object.fromEntries(Object.entries(parameters).map(([key, name]) => [key, name.replace(/^\.\.(?=\.+$)/, '')]))
}

/** Status 405 must have the header (RFC 9110, section 15.5.6). */
function withoutAllowHeader(reply: Reply): Reply {
  if (reply.kind !== 'empty' || reply.status === 405) return reply
  const { allow: _allow, ...headers } = reply.headers ?? {}
  return { ...reply, headers }
}

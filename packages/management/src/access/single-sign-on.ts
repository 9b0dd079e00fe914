/**
 * Single sign-on for the console. The browser visits the identity provider and returns with a code, which the node
 * exchanges for a token. The state in between is an encrypted cookie, without which the code is useless.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { errorMessage, type Log } from '@warren/kernel'
import type { AppControl } from '@warren/operations'
import { clientAddress } from '../http/client-address.ts'
import { badRequest, HttpError, unavailable } from '../http/http-error.ts'
import type { Reply } from '../http/reply.ts'
import { authenticate, hasTag } from './caller.ts'
import type { CookieCipher } from './cookie-cipher.ts'
import type { Grant, IdentityProvider } from './identity-provider.ts'
import { cookieName, cookieOf, type Sessions, secureAttribute } from './sessions.ts'

/** RabbitMQ's callback paths, which are already registered with the identity providers of existing clusters. */
export const SIGNED_IN_PATH = '/js/oidc-oauth/login-callback.html'
export const SIGNED_OUT_PATH = '/js/oidc-oauth/logout-callback.html'
/** The console's URL, relative to the callback paths. */
const HOME = '../../'
const SIGN_IN_SECONDS = 600
const PAGE_LENGTH_MAX = 2_000

interface PendingSignIn {
  readonly state: string
  readonly verifier: string
  readonly returnTo: string
  /** The console page to return to: `#/queues`. */
  readonly place: string
}

/** `home` is the console's URL, relative to the request. */
type ConsolePage = Pick<PendingSignIn, 'place'> & { readonly home: string }

/** The error codes that the console translates into messages. */
type Problem = 'denied' | 'late' | 'provider' | 'refused' | 'rights'

interface SingleSignOnOptions {
  readonly provider: IdentityProvider
  readonly sessions: Sessions
  readonly cipher: CookieCipher
  readonly pathPrefix: string
  readonly log: Log
}

export class SingleSignOn {
  readonly #options: SingleSignOnOptions

  constructor(options: SingleSignOnOptions) {
    this.#options = options
  }

  /** Responds with the provider's sign-in URL. `page` is the console's URL as the browser sees it. */
  async begin(app: AppControl, request: IncomingMessage, page: string): Promise<Reply> {
    const { provider, cipher, log } = this.#options
    const { hash: place } = pageAddress(page)
    const returnTo = beside(page, SIGNED_IN_PATH)
    const [state, verifier] = [randomBytes(24).toString('base64url'), randomBytes(48).toString('base64url')]
    let address: string
    try {
      address = await provider.signInAddress({ returnTo, state, verifier })
    } catch (error) {
      log.error('single sign-on could not be started', { reason: errorMessage(error) })
      throw unavailable('The identity provider is unavailable. See the log of the node.')
    }
    const pending: PendingSignIn = { state, verifier, returnTo, place }
    const value = await cipher.encrypt(
      JSON.stringify({ ...pending, endsAtMs: Date.now() + SIGN_IN_SECONDS * 1000 }),
      'sign-in',
    )
    return { kind: 'json', value: { address }, headers: { 'set-cookie': this.#cookie(app, request, value) } }
  }

  /** Handles the callback from the identity provider. */
  async finish(app: AppControl, request: IncomingMessage, query: URLSearchParams): Promise<Reply> {
    const { provider } = this.#options
    const pending = await this.#pending(app, request)
    const page = { home: HOME, place: pending?.place ?? '' }
    const failed = (problem: Problem, reason: string): Reply => this.#fail(request, page, problem, reason)
    if (pending === undefined || pending.state !== query.get('state'))
      return failed('late', 'the sign-in has expired or was started in another browser')
    if (!query.has('code')) {
      const detail = `${query.get('error') ?? 'no code'} ${query.get('error_description') ?? ''}`.trim().slice(0, 300)
      return failed('denied', `the identity provider returned an error: ${detail}`)
    }
    let grant: Grant
    try {
      grant = await provider.grant({ ...pending, callback: query })
    } catch (error) {
      return failed('provider', errorMessage(error))
    }
    return this.#beginSession(app, request, grant, page)
  }

  /** Handles a sign-in that the provider has initiated, at `/login`. */
  acceptPostedToken(app: AppControl, request: IncomingMessage, token: string): Promise<Reply> {
    const grant = { token, endsAtMs: undefined, renewal: undefined }
    return this.#beginSession(app, request, grant, { home: './', place: '' })
  }

  async #beginSession(app: AppControl, request: IncomingMessage, grant: Grant, page: ConsolePage): Promise<Reply> {
    const { sessions } = this.#options
    const failed = (problem: Problem, reason: string): Reply => this.#fail(request, page, problem, reason)
    const caller = await authenticate(app, request, { user: '', password: grant.token }).catch(refused)
    if (caller === undefined) return failed('refused', 'no authentication backend accepted the token')
    if (!hasTag(caller, 'management')) return failed('rights', 'the token has no scope that grants a management tag')
    const cookie = await sessions.beginWithToken(app, request, grant).catch(refused)
    if (cookie === undefined) return failed('provider', 'the token is too large for a session cookie')
    return redirect(`${page.home}${page.place}`, { 'set-cookie': cookie })
  }

  #fail(request: IncomingMessage, { home, place }: ConsolePage, problem: Problem, reason: string): Reply {
    this.#options.log.warn('single sign-on failed', { peer: clientAddress(request), reason })
    return redirect(`${home}?sign-in=${problem}${place}`)
  }

  /** Returns the provider's sign-out URL, if it has one. */
  async signOutUrl(page: string): Promise<string | undefined> {
    try {
      return await this.#options.provider.signOutAddress(beside(page, SIGNED_OUT_PATH))
    } catch {
      return undefined // The provider has logged the error. The local session ends anyway.
    }
  }

  async #pending(app: AppControl, request: IncomingMessage): Promise<PendingSignIn | undefined> {
    const value = cookieOf(request, `${cookieName(app)}-sign-in`)
    const text = value === undefined ? undefined : await this.#options.cipher.decrypt(value, 'sign-in')
    const pending = text === undefined ? undefined : (JSON.parse(text) as PendingSignIn & { readonly endsAtMs: number }) // Written by a node.
    return pending !== undefined && pending.endsAtMs > Date.now() ? pending : undefined
  }

  /** SameSite must be Lax, because the callback comes from the provider's site. */
  #cookie(app: AppControl, request: IncomingMessage, value: string): string {
    const path = `${this.#options.pathPrefix}${SIGNED_IN_PATH}`
    const name = `${cookieName(app)}-sign-in`
    return `${name}=${value}; Path=${path}; Max-Age=${SIGN_IN_SECONDS}; HttpOnly; SameSite=Lax${secureAttribute(request)}`
  }
}

export function redirect(location: string, headers: Readonly<Record<string, string>> = {}): Reply {
  return { kind: 'empty', status: 302, headers: { location, 'cache-control': 'no-store', ...headers } }
}

/** Turns the refusal of a request into undefined. */
export function refused(error: unknown): undefined {
  if (!(error instanceof HttpError)) throw error
}

function beside(page: string, path: string): string {
  return new URL(path.slice(1), pageAddress(page)).href
}

function pageAddress(page: string): URL {
  const address = page.length > PAGE_LENGTH_MAX ? null : URL.parse(page)
  if (address === null || !/^https?:$/.test(address.protocol))
    throw badRequest('"page" must be the HTTP or HTTPS URL of the console')
  address.search = ''
  return address
}

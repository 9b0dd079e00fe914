/**
 * Signs people in to the console by an identity provider: the browser goes there, and comes back with a code that the node exchanges for a token.
 * Until then all that has to be remembered is a sealed cookie; without it a code is worth nothing to anybody.
 */
import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Log } from '@warren/kernel'
import type { AppControl } from '@warren/operations'
import type { Answer } from '../http/answer.ts'
import { badRequest, HttpRefusal, unavailable } from '../http/refusal.ts'
import type { Grant, IdentityProvider } from './identity-provider.ts'
import type { Seals } from './seals.ts'
import { cookieName, cookieOf, type Sessions, secureMark } from './sessions.ts'
import { has, visitorOf } from './visitor.ts'

/** RabbitMQ's: providers know these addresses of a cluster already. */
export const SIGNED_IN_PATH = '/js/oidc-oauth/login-callback.html'
export const SIGNED_OUT_PATH = '/js/oidc-oauth/logout-callback.html'
/** From there to the console. */
const HOME = '../../'
const UNDER_WAY_SECONDS = 600
const PAGE_LENGTH_MAX = 2_000

interface UnderWay {
  readonly state: string
  readonly verifier: string
  readonly returnTo: string
  /** Where the user was: `#/queues`. */
  readonly place: string
}

/** What the console is told, and says in its own words. */
type Problem = 'denied' | 'late' | 'provider' | 'refused' | 'rights'

export interface SingleSignOnOptions {
  readonly provider: IdentityProvider
  readonly sessions: Sessions
  readonly seals: Seals
  readonly pathPrefix: string
  readonly log: Log
}

export class SingleSignOn {
  readonly #options: SingleSignOnOptions

  constructor(options: SingleSignOnOptions) {
    this.#options = options
  }

  /** Where the console has to send its user. `page`: its own address, which only the browser knows for sure. */
  async begin(app: AppControl, request: IncomingMessage, page: string): Promise<Answer> {
    const { provider, seals, log } = this.#options
    const { hash: place } = pageAddress(page)
    const returnTo = beside(page, SIGNED_IN_PATH)
    const [state, verifier] = [randomBytes(24).toString('base64url'), randomBytes(48).toString('base64url')]
    let address: string
    try {
      address = await provider.signInAddress({ returnTo, state, verifier })
    } catch (error) {
      log.error('single sign-on could not be started', { reason: reasonOf(error) })
      throw unavailable('The identity provider is unavailable. See the log of the node.')
    }
    const underWay: UnderWay = { state, verifier, returnTo, place }
    const note = await seals.seal(
      JSON.stringify({ ...underWay, endsAtMs: Date.now() + UNDER_WAY_SECONDS * 1000 }),
      'sign-in',
    )
    return { kind: 'json', value: { address }, headers: { 'set-cookie': this.#cookie(app, request, note) } }
  }

  /** The browser has come back. */
  async finish(app: AppControl, request: IncomingMessage, query: URLSearchParams): Promise<Answer> {
    const { provider, sessions, log } = this.#options
    const underWay = await this.#underWay(app, request)
    const failed = (problem: Problem, reason: string): Answer => {
      log.warn('single sign-on failed', { peer: request.socket.remoteAddress, reason })
      return goTo(`${HOME}?sign-in=${problem}${underWay?.place ?? ''}`)
    }
    if (underWay === undefined || underWay.state !== query.get('state'))
      return failed('late', 'the sign-in has expired or was started in another browser')
    if (!query.has('code')) {
      const told = `${query.get('error') ?? 'no code'} ${query.get('error_description') ?? ''}`.trim().slice(0, 300)
      return failed('denied', `the identity provider returned an error: ${told}`)
    }
    let grant: Grant
    try {
      grant = await provider.grant({ ...underWay, callback: query })
    } catch (error) {
      return failed('provider', reasonOf(error))
    }
    const visitor = await visitorOf(app, request, { user: '', password: grant.token }).catch(refused)
    if (visitor === undefined) return failed('refused', 'no authentication backend accepted the token')
    if (!has(visitor, 'management')) return failed('rights', 'the token has no scope that grants a management tag')
    const cookie = await sessions.beginGranted(app, request, grant).catch(refused)
    if (cookie === undefined) return failed('provider', 'the token is too large for a session cookie')
    return goTo(`${HOME}${underWay.place}`, { 'set-cookie': cookie })
  }

  /** Where to send whom the provider had signed in, and who signs out here; undefined: nowhere. */
  async goodbye(page: string): Promise<string | undefined> {
    try {
      return await this.#options.provider.signOutAddress(beside(page, SIGNED_OUT_PATH))
    } catch {
      return undefined // It has logged why; here the user is signed out all the same.
    }
  }

  async #underWay(app: AppControl, request: IncomingMessage): Promise<UnderWay | undefined> {
    const note = cookieOf(request, `${cookieName(app)}-sign-in`)
    const text = note === undefined ? undefined : await this.#options.seals.open(note, 'sign-in')
    const underWay = text === undefined ? undefined : (JSON.parse(text) as UnderWay & { readonly endsAtMs: number }) // As it was sealed.
    return underWay !== undefined && underWay.endsAtMs > Date.now() ? underWay : undefined
  }

  /** Lax: the request that needs it comes from a page of the provider. */
  #cookie(app: AppControl, request: IncomingMessage, value: string): string {
    const path = `${this.#options.pathPrefix}${SIGNED_IN_PATH}`
    const name = `${cookieName(app)}-sign-in`
    return `${name}=${value}; Path=${path}; Max-Age=${UNDER_WAY_SECONDS}; HttpOnly; SameSite=Lax${secureMark(request)}`
  }
}

export function goTo(location: string, headers: Readonly<Record<string, string>> = {}): Answer {
  return { kind: 'empty', status: 302, headers: { location, 'cache-control': 'no-store', ...headers } }
}

function refused(error: unknown): undefined {
  if (!(error instanceof HttpRefusal)) throw error
}

function beside(page: string, path: string): string {
  return new URL(path.slice(1), pageAddress(page)).href
}

function pageAddress(page: string): URL {
  const address = page.length > PAGE_LENGTH_MAX ? null : URL.parse(page)
  if (address === null || !/^https?:$/.test(address.protocol)) throw badRequest('page: not the address of the console')
  address.search = ''
  return address
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

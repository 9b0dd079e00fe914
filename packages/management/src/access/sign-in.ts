/** The routes for signing in and out. They run before authentication, so they read only small bodies. */
import type { IncomingMessage } from 'node:http'
import type { Log } from '@warren/kernel'
import type { AppControl } from '@warren/operations'
import { z } from 'zod'
import { HttpError } from '../http/http-error.ts'
import { json, type Reply } from '../http/reply.ts'
import { jsonObject, readBody, textOf } from '../http/request-body.ts'
import { authenticate, type Caller, hasBearerToken, hasTag, requireTag } from './caller.ts'
import type { CookieCipher } from './cookie-cipher.ts'
import { requirePasswordsEnabled } from './restrictions.ts'
import { requireConsoleHeader, type SessionOptions, type Sessions } from './sessions.ts'
import { redirect, refused, SIGNED_IN_PATH, SIGNED_OUT_PATH, SingleSignOn } from './single-sign-on.ts'

/** Large enough for an access token as the password. */
const BODY_BYTES_MAX = 64 * 1024
const WITHOUT_OAUTH = { oauth_enabled: false, enable_uaa: false, uaa_client_id: '', uaa_location: '' }

const CREDENTIALS = z.object({ username: z.string(), password: z.string() })
const PAGE = z.object({ page: z.string().describe('The URL of the console, as the browser sees it') })
const FORM = 'application/x-www-form-urlencoded'

/** Describes the routes of `SignIn.handle` for the OpenAPI document. */
export const SIGN_IN_ROUTES = {
  '/auth': { GET: { needs: 'nobody', summary: 'Get the OAuth 2 settings for browsers' } },
  '/login': { POST: { needs: 'nobody', summary: 'Check a username and password', body: CREDENTIALS, bodyType: FORM } },
  '/session': {
    GET: { needs: 'nobody', summary: 'Get the user of the Authorization header or the console session, or null' },
    POST: { needs: 'nobody', summary: 'Start a console session', body: CREDENTIALS },
    DELETE: { needs: 'nobody', summary: 'End the console session', body: PAGE.partial(), status: [200, 204] },
  },
  '/session/provider': { POST: { needs: 'nobody', summary: 'Start single sign-on, if it is configured', body: PAGE } },
} as const

export class SignIn {
  readonly #options: SessionOptions
  readonly #sessions: Sessions
  /** Undefined without an identity provider. */
  readonly #singleSignOn: SingleSignOn | undefined

  constructor(options: SessionOptions & { readonly log: Log }, sessions: Sessions, cipher: CookieCipher) {
    const { provider, pathPrefix, log } = options
    this.#options = options
    this.#sessions = sessions
    this.#singleSignOn = provider && new SingleSignOn({ provider, sessions, cipher, pathPrefix, log })
  }

  /** Returns undefined for any other path. `app` throws while the application is stopped. */
  async handle(
    path: string,
    request: IncomingMessage,
    query: URLSearchParams,
    app: () => AppControl,
  ): Promise<Reply | undefined> {
    if (/^\/api\/auth\/?$/.test(path)) return json({ ...WITHOUT_OAUTH, ...this.#options.provider?.facts })
    if (/^\/api\/login\/?$/.test(path)) {
      if (request.method !== 'POST') throw new HttpError(405, undefined, { allow: 'POST, OPTIONS' })
      return this.#login(app(), request)
    }
    if (path === '/api/session') return this.#session(app(), request)
    if (path === '/api/session/provider') return this.#singleSignOn?.begin(app(), request, await consoleUrl(request))
    if (path === SIGNED_IN_PATH) return this.#singleSignOn?.finish(app(), request, query)
    if (path === '/login' && request.method === 'POST' && this.#options.provider?.acceptsPostedTokens === true) {
      const form = new URLSearchParams((await readBody(request, BODY_BYTES_MAX)).toString())
      return this.#singleSignOn?.acceptPostedToken(app(), request, form.get('access_token') ?? '')
    }
    return path === SIGNED_OUT_PATH ? redirect('../../') : undefined
  }

  /** RabbitMQ's form login. */
  async #login(app: AppControl, request: IncomingMessage): Promise<Reply> {
    requirePasswordsEnabled(this.#options.restrictions)
    const form = new URLSearchParams((await readBody(request, BODY_BYTES_MAX)).toString())
    const credentials = { user: form.get('username') ?? '', password: form.get('password') ?? '' }
    requireTag(await authenticate(app, request, credentials), 'management')
    const cookie = Buffer.from(`${credentials.user}:${credentials.password}`).toString('base64')
    return { kind: 'json', value: 'ok', headers: { 'set-cookie': `auth=${cookie}; Version=1` } }
  }

  async #session(app: AppControl, request: IncomingMessage): Promise<Reply> {
    if (request.method === 'POST') return this.#signIn(app, request)
    if (request.method === 'DELETE') return this.#signOut(app, request)
    if (request.method !== 'GET') throw new HttpError(405, undefined, { allow: 'GET, POST, DELETE, OPTIONS' })
    // As on every other route, the header takes precedence over the cookie.
    const hasHeader = request.headers.authorization !== undefined
    const caller = await (hasHeader ? this.#callerOfHeader(app, request) : this.#sessions.authenticate(app, request))
    if (caller === undefined) return json(null)
    const { name, tags } = caller.user
    return json(hasHeader ? { name, tags, from_header: true } : { name, tags })
  }

  /** A proxy that signs the user in adds the header to every request, so the console needs no cookie. */
  async #callerOfHeader(app: AppControl, request: IncomingMessage): Promise<Caller | undefined> {
    if (this.#options.restrictions.refusesPasswords && !hasBearerToken(request)) return undefined
    const caller = await authenticate(app, request).catch(refused)
    return caller !== undefined && hasTag(caller, 'management') ? caller : undefined
  }

  async #signIn(app: AppControl, request: IncomingMessage): Promise<Reply> {
    requirePasswordsEnabled(this.#options.restrictions)
    const { username, password } = jsonObject(await readBody(request, BODY_BYTES_MAX))
    const credentials = { user: textOf(username, 'username'), password: textOf(password, 'password') }
    const caller = await authenticate(app, request, credentials)
    requireTag(caller, 'management')
    const { name, tags, permissions, password: verified } = caller.user
    const cookie =
      permissions !== undefined || verified === undefined
        ? await this.#sessions.beginForBackend(app, request, credentials)
        : await this.#sessions.begin(app, request, { name, passwordHash: verified.matchedHash })
    return { kind: 'json', value: { name, tags }, headers: { 'set-cookie': cookie } }
  }

  /** A user of single sign-on is also signed out at the provider, so that the browser's next user has to sign in. */
  async #signOut(app: AppControl, request: IncomingMessage): Promise<Reply> {
    const headers = { 'set-cookie': this.#sessions.end(app, request) }
    const isSingleSignOn = this.#singleSignOn !== undefined && (await this.#sessions.isSingleSignOn(app, request))
    const address = isSingleSignOn ? await this.#singleSignOn?.signOutUrl(await consoleUrl(request)) : undefined
    return address === undefined
      ? { kind: 'empty', status: 204, headers }
      : { kind: 'json', value: { address }, headers }
  }
}

/** The console sends its own URL, because a proxy may have changed the one that the node sees. */
async function consoleUrl(request: IncomingMessage): Promise<string> {
  if (request.method !== 'POST' && request.method !== 'DELETE')
    throw new HttpError(405, undefined, { allow: 'POST, OPTIONS' })
  requireConsoleHeader(request)
  return textOf(jsonObject(await readBody(request, BODY_BYTES_MAX))['page'], 'page')
}

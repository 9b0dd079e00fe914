/**
 * Console sessions. A session is a cookie that any node can verify and none stores. For an internal user the cookie is
 * signed, and becomes invalid when it expires, the password of its login stops being valid, or the user is deleted. A
 * user of an authentication backend is authenticated again on every request, so that cookie holds the encrypted
 * credentials.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { TLSSocket } from 'node:tls'
import { type Credentials, isProxied } from '@warren/auth'
import type { UserName } from '@warren/kernel'
import { type UserRecord, validPasswordHashes } from '@warren/model'
import type { AppControl } from '@warren/operations'
import { clientAddress } from '../http/client-address.ts'
import { badRequest, HttpError } from '../http/http-error.ts'
import { authenticate, type Caller } from './caller.ts'
import { COOKIE_LENGTH_MAX, type CookieCipher } from './cookie-cipher.ts'
import type { Grant, IdentityProvider } from './identity-provider.ts'
import type { Restrictions } from './restrictions.ts'

export interface SessionOptions {
  /** Shared by the nodes of the cluster. */
  readonly secret: () => Uint8Array
  readonly sessionMs: number
  readonly pathPrefix: string
  readonly restrictions: Restrictions
  /** Undefined without single sign-on. */
  readonly provider?: IdentityProvider | undefined
}

/** The console sends this header with every request. A page of another site cannot. */
export const CONSOLE_HEADER = 'x-warren-console'
const READING = new Set(['GET', 'HEAD'])
/** Takes the place of the username in an encrypted cookie. It is not a base64url character. */
const ENCRYPTED = '~'
/** A token that expires within this time is refreshed before it is used. */
const RENEWED_BEFORE_MS = 30_000

/** The content of an encrypted cookie. After single sign-on, the password is the access token. */
type BackendLogin = readonly [user: string, password: string, grant?: Omit<Grant, 'token'>]

type Signed = Pick<UserRecord, 'name' | 'passwordHash'>

export class Sessions {
  readonly #options: SessionOptions
  readonly #cipher: CookieCipher
  /** The new cookie of each request whose token was refreshed. */
  readonly #renewed = new WeakMap<IncomingMessage, string>()

  constructor(options: SessionOptions, cipher: CookieCipher) {
    this.#options = options
    this.#cipher = cipher
  }

  /** Returns the `set-cookie` header for an internal user who has just authenticated with this hash's password. */
  async begin(app: AppControl, request: IncomingMessage, user: Signed): Promise<string> {
    const endsAt = this.#endsAt()
    const value = `${Buffer.from(user.name).toString('base64url')}.${endsAt}.${await this.#sign(user, endsAt)}`
    return this.#cookie(app, request, value, endsAt)
  }

  /** Like `begin`, for a user of an authentication backend. */
  beginForBackend(app: AppControl, request: IncomingMessage, { user, password }: Credentials): Promise<string> {
    return this.#encryptedCookie(app, request, [user, password], this.#endsAt())
  }

  /** Like `begin`, after single sign-on. */
  beginWithToken(app: AppControl, request: IncomingMessage, { token, ...grant }: Grant): Promise<string> {
    return this.#encryptedCookie(app, request, ['', token, grant], this.#endsAt())
  }

  end(app: AppControl, request: IncomingMessage): string {
    return this.#cookie(app, request, '', '0')
  }

  /** Whether the session comes from single sign-on. */
  async isSingleSignOn(app: AppControl, request: IncomingMessage): Promise<boolean> {
    const [name, endsAt = '', encrypted = ''] = cookieOf(request, cookieName(app))?.split('.') ?? []
    return name === ENCRYPTED && (await this.#login(endsAt, encrypted))?.[2] !== undefined
  }

  /** Returns undefined without a valid session. Throws HttpError for a possible cross-site request. */
  async authenticate(app: AppControl, request: IncomingMessage): Promise<Caller | undefined> {
    const [name, endsAt, signature] = cookieOf(request, cookieName(app))?.split('.') ?? []
    if (name === undefined || endsAt === undefined || signature === undefined) return undefined
    if (!(Number(endsAt) > Date.now())) return undefined
    // A session that began with a password, earlier or on another node, ends when passwords are disabled.
    if (this.#options.restrictions.refusesPasswords && !(await this.isSingleSignOn(app, request))) return undefined
    if (name === ENCRYPTED) {
      const login = await this.#login(endsAt, signature)
      if (login === undefined) return undefined
      requireConsoleHeader(request)
      return this.#backendCaller(app, request, await this.#refreshed(app, request, login, endsAt))
    }
    const user = app.metadata.user(Buffer.from(name, 'base64url').toString() as UserName) // Looked up.
    if (user === undefined) return undefined
    if (!(await this.#isSigned(user, endsAt, signature))) return undefined
    requireConsoleHeader(request)
    const peerHost = clientAddress(request)
    const admitted = app.admit(user.name, peerHost, isProxied(request.headers))
    return admitted.ok ? { user: admitted.value, peerHost } : undefined
  }

  /** Returns the `set-cookie` header if the request's token was refreshed. */
  renewedCookie(request: IncomingMessage): string | undefined {
    return this.#renewed.get(request)
  }

  /** Returns undefined if the credentials are no longer accepted, for example because the token has expired. */
  #backendCaller(
    app: AppControl,
    request: IncomingMessage,
    [user, password]: BackendLogin,
  ): Promise<Caller | undefined> {
    return authenticate(app, request, { user, password }).catch((error: unknown) => {
      if (error instanceof HttpError && error.status === 401) return undefined
      throw error
    })
  }

  /** Refreshes a token that is about to expire. */
  async #refreshed(
    app: AppControl,
    request: IncomingMessage,
    login: BackendLogin,
    endsAt: string,
  ): Promise<BackendLogin> {
    const { renewal, endsAtMs, origin } = login[2] ?? {}
    const { provider } = this.#options
    if (provider === undefined || renewal === undefined || endsAtMs === undefined) return login
    if (endsAtMs > Date.now() + RENEWED_BEFORE_MS) return login
    try {
      const { token, ...grant } = await provider.renew(renewal, origin)
      const next: BackendLogin = ['', token, { ...grant, renewal: grant.renewal ?? renewal }]
      this.#renewed.set(request, await this.#encryptedCookie(app, request, next, endsAt))
      return next
    } catch {
      return login // The provider has logged the error. The old token is valid until it expires.
    }
  }

  async #login(endsAt: string, encrypted: string): Promise<BackendLogin | undefined> {
    const text = await this.#cipher.decrypt(encrypted, endsAt)
    return text === undefined ? undefined : (JSON.parse(text) as BackendLogin) // Written by a node.
  }

  async #encryptedCookie(
    app: AppControl,
    request: IncomingMessage,
    login: BackendLogin,
    endsAt: string,
  ): Promise<string> {
    const [user, password, grant] = login
    const encrypt = async (content: BackendLogin) =>
      `${ENCRYPTED}.${endsAt}.${await this.#cipher.encrypt(JSON.stringify(content), endsAt)}`
    let value = await encrypt(login)
    // Without the refresh token the session ends earlier, but the cookie may fit.
    if (value.length > COOKIE_LENGTH_MAX && grant?.renewal !== undefined)
      value = await encrypt([user, password, { ...grant, renewal: undefined }])
    if (value.length > COOKIE_LENGTH_MAX) throw badRequest('the token is too large for a session cookie')
    return this.#cookie(app, request, value, endsAt)
  }

  async #isSigned(user: UserRecord, endsAt: string, signature: string): Promise<boolean> {
    const given = Buffer.from(signature)
    for (const passwordHash of validPasswordHashes(user, Date.now())) {
      const expected = Buffer.from(await this.#sign({ name: user.name, passwordHash }, endsAt))
      if (given.length === expected.length && timingSafeEqual(given, expected)) return true
    }
    return false
  }

  async #sign({ name, passwordHash }: Signed, endsAt: string): Promise<string> {
    const hmac = createHmac('sha256', await this.#cipher.key())
    return hmac.update(JSON.stringify([name, endsAt, passwordHash])).digest('base64url')
  }

  #endsAt(): string {
    return String(Date.now() + this.#options.sessionMs)
  }

  #cookie(app: AppControl, request: IncomingMessage, value: string, endsAt: string): string {
    const path = `${this.#options.pathPrefix}/`
    const seconds = Math.max(0, Math.round((Number(endsAt) - Date.now()) / 1000))
    return `${cookieName(app)}=${value}; Path=${path}; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secureAttribute(request)}`
  }
}

/** Returns the Secure attribute if the request came over TLS. */
export function secureAttribute({ socket }: IncomingMessage): string {
  return (socket as Partial<TLSSocket>).encrypted === true ? '; Secure' : ''
}

/** Prevents cross-site request forgery: another site can make the browser send the cookie, but not this header. */
export function requireConsoleHeader({ method = '', headers }: IncomingMessage): void {
  if (READING.has(method) || headers[CONSOLE_HEADER] !== undefined) return
  throw new HttpError(403, {
    error: 'forbidden',
    reason: `a request with a session cookie requires the header ${CONSOLE_HEADER}`,
  })
}

/** Cookies are not separated by port, so the name identifies the cluster by its oldest member. */
export function cookieName(app: AppControl): string {
  const oldest = [...app.metadata.allMembers()][0]?.id ?? ''
  return `warren-${createHash('sha256').update(oldest).digest('hex').slice(0, 12)}`
}

export function cookieOf({ headers }: IncomingMessage, name: string): string | undefined {
  const pairs = (headers.cookie ?? '').split(';').map((pair) => pair.trim())
  return pairs.find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1)
}

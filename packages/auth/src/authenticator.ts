/**
 * Authenticates users against the internal database. Some clients open a connection per message, so verified passwords
 * are cached. Each entry records the stored hash that it matched, and counts only while that hash is valid. So
 * the cache never accepts a replaced or expired password, or that of a deleted or recreated user.
 */
import { type Clock, fail, ok, type Result, type UserName } from '@warren/kernel'
import { type Metadata, type UserRecord, validPasswordHashes } from '@warren/model'
import { LRUCache } from 'lru-cache'
import type { Credentials } from './credentials.ts'
import { LoginPassword, type PasswordHash } from './login-password.ts'
import type { Principal } from './principal.ts'

const VERIFIED_MAX = 1_000

export type LoginError =
  | { readonly kind: 'unknownUser'; readonly user: string }
  | { readonly kind: 'wrongPassword'; readonly user: string }
  /** RabbitMQ's internal database never accepts an empty password. */
  | { readonly kind: 'emptyPassword'; readonly user: string }
  | { readonly kind: 'loopbackOnly'; readonly user: string; readonly allowsPrivateAddresses?: true }
  /** Refused by the chain of authentication backends. */
  | { readonly kind: 'refusedOutside'; readonly user: string; readonly reason: string }

export class Authenticator {
  readonly #hash: PasswordHash
  readonly #clock: Pick<Clock, 'wallMs'>
  readonly #loopbackUsers: ReadonlySet<string>
  readonly #privateAddressUsers: ReadonlySet<string>
  /** Maps a user and a password to the stored hash that they matched. */
  readonly #verified = new LRUCache<string, string>({ max: VERIFIED_MAX })

  constructor(options: {
    readonly hash: PasswordHash
    readonly clock: Pick<Clock, 'wallMs'>
    readonly loopbackUsers: readonly string[]
    /** Those of `loopbackUsers` who may also connect from a private address. */
    readonly privateAddressUsers?: readonly string[]
  }) {
    this.#hash = options.hash
    this.#clock = options.clock
    this.#loopbackUsers = new Set(options.loopbackUsers)
    this.#privateAddressUsers = new Set(options.privateAddressUsers)
  }

  /** `peerHost` is the client's address as text. */
  login(metadata: Metadata, credentials: Credentials, peerHost: string): Result<Principal, LoginError> {
    const { user, password } = credentials
    const record = metadata.user(user as UserName) // Only used for a lookup.
    if (record === undefined) return fail({ kind: 'unknownUser', user })
    if (password === '') return fail({ kind: 'emptyPassword', user })
    const hash = this.#matchingHash(record, password)
    if (hash === undefined) return fail({ kind: 'wrongPassword', user })
    if (this.isRefusedByAddress(user, peerHost)) return fail(this.addressError(user))
    return ok({ name: record.name, tags: record.tags, password: new LoginPassword(this.#hash, password, hash) })
  }

  /** As `login`, for a user who has already been authenticated by other means. */
  admit(metadata: Metadata, user: string, peerHost: string): Result<UserRecord, LoginError> {
    const record = metadata.user(user as UserName) // Only used for a lookup.
    if (record === undefined) return fail({ kind: 'unknownUser', user })
    if (this.isRefusedByAddress(user, peerHost)) return fail(this.addressError(user))
    return ok(record)
  }

  /** Whether the user may connect only from certain addresses, and `peerHost` is not one of them. */
  isRefusedByAddress(user: string, peerHost: string): boolean {
    if (!this.#loopbackUsers.has(user) || isLoopback(peerHost)) return false
    return !this.#privateAddressUsers.has(user) || !isPrivate(peerHost)
  }

  /** The refusal of a loopback user who connects from elsewhere. */
  addressError(user: string): LoginError {
    return { kind: 'loopbackOnly', user, ...(this.#privateAddressUsers.has(user) && { allowsPrivateAddresses: true }) }
  }

  /** Turns the successful login of a loopback user into a refusal if it came through a proxy. */
  refuseIfProxied<User extends { readonly name: string }>(
    login: Result<User, LoginError>,
    isProxied: boolean,
  ): Result<User, LoginError> {
    if (!isProxied || !login.ok || !this.#loopbackUsers.has(login.value.name)) return login
    return fail(this.addressError(login.value.name))
  }

  #matchingHash(record: UserRecord, password: string): string | undefined {
    const hashes = validPasswordHashes(record, this.#clock.wallMs())
    const key = `${record.name.length}:${record.name}${password}`
    const cached = this.#verified.get(key)
    if (cached !== undefined && hashes.includes(cached)) return cached
    const matching = hashes.find((hash) => this.#hash.verify(hash, password))
    if (matching !== undefined) this.#verified.set(key, matching)
    return matching
  }
}

/** The real reason, for the log only. The client learns only that it was refused. */
export function loginErrorText(mechanism: string, error: LoginError): string {
  if (error.kind === 'loopbackOnly') {
    const alternative = error.allowsPrivateAddresses === true ? ' or from a private address' : ''
    return `${mechanism} login refused: user '${error.user}' can only connect via localhost${alternative}`
  }
  if (error.kind === 'refusedOutside') return `${mechanism} login refused: user '${error.user}' - ${error.reason}`
  return `${mechanism} login refused: user '${error.user}' - invalid credentials`
}

/** 127.0.0.0/8, also when mapped into IPv6, and ::1. As in RabbitMQ, the clients of a Unix domain socket count too. */
function isLoopback(host: string): boolean {
  return host === '::1' || host.startsWith('unix:/') || /^(::ffff:)?127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host)
}

/** RFC 1918, the shared space of RFC 6598 that many pod networks use, unique local addresses, and link-local ones. */
function isPrivate(host: string): boolean {
  const ipv4 = /^(?:::ffff:)?(\d{1,3})\.(\d{1,3})\.\d{1,3}\.\d{1,3}$/.exec(host)
  if (ipv4 === null) return /^(?:f[cd][0-9a-f]{2}|fe[89ab][0-9a-f]):/i.test(host)

  const [first, second] = [Number(ipv4[1]), Number(ipv4[2])]
  if (first === 172) return second >= 16 && second <= 31
  if (first === 100) return second >= 64 && second <= 127
  return first === 10 || (first === 192 && second === 168) || (first === 169 && second === 254)
}

/** Authenticates the caller, and checks user tags and permissions as RabbitMQ's management plugin does. */
import type { IncomingMessage } from 'node:http'
import { type BackendPermissions, isProxied, mayEnter, type Principal } from '@warren/auth'
import type { VhostName } from '@warren/kernel'
import type { Problem } from '@warren/model'
import type { AppControl } from '@warren/operations'
import { clientAddress } from '../http/client-address.ts'
import { HttpError, notAuthorised } from '../http/http-error.ts'

export interface Caller {
  readonly user: Principal
  readonly peerHost: string
}

/** The user tag that a route requires. */
export type UserTag = 'management' | 'monitoring' | 'policymaker' | 'administrator'

const CHALLENGE = { 'www-authenticate': 'Basic realm="RabbitMQ Management"' }
const REFUSED_TEXTS: { readonly [need in UserTag]: string } = {
  management: 'Not management user',
  monitoring: 'Not monitor user',
  policymaker: 'User not authorised to access object',
  administrator: 'Not administrator user',
}
/** The user tags that satisfy each requirement. */
const TAGS: { readonly [need in UserTag]: readonly string[] } = {
  management: ['management', 'policymaker', 'monitoring', 'administrator'],
  monitoring: ['monitoring', 'administrator'],
  policymaker: ['policymaker', 'administrator'],
  administrator: ['administrator'],
}

/** Throws HttpError if authentication fails. */
export async function authenticate(
  app: AppControl,
  request: IncomingMessage,
  credentials = credentialsOf(request),
): Promise<Caller> {
  if (credentials === undefined) throw new HttpError(401, undefined, CHALLENGE)
  const peerHost = clientAddress(request)
  const login = await app.login(credentials, peerHost, { isProxied: isProxied(request.headers) })
  if (login.ok) {
    const user = login.value
    if (user.permissions !== undefined) await lookUpVhosts(app, user, user.permissions)
    return { user, peerHost }
  }
  if (login.error.kind === 'loopbackOnly')
    throw notAuthorised('User can only log in via localhost').explained({
      text: login.error.allowsPrivateAddresses
        ? 'This user can only sign in from a private address, and not through a proxy.'
        : 'This user can only sign in from localhost.',
    })
  throw new HttpError(401, { error: 'not_authorized', reason: 'Login failed' }, CHALLENGE).explained({
    text: 'Incorrect username or password.',
  })
}

/** An authentication backend refuses a vhost that it has not looked up, so all vhosts are looked up in advance. */
async function lookUpVhosts(app: AppControl, user: Principal, permissions: BackendPermissions): Promise<void> {
  for (const { name } of app.metadata.vhosts()) mayEnter(app.metadata, user, name)
  await new Promise<void>((settled) => permissions.settle(settled))
}

export function hasBearerToken({ headers }: IncomingMessage): boolean {
  return /^bearer /i.test(headers.authorization ?? '')
}

function credentialsOf(request: IncomingMessage): { user: string; password: string } | undefined {
  const header = request.headers.authorization
  if (header === undefined) return undefined
  // The username is part of the token (RabbitMQ).
  const token = /^bearer +(\S+) *$/i.exec(header)?.[1]
  if (token !== undefined) return { user: '', password: token }
  const encoded = /^basic +([A-Za-z0-9+/=_-]+) *$/i.exec(header)?.[1]
  if (encoded === undefined) throw new HttpError(400)
  return splitCredentials(encoded)
}

/** `user:password` in base64; the password may hold colons. */
export function splitCredentials(encoded: string): { user: string; password: string } {
  const text = Buffer.from(encoded, 'base64').toString()
  const colon = text.indexOf(':')
  if (colon < 0) throw new HttpError(400)
  return { user: text.slice(0, colon), password: text.slice(colon + 1) }
}

export function hasTag({ user }: Caller, need: UserTag): boolean {
  return user.tags.some((tag) => TAGS[need].includes(tag))
}

export function requireTag(caller: Caller, need: UserTag): void {
  if (!hasTag(caller, 'management')) throw tagMissing('management')
  if (!hasTag(caller, need)) throw tagMissing(need)
}

function tagMissing(need: UserTag): HttpError {
  const tags = TAGS[need].map((tag) => `“${tag}”`)
  const named = tags.length === 1 ? tags[0] : `${tags.slice(0, -1).join(', ')} or ${tags.at(-1)}`
  return notAuthorised(REFUSED_TEXTS[need]).explained({ text: `The ${named} tag is required.` })
}

/** An administrator sees every vhost. Other users see those in which they have permissions. */
export function maySee(app: AppControl, caller: Caller, vhost: VhostName): boolean {
  return hasTag(caller, 'administrator') || mayEnter(app.metadata, caller.user, vhost)
}

export function requireVhost(app: AppControl, caller: Caller, vhost: VhostName): void {
  if (!maySee(app, caller, vhost))
    throw notAuthorised('User not authorised to access virtual host').explained(noPermissionsIn(vhost))
}

export function noPermissionsIn(vhost: string): Problem {
  return { field: 'vhost', text: `You have no permissions in the virtual host '${vhost}'.` }
}

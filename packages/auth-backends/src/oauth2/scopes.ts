/**
 * Translates the scopes of a token into tags and permissions as RabbitMQ does: `read:vhost/name`,
 * `write:vhost/exchange/routing-key`, `tag:monitoring`. Pure.
 */
import type { ResourceServer } from '@warren/config'
import { type Claims, parseWildcard, type Wildcard } from './wildcard.ts'

const PERMISSIONS = ['configure', 'write', 'read']
const TAGS = ['administrator', 'monitoring', 'policymaker', 'management']

export interface Grant {
  readonly permission: string
  readonly vhost: Wildcard
  readonly name: Wildcard
  /** Undefined for a scope with two parts, which allows no routing key of a topic exchange. */
  readonly routingKey: Wildcard | undefined
}

export interface Granted {
  readonly tags: readonly string[]
  readonly grants: readonly Grant[]
}

export type ScopeRules = Pick<ResourceServer, 'id' | 'type' | 'scopePrefix' | 'scopesKeys' | 'scopeAliases'>

/** RabbitMQ's limit. */
export const SCOPES_MAX = 2_048
const PERMISSION_SCOPE = /^(configure|write|read):([^/]*)\/([^/]*)(?:\/([^/]*))?$/
/** Where Keycloak puts the scopes of a requesting party token. */
const REQUESTING_PARTY_KEY = 'authorization.permissions.scopes'
const TAG = 'tag:'

/** Returns undefined if the token has more than SCOPES_MAX scopes. */
export function grantedBy(claims: Claims, rules: ScopeRules): Granted | undefined {
  const named = ['scope', REQUESTING_PARTY_KEY, ...rules.scopesKeys]
    // The name of a claim may contain dots itself: Auth0 uses URLs.
    .flatMap((key) => valuesAt(claims, Object.hasOwn(claims, key) ? [key] : key.split('.')))
    .flatMap((value) => scopesIn(value, rules.id))
  const aliased = named.flatMap((scope) => rules.scopeAliases.get(scope) ?? [])
  const all = new Set([...named, ...aliased, ...richAuthorizationScopes(claims, rules)])
  if (all.size > SCOPES_MAX) return undefined
  const { scopePrefix: prefix } = rules
  const own = [...all].filter((scope) => scope.startsWith(prefix)).map((scope) => scope.slice(prefix.length))
  return {
    tags: own.filter((scope) => scope.startsWith(TAG)).map((scope) => scope.slice(TAG.length)),
    grants: own.flatMap((scope) => grantOf(scope, claims) ?? []),
  }
}

/** Follows a path of claim names. A list on the way is searched element by element. */
function valuesAt(value: unknown, path: readonly string[]): readonly unknown[] {
  const [name, ...rest] = path
  if (name === undefined) return [value]
  if (Array.isArray(value)) return value.flatMap((member) => valuesAt(member, path))
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name)) return []
  return valuesAt((value as Claims)[name], rest)
}

/** Accepts a space-separated string, a list, or an object that lists unprefixed scopes by resource server. */
function scopesIn(value: unknown, resourceServerId: string): readonly string[] {
  if (typeof value === 'string') return value.split(/\s+/).filter((scope) => scope !== '')
  if (Array.isArray(value)) return value.filter((scope) => typeof scope === 'string')
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, resourceServerId)) return []
  const own = (value as Claims)[resourceServerId]
  if (typeof own !== 'string' && !Array.isArray(own)) return []
  return scopesIn(own, resourceServerId).map((scope) => `${resourceServerId}.${scope}`)
}

/** A malformed scope grants nothing and does not affect the other scopes. */
function grantOf(scope: string, claims: Claims): Grant | undefined {
  const [, permission, vhostPattern = '', namePattern = '', keyPattern] = PERMISSION_SCOPE.exec(scope) ?? []
  const vhost = parseWildcard(vhostPattern, claims)
  const name = parseWildcard(namePattern, claims)
  if (permission === undefined || vhost === undefined || name === undefined) return undefined
  const routingKey = keyPattern === undefined ? undefined : parseWildcard(keyPattern, claims)
  return { permission, vhost, name, routingKey }
}

/** Translates the `authorization_details` claim (Rich Authorization Requests, RFC 9396) into scopes. */
function richAuthorizationScopes(claims: Claims, { id, type }: Pick<ResourceServer, 'id' | 'type'>): readonly string[] {
  const details = claims['authorization_details']
  if (type === undefined || !Array.isArray(details)) return []
  return details.flatMap((detail: Claims | null) => {
    if (detail?.['type'] !== type) return []
    const paths = stringsOf(detail['locations']).flatMap((location) => pathOf(location, id) ?? [])
    const actions = paths.length === 0 ? [] : stringsOf(detail['actions'])
    return [
      ...TAGS.filter((tag) => actions.includes(tag)).map((tag) => `${id}.tag:${tag}`),
      ...PERMISSIONS.filter((permission) => actions.includes(permission)).flatMap((permission) =>
        paths.map((path) => `${id}.${permission}:${path}`),
      ),
    ]
  })
}

/** Turns `cluster:finance/vhost:prod/queue:orders` into `prod/orders/*`; undefined if it names another cluster. */
function pathOf(location: string, resourceServerId: string): string | undefined {
  const fields = new Map(
    location
      .split('/')
      .map((field) => field.split(/:(.*)/s))
      .map(([key, value]) => [key, value]),
  )
  const [cluster, queue, exchange] = [fields.get('cluster'), fields.get('queue'), fields.get('exchange')]
  if (cluster === undefined || parseWildcard(cluster, {})?.(resourceServerId, '') !== true) return undefined
  if (queue !== undefined && exchange !== undefined && queue !== exchange) return undefined
  return `${fields.get('vhost') ?? '*'}/${queue ?? exchange ?? '*'}/${fields.get('routing-key') ?? '*'}`
}

function stringsOf(value: unknown): readonly string[] {
  return [value].flat().filter((each) => typeof each === 'string')
}

/** The authentication backends: RabbitMQ's keys `auth_backends.*`, `http_dispatch.auth_backends.*` and `auth_cache.*`. */

import { duration } from '../values/amount.ts'
import { family, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, wholeNumber } from '../values/setting-type.ts'

const KINDS = {
  internal: 'internal',
  rabbit_auth_backend_internal: 'internal',
  http: 'http',
  rabbit_auth_backend_http: 'http',
  ldap: 'ldap',
  rabbit_auth_backend_ldap: 'ldap',
  oauth2: 'oauth2',
  oauth: 'oauth2',
  uaa: 'oauth2',
  rabbit_auth_backend_oauth2: 'oauth2',
  rabbit_auth_backend_uaa: 'oauth2',
  cache: 'cache',
  rabbit_auth_backend_cache: 'cache',
} as const
const YEAR_MS = 31_536_000_000
const MEMBER = /^(\d{1,4})(?:\.(authn|authz))?$/

export type BackendKind = 'internal' | 'http' | 'ldap' | 'oauth2'

export interface NamedBackend {
  readonly kind: BackendKind
  /** Whether the `cache` backend is in front of it. */
  readonly isCached: boolean
}

/** As in `BackendStep`. */
export interface BackendConfig {
  readonly authn: NamedBackend
  readonly authz: readonly NamedBackend[]
}

const flag = (key: string, text: string) => single({ key, type: BOOLEAN, default: false, text })

export const BACKEND_SETTINGS = {
  // Restrictions on logins and on the HTTP API that do not belong to one authentication backend.
  refusesHttpPasswords: flag(
    'management.disable_basic_auth',
    'Whether the HTTP API and the console accept only OAuth 2 tokens, and no username and password.',
  ),
  refusesOperatorPolicyChanges: flag(
    'management.restrictions.operator_policy_changes.disabled',
    'Whether the HTTP API refuses to set and delete operator policies. `ctl` and definitions imports still can.',
  ),
  refusesReplicaChanges: flag(
    'management.restrictions.quorum_queue_replica_operations.disabled',
    'Whether the HTTP API refuses to add and remove replicas of quorum queues. `ctl` still can.',
  ),
  apiReferenceRequiresLogin: flag(
    'management.require_auth_for_api_reference',
    'Whether `/api/index.html` and `/api/openapi.json` require a user who may use the HTTP API.',
  ),
  metricsRequireLogin: flag(
    'prometheus.authentication.enabled',
    'Whether the Prometheus endpoint requires the credentials of a user with the `monitoring` or `administrator` tag.',
  ),
  initialFrameMax: single({
    key: 'initial_frame_max',
    type: wholeNumber(4_096, 1_048_576, 32_768),
    default: 8_192,
    unit: 'bytes',
    text: 'The largest frame that a client may send before it has logged in. Raise it for large OAuth 2 tokens.',
  }),

  backends: family({
    key: 'auth_backends',
    memberName: 'number',
    type: oneOf(KINDS, 'internal'),
    defaultText: 'internal',
    text: 'The authentication backends, tried in this order: `auth_backends.1 = internal`, `auth_backends.2 = ldap`. With `auth_backends.1.authn = ldap` and `auth_backends.1.authz = internal` one backend authenticates and the other authorizes.',
  }),
  apiBackends: family({
    key: 'http_dispatch.auth_backends',
    memberName: 'number',
    type: oneOf(KINDS, 'ldap'),
    defaultText: '`auth_backends`',
    text: 'The authentication backends of the HTTP API, the console and the Prometheus endpoint, in the form of `auth_backends`.',
  }),
  cachedBackend: family({
    key: 'auth_cache.cached_backend',
    memberName: 'authn or authz',
    acceptsBareKey: true,
    type: oneOf(KINDS, 'http'),
    defaultText: 'none; the `cache` backend needs one',
    text: 'The backend whose results the `cache` backend stores: `auth_cache.cached_backend = http`.',
  }),
  cacheMs: single({
    key: 'auth_cache.cache_ttl',
    type: duration('ms', 0, YEAR_MS, 15_000),
    default: 15_000,
    text: 'How long a result is cached. The cache holds at most 10,000 logins.',
  }),
  cachesRefusals: single({
    key: 'auth_cache.cache_refusals',
    type: BOOLEAN,
    default: false,
    text: 'Whether refused logins are cached too.',
  }),
}

export function uses(backends: readonly BackendConfig[] | undefined, kind: BackendKind): boolean {
  return backends?.some(({ authn, authz }) => [authn, ...authz].some((one) => one.kind === kind)) === true
}

/** Each list is undefined if it has only the internal backend. */
export interface BackendLists {
  /** For the messaging protocols, also over WebSocket, and for ctl. */
  readonly backends: readonly BackendConfig[] | undefined
  /** For the HTTP API, the console and the metrics. It is the same object as `backends` unless it is configured. */
  readonly apiBackends: readonly BackendConfig[] | undefined
}

type BackendValues = Pick<ValuesOf<typeof BACKEND_SETTINGS>, 'backends' | 'apiBackends' | 'cachedBackend'>

export function usesAnywhere({ backends, apiBackends }: BackendLists, kind: BackendKind): boolean {
  return uses(backends, kind) || uses(apiBackends, kind)
}

export function backendListsOf(values: BackendValues, problems: string[]): BackendLists {
  const backends = backendsOf('backends', values, problems)
  const hasOwn = (values.apiBackends?.size ?? 0) > 0
  return { backends, apiBackends: hasOwn ? backendsOf('apiBackends', values, problems) : backends }
}

function backendsOf(
  list: keyof BackendLists,
  values: BackendValues,
  problems: string[],
): readonly BackendConfig[] | undefined {
  const { [list]: backends, cachedBackend } = values
  const { key } = BACKEND_SETTINGS[list]
  if (backends === undefined || backends.size === 0) return undefined
  const cached = (role: 'authn' | 'authz'): NamedBackend => {
    const kind = cachedBackend?.get(role) ?? cachedBackend?.get('')
    if (kind !== undefined && kind !== 'cache') return { kind, isCached: true }
    problems.push(`${key}: cache needs auth_cache.cached_backend${kind === 'cache' ? ', which cannot be cache' : ''}`)
    return { kind: 'internal', isCached: false }
  }
  const named = (kind: BackendKind | 'cache', role: 'authn' | 'authz'): NamedBackend =>
    kind === 'cache' ? cached(role) : { kind, isCached: false }
  const steps = new Map<number, { both?: NamedBackend; authn?: NamedBackend; authz?: NamedBackend }>()
  for (const [member, kind] of backends) {
    const [, number, role] = MEMBER.exec(member) ?? []
    if (number === undefined) {
      problems.push(`${key}.${member}: expected ${key}.1, ${key}.1.authn or ${key}.1.authz`)
      continue
    }
    const step = steps.get(Number(number)) ?? {}
    step[role === 'authn' || role === 'authz' ? role : 'both'] = named(kind, role === 'authz' ? 'authz' : 'authn')
    if (role === undefined && kind === 'cache' && cachedBackend?.has('authz') === true) step.authz ??= cached('authz')
    steps.set(Number(number), step)
  }
  const chain = [...steps]
    .sort(([a], [b]) => a - b)
    .map(([number, { both, authn = both, authz }]) => {
      if (authn === undefined) problems.push(`${key}.${number}.authz needs ${key}.${number}.authn`)
      // A backend that does both needs no second login, for which it would lack the password or token.
      const isSame = authz === undefined || authz.kind === authn?.kind
      return { authn: authn ?? { kind: 'internal', isCached: false }, authz: isSame ? [] : [authz] } as const
    })
  const isPlain = chain.every(({ authn, authz }) => authn.kind === 'internal' && authz.length === 0)
  return isPlain ? undefined : Object.freeze(chain)
}

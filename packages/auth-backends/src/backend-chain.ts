/** Opens the authentication backends that the configuration names, in their order. */

import { createHmac, randomBytes } from 'node:crypto'
import type { Attempt, AuthBackend, BackendAnswer, BackendStep } from '@warren/auth'
import { type BackendKind, type Config, loginFailoverMs, type NamedBackend } from '@warren/config'
import { assertNever } from '@warren/kernel'
import { LRUCache } from 'lru-cache'
import type { BackendDependencies } from './contract/backend-dependencies.ts'
import { HttpBackend } from './http-backend.ts'
import { LdapBackend } from './ldap/ldap-backend.ts'
import { Oauth2Backend } from './oauth2/oauth2-backend.ts'

/** These two intervals and the LDAP result cache add up to one minute: the longest that a revoked permission lasts. */
const HOLDS_MS = 40_000
const ROUTE_REFRESH_MS = 10_000

interface BackendChain {
  /** Each list is undefined if it has only the internal backend. The two share their backends' connections. */
  readonly steps: readonly BackendStep[] | undefined
  readonly apiSteps: readonly BackendStep[] | undefined
  close(): void
}

type OpenBackend = AuthBackend & { close(): void }

/** Returns undefined if only the internal backend is used. Throws an error for the operator when a file cannot be used. */
export function openBackends(config: Config, given: Omit<BackendDependencies, 'holdsMs'>): BackendChain | undefined {
  if (config.backends === undefined && config.apiBackends === undefined) return undefined
  const dependencies = { ...given, holdsMs: HOLDS_MS }
  const opened = new Map<BackendKind, OpenBackend>()
  const of = ({ kind, isCached }: NamedBackend): AuthBackend | 'internal' => {
    if (kind === 'internal') return 'internal'
    const backend = opened.get(kind) ?? open(kind, config, dependencies)
    opened.set(kind, backend)
    const { cacheMs: ttlMs, cachesRefusals } = config
    // A token is verified locally, and a cached login would outlive it.
    return isCached && kind !== 'oauth2' && ttlMs > 0 ? new CachedBackend(backend, { ttlMs, cachesRefusals }) : backend
  }
  const stepsOf = (list: Config['backends']): BackendChain['steps'] =>
    list?.map(({ authn, authz }) => ({ authn: of(authn), authz: authz.map(of) }))
  const steps = stepsOf(config.backends)
  const apiSteps = config.apiBackends === config.backends ? steps : stepsOf(config.apiBackends)
  // A route caches the permission to publish. Dropping the routes makes publishers check it again.
  const timer = setInterval(given.changed, ROUTE_REFRESH_MS).unref()
  return {
    steps,
    apiSteps,
    close() {
      clearInterval(timer)
      for (const backend of opened.values()) backend.close()
    },
  }
}

function open(kind: Exclude<BackendKind, 'internal'>, config: Config, dependencies: BackendDependencies): OpenBackend {
  switch (kind) {
    case 'http':
      return new HttpBackend(config.httpBackend, dependencies)
    case 'oauth2':
      return new Oauth2Backend(config.oauth2, dependencies)
    case 'ldap':
      return new LdapBackend(config.ldap, loginFailoverMs(config), dependencies)
    default:
      return assertNever(kind)
  }
}

const LOGINS_MAX = 10_000
const SECRET_BYTES = 32

/** Caches a backend's login results, and with them the permissions checked so far. Passwords are stored only as hashes. */
class CachedBackend implements AuthBackend {
  readonly #backend: AuthBackend
  readonly #cachesRefusals: boolean
  readonly #secret = randomBytes(SECRET_BYTES)
  readonly #answers: LRUCache<string, BackendAnswer>

  constructor(backend: AuthBackend, { ttlMs, cachesRefusals }: { ttlMs: number; cachesRefusals: boolean }) {
    this.#backend = backend
    this.#cachesRefusals = cachesRefusals
    this.#answers = new LRUCache({ max: LOGINS_MAX, ttl: ttlMs })
  }

  logIn(attempt: Attempt, done: (answer: BackendAnswer) => void): void {
    const { user, password, peerHost, mqtt } = attempt
    const key = createHmac('sha256', this.#secret)
      .update(JSON.stringify([user, password ?? null, peerHost, mqtt]))
      .digest('base64')
    const known = this.#answers.get(key)
    if (known !== undefined) {
      done(known)
      return
    }
    this.#backend.logIn(attempt, (answer) => {
      if (answer.kind === 'accepted' || this.#cachesRefusals) this.#answers.set(key, answer)
      done(answer)
    })
  }
}

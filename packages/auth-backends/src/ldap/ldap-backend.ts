/** Authenticates and authorizes users against an LDAP server, like RabbitMQ's rabbitmq_auth_backend_ldap. */
import { type Attempt, type AuthBackend, type BackendAnswer, CachedPermissions, type Question } from '@warren/auth'
import type { ErlangTerm, LdapBind, LdapConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { InvalidCredentialsError, InvalidDNSyntaxError } from 'ldapts'
import { LRUCache } from 'lru-cache'
import type { BackendDependencies } from '../contract/backend-dependencies.ts'
import { LdapAccount } from './ldap-account.ts'
import type { LdapConnection, Login } from './ldap-connection.ts'
import { LdapServers } from './ldap-servers.ts'
import { fill, fillEntry, userVariables, type Variables } from './pattern.ts'
import { tupleOf } from './query.ts'

/** Query results are shared between the logins of a user for this long: every HTTP API request is a login. */
const RESULT_MS = 10_000
const RESULTS_MAX = 50_000

interface User {
  readonly name: string
  readonly dn: string
  /** Undefined if the user was authenticated by a certificate or another backend. */
  readonly login: Login | undefined
}

/** `name` identifies the query among the configured ones. */
type Allows = (name: string, query: ErlangTerm, variables: Variables) => Promise<boolean>

export class LdapBackend implements AuthBackend {
  readonly #config: LdapConfig
  readonly #dependencies: BackendDependencies
  readonly #servers: LdapServers
  readonly #results = new LRUCache<string, { readonly isAllowed: boolean; readonly atMs: number }>({ max: RESULTS_MAX })

  constructor(config: LdapConfig, failoverMs: number, dependencies: BackendDependencies) {
    this.#config = config
    this.#dependencies = dependencies
    this.#servers = new LdapServers(config, failoverMs, dependencies)
  }

  logIn({ user, password }: Attempt, done: (answer: BackendAnswer) => void): void {
    // A server may accept an empty name or password as an anonymous bind (RFC 4513 §5.1).
    if (password === '' || user === '') {
      done({ kind: 'refused', reason: 'unauthenticated bind not allowed' })
      return
    }
    this.#logIn(user, password).then(done, (error: unknown) => {
      if (error instanceof InvalidCredentialsError || error instanceof InvalidDNSyntaxError) {
        done({ kind: 'refused', reason: 'denied by the LDAP server' })
        return
      }
      this.#logFailure(error)
      done({ kind: 'refused', reason: 'the LDAP request failed' })
    })
  }

  close(): void {
    this.#servers.close()
  }

  async #logIn(name: string, password: string | undefined): Promise<BackendAnswer> {
    const user = password === undefined ? await this.#lookUp(name) : await this.#authenticate(name, password)
    if (user === undefined) return { kind: 'refused', reason: 'no such user on the LDAP server' }
    const allows = await this.#queriesOf(user)
    const tagQueries: readonly ErlangTerm[] = Array.isArray(this.#config.queries.tags) ? this.#config.queries.tags : []
    const tags = await Promise.all(
      tagQueries.map(async (each, at) => {
        const [tag, query] = tupleOf(each)
        return query !== undefined && (await allows(`tag ${at}`, query, {})) ? [String(tag)] : []
      }),
    )
    return { kind: 'accepted', name, tags: tags.flat(), permissions: this.#permissions(allows) }
  }

  /** The password is checked by the server at every login; it is never cached here. */
  async #authenticate(name: string, password: string): Promise<User | undefined> {
    const { lookup, userPattern, bindPattern } = this.#config
    if (lookup !== undefined && lookup.bind !== 'as_user') {
      const dn = await this.#servers.run(loginOf(lookup.bind), (connection) => this.#dnOf(connection, name))
      if (dn === undefined) return undefined
      const login = { dn, password }
      return this.#servers.run(login, async () => ({ name, dn, login }))
    }
    const variables = userVariables(name)
    const bindDn = bindPattern === undefined ? fillEntry(userPattern, variables) : fill(bindPattern, variables)
    const login = { dn: bindDn, password }
    const dn = await this.#servers.run(login, (connection) => this.#dnOf(connection, name))
    return dn === undefined ? undefined : { name, dn, login }
  }

  async #lookUp(name: string): Promise<User | undefined> {
    const { lookup, otherBind } = this.#config
    const bind = lookup === undefined || lookup.bind === 'as_user' ? otherBind : lookup.bind
    return this.#servers.run(loginOf(bind), async (connection) => {
      const dn = await this.#dnOf(connection, name)
      if (dn === undefined || (lookup === undefined && (await connection.has(dn)) !== true)) return undefined
      return { name, dn, login: undefined }
    })
  }

  /** Returns undefined unless the lookup finds exactly one entry. */
  async #dnOf(connection: LdapConnection, name: string): Promise<string | undefined> {
    const { lookup, userPattern } = this.#config
    if (lookup === undefined) return fillEntry(userPattern, userVariables(name))
    const entries = await connection.find(lookup.base, 'sub', lookup.attribute, fill(userPattern, userVariables(name)))
    return entries?.length === 1 ? entries[0] : undefined
  }

  async #queriesOf({ name, dn, login: own }: User): Promise<Allows> {
    const { otherBind, groupBase } = this.#config
    const { clock } = this.#dependencies
    const isOwnLogin = otherBind === 'as_user' && own !== undefined
    const login = isOwnLogin ? own : loginOf(otherBind)
    const account = new LdapAccount({ servers: this.#servers, dn, login, isOwnLogin, groupBase })
    if (!isOwnLogin) await account.watchEntry()
    return async (queryName, query, variables) => {
      if (otherBind === 'as_user' && own === undefined && tupleOf(query)[0] !== 'constant') {
        throw new Error('auth_ldap.other_bind is as_user, but the user logged in without a password')
      }
      const key = JSON.stringify([name, dn, queryName, variables])
      const atMs = clock.nowMs()
      const cached = this.#results.get(key)
      if (cached !== undefined && atMs < cached.atMs + RESULT_MS) return cached.isAllowed && !account.isRevoked
      const isAllowed = await account.allows(query, { ...userVariables(name), user_dn: dn, ...variables })
      // The refusal of an old password must not reach a login with the new one.
      if (!account.isRevoked) this.#results.set(key, { isAllowed, atMs })
      return isAllowed
    }
  }

  #permissions(allows: Allows): CachedPermissions {
    return new CachedPermissions({
      ...this.#dependencies,
      ask: (question, answer) => {
        allows(question.kind, this.#config.queries[question.kind], variablesOf(question)).then(
          answer,
          (error: unknown) => {
            this.#logFailure(error)
            answer(undefined)
          },
        )
      },
    })
  }

  #logFailure(error: unknown): void {
    this.#dependencies.log.error('LDAP request failed', {
      servers: this.#config.urls.join(', '),
      reason: errorMessage(error),
    })
  }
}

function loginOf(bind: LdapBind): Login | undefined {
  return typeof bind === 'string' ? undefined : bind
}

/** The variables have RabbitMQ's names. */
function variablesOf(question: Question): Variables {
  if (question.kind === 'vhost') return { vhost: question.vhost }
  const { vhost, resource, name, permission } = question
  const all = { vhost, resource, name, permission }
  return question.kind === 'topic' ? { ...all, routing_key: question.routingKey } : all
}

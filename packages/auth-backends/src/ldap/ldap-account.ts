/**
 * Evaluates the queries of one logged-in LDAP user. Queries that arrive together share one connection and one bind,
 * and each batch first checks that the account still exists.
 */

import type { ErlangTerm } from '@warren/config'
import { InvalidCredentialsError } from 'ldapts'
import type { LdapConnection, Login } from './ldap-connection.ts'
import type { LdapServers } from './ldap-servers.ts'
import type { Variables } from './pattern.ts'
import { evaluate } from './query.ts'

/** Searches in flight on one connection. OpenLDAP closes an anonymous connection that has more than 100. */
const PARALLEL_QUERIES = 32

interface AccountOptions {
  readonly servers: LdapServers
  readonly dn: string
  /** The identity that runs the queries; undefined means anonymous. */
  readonly login: Login | undefined
  /** Whether `login` is the user's own. A refused bind then means that the account or its password has changed. */
  readonly isOwnLogin: boolean
  readonly groupBase: string
}

interface Query {
  readonly term: ErlangTerm
  readonly variables: Variables
}

export class LdapAccount {
  readonly #options: AccountOptions
  #batch: { readonly queries: Query[]; readonly results: Promise<readonly boolean[]> } | undefined
  /** Repeating a refused bind could lock the account, so the user stays refused until the next login. */
  #isRevoked = false
  #wasEntryVisible = false

  constructor(options: AccountOptions) {
    this.#options = options
  }

  get isRevoked(): boolean {
    return this.#isRevoked
  }

  /** Notes whether the service account can see the user's entry. If so, the entry's removal ends all permissions. */
  async watchEntry(): Promise<void> {
    const { servers, login, dn } = this.#options
    this.#wasEntryVisible = (await servers.run(login, (connection) => connection.has(dn))) === true
  }

  /** Rejects if the server does not respond or the query is malformed. */
  async allows(term: ErlangTerm, variables: Variables): Promise<boolean> {
    if (this.#batch === undefined) {
      const queries: Query[] = []
      this.#batch = { queries, results: Promise.resolve().then(() => this.#run(queries)) }
    }
    const { queries, results } = this.#batch
    const index = queries.push({ term, variables }) - 1
    return (await results)[index] === true
  }

  async #run(queries: readonly Query[]): Promise<readonly boolean[]> {
    this.#batch = undefined
    const { servers, login, isOwnLogin } = this.#options
    if (this.#isRevoked) return []
    try {
      return await servers.run(login, (connection) => this.#evaluate(connection, queries))
    } catch (error) {
      if (!(isOwnLogin && error instanceof InvalidCredentialsError)) throw error
      this.#isRevoked = true
      return []
    }
  }

  async #evaluate(directory: LdapConnection, queries: readonly Query[]): Promise<readonly boolean[]> {
    const { dn, groupBase } = this.#options
    if (this.#wasEntryVisible && (await directory.has(dn)) !== true) return []
    const results: boolean[] = []
    for (let at = 0; at < queries.length; at += PARALLEL_QUERIES) {
      const running = queries
        .slice(at, at + PARALLEL_QUERIES)
        .map(async ({ term, variables }) => (await evaluate(term, { variables, groupBase, directory })) === true)
      results.push(...(await Promise.all(running)))
    }
    return results
  }
}

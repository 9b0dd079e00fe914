/**
 * Runs each task on the first LDAP server that answers. A server that fails or stays silent is followed by the next
 * one, but a slow server's answer still counts if it arrives first.
 */
import type { LdapConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { RepeatedLines } from '@warren/platform'
import type { BackendDependencies } from '../contract/backend-dependencies.ts'
import { type Login, ServerFailure } from './ldap-connection.ts'
import { LdapPool, type Task } from './ldap-pool.ts'

/** A server that did not answer is asked last for this long, so that few logins wait for it. */
const ASKED_LAST_MS = 60_000

interface Server {
  readonly url: string
  readonly pool: LdapPool
  askedLastUntilMs: number
}

export class LdapServers {
  readonly #servers: readonly Server[]
  readonly #dependencies: BackendDependencies
  /** How long one server may be silent before the next is asked too. */
  readonly #waitMs: number

  /** Every server is asked within `failoverMs`. */
  constructor(config: LdapConfig, failoverMs: number, dependencies: BackendDependencies) {
    const warnings = new RepeatedLines(dependencies.log)
    this.#servers = config.urls.map((url) => {
      const onReferral = (base: string): void =>
        warnings.warn('LDAP referral not followed: queries that depend on it grant nothing', url, `search in ${base}`)
      return { url, pool: new LdapPool({ url, config, onReferral }), askedLastUntilMs: Number.NEGATIVE_INFINITY }
    })
    this.#dependencies = dependencies
    this.#waitMs = failoverMs / config.urls.length
  }

  /** Rejects with `InvalidCredentialsError` if the bind is refused. A task only reads, and may run on several servers. */
  run<Value>(login: Login | undefined, task: Task<Value>): Promise<Value> {
    const unasked = this.#inOrder()
    const pending = new Set<Server>()
    const ended = new AbortController()
    const { promise, resolve, reject } = Promise.withResolvers<Value>()
    let timer: NodeJS.Timeout | undefined

    const end = (): void => {
      clearTimeout(timer)
      ended.abort()
    }
    const answered = (server: Server): void => {
      if (ended.signal.aborted) return
      end()
      server.askedLastUntilMs = Number.NEGATIVE_INFINITY
      // The servers that were asked before this one have been overtaken.
      for (const earlier of pending) {
        if (earlier === server) break
        this.#askLast(earlier, `no answer within ${Math.round(this.#waitMs)} ms`)
      }
    }
    const failed = (server: Server, failure: ServerFailure): void => {
      if (ended.signal.aborted) return
      pending.delete(server)
      this.#askLast(server, errorMessage(failure))
      askNext()
      if (pending.size > 0) return
      end()
      reject(failure)
    }
    const askNext = (): void => {
      clearTimeout(timer)
      const server = unasked.shift()
      if (server === undefined) return
      pending.add(server)
      if (unasked.length > 0) timer = setTimeout(askNext, this.#waitMs).unref()
      server.pool.run(login, task, ended.signal).then(
        (value) => {
          answered(server)
          resolve(value)
        },
        (error: unknown) => {
          if (error instanceof ServerFailure) return failed(server, error)
          answered(server) // Another server would refuse the same password or query.
          reject(error)
        },
      )
    }
    askNext()
    return promise
  }

  close(): void {
    for (const { pool } of this.#servers) pool.close()
  }

  /** The configured order, with the servers that have recently failed at the end. */
  #inOrder(): Server[] {
    const nowMs = this.#dependencies.clock.nowMs()
    const rank = ({ askedLastUntilMs }: Server): number => Math.max(askedLastUntilMs, nowMs)
    return this.#servers.toSorted((a, b) => rank(a) - rank(b))
  }

  #askLast(server: Server, reason: string): void {
    const { clock, log } = this.#dependencies
    const nowMs = clock.nowMs()
    if (this.#servers.length > 1 && server.askedLastUntilMs <= nowMs)
      log.warn('LDAP server did not respond: preferring the other servers for a minute', { server: server.url, reason })
    server.askedLastUntilMs = nowMs + ASKED_LAST_MS
  }
}

/** A bounded pool of LDAP connections. Each task has a connection to itself, bound as the identity that it asks for. */

import type { LdapConfig } from '@warren/config'
import { outgoingContext } from '@warren/platform'
import { ResultCodeError } from 'ldapts'
import { LdapConnection, type Login } from './ldap-connection.ts'

type Task<Value> = (connection: LdapConnection) => Promise<Value>

export class LdapPool {
  readonly #config: LdapConfig
  /** The most recently used connection is last, so that the others reach their idle timeout. */
  readonly #idle: { readonly connection: LdapConnection; readonly timer: NodeJS.Timeout }[] = []
  /** Tasks that wait for a free slot, oldest first. */
  readonly #waiting = new Set<() => void>()
  #running = 0
  #isClosed = false

  constructor(config: LdapConfig) {
    this.#config = config
  }

  /** Rejects with `InvalidCredentialsError` if the bind is refused. A task only reads, and may run twice. */
  async run<Value>(login: Login | undefined, task: Task<Value>): Promise<Value> {
    await this.#acquireSlot()
    try {
      const idle = this.#takeIdle()
      if (idle !== undefined) {
        try {
          return await this.#use(idle, (connection) => connection.bind(login).then(() => task(connection)))
        } catch (error) {
          // Unless the server answered, it or a firewall has dropped the idle connection.
          if (error instanceof ResultCodeError) throw error
        }
      }
      return await this.#use(await this.#open(login), task)
    } finally {
      this.#releaseSlot()
    }
  }

  close(): void {
    this.#isClosed = true
    for (let idle = this.#takeIdle(); idle !== undefined; idle = this.#takeIdle()) idle.close()
  }

  async #use<Value>(connection: LdapConnection, task: Task<Value>): Promise<Value> {
    try {
      const value = await task(connection)
      this.#keep(connection)
      return value
    } catch (error) {
      connection.close() // Requests may still be in flight, and must not run under the next task's identity.
      throw error
    }
  }

  /** Connects to the first server that responds. The TLS files are read each time, because they may have been renewed. */
  async #open(login: Login | undefined): Promise<LdapConnection> {
    const { urls, startsTls, tls } = this.#config
    const context = startsTls || urls[0]?.startsWith('ldaps:') === true ? outgoingContext(tls) : undefined
    let failure: unknown = new Error('no LDAP server is configured')
    for (const url of urls) {
      try {
        return await LdapConnection.open(url, this.#config, context, login)
      } catch (error) {
        if (error instanceof ResultCodeError) throw error
        failure = error
      }
    }
    throw failure
  }

  #keep(connection: LdapConnection): void {
    if (this.#isClosed || this.#config.idleMs === 0) {
      connection.close()
      return
    }
    const timer = setTimeout(() => connection.close(), this.#config.idleMs).unref()
    this.#idle.push({ connection, timer })
  }

  #takeIdle(): LdapConnection | undefined {
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      clearTimeout(idle.timer)
      if (idle.connection.isOpen) return idle.connection
    }
    return undefined
  }

  async #acquireSlot(): Promise<void> {
    const { poolSize, timeoutMs } = this.#config
    if (this.#running < poolSize) {
      this.#running += 1
      return
    }
    await new Promise<void>((resolve, reject) => {
      const start = (): void => {
        clearTimeout(timer)
        resolve()
      }
      const timer = setTimeout(() => {
        this.#waiting.delete(start)
        reject(new Error(`all ${poolSize} connections stayed busy (auth_ldap.connection_pool_size)`))
      }, timeoutMs)
      this.#waiting.add(start)
    })
  }

  /** Hands the slot to the oldest waiting task, if there is one. */
  #releaseSlot(): void {
    const [next] = this.#waiting
    if (next === undefined) {
      this.#running -= 1
      return
    }
    this.#waiting.delete(next)
    next()
  }
}

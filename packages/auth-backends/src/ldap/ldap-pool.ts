/** A bounded pool of connections to one LDAP server. Each task has a connection to itself, bound as it asks. */

import { LdapConnection, type Login, ServerFailure, type ServerOptions } from './ldap-connection.ts'

export type Task<Value> = (connection: LdapConnection) => Promise<Value>

export class LdapPool {
  readonly #server: ServerOptions
  /** The most recently used connection is last, so that the others reach their idle timeout. */
  readonly #idle: { readonly connection: LdapConnection; readonly timer: NodeJS.Timeout }[] = []
  /** Tasks that wait for a free slot, oldest first. */
  readonly #waiting = new Set<() => void>()
  #running = 0
  #isClosed = false

  constructor(server: ServerOptions) {
    this.#server = server
  }

  /** A task may run twice. It is not started after `signal` has been aborted. */
  async run<Value>(login: Login | undefined, task: Task<Value>, signal: AbortSignal): Promise<Value> {
    await this.#acquireSlot()
    try {
      signal.throwIfAborted()
      const idle = this.#takeIdle()
      if (idle !== undefined) {
        try {
          return await this.#use(idle, (connection) => connection.bind(login).then(() => task(connection)))
        } catch (error) {
          // The server or a firewall may only have dropped the idle connection.
          if (!(error instanceof ServerFailure) || signal.aborted) throw error
        }
      }
      return await this.#use(await LdapConnection.open(this.#server, login), task)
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

  #keep(connection: LdapConnection): void {
    const { idleMs } = this.#server.config
    if (this.#isClosed || idleMs === 0) {
      connection.close()
      return
    }
    const timer = setTimeout(() => connection.close(), idleMs).unref()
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
    const { poolSize, timeoutMs } = this.#server.config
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
        reject(new ServerFailure(`all ${poolSize} connections stayed busy (auth_ldap.connection_pool_size)`))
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

/** The listeners of all client protocols: closed while the node may not serve, and opened again on the same ports. */

import { createServer, type Server } from 'node:net'
import { openUnixSocket, openWhenFree } from '@warren/platform'
import type { ListenerDependencies, ListenerSpec } from './listener-spec.ts'
import { listenOptions, TcpListener } from './tcp-listener.ts'

/** The reasons for which the node accepts no connections. */
type Closure = 'starting' | 'paused' | 'switchover' | 'drained' | 'suspended' | 'standby' | 'stopped'

export class ClientListeners {
  #table: readonly ListenerSpec[]
  readonly #dependencies: ListenerDependencies
  #listeners: readonly TcpListener[] = []
  /** The listeners opened so far by an opening that is in progress. */
  #underWay: TcpListener[] | undefined = undefined
  readonly #closures = new Set<Closure>()
  /** The last opening. Openings run one at a time. */
  #opening: Promise<void> = Promise.resolve()

  constructor(table: readonly ListenerSpec[], dependencies: ListenerDependencies) {
    this.#table = table
    this.#dependencies = dependencies
  }

  get listeners(): readonly TcpListener[] {
    return this.#listeners
  }

  /** The open ports by protocol, for the log. TLS ports are listed with the plain ones. */
  get ports(): Readonly<Record<string, readonly number[]>> {
    const ports: Record<string, readonly number[]> = { amqp: [] }
    for (const { spec, port } of this.#listeners) {
      if (spec.path !== undefined) continue
      const name = spec.webSocket?.name ?? spec.protocol.name
      ports[name] = [...(ports[name] ?? []), port]
    }
    return ports
  }

  /** The protocols of the table, whether their ports are open or not. */
  get protocols(): readonly string[] {
    return this.#table.map(
      ({ webSocket, protocol, tls }) => `${webSocket?.name ?? protocol.name}${tls === undefined ? '' : '/ssl'}`,
    )
  }

  get isClosed(): boolean {
    return this.#closures.size > 0
  }

  /**
   * Clears `closure`, and opens the ports if no other closure remains. If a port cannot be opened, closes the others
   * and rejects with a text for the operator.
   */
  open(closure?: Closure): Promise<void> {
    if (closure !== undefined) this.#closures.delete(closure)
    const opening = this.#opening.then(() => this.#listen())
    this.#opening = opening.catch(() => undefined) // The caller receives the error.
    return opening
  }

  /** Opens the new rows and closes the removed ones. The other listeners are not interrupted. */
  setTable(table: readonly ListenerSpec[]): Promise<void> {
    this.#table = table
    return this.open()
  }

  /**
   * Binds all closed ports for a moment, and returns a text for the operator about each that cannot be bound. A client
   * that connects in that moment is disconnected.
   */
  probe(): Promise<readonly string[]> {
    const probing = this.#opening.then(() =>
      probePorts(this.isClosed ? this.#table : [], this.#dependencies.sharesPorts),
    )
    this.#opening = probing.then(() => undefined)
    return probing
  }

  /** Existing connections stay open. */
  close(closure: Closure): void {
    this.#closures.add(closure)
    for (const listener of [...this.#listeners, ...(this.#underWay ?? [])]) listener.close()
    this.#listeners = []
    this.#underWay = undefined
  }

  async #listen(): Promise<void> {
    if (this.isClosed) return
    for (const listener of this.#listeners) if (!this.#table.includes(listener.spec)) listener.close()
    this.#listeners = this.#listeners.filter(({ spec }) => this.#table.includes(spec))
    const missing = this.#table.filter((row) => !this.#listeners.some(({ spec }) => spec === row))
    const opened: TcpListener[] = []
    this.#underWay = opened
    try {
      for (const spec of missing) {
        const listener = await listen(spec, this.#dependencies, () => this.#underWay === opened)
        // `close` was called meanwhile. The next opening waits until this one returns.
        if (this.#underWay !== opened) return listener.close()
        opened.push(listener)
      }
      this.#listeners = [...this.#listeners, ...opened]
    } catch (error) {
      for (const listener of opened) listener.close()
      throw error
    } finally {
      if (this.#underWay === opened) this.#underWay = undefined
    }
  }
}

async function listen(
  spec: ListenerSpec,
  dependencies: ListenerDependencies,
  isWanted: () => boolean,
): Promise<TcpListener> {
  const open = (): Promise<TcpListener> => TcpListener.listen(spec, dependencies)
  try {
    if (spec.path !== undefined) return await openUnixSocket(spec.path, open)
    return await openWhenFree({ ...spec.address, log: dependencies.log, isWanted }, open)
  } catch (error) {
    throw new Error(failureText(spec, error), { cause: error })
  }
}

/** The ports are bound together, because two listeners may have been given the same one. */
async function probePorts(table: readonly ListenerSpec[], reusePort = false): Promise<readonly string[]> {
  const problems: string[] = []
  const servers: Server[] = []
  for (const spec of table) {
    const server = createServer((socket) => socket.destroy())
    servers.push(server)
    const open = (): Promise<void> =>
      new Promise((resolve, reject) => server.on('error', reject).listen(listenOptions(spec, reusePort), resolve))
    const opening = spec.path === undefined ? open() : openUnixSocket(spec.path, open)
    await opening.catch((error: unknown) => problems.push(failureText(spec, error)))
  }
  for (const server of servers) server.close()
  return problems
}

function failureText(spec: ListenerSpec, error: unknown): string {
  const code = Error.isError(error) && 'code' in error ? error.code : undefined
  const { host, port } = spec.address
  const tcpAddress = host === undefined ? `port ${port}` : `${host}:${port}`
  const where = `${spec.protocol.name.toUpperCase()} ${spec.path === undefined ? tcpAddress : `socket ${spec.path}`}`
  const problem =
    code === 'EADDRINUSE'
      ? `is in use; stop the process that uses it or choose another port with ${spec.setting}`
      : `cannot be opened: ${Error.isError(error) ? error.message : String(error)}`
  return `${where} ${problem}`
}

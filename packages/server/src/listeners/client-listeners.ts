/** The listeners of all client protocols: closed while the node may not serve, and opened again on the same ports. */
import { openWhenFree } from '@warren/platform'
import { type ListenerDependencies, type ListenerOptions, type ListenerSpec, TcpListener } from './tcp-listener.ts'

/** The reasons for which the node accepts no connections. */
export type Closure = 'paused' | 'drained' | 'suspended' | 'stopped'

export class ClientListeners {
  readonly #table: readonly ListenerSpec[]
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

  /** Existing connections stay open. */
  close(closure: Closure): void {
    this.#closures.add(closure)
    for (const listener of [...this.#listeners, ...(this.#underWay ?? [])]) listener.close()
    this.#listeners = []
    this.#underWay = undefined
  }

  async #listen(): Promise<void> {
    if (this.isClosed || this.#listeners.length > 0) return
    const opened: TcpListener[] = []
    this.#underWay = opened
    try {
      for (const spec of this.#table) {
        const options = { ...spec, ...this.#dependencies }
        const listener = await listen(options, () => this.#underWay === opened)
        // `close` was called meanwhile. The next opening waits until this one returns.
        if (this.#underWay !== opened) return listener.close()
        opened.push(listener)
      }
      this.#listeners = opened
    } catch (error) {
      for (const listener of opened) listener.close()
      throw error
    } finally {
      if (this.#underWay === opened) this.#underWay = undefined
    }
  }
}

async function listen(options: ListenerOptions, isWanted: () => boolean): Promise<TcpListener> {
  try {
    return await openWhenFree({ ...options, ...options.address, isWanted }, () => TcpListener.listen(options))
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined
    const { host, port } = options.address
    const where = `${options.protocol.name.toUpperCase()} ${host === undefined ? `port ${port}` : `${host}:${port}`}`
    const problem =
      code === 'EADDRINUSE'
        ? `is in use; stop the process that uses it or choose another port with ${options.setting}`
        : `cannot be opened: ${error instanceof Error ? error.message : String(error)}`
    throw new Error(`${where} ${problem}`, { cause: error })
  }
}

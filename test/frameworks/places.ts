// Where a framework's programs connect to: one node for everything, or nodes that do not have the queues.
import { inject } from 'vitest'
import type { NodeAddress } from './brokers.ts'

declare module 'vitest' {
  interface ProvidedContext {
    readonly nodes: readonly NodeAddress[]
    /** Of each framework that is installed. */
    readonly versions: Readonly<Record<string, string>>
  }
}

const CREDENTIALS = 'guest:guest'

export class Place {
  readonly name: string
  readonly vhost: string
  /** Where the queues are, where they are consumed, where they are published to. */
  readonly #nodes: readonly [home: NodeAddress, server: NodeAddress, client: NodeAddress]

  constructor(name: string, vhost: string, nodes: readonly [NodeAddress, NodeAddress, NodeAddress]) {
    this.name = name
    this.vhost = vhost
    this.#nodes = nodes
  }

  get home(): string {
    return this.#uri(this.#nodes[0])
  }

  get server(): string {
    return this.#uri(this.#nodes[1])
  }

  get client(): string {
    return this.#uri(this.#nodes[2])
  }

  /** The HTTP API of the queues' node. */
  get http(): string {
    return `http://${CREDENTIALS}@127.0.0.1:${this.#nodes[0].httpPort}`
  }

  /** Its vhost, with these queues on the node that is their home. */
  async prepare(
    queues: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {},
    durable = true,
  ): Promise<void> {
    await this.#put(`vhosts/${this.vhost}`, {})
    await this.#put(`permissions/${this.vhost}/guest`, { configure: '.*', write: '.*', read: '.*' })
    for (const [name, args] of Object.entries(queues))
      await this.#put(`queues/${this.vhost}/${encodeURIComponent(name)}`, {
        durable,
        auto_delete: false,
        arguments: args,
      })
  }

  /** A classic queue with a replica in sync on every node. */
  async mirror(queue: string): Promise<void> {
    await this.#put(`policies/${this.vhost}/ha-all`, { pattern: `^${queue}$`, definition: { 'ha-mode': 'all' } })
  }

  /** How many replicas beside the leader are in sync. */
  async inSync(queue: string): Promise<number> {
    const answer = await this.#call('GET', `queues/${this.vhost}/${queue}`)
    const facts = (await answer.json()) as { synchronised_slave_nodes?: readonly string[]; online?: readonly string[] }
    return facts.synchronised_slave_nodes?.length ?? (facts.online?.length ?? 1) - 1
  }

  /** All that the vhost has, sorted. */
  async queueNames(): Promise<readonly string[]> {
    const queues = (await (await this.#call('GET', `queues/${this.vhost}`)).json()) as readonly { name: string }[]
    return queues.map(({ name }) => name).sort()
  }

  async #put(path: string, body: unknown): Promise<void> {
    await this.#call('PUT', path, body)
  }

  async #call(method: string, path: string, body?: unknown): Promise<Response> {
    const response = await fetch(`http://127.0.0.1:${this.#nodes[0].httpPort}/api/${path}`, {
      method,
      headers: { authorization: `Basic ${btoa(CREDENTIALS)}`, 'content-type': 'application/json' },
      signal: AbortSignal.timeout(30_000),
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`)
    return response
  }

  #uri(node: NodeAddress): string {
    return `amqp://${CREDENTIALS}@127.0.0.1:${node.amqpPort}/${this.vhost}`
  }
}

/** For `test.each`; every place has a vhost of its own. */
export function places(framework: string): readonly Place[] {
  const [alone, first, second, third] = nodes()
  return [
    new Place('on one node', framework, [alone, alone, alone]),
    new Place('through other nodes than the queues', `${framework}-cluster`, [first, second, third]),
  ]
}

/** The queues live on the node that will be killed; `server` and `client` are others. */
export function placeOfDeath(vhost: string): Place {
  const [, first, second, last] = nodes()
  return new Place('on the node that dies', vhost, [last, first, second])
}

/** One alone, three joined; the last may be killed. */
export function nodes(): readonly [NodeAddress, NodeAddress, NodeAddress, NodeAddress] {
  return inject('nodes') as readonly [NodeAddress, NodeAddress, NodeAddress, NodeAddress]
}

/** Whether its test can run; the run says which frameworks are not there. */
export function isInstalled(framework: string): boolean {
  return inject('versions')[framework] !== undefined
}

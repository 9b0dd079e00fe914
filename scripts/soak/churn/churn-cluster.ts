// Three nodes, the rounds of short-lived clients that run on them, and their memory.
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, SeededRandom } from '@warren/kernel'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { type LocalNode, residentMib } from '@warren/testkit/nodes'
import { MIB, mqtt } from '../greedy-clients.ts'
import { CHURN_CLIENTS } from './churn-clients.ts'

/** In MiB, after a full collection. */
export type Sizes = Readonly<Record<'heap' | 'buffers' | 'resident', number>>

const NODES = 3
/** This detects a client or a node that hangs, and is no measure of latency. */
const RESPONSE_MS_MAX = 120_000

export class ChurnCluster {
  readonly nodes: readonly LocalNode[]
  readonly #cluster: ApiCluster
  readonly #random: SeededRandom
  #rounds = 0

  static async start(seed: number, flags: readonly string[] = []): Promise<ChurnCluster> {
    return new ChurnCluster(await startApiCluster(NODES, flags, ['mqtt', 'stomp', 'stream']), seed)
  }

  private constructor(cluster: ApiCluster, seed: number) {
    this.#cluster = cluster
    this.#random = new SeededRandom(seed)
    this.nodes = Array.from({ length: NODES }, (_, index) => cluster.node(index + 1))
  }

  get rounds(): number {
    return this.#rounds
  }

  /** Runs one client of each kind, and then drops their connections. Rejects if one of them has failed. */
  async runRound(): Promise<void> {
    this.#rounds += 1
    const clients = Object.keys(CHURN_CLIENTS).map((kind) => this.#runClient(kind))
    await Promise.allSettled(clients)
    await Promise.all(clients)
  }

  /** Connects `count` MQTT clients to each node, one after the other. Each has an id of its own. */
  async connectDevices(count: number): Promise<void> {
    const connectTo = async (node: LocalNode): Promise<void> => {
      for (let number = 0; number < count; number += 1) {
        const signal = AbortSignal.timeout(RESPONSE_MS_MAX)
        const socket = await mqtt({ node, random: this.#random, signal, name: `device-${node.name}-${number}` })
        socket.destroy()
      }
    }
    await Promise.all(this.nodes.map(connectTo))
  }

  sizes(): Promise<readonly Sizes[]> {
    return Promise.all(this.nodes.map(sizesOf))
  }

  close(): Promise<void> {
    return this.#cluster.close()
  }

  async #runClient(kind: string): Promise<void> {
    const random = this.#random
    const number = 1 + Math.floor(random.next() * NODES)
    const node = this.#cluster.node(number)
    const peer = this.#cluster.node(1 + ((number + Math.floor(random.next() * (NODES - 1))) % NODES))
    const get = async (path: string): Promise<unknown> => {
      const { status, value } = await this.#cluster.ask(number, path)
      if (status !== 200) throw new Error(`GET ${path} has the status ${status}`)
      return value
    }
    const name = `${kind}-${this.#rounds}`
    const end = new AbortController()
    const { signal } = end
    const late = sleep(RESPONSE_MS_MAX, undefined, { signal }).then(() => {
      throw new Error(`no result within ${RESPONSE_MS_MAX} ms`)
    })

    try {
      await Promise.race([CHURN_CLIENTS[kind]?.({ node, peer, get, random, signal, name }), late])
    } catch (cause) {
      throw new Error(`the client ${name} has failed: ${errorMessage(cause)}\n${node.logTail()}`, { cause })
    } finally {
      end.abort()
    }
  }
}

async function sizesOf(node: LocalNode): Promise<Sizes> {
  // V8 frees the buffers that a collection finds in the background, at the latest before the next collection.
  await node.control('force_gc', [], RESPONSE_MS_MAX)
  await node.control('force_gc', [], RESPONSE_MS_MAX)
  const status = await node.control('status', [], RESPONSE_MS_MAX)
  if (status === undefined) throw new Error(`${node.name} does not report its status:\n${node.logTail()}`)

  const { memory } = status.value as { readonly memory: Record<string, number> } // The command's schema.
  const rounded = (mib: number): number => Number(mib.toFixed(2))
  return {
    heap: rounded(Number(memory['heap']) / MIB),
    buffers: rounded(Number(memory['buffers']) / MIB),
    resident: rounded(residentMib(node.processId ?? 0)),
  }
}

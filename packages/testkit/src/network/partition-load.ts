// The load during network cuts: the chaos run's publishers, consumers and ledger on every node, with queues on every
// node, and one probe for each node.
import { SeededRandom } from '@warren/kernel'
import { type ChaosClient, ChaosConsumer, ChaosPublisher } from '../chaos/chaos-clients.ts'
import { drain, within } from '../chaos/chaos-drain.ts'
import { ChaosLedger } from '../chaos/chaos-ledger.ts'
import { open } from '../clients/index.ts'
import type { LocalNode } from '../nodes/index.ts'
import { DEFINED_EXCHANGE, ServiceProbe } from './service-probe.ts'

const EXCHANGE = 'partition.fanout'
/** This is longer than any round, so a client that waits this long is stuck on a healthy cluster. */
const STUCK_MS = 60_000
const WATCH_MS = 1_000
const END_MS = 30_000

export class PartitionLoad {
  readonly ledger = new ChaosLedger()
  readonly probes: readonly ServiceProbe[]
  readonly #nodes: readonly LocalNode[]
  readonly #random: SeededRandom
  readonly #clients: ChaosClient[] = []
  /** Queues with one consumer each, whose order is checked. */
  readonly #ordered: readonly string[]
  /** Shared by consumers of all nodes, and bound to the fanout exchange. */
  readonly #shared: readonly string[]
  #runs: Promise<unknown>[] = []
  #watch: NodeJS.Timeout | undefined = undefined

  constructor(nodes: readonly LocalNode[], seed: number) {
    this.#nodes = nodes
    this.#random = new SeededRandom(seed)
    this.probes = nodes.map((node) => new ServiceProbe(node, this.#newRandom()))
    this.#ordered = nodes.map((_, i) => `ordered.${i + 1}`)
    this.#shared = nodes.map((_, i) => `shared.${i + 1}`)
  }

  /** Declares one queue of each kind on each node, and starts the clients. */
  async start(): Promise<void> {
    for (const [i, node] of this.#nodes.entries()) await this.#declare(node, i)
    const fanout = { exchange: EXCHANGE, queues: this.#shared }
    const of = (name: string, nodes: readonly LocalNode[], queues: readonly string[]) => {
      return { name, nodes, queues, random: this.#newRandom(), fanout, ledger: this.ledger }
    }
    for (const node of this.#nodes) {
      const all = [...this.#ordered, ...this.#shared]
      this.#clients.push(new ChaosPublisher(of(`publisher at ${node.name}`, [node], all)))
      this.#clients.push(new ChaosConsumer(of(`consumer at ${node.name}`, [node], this.#shared), false))
    }
    for (const queue of this.#ordered)
      this.#clients.push(new ChaosConsumer(of(`consumer of ${queue}`, this.#nodes, [queue]), true))
    this.#runs = [...this.#clients, ...this.probes].map((client) => client.run())
    this.#watch = setInterval(() => this.#checkForStuck(), WATCH_MS)
  }

  get queues(): readonly string[] {
    return [...this.#ordered, ...this.#shared]
  }

  /** Stops the clients. If the cluster has recovered, it also drains the queues and checks for loss. */
  async end(isWhole: boolean): Promise<void> {
    clearInterval(this.#watch)
    for (const probe of this.probes) probe.stop()
    for (const { state } of this.#clients) state.isStopping = true
    if (!isWhole) return
    try {
      await within('all clients end', Promise.all(this.#runs), END_MS)
      await drain({ nodes: this.#nodes, queues: this.queues, ledger: this.ledger, random: this.#random })
      this.ledger.checkLoss(this.#restartTimes())
    } catch (error) {
      this.ledger.violation(`at the end: ${error} (${this.#waiting().join(', ')})`)
    }
  }

  async #declare(node: LocalNode, index: number): Promise<void> {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    await channel.assertExchange(EXCHANGE, 'fanout', { durable: true })
    await channel.assertExchange(DEFINED_EXCHANGE, 'direct', { durable: true })
    for (const queues of [this.#ordered, this.#shared, this.probes.map(({ ownQueue }) => ownQueue)])
      await channel.assertQueue(queues[index] ?? '', { durable: true })
    await channel.bindQueue(this.#shared[index] ?? '', EXCHANGE, '')
    await connection.close()
  }

  /** By queue: when the application of its node last started. */
  #restartTimes(): ReadonlyMap<string, number> {
    const times = new Map<string, number>()
    for (const [i, node] of this.#nodes.entries())
      for (const queues of [this.#ordered, this.#shared]) times.set(queues[i] ?? '', node.lastStartMs())
    return times
  }

  #checkForStuck(): void {
    const nowMs = performance.now()
    for (const { name, state } of this.#clients) {
      if (state.sinceMs === undefined || nowMs - state.sinceMs < STUCK_MS) continue
      this.ledger.violation(`${name} waits for ${state.waitingFor} since ${STUCK_MS} ms`)
      state.sinceMs = undefined
    }
  }

  #waiting(): string[] {
    const states = this.probes.flatMap(({ node, states: [messages, definitions] }) => [
      { name: `messages at ${node.name}`, state: messages },
      { name: `definitions at ${node.name}`, state: definitions },
    ])
    const stuck = [...this.#clients, ...states].filter(({ state }) => state.sinceMs !== undefined)
    return stuck.map(({ name, state }) => `${name}: ${state.waitingFor}`)
  }

  #newRandom(): SeededRandom {
    return new SeededRandom(this.#random.below(2 ** 32))
  }
}

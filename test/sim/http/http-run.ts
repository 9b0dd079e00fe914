/**
 * One seed of publishing and taking over HTTP, on the cluster and under the faults of the simulator's kind `mirror`. One run in five has no
 * fault. `HttpLedger` has the invariants; besides, in the end no request waits for its response, and no client is left inside a node.
 */
import { plainToTable } from '@warren/codec'
import type { NodeId, PolicyName } from '@warren/kernel'
import { SimCluster, World, watchFailures, withServiceRules } from '@warren/sim'
import { HttpLedger } from './http-ledger.ts'
import { HttpNode } from './http-node.ts'
import { HttpPrograms, QUEUES, RETURN_MS_MAX, VHOST } from './http-programs.ts'

const FAULT_MS = 8_000
const RECOVERY_MS_MAX = 60_000

export class HttpRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #isFaultless: boolean
  readonly #ledger: HttpLedger
  readonly #https = new Map<NodeId, HttpNode>()

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.#isFaultless = world.chance(0.2)
    this.#ledger = new HttpLedger(world, this.#isFaultless, watchFailures(world, this.#cluster))
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.choices.choose('/', 'consumerRejected') // Programs reject some of the messages that they get.
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger, isFaultless] = [this.#world, this.#cluster, this.#ledger, this.#isFaultless]
    await cluster.form({
      onServing: (host) => this.#https.set(host.id, new HttpNode(host)),
      onEnded: ({ id }) => this.#https.delete(id),
    })
    this.#define()
    await cluster.settle('the queues run')
    const programs = new HttpPrograms({
      world,
      cluster,
      ledger,
      isFaultless,
      httpOf: (node) => (node.isServing ? this.#https.get(node.id) : undefined),
    })
    programs.begin()
    cluster.faults.begin(isFaultless ? 'none' : 'all-faults')
    await cluster.pass(FAULT_MS)
    await cluster.heal()
    programs.phase = 'draining'
    await this.#drain()
    programs.phase = 'over'
    await cluster.until('each request has its response, and each client inside has gone', RECOVERY_MS_MAX, () =>
      [...this.#https.values()].every(({ serving, broker }) => serving + broker.connectionCount === 0),
    )
    const { crashes, stops, cuts } = this.#cluster.faults
    return { events: world.ran, ...world.dormancy, ...ledger.counts, crashes, stops, cuts }
  }

  #define(): void {
    const { metadata, nodes } = this.#cluster
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const policy = { vhost: VHOST, name: 'all' as PolicyName, pattern: '.*', applyTo: 'queues', priority: 0 } as const
    metadata.propose({ kind: 'setPolicy', ...policy, definition })
    for (const name of QUEUES) {
      const table = plainToTable(this.#world.chance(0.5) ? { 'x-queue-type': 'quorum' } : {})
      const leader = this.#world.pick([...nodes.keys()]) as NodeId // There are two at least.
      metadata.declareQueue({ vhost: VHOST, name, durable: true, arguments: table, leader })
    }
  }

  /** Until all has come that is owed, and nothing is left anywhere. */
  async #drain(): Promise<void> {
    for (let waitedMs = 0; waitedMs < RECOVERY_MS_MAX; waitedMs += RETURN_MS_MAX) {
      await this.#cluster.pass(RETURN_MS_MAX)
      if (this.#ledger.owed().length === 0 && this.#left() === 0) return
    }
    this.#world.fail(
      `SIM-HTTP-1, SIM-HTTP-2: ${this.#left()} messages are left, and these are owed: ${this.#ledger.owed().slice(0, 20)}`,
    )
  }

  #left(): number {
    const queues = [...this.#https.values()].flatMap(({ broker }) =>
      broker.directory.localHandles().map((queue) => queue.awake()),
    )
    return queues.reduce((sum, queue) => sum + queue.storedRuns().total, 0)
  }
}

/**
 * One seed of a cluster with two disc nodes, or one, with and without ram nodes, in the mode `auto`. Clients and an
 * operator use every node. Single failures come first (`PairTable`), and then failures and repairs in any order. No node
 * is forced to continue while the other may be running. `PairLedger` has the rules of safety.
 *
 * SIM-PAIR-9 Once all nodes run and the network has healed, the cluster recovers without an operator.
 */
import { type PolicyName, present, type QueueName, type VhostName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, tieBreakerRecord } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { World } from '../world/world.ts'
import { PairClient } from './pair-client.ts'
import { PairLedger } from './pair-ledger.ts'
import { PairTable, setFirewall } from './pair-table.ts'

const VHOST = '/' as VhostName
/** The numbers of disc and ram nodes. */
const SHAPES = [
  [2, 0],
  [2, 0],
  [2, 0],
  [2, 1],
  [2, 1],
  [2, 1],
  [2, 2],
  [1, 1],
  [1, 2],
] as const
/** The pauses between random events: within a message's delay, a takeover, the leases, and the failure detection. */
const PAUSES_MS_MAX = [5, 400, 800, 2500]
const DRAIN_MS_MAX = 60_000

export class PairRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: PairLedger
  readonly #queues: QueueName[] = []

  constructor(seed: number, traceEvents?: number) {
    this.#world = new World(seed, traceEvents)
    const settings = { ...DEFAULT_SETTINGS, partitionHandling: { kind: 'auto' }, hasOneHistory: false } as const
    this.#cluster = new SimCluster(this.#world, settings)
    this.#ledger = new PairLedger(this.#world, this.#cluster)
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    await this.#form()
    cluster.check = () => ledger.check()

    const table = new PairTable(world, cluster)
    await table.play()
    await cluster.settle('SIM-PAIR-9: the cluster has recovered from one failure')

    const faults = 3 + world.random.below(8)
    for (let i = 0; i < faults; i += 1) {
      this.#disturb()
      await cluster.pass(world.between(0, present(world.pick(PAUSES_MS_MAX))))
    }
    await this.#recover()

    ledger.isDraining = true
    await cluster.poll('SIM-PAIR-3: every confirmed message has arrived', DRAIN_MS_MAX, () => ledger.hasAllArrived)
    const { confirmed, revoked, takeovers } = ledger
    return { seed: world.seed, events: world.ran, faults, takeovers, forced: table.forced, confirmed, revoked }
  }

  get #nodes(): readonly SimNode[] {
    return [...this.#cluster.nodes.values()]
  }

  async #form(): Promise<void> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    const [discNodes, ramNodes] = present(world.pick(SHAPES))
    world.note('plan', { discNodes, ramNodes })
    const hooks = {
      featureFlags: FEATURE_FLAG_NAMES,
      onServing: (host: SimBroker) => void new PairClient(world, host, ledger, this.#queues),
    }
    await cluster.form(hooks, discNodes)
    const first = present(this.#nodes[0])
    for (const name of ['r', 's'].slice(0, ramNodes))
      cluster.add(name, { hooks, role: 'ram', seed: () => first.peer }).start()
    await cluster.settle('the ram nodes have joined')

    const definition = JSON.stringify({ 'ha-mode': 'all' })
    const policy = { vhost: VHOST, name: 'all' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
    await cluster.commit([
      { kind: 'setPolicy', ...policy, definition },
      tieBreakerRecord(this.#anyDiscNode().identity.name),
    ])
    const names = ['q0', 'q1'] as QueueName[]
    for (const name of names)
      cluster.metadata.declareQueue({ vhost: VHOST, name, durable: true, arguments: [], leader: cluster.pickNode() })
    await cluster.settle('the queues are mirrored', () => cluster.newestMetadata.queueCount >= names.length)
    this.#queues.push(...names)
  }

  #anyDiscNode(): SimNode {
    return present(this.#world.pick(this.#nodes.filter(({ identity }) => identity.role === 'disc')))
  }

  #disturb(): void {
    const [world, cluster] = [this.#world, this.#cluster]
    const { network } = cluster
    const node = world.chance(0.6) ? this.#anyDiscNode() : present(world.pick(this.#nodes))
    const other = present(world.pick(this.#nodes.filter((each) => each !== node)))
    const [from, to] = [node.process.name, other.process.name]
    const events: Readonly<Record<string, () => void>> = {
      kill: () => node.crash(),
      'power loss': () => node.losePower(),
      stop_app: () => node.stopApp(async () => {}),
      restart: () => {
        node.crash()
        node.start()
      },
      freeze: () => node.process.stop(),
      isolate: () => cluster.isolate([node.id]),
      'cut one link': () => setFirewall(network, 'drop', node, [other]),
      'cut one direction': () => network.cut(from, to),
      reject: () => setFirewall(network, 'reject', node, this.#nodes),
      'reject one direction': () => network.setRefusing(from, to, true),
      'move the tie-breaker': () =>
        node.service?.propose(tieBreakerRecord(this.#anyDiscNode().identity.name), () => {}),
      heal: () => network.healAll(),
      'heal and revive': () => {
        network.healAll()
        revive(node)
      },
      revive: () => revive(node),
      'revive all': () => this.#nodes.forEach(revive),
    }
    const name = present(world.pick(Object.keys(events)))
    world.note('event', name, from, to)
    events[name]?.()
  }

  async #recover(): Promise<void> {
    const cluster = this.#cluster
    this.#world.note('recover')
    cluster.network.healAll()
    this.#nodes.forEach(revive)
    await cluster.settle('SIM-PAIR-9: the cluster has recovered')
  }
}

function revive(node: SimNode): void {
  node.process.resume()
  if (node.process.isAlive) node.startApp()
  else node.start()
}

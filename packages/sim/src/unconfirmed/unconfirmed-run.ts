/**
 * One seed of the workload `unconfirmed`. A client of each node publishes without confirms to a queue of each type, during
 * random faults and overlapping transfers, moves and drains. The rules are in `publish-ledger.ts`.
 */
import { EMPTY_TABLE, type PlainTable, plainToTable } from '@warren/codec'
import { type ExchangeName, type PolicyName, present, type QueueName, type RoutingKey } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { RecoveringClient } from '../clients/recovering-client.ts'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { CauseCheck } from '../rules/causes/cause-rules.ts'
import { ProbeVhost, SERVICE_MS_MAX } from '../rules/probe-vhost.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { LeaderMover } from '../rules/shapes/leader-mover.ts'
import { World } from '../world/world.ts'
import { PublishLedger } from './publish-ledger.ts'

const MODES: readonly FaultMode[] = ['none', 'crashes', 'all-faults', 'all-faults']
const QUEUES: Readonly<Record<string, PlainTable>> = {
  classic: {},
  mirrored: {},
  quorum: { 'x-queue-type': 'quorum' },
  stream: { 'x-queue-type': 'stream' },
}
const EXCHANGE = 'amq.fanout' as ExchangeName
/** Without faults, a queue often moves again while its former leader still forwards messages. */
const FAULTLESS_PACE = { loadMs: 1_000, publishGapMsMax: 6, moveGapMsMax: 10 }
/** Moves are rare, so that the queues are often in sync when a node fails. */
const PACE_WITH_FAULTS = { loadMs: 4_000, publishGapMsMax: 60, moveGapMsMax: 1_000 }
/** Shorter than the start of a node, so that the ledger sees every crash. */
const OBSERVE_MS_MAX = 2
const PREFETCH = 1_000
/** Messages whose loss a row allows get this long to arrive too. */
const STRAGGLER_MS = 500

type Counts = Readonly<Record<string, number>>

export class UnconfirmedRun {
  readonly mode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #pace: typeof FAULTLESS_PACE
  #isPublishing = true

  constructor(seed: number, traceEvents?: number) {
    this.mode = present(MODES[seed % MODES.length])
    this.#pace = this.mode === 'none' ? FAULTLESS_PACE : PACE_WITH_FAULTS
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world)
  }

  run(): Promise<Counts> {
    return withServiceRules(this.#world, this.#cluster, (causes) => this.#runWorkload(causes))
  }

  async #runWorkload(causes: CauseCheck): Promise<Counts> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.form({ onServing: () => {} })
    // The previous release drops such publishes.
    const { upgrade } = cluster.faults
    upgrade.begin()
    await cluster.poll('all feature flags are enabled', SERVICE_MS_MAX, () => upgrade.isFinished)
    const vhost = await ProbeVhost.create(world, cluster, 'unconfirmed')
    await this.#declareQueues(vhost)

    const ledger = new PublishLedger(world, cluster, causes, vhost.name, Object.keys(QUEUES))
    const publishers = vhost.members.map((node) => this.#publishOn(vhost, node, ledger))
    let isObserving = true
    world.repeat(
      OBSERVE_MS_MAX,
      () => !isObserving,
      () => ledger.observe(),
    )

    const { loadMs, moveGapMsMax } = this.#pace
    const mover = this.mode === 'none' || world.chance(0.5) ? new LeaderMover(vhost, moveGapMsMax, loadMs) : undefined
    cluster.faults.begin(this.mode)
    await cluster.pass(loadMs)
    this.#isPublishing = false
    cluster.faults.heal()
    await mover?.finish(vhost.members)
    const recoveryMs = await cluster.heal()
    isObserving = false

    await this.#consumeAll(vhost, ledger)
    for (const publisher of publishers) publisher.stop()
    return { seed: world.seed, events: world.ran, published: ledger.processedCount, recoveryMs }
  }

  async #declareQueues(vhost: ProbeVhost): Promise<void> {
    const cluster = this.#cluster
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': this.#world.pick([2, 3]) })
    const policy = { name: 'mirrors' as PolicyName, pattern: '^mirrored', applyTo: 'queues', priority: 0, definition }
    await cluster.commit([{ kind: 'setPolicy', vhost: vhost.name, ...policy }])
    await cluster.commit(Object.entries(QUEUES).map(([name, table]) => vhost.declaration(name, table)))

    const source = { vhost: vhost.name, source: EXCHANGE, routingKey: '' as RoutingKey, arguments: EMPTY_TABLE }
    const bind = (name: string): Command => ({
      kind: 'bind',
      ...source,
      destination: { kind: 'queue', name: name as QueueName },
    })
    await cluster.commit(Object.keys(QUEUES).map(bind))
    await cluster.settle('all replicas are in sync')
  }

  /** The response to a request after each publish shows that the node has processed that publish. */
  #publishOn(vhost: ProbeVhost, node: SimNode, ledger: PublishLedger): RecoveringClient {
    let number = 0
    const setUp = (): void => {
      number = 0
    }
    const client = vhost.connect(node, { exchange: EXCHANGE, setUp })
    const publish = (): void => {
      if (!client.isOpen) return
      const label = `${node.id}${client.connections}:${number}`
      number += 1
      ledger.sent(node.id, label)
      client.publish('', label)
      client.setPrefetch(PREFETCH, () => ledger.processed(label))
    }
    this.#world.repeat(this.#pace.publishGapMsMax, () => !this.#isPublishing, publish)
    return client
  }

  async #consumeAll(vhost: ProbeVhost, ledger: PublishLedger): Promise<void> {
    const consumer = vhost.connect(vhost.pickNode(), {
      setUp: (client) => {
        client.setPrefetch(PREFETCH)
        for (const name of Object.keys(QUEUES))
          client.consume(name, { arguments: plainToTable(name === 'stream' ? { 'x-stream-offset': 'first' } : {}) })
      },
      delivered: (label, acknowledge, queue) => {
        ledger.received(queue, label, this.mode === 'none')
        acknowledge()
      },
    })
    await this.#cluster.eventually(SERVICE_MS_MAX, () => ledger.problems())
    await this.#cluster.pass(STRAGGLER_MS)
    ledger.countLosses()
    consumer.stop()
  }
}

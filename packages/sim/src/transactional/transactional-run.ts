/**
 * One seed of the transactional workload: whole brokers on the cluster of `mirror`, with a transactional exchange in front
 * of a classic, a mirrored and a quorum queue and a stream. Applications and nodes crash, leaders move and links break.
 * At the end all targets are read. The rules are in `transaction-ledger.ts`.
 */
import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName, QueueName, RoutingKey } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, transactionQueueName } from '@warren/model'
import { MirrorCluster } from '../cluster/mirror-cluster.ts'
import { MirrorFaults } from '../cluster/mirror-faults.ts'
import { AmqpClient } from '../combined/amqp-client.ts'
import type { FaultMode } from '../combined/disturbances.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { SimBroker } from '../combined/sim-broker.ts'
import { World } from '../world/world.ts'
import { CHECK_QUEUE, consumeMethod, EXCHANGE, ServiceClient } from './service-client.ts'
import { DEAD_QUEUE, TARGETS, TransactionLedger } from './transaction-ledger.ts'

const FAULT_MS = 2_000
const RECOVERY_MS_MAX = 120_000
const TRANSACTION_GAP_MS_MAX = 200
const TRANSFER_GAP_MS_MAX = 500
/** Lets publishes arrive that are still on their way. */
const LINGER_MS = 500
const PENDING_QUEUE = transactionQueueName(EXCHANGE as ExchangeName)

export class TransactionalRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: MirrorCluster
  readonly #faults: MirrorFaults
  readonly #ledger: TransactionLedger
  readonly #routing: 'fanout' | 'x-random'
  readonly #hosts = new Map<NodeId, SimBroker>()
  readonly #services = new Map<NodeId, ServiceClient>()
  #phase: 'founding' | 'running' | 'draining' = 'founding'

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new MirrorCluster(world)
    const { network, fabric, nodes } = this.#cluster
    this.#faults = new MirrorFaults(world, network, fabric, () => [...nodes.values()])
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults', 'all-faults']) ?? 'none'
    this.#routing = world.chance(0.3) ? 'x-random' : 'fanout'
    this.#ledger = new TransactionLedger(world, this.#routing === 'fanout' ? TARGETS.length : 1)
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster] = [this.#world, this.#cluster]
    this.#found()
    await cluster.until('all nodes serve', RECOVERY_MS_MAX, () => cluster.areServing())
    this.#declare()
    await cluster.until('all nodes know the queues', RECOVERY_MS_MAX, () => this.#isSettled())
    this.#phase = 'running'
    for (const host of this.#hosts.values()) this.#serve(host)
    this.#beginFaults()
    await cluster.pass(FAULT_MS)
    const healedMs = world.nowMs
    this.#phase = 'draining'
    cluster.isHealed = true
    this.#faults.heal()
    await cluster.until('the cluster has recovered', RECOVERY_MS_MAX, () => this.#isSettled())
    const recoveryMs = world.nowMs - healedMs
    do {
      await cluster.until('all transactions have ended', RECOVERY_MS_MAX, () => this.#isDrained())
      await cluster.pass(LINGER_MS)
    } while (!this.#isDrained() || !this.#isSettled())
    await this.#readTargets()
    this.#ledger.checkAll()
    const { crashes, stops, cuts } = this.#faults
    const leaders = cluster.consensus.truth.queue(VHOST, PENDING_QUEUE)?.epoch ?? 0
    return { seed: world.seed, events: world.ran, ...this.#ledger.counts, leaders, crashes, stops, cuts, recoveryMs }
  }

  #found(): void {
    this.#cluster.found({
      featureFlags: FEATURE_FLAG_NAMES,
      onStreamStore: () => {},
      open: (node, parts) => {
        const host = new SimBroker(node, parts)
        this.#hosts.set(node.id, host)
        return host.broker
      },
      onServing: ({ id }) => {
        const host = this.#hosts.get(id)
        if (host !== undefined && this.#phase !== 'founding') this.#serve(host)
      },
      onEnded: ({ id }) => {
        this.#hosts.get(id)?.end()
        this.#hosts.delete(id)
        this.#services.get(id)?.ended()
        this.#services.delete(id)
      },
    })
  }

  #declare(): void {
    const { consensus } = this.#cluster
    const common = { vhost: VHOST, durable: true, autoDelete: false }
    const settings = {
      'x-transactional-type': this.#routing,
      'x-check-queue': CHECK_QUEUE,
      'x-check-after': 100,
      'x-check-interval': 500,
      'x-check-limit': 2,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': DEAD_QUEUE,
    }
    const source = EXCHANGE as ExchangeName
    const exchange = { name: source, type: 'x-transactional', internal: false, arguments: plainToTable(settings) }
    consensus.decide({ kind: 'declareExchange', ...common, ...exchange })
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' })
    const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored$', applyTo: 'queues', priority: 0 } as const
    consensus.decide({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })
    for (const text of [...TARGETS, CHECK_QUEUE, DEAD_QUEUE]) {
      const name = text as QueueName
      const declared = plainToTable({ 'x-queue-type': text === 'quorum' || text === 'stream' ? text : 'classic' })
      const leader = this.#world.pick([...this.#cluster.nodes.keys()]) as NodeId // There are at least two nodes.
      const queue = { name, exclusive: false, serverNamed: false, arguments: declared, leader, mirrors: [] }
      consensus.decide({ kind: 'declareQueue', ...common, ...queue })
    }
    for (const name of TARGETS) {
      const binding = { vhost: VHOST, source, routingKey: '' as RoutingKey, arguments: EMPTY_TABLE }
      consensus.decide({ kind: 'bind', ...binding, destination: { kind: 'queue', name: name as QueueName } })
    }
  }

  #serve(host: SimBroker): void {
    const world = this.#world
    host.repeat(TRANSACTION_GAP_MS_MAX, () => {
      const service = this.#services.get(host.id)
      if (service?.isClosed !== false) this.#services.set(host.id, new ServiceClient(host, world, this.#ledger))
      else if (this.#phase === 'running' || this.#ledger.counts.transactions === 0) {
        service.runTransaction()
        if (world.chance(0.05)) host.timers.after(world.between(0, 20), () => service.crash())
      }
    })
  }

  #beginFaults(): void {
    this.#moveLeaders()
    if (this.faultMode === 'none') return
    this.#faults.begin(this.faultMode === 'crashes' ? 'crashes' : 'all')
    if (this.faultMode === 'crashes') this.#cluster.isHealed = true // No false failure detection.
    this.#cluster.detect(this.#world.between(200, 1_000))
  }

  #moveLeaders(): void {
    const [world, { consensus }] = [this.#world, this.#cluster]
    world.schedule(world.between(1, TRANSFER_GAP_MS_MAX), () => {
      if (this.#phase !== 'running') return
      const name = world.chance(0.6) ? PENDING_QUEUE : (world.pick(TARGETS) as QueueName)
      const queue = consensus.truth.queue(VHOST, name)
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined) consensus.decide({ kind: 'transferLeader', uid: queue.uid, to })
      this.#moveLeaders()
    })
  }

  #isSettled(): boolean {
    const cluster = this.#cluster
    const isApplied = [...cluster.nodes.values()].every(
      (node) => node.metadata?.appliedIndex === cluster.consensus.length,
    )
    return isApplied && cluster.areServing() && cluster.areInSync()
  }

  #isDrained(): boolean {
    if (this.#ledger.counts.transactions === 0) return false // The faults left no time, so one runs after them.
    const queue = this.#cluster.consensus.truth.queue(VHOST, PENDING_QUEUE)
    const transactions = queue && this.#hosts.get(queue.leader)?.broker.transactions.of(queue.uid)
    return transactions?.isLoaded === true && transactions.summary.pending + transactions.summary.backlog === 0
  }

  async #readTargets(): Promise<void> {
    const host = this.#world.pick([...this.#hosts.values()]) as SimBroker // All nodes serve.
    const client: AmqpClient = new AmqpClient(host.broker, host.timers, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10_000, global: false })
        for (const name of [...TARGETS, DEAD_QUEUE])
          client.send(1, consumeMethod(name, name === 'stream' ? { 'x-stream-offset': 'first' } : {}))
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver') this.#ledger.found(method.consumerTag, String(content?.body))
      },
      closed: (reason) => this.#world.fail(`the targets cannot be read: ${reason}`),
    })
    const { counts } = this.#ledger
    for (let before = -1; before < counts.delivered + counts.deadLettered; ) {
      before = counts.delivered + counts.deadLettered
      await this.#cluster.pass(2 * LINGER_MS)
    }
  }
}

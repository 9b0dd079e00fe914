/**
 * One seed of the transactional workload: real nodes, with a transactional exchange in front
 * of a classic, a mirrored and a quorum queue and a stream. Applications and nodes crash, leaders move and links break.
 * At the end all targets are read. The rules are in `transaction-ledger.ts`.
 */
import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName, QueueName, RoutingKey } from '@warren/kernel'
import { transactionQueueName } from '@warren/model'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { CHECK_QUEUE, consumeMethod, EXCHANGE, ServiceClient } from './service-client.ts'
import { DEAD_QUEUE, TARGETS, TransactionLedger } from './transaction-ledger.ts'

const FAULT_MS = 2_000
const RECOVERY_MS_MAX = 120_000
const TRANSACTION_GAP_MS_MAX = 200
const TRANSFER_GAP_MS_MAX = 500
/** Lets publishes arrive that are still on their way. */
const LINGER_MS = 500
const DECISION_TTL_MS_MAX = 300
const FULL_POLICY = { vhost: VHOST, name: 'full' as PolicyName }
const PENDING_QUEUE = transactionQueueName(EXCHANGE as ExchangeName)

export class TransactionalRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: TransactionLedger
  readonly #routing: 'fanout' | 'x-random'
  readonly #services = new Map<NodeId, ServiceClient>()
  #phase: 'founding' | 'running' | 'draining' = 'founding'

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults', 'all-faults']) ?? 'none'
    this.#routing = world.chance(0.3) ? 'x-random' : 'fanout'
    this.#ledger = new TransactionLedger(world, this.#routing === 'fanout' ? TARGETS.length : 1, world.chance(0.25))
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.clocks.isLimitedToHours = true
    // Producers send decisions that contradict earlier ones.
    this.#cluster.choices.choose('/', 'transactionRefused')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.form({
      onServing: (host) => this.#phase !== 'founding' && this.#serve(host),
      onEnded: ({ id }) => {
        this.#services.get(id)?.ended()
        this.#services.delete(id)
      },
    })
    this.#declare()
    await cluster.settle('all nodes know the queues')
    this.#phase = 'running'
    for (const host of cluster.hosts) this.#serve(host)
    this.#moveLeaders()
    cluster.faults.begin(this.faultMode)
    await cluster.pass(FAULT_MS)
    this.#phase = 'draining'
    cluster.metadata.propose({ kind: 'clearPolicy', ...FULL_POLICY })
    const recoveryMs = await cluster.heal()
    do {
      await cluster.until('all transactions have ended', RECOVERY_MS_MAX, () => this.#isDrained())
      await cluster.pass(LINGER_MS)
    } while (!this.#isDrained() || !this.#cluster.isSettled())
    await this.#readTargets()
    this.#ledger.checkAll()
    const { crashes, stops, cuts } = this.#cluster.faults
    const leaders = cluster.metadata.committed.queue(VHOST, PENDING_QUEUE)?.epoch ?? 0
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...this.#ledger.counts,
      leaders,
      crashes,
      stops,
      cuts,
      recoveryMs,
    }
  }

  #declare(): void {
    const { metadata } = this.#cluster
    const common = { vhost: VHOST, durable: true, autoDelete: false }
    const settings = {
      'x-transactional-type': this.#routing,
      'x-check-queue': CHECK_QUEUE,
      'x-check-after': 100,
      'x-check-interval': 500,
      'x-check-limit': 2,
      'x-decision-ttl': this.#ledger.isForgetful ? 1 + this.#world.random.below(DECISION_TTL_MS_MAX) : 86_400_000,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': DEAD_QUEUE,
    }
    const source = EXCHANGE as ExchangeName
    const exchange = { name: source, type: 'x-transactional', internal: false, arguments: plainToTable(settings) }
    metadata.propose({ kind: 'declareExchange', ...common, ...exchange })
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' })
    const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored$', applyTo: 'queues', priority: 0 } as const
    metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })
    if (this.#ledger.isForgetful) {
      // One target refuses its messages until the faults end, which outlasts their decisions' TTL.
      const limit = JSON.stringify({ 'max-length': 1, overflow: 'reject-publish' })
      metadata.propose({ kind: 'setPolicy', ...policy, ...FULL_POLICY, pattern: '^classic$', definition: limit })
    }
    for (const text of [...TARGETS, CHECK_QUEUE, DEAD_QUEUE]) {
      const name = text as QueueName
      const declared = plainToTable({ 'x-queue-type': text === 'quorum' || text === 'stream' ? text : 'classic' })
      const leader = this.#cluster.pickNode()
      const queue = { name, exclusive: false, serverNamed: false, arguments: declared, leader, mirrors: [] }
      metadata.propose({ kind: 'declareQueue', ...common, ...queue })
    }
    for (const name of TARGETS) {
      const binding = { vhost: VHOST, source, routingKey: '' as RoutingKey, arguments: EMPTY_TABLE }
      metadata.propose({ kind: 'bind', ...binding, destination: { kind: 'queue', name: name as QueueName } })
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

  #moveLeaders(): void {
    const [world, { metadata }] = [this.#world, this.#cluster]
    world.schedule(world.between(1, TRANSFER_GAP_MS_MAX), () => {
      if (this.#phase !== 'running') return
      const name = world.chance(0.6) ? PENDING_QUEUE : (world.pick(TARGETS) as QueueName)
      const queue = metadata.committed.queue(VHOST, name)
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined) metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
      this.#moveLeaders()
    })
  }

  #isDrained(): boolean {
    if (this.#ledger.counts.transactions === 0) return false // The faults left no time, so one runs after them.
    const queue = this.#cluster.metadata.committed.queue(VHOST, PENDING_QUEUE)
    const transactions = queue && this.#cluster.nodes.get(queue.leader)?.application?.broker.transactions.of(queue.uid)
    return transactions?.isLoaded === true && transactions.summary.pending + transactions.summary.backlog === 0
  }

  async #readTargets(): Promise<void> {
    const host = this.#world.pick(this.#cluster.hosts) as SimBroker // All nodes serve.
    let isRead = false
    const client: AmqpClient = new AmqpClient(host, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10_000, global: false })
        for (const name of [...TARGETS, DEAD_QUEUE])
          client.send(1, consumeMethod(name, name === 'stream' ? { 'x-stream-offset': 'first' } : {}))
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver') this.#ledger.found(method.consumerTag, String(content?.body))
      },
      closed: (reason) => isRead || this.#world.fail(`the targets cannot be read: ${reason}`),
    })
    const { counts } = this.#ledger
    for (let before = -1; before < counts.delivered + counts.deadLettered;) {
      before = counts.delivered + counts.deadLettered
      await this.#cluster.pass(2 * LINGER_MS)
    }
    isRead = true
    client.destroy()
  }
}

/**
 * One seed of queues with a lossless `x-expires-strategy`. Classic, mirrored and quorum queues expire and are declared
 * again all the time, while clients publish to them, leaders move and nodes fail. In some runs the dead-letter target
 * exists only after the faults. An operator policy switches half of the queues between the two strategies.
 * Some messages have an `x-opt-delivery-time`, which may be later than the expiry of their quorum queue.
 *
 * SIM-EXPIRY-1 A mandatory message that was confirmed or committed, and not returned, is received from its queue or from
 * the dead-letter target.
 * SIM-EXPIRY-2 After the faults, every queue expires.
 */
import { type PlainTable, plainToTable } from '@warren/codec'
import { type PolicyName, present, type QueueName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { ExpiryLedger, fetchAll, MandatoryPublisher } from './expiry-clients.ts'

const FAULT_MS = 3_000
const RECOVERY_MS_MAX = 180_000
const EXPIRES_MS_MAX = 300
const PUBLISH_GAP_MS_MAX = 80
const DELAY_MS_MAX = 2 * EXPIRES_MS_MAX
const OPERATOR_GAP_MS_MAX = 60
/** Longer than any period, because fetching renews the lease. */
const DRAIN_GAP_MS = 2_000
const DEAD_QUEUE = 'dead'
const PLANS = ['classic', 'mirrored', 'quorum'].flatMap((kind) =>
  ['dead-letter', 'when-empty'].map((strategy) => ({ name: `${kind}-${strategy}`, kind, strategy })),
)

export class ExpiryRun {
  readonly mode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger = new ExpiryLedger()
  readonly #declaring = new Set<string>()
  #declarations = 0
  #isRunning = false

  constructor(seed: number, traceEvents?: number) {
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world)
    this.mode = present(this.#world.pick<FaultMode>(['none', 'crashes', 'all-faults']))
  }

  run(): Promise<Readonly<Record<string, number>>> {
    // Clients use queues that may not have been declared yet.
    this.#cluster.choices.choose('/', 'notFound')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    await cluster.form({ onServing: (host) => this.#serve(host) })
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored', applyTo: 'queues', priority: 0 } as const
    cluster.metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })
    if (world.chance(0.6)) this.#declare(DEAD_QUEUE, {})
    await cluster.settle('all nodes know the policy')

    this.#isRunning = true
    this.#operate()
    cluster.faults.begin(this.mode)
    await cluster.pass(FAULT_MS)
    this.#isRunning = false
    if (world.chance(0.4)) this.#declare(DEAD_QUEUE, {})
    const recoveryMs = await cluster.heal()
    if (this.#find(DEAD_QUEUE) === undefined) await this.#suspendDeadLettering()
    this.#declare(DEAD_QUEUE, {})

    await this.#drain()
    const missing = ledger.missing()
    if (missing.length > 0) world.fail(`SIM-EXPIRY-1: these confirmed messages are lost: ${missing.slice(0, 20)}`)

    const { crashes, stops, cuts } = cluster.faults
    const messages = { received: ledger.received.size, nacked: ledger.nacked.size, returned: ledger.returned.size }
    const counts = { ...world.dormancy, ...messages, declarations: this.#declarations, crashes, stops, cuts }
    return { seed: world.seed, events: world.ran, ...counts, recoveryMs }
  }

  #serve(host: SimBroker): void {
    const world = this.#world
    const anyQueue = (): string => present(world.pick(PLANS)).name
    for (const isTransactional of [false, true]) {
      let publisher: MandatoryPublisher | undefined
      host.repeat(PUBLISH_GAP_MS_MAX * (isTransactional ? 4 : 1), () => {
        if (!this.#isRunning) return
        if (publisher?.isClosed !== false) publisher = new MandatoryPublisher(host, this.#ledger, isTransactional)
        // A time from a clock that is ahead would rightly delay the message, and its queue's expiry, beyond the run.
        const isDelayed = world.chance(0.05) && this.#cluster.clocks.areCorrected
        const dueMs = isDelayed
          ? Math.ceil(host.broker.services.clock.wallMs()) + world.random.below(DELAY_MS_MAX)
          : undefined
        publisher.publish(Array.from({ length: 1 + world.random.below(3) }, anyQueue), dueMs)
      })
    }
    host.repeat(DRAIN_GAP_MS / 2, () => {
      if (this.#isRunning) fetchAll(host, anyQueue(), this.#ledger)
    })
  }

  /** Declares an expired queue again, moves a leader, or changes the strategy. */
  #operate(): void {
    if (!this.#isRunning) return
    const world = this.#world
    world.schedule(world.between(1, OPERATOR_GAP_MS_MAX), () => this.#operate())
    if (world.chance(0.1)) this.#setStrategy(present(world.pick(PLANS)).strategy, 'when-empty$')

    const { name, kind, strategy } = present(world.pick(PLANS))
    const queue = this.#find(name)
    const to = world.chance(0.1) ? world.pick(queue?.syncSet ?? []) : undefined
    if (queue !== undefined && to !== undefined)
      this.#cluster.metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
    this.#declare(name, {
      'x-queue-type': kind === 'quorum' ? 'quorum' : 'classic',
      'x-expires': 1 + world.random.below(EXPIRES_MS_MAX),
      'x-expires-strategy': strategy,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': DEAD_QUEUE,
    })
  }

  /** EXPIRY-8. Every queue loses the strategy `dead-letter` for a while, although its backlog waits for the target. */
  async #suspendDeadLettering(): Promise<void> {
    this.#setStrategy('when-empty', '.*')
    await this.#cluster.pass(DRAIN_GAP_MS)
    this.#setStrategy('when-empty', 'when-empty$')
  }

  #setStrategy(strategy: string, pattern: string): void {
    const definition = JSON.stringify({ 'expires-strategy': strategy })
    const policy = { name: 'strategy' as PolicyName, pattern, applyTo: 'queues', priority: 0 } as const
    this.#cluster.metadata.propose({ kind: 'setOperatorPolicy', vhost: VHOST, ...policy, definition })
  }

  #declare(name: string, table: PlainTable): void {
    if (this.#find(name) !== undefined || this.#declaring.has(name)) return
    this.#declaring.add(name)
    this.#declarations += 1
    const queue = { vhost: VHOST, name: name as QueueName, durable: true, arguments: plainToTable(table) }
    this.#cluster.metadata.declareQueue({ ...queue, leader: this.#cluster.pickNode() }, () =>
      this.#declaring.delete(name),
    )
  }

  /** Empties the queues that wait for it until all have expired, and then the dead-letter target. */
  async #drain(): Promise<void> {
    const remaining = (): typeof PLANS => PLANS.filter(({ name }) => this.#find(name) !== undefined)
    for (let waitedMs = 0; remaining().length > 0; waitedMs += DRAIN_GAP_MS) {
      if (waitedMs > RECOVERY_MS_MAX) this.#world.fail(`SIM-EXPIRY-2: ${remaining()[0]?.name} does not expire`)
      this.#declare(DEAD_QUEUE, {}) // A declaration on a node that was down has been refused.
      for (const { name, strategy } of remaining()) if (strategy === 'when-empty') await this.#fetchAll(name)
      await this.#cluster.pass(DRAIN_GAP_MS)
    }
    await this.#fetchAll(DEAD_QUEUE)
  }

  async #fetchAll(queue: string): Promise<void> {
    await this.#cluster.settle('all nodes serve')
    const host = present(this.#world.pick(this.#cluster.hosts))
    let isDone = false
    fetchAll(host, queue, this.#ledger, () => {
      isDone = true
    })
    await this.#cluster.until(`${queue} is empty`, RECOVERY_MS_MAX, () => isDone || host.isEnded)
  }

  #find(name: string): QueueRecord | undefined {
    return this.#cluster.metadata.committed.queue(VHOST, name as QueueName)
  }
}

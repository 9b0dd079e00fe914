/**
 * One seed of queues that dead-letter every message to a missing exchange, while the leaders of their retention queues
 * move and nodes fail. In half of the runs, the messages exceed the node's limit.
 *
 * SIM-RETAIN-1 Within the limit, every confirmed message is retained.
 * SIM-RETAIN-2 After the faults, no node retains more than its limit.
 * SIM-RETAIN-3 The limit drops the oldest messages, so each queue retains one that is published after the faults.
 */
import { plainToTable } from '@warren/codec'
import { type PolicyName, present, type QueueName } from '@warren/kernel'
import { droppedQueueName, FEATURE_FLAG_NAMES, type QueueRecord } from '@warren/model'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { ExpiryLedger, fetchAll, MandatoryPublisher } from '../expiry/expiry-clients.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'

const FAULT_MS = 3_000
const RECOVERY_MS_MAX = 180_000
const PUBLISH_GAP_MS_MAX = 60
const MOVE_GAP_MS_MAX = 500
/** A run publishes several times as much. */
const SMALL_LIMIT_BYTES = 20_000
const QUEUES = ['classic', 'mirrored', 'quorum'] as QueueName[]

export class RetentionRun {
  readonly mode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger = new ExpiryLedger()
  readonly #limitBytes: number
  #isRunning = false

  constructor(seed: number, traceEvents?: number) {
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world)
    this.mode = present(this.#world.pick<FaultMode>(['none', 'crashes', 'all-faults']))
    this.#limitBytes = seed % 2 === 0 ? SMALL_LIMIT_BYTES : DEFAULT_BROKER_CONFIG.unroutableBytesMax
  }

  get #isLimited(): boolean {
    return this.#limitBytes === SMALL_LIMIT_BYTES
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.choices.choose(VHOST, 'messageExpired')
    // The limit is the node's, so it also applies to the probe that dead-letters in the vhost `expiry`.
    if (this.#isLimited) for (const vhost of [VHOST, 'expiry']) this.#cluster.choices.choose(vhost, 'unroutable')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    const brokerConfig = { unroutableBytesMax: this.#limitBytes }
    await cluster.form({ onServing: (host) => this.#serve(host), brokerConfig })
    await cluster.commit([{ kind: 'enableFeatureFlag', name: present(FEATURE_FLAG_NAMES.at(-1)) }]) // Retention needs it.
    await this.#declareQueues()

    this.#isRunning = true
    this.#moveLeaders()
    cluster.faults.begin(this.mode)
    await cluster.pass(FAULT_MS)
    this.#isRunning = false
    const recoveryMs = await cluster.heal()
    await cluster.eventually(RECOVERY_MS_MAX, () => this.#findProblems())
    const last = await this.#publishLast()
    await cluster.eventually(RECOVERY_MS_MAX, () => this.#findProblems())

    for (const { name } of this.#retentionQueues()) await this.#fetchAll(name)
    const missing = ledger.missing()
    if (missing.length > 0 && !this.#isLimited) world.fail(`SIM-RETAIN-1: these are lost: ${missing.slice(0, 20)}`)
    const lostLast = [...last].filter((id) => !ledger.received.has(id))
    if (lostLast.length > 0) world.fail(`SIM-RETAIN-3: the newest messages are lost: ${lostLast}`)

    const { crashes, stops, cuts } = cluster.faults
    const messages = { retained: ledger.received.size, dropped: missing.length }
    return { seed: world.seed, events: world.ran, ...messages, crashes, stops, cuts, recoveryMs }
  }

  async #declareQueues(): Promise<void> {
    const cluster = this.#cluster
    const policy = { name: 'mirrored' as PolicyName, pattern: 'mirrored$', applyTo: 'queues', priority: 0 } as const
    await cluster.commit([{ kind: 'setPolicy', vhost: VHOST, ...policy, definition: '{"ha-mode":"all"}' }])
    for (const name of QUEUES) {
      const type = name === 'quorum' ? 'quorum' : 'classic'
      const table = plainToTable({ 'x-queue-type': type, 'x-message-ttl': 0, 'x-dead-letter-exchange': 'missing' })
      cluster.metadata.declareQueue({ vhost: VHOST, name, durable: true, arguments: table, leader: cluster.pickNode() })
    }
    await cluster.settle('the queues run')
  }

  #serve(host: SimBroker): void {
    let publisher: MandatoryPublisher | undefined
    host.repeat(PUBLISH_GAP_MS_MAX, () => {
      if (!this.#isRunning) return
      if (publisher?.isClosed !== false) publisher = new MandatoryPublisher(host, this.#ledger, false)
      publisher.publish([present(this.#world.pick(QUEUES))])
    })
  }

  #moveLeaders(): void {
    if (!this.#isRunning) return
    const world = this.#world
    world.schedule(world.between(1, MOVE_GAP_MS_MAX), () => this.#moveLeaders())
    const queue = world.pick(this.#retentionQueues())
    const to = world.pick(queue?.syncSet ?? [])
    if (queue !== undefined && to !== undefined)
      this.#cluster.metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
  }

  /** Publishes one message to each queue, and returns their bodies. */
  async #publishLast(): Promise<ReadonlySet<string>> {
    const ledger = new ExpiryLedger()
    const publisher = new MandatoryPublisher(present(this.#world.pick(this.#cluster.hosts)), ledger, false)
    await this.#cluster.until('the last publisher is ready', RECOVERY_MS_MAX, () => publisher.isReady)
    publisher.publish(QUEUES)
    const isConfirmed = (): boolean => ledger.confirmed.size === QUEUES.length
    await this.#cluster.until('the last messages are confirmed', RECOVERY_MS_MAX, isConfirmed)
    return ledger.confirmed
  }

  #findProblems(): readonly string[] {
    const { committed } = this.#cluster.metadata
    const sources = QUEUES.flatMap((name) => committed.queue(VHOST, name) ?? [])
    return this.#cluster.hosts.flatMap(({ broker }) => {
      const bytesOf = (queues: readonly QueueRecord[]): number =>
        queues.reduce((sum, { uid }) => sum + broker.directory.stored.bytesOf(uid), 0)
      if (bytesOf(sources) > 0) return [`${broker.nodeName} has not dead-lettered all messages`]
      const bytes = bytesOf(this.#retentionQueues())
      return bytes > this.#limitBytes ? [`SIM-RETAIN-2: ${broker.nodeName} retains ${bytes} bytes`] : []
    })
  }

  #retentionQueues(): readonly QueueRecord[] {
    return QUEUES.flatMap((name) => this.#cluster.metadata.committed.queue(VHOST, droppedQueueName(name)) ?? [])
  }

  async #fetchAll(queue: string): Promise<void> {
    const host = present(this.#world.pick(this.#cluster.hosts))
    let isDone = false
    fetchAll(host, queue, this.#ledger, () => {
      isDone = true
    })
    await this.#cluster.until(`${queue} is empty`, RECOVERY_MS_MAX, () => isDone)
  }
}

/**
 * One seed of the backup workload. Whole brokers take a backup while clients publish, messages are dead-lettered and
 * transactions commit. Then the queues are replaced by empty ones, and the backup is restored. Finally some queues are
 * restored again under other names. During each step, nodes crash, leaders move and links break, and the operator
 * repeats a command that fails. The rules are in `backup-ledger.ts`.
 */

import { BackupService, type QueueAddress, restoreBackup, takeBackup } from '@warren/backup'
import { type ExchangeName, type NodeId, ok, type QueueName, type Result } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, transactionQueueName } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import { MirrorCluster } from '../cluster/mirror-cluster.ts'
import { MirrorFaults } from '../cluster/mirror-faults.ts'
import type { FaultMode } from '../combined/disturbances.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { SimBroker } from '../combined/sim-broker.ts'
import { RequestFabric } from '../salvage/request-fabric.ts'
import { World } from '../world/world.ts'
import { BackupPublisher, readContents } from './backup-clients.ts'
import {
  BackupLedger,
  COPIED_QUEUES,
  COPY_QUEUE,
  COPY_STREAM,
  type Contents,
  EXCHANGE,
  WAITING_QUEUE,
} from './backup-ledger.ts'
import { declareCopies, declareTopology, deleteTopology } from './backup-topology.ts'

const TRAFFIC_MS = 700
const FAULT_MS = 1_500
const RECOVERY_MS_MAX = 180_000
const PUBLISH_GAP_MS_MAX = 40
const TRANSFER_GAP_MS_MAX = 120
/** The file is read and written with pauses of up to this length. */
const FILE_PAUSE_MS_MAX = 25
const RERUN_MS = 100

interface Host {
  readonly sim: SimBroker
  readonly service: BackupService
}

export class BackupRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: MirrorCluster
  readonly #ledger: BackupLedger
  readonly #hosts = new Map<NodeId, Host>()
  readonly #faults: MirrorFaults[] = []
  #isPublishing = false

  constructor(seed: number, traceEvents?: number) {
    this.#world = new World(seed, traceEvents)
    this.#cluster = new MirrorCluster(this.#world)
    this.#cluster.settleEvents = 1
    this.#ledger = new BackupLedger(this.#world)
    this.faultMode = this.#world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults']) ?? 'none'
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster] = [this.#world, this.#cluster]
    this.#found()
    await cluster.until('all nodes serve', RECOVERY_MS_MAX, () => cluster.areServing())
    cluster.isHealed = true
    cluster.detect(world.between(200, 1_000))
    declareTopology(cluster, world)
    await cluster.until('all nodes know the queues', RECOVERY_MS_MAX, () => this.#isSettled())
    this.#isPublishing = true
    await cluster.pass(TRAFFIC_MS)
    const records = await this.#underFaults('the backup', (host) => this.#backUp(host))
    const original = await this.#readAll()
    deleteTopology(cluster)
    declareTopology(cluster, world)
    await cluster.until('all nodes know the new queues', RECOVERY_MS_MAX, () => this.#isSettled())
    await this.#underFaults('the restore', (host) => this.#restore(host, records))
    const restored = await this.#readAll()
    this.#ledger.check(original, restored)
    declareCopies(cluster, world)
    await cluster.until('all nodes know the copies', RECOVERY_MS_MAX, () => this.#isSettled())
    for (const [step, source] of COPIED_QUEUES.entries()) {
      const names = new Map([[source as string, COPY_QUEUE], ...(step === 0 ? [['stream', COPY_STREAM] as const] : [])])
      await this.#underFaults(`the restore of ${source}`, (host) => this.#restore(host, records, names))
    }
    this.#ledger.checkCopies(restored, await this.#readAll([COPY_QUEUE, COPY_STREAM]))
    const crashes = this.#faults.reduce((sum, faults) => sum + faults.crashes, 0)
    return { seed: world.seed, events: world.ran, ...this.#ledger.counts, crashes }
  }

  #found(): void {
    const { network, nodes } = this.#cluster
    const requests = new RequestFabric(this.#world, network, nodes, () => !this.#cluster.isHealed)
    this.#cluster.found({
      requests: (node) => requests.port(node),
      featureFlags: FEATURE_FLAG_NAMES,
      onStreamStore: () => {},
      open: (node, parts) => {
        const sim = new SimBroker(node, parts)
        const { broker, timers } = sim
        const { retained } = broker.extension(MqttService)
        const service = new BackupService({ ...parts, incarnation: node.incarnation, broker, retained, timers })
        this.#hosts.set(node.id, { sim, service })
        return broker
      },
      onServing: ({ id }) => this.#publishOn(this.#hosts.get(id)?.sim),
      onEnded: ({ id }) => {
        this.#hosts.get(id)?.sim.end()
        this.#hosts.delete(id)
        requests.ended(id)
      },
    })
  }

  #publishOn(host: SimBroker | undefined): void {
    let publisher: BackupPublisher | undefined
    host?.repeat(PUBLISH_GAP_MS_MAX, () => {
      if (!this.#isPublishing) return
      if (publisher?.isClosed !== false) publisher = new BackupPublisher(host, this.#world, this.#ledger)
      else publisher.publishAny()
    })
  }

  async #backUp({ sim, service }: Host): Promise<Result<readonly Buffer[], string>> {
    const records: Buffer[] = []
    this.#ledger.backupBegins()
    const outcome = await takeBackup(service, {
      id: `b${this.#ledger.counts.backups}`,
      isSelected: () => true,
      definitions: () => [],
      write: async (bytes) => {
        await this.#pause(sim)
        return records.push(Buffer.from(bytes)) > 0
      },
      progress: () => {},
    })
    return outcome.ok ? { ok: true, value: records } : outcome
  }

  /** `names` selects queues, and maps them to their new names. */
  async #restore(
    { sim, service }: Host,
    records: readonly Buffer[],
    names?: ReadonlyMap<string, string>,
  ): Promise<Result<unknown, string>> {
    const targetOf = ({ vhost, name }: QueueAddress): QueueAddress | undefined => {
      const target = names === undefined ? name : names.get(name)
      return target === undefined ? undefined : { vhost, name: target as QueueName }
    }
    const unread = records.map((record) => Buffer.from(record))
    this.#ledger.counts.restores += 1
    const outcome = await restoreBackup(service, {
      read: async () => {
        await this.#pause(sim)
        return unread.shift()
      },
      plan: async () => ok({ targetOf, filter: async (document) => ok(document) }),
      definitions: undefined,
      restoreId: names && 'copies',
      isDryRun: false,
      mayAppend: names !== undefined,
      mayOverflow: false,
      messageBytesMax: 2 ** 20,
      progress: () => {},
    })
    if (outcome.ok) this.#ledger.counts.skipped = outcome.value.skipped
    return outcome
  }

  #pause({ timers }: SimBroker): Promise<void> {
    return new Promise((resolve) => timers.after(this.#world.between(0, FILE_PAUSE_MS_MAX), resolve))
  }

  /** Repeats the command on random nodes until it succeeds. The faults and the traffic end then, or after `FAULT_MS`. */
  async #underFaults<Value>(what: string, command: (host: Host) => Promise<Result<Value, string>>): Promise<Value> {
    const [world, cluster] = [this.#world, this.#cluster]
    const heal = this.#beginFaults()
    world.schedule(FAULT_MS, heal)
    for (const untilMs = world.nowMs + RECOVERY_MS_MAX; world.nowMs < untilMs; await cluster.pass(RERUN_MS)) {
      const host = world.pick([...this.#hosts.values()].filter(({ sim }) => cluster.nodes.get(sim.id)?.isServing))
      if (host === undefined) continue
      const ended: Result<Value, string>[] = []
      const running = command(host).then((outcome) => ended.push(outcome))
      running.catch(() => ended.push({ ok: false, error: 'an exception' })) // It is thrown again below.
      await cluster.until(
        `${what} has ended`,
        RECOVERY_MS_MAX,
        () => ended.length > 0 || this.#hosts.get(host.sim.id) !== host,
      )
      const [outcome] = ended
      if (outcome !== undefined) await running
      world.note(what, outcome?.ok === false ? outcome.error : String(outcome?.ok))
      if (outcome?.ok !== true) continue
      heal()
      return outcome.value
    }
    return world.fail(`${what} keeps failing`)
  }

  /** Returns the function that ends them. */
  #beginFaults(): () => void {
    const [world, cluster] = [this.#world, this.#cluster]
    const faults = new MirrorFaults(world, cluster.network, cluster.fabric, () => [...cluster.nodes.values()])
    let isOver = false
    this.#faults.push(faults)
    cluster.isHealed = this.faultMode !== 'all-faults'
    if (this.faultMode !== 'none') faults.begin(this.faultMode === 'crashes' ? 'crashes' : 'all')
    const moveLeader = (): void => {
      if (isOver) return
      const queue = world.pick([...cluster.consensus.truth.queues()])
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined)
        cluster.consensus.decide({ kind: 'transferLeader', uid: queue.uid, to })
      world.schedule(world.between(1, TRANSFER_GAP_MS_MAX), moveLeader)
    }
    moveLeader()
    return () => {
      if (isOver) return
      isOver = true
      this.#isPublishing = false
      cluster.isHealed = true
      faults.heal()
    }
  }

  #isSettled(): boolean {
    const cluster = this.#cluster
    const isApplied = [...cluster.nodes.values()].every(
      (node) => node.metadata?.appliedIndex === cluster.consensus.length,
    )
    return isApplied && cluster.areServing() && cluster.areInSync()
  }

  /** Whether all messages have reached the queues in which they stay. */
  #hasArrived(): boolean {
    const { truth } = this.#cluster.consensus
    const waiting = truth.queue(VHOST, WAITING_QUEUE as QueueName)
    const pending = truth.queue(VHOST, transactionQueueName(EXCHANGE as ExchangeName))
    const queue = waiting && this.#hosts.get(waiting.leader)?.sim.broker.directory.localQueue(waiting.uid)
    const transactions = pending && this.#hosts.get(pending.leader)?.sim.broker.transactions.of(pending.uid)
    const isDrained = queue !== undefined && queue.machine.stored.first() === undefined
    return isDrained && transactions?.isLoaded === true && transactions.summary.backlog === 0
  }

  async #readAll(others: readonly string[] = []): Promise<Contents> {
    const cluster = this.#cluster
    const isQuiet = (): boolean => this.#isSettled() && this.#hasArrived()
    do {
      await cluster.until('all messages have arrived', RECOVERY_MS_MAX, isQuiet)
      await cluster.pass(500)
    } while (!isQuiet())
    const host = this.#world.pick([...this.#hosts.values()]) as Host // All nodes serve.
    return readContents(host.sim, cluster, this.#world, others)
  }
}

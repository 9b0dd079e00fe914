/**
 * One seed of the backup workload. Whole brokers take a backup while clients publish, messages are dead-lettered and
 * transactions commit, some of them in groups. Then the queues are replaced by empty ones, and the backup is restored. Finally some queues are
 * restored again under other names. During each step, nodes crash, leaders move and links break, and the operator
 * repeats a command that fails. The rules are in `backup-ledger.ts`.
 */

import { BackupService, type QueueAddress, restoreBackup, takeBackup } from '@warren/backup'
import { type ExchangeName, type NodeId, ok, type QueueName, type Result } from '@warren/kernel'
import { transactionQueueName } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { CROWD_SIZE, countGroups } from '../commits/group-counts.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { BackupPublisher, readContents } from './backup-clients.ts'
import { BackupCommitter } from './backup-committer.ts'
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
const COMMIT_GAP_MS_MAX = 300
/** The clients of a crowd commit to one of these pairs of queues at the same moment. */
const COMMIT_TARGETS = [
  ['classic', 'quorum'],
  ['mirrored', 'quorum'],
  ['classic', 'mirrored'],
]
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
  readonly #cluster: SimCluster
  readonly #ledger: BackupLedger
  readonly #hosts = new Map<NodeId, Host>()
  #isPublishing = false

  constructor(seed: number, traceEvents?: number) {
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world)
    this.#ledger = new BackupLedger(this.#world)
    this.faultMode = this.#world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults']) ?? 'none'
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.clocks.isLimitedToHours = true
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster] = [this.#world, this.#cluster]
    const groupCounts = countGroups(cluster)
    await this.#form()
    declareTopology(cluster, world)
    await cluster.settle('all nodes know the queues')
    this.#isPublishing = true
    await cluster.pass(TRAFFIC_MS)
    const groupsBefore = groupCounts().commitGroups
    const records = await this.#underFaults('the backup', (host) => this.#backUp(host))
    const groupsInBackup = groupCounts().commitGroups - groupsBefore
    const original = await this.#readAll()
    deleteTopology(cluster)
    await cluster.settle('the queues are deleted')
    declareTopology(cluster, world)
    await cluster.settle('all nodes know the new queues')
    await this.#underFaults('the restore', (host) => this.#restore(host, records))
    const restored = await this.#readAll()
    this.#ledger.check(original, restored)
    declareCopies(cluster, world)
    await cluster.settle('all nodes know the copies')
    for (const [step, source] of COPIED_QUEUES.entries()) {
      const names = new Map([[source as string, COPY_QUEUE], ...(step === 0 ? [['stream', COPY_STREAM] as const] : [])])
      await this.#underFaults(`the restore of ${source}`, (host) => this.#restore(host, records, names))
    }
    this.#ledger.checkCopies(restored, await this.#readAll([COPY_QUEUE, COPY_STREAM]))
    const crashes = cluster.faults.crashes
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...this.#ledger.counts,
      ...groupCounts(),
      groupsInBackup,
      crashes,
    }
  }

  #form(): Promise<void> {
    return this.#cluster.form({
      onServing: (sim) => {
        const { id: nodeId, incarnation, service: metadata, broker, process: clock, timers } = sim
        const { retained } = broker.extension(MqttService)
        const service = new BackupService({ nodeId, incarnation, metadata, broker, retained, clock, timers })
        this.#hosts.set(nodeId, { sim, service })
        this.#publishOn(sim)
        this.#commitOn(sim)
      },
      onEnded: ({ id }) => this.#hosts.delete(id),
    })
  }

  #publishOn(host: SimBroker): void {
    let publisher: BackupPublisher | undefined
    host.repeat(PUBLISH_GAP_MS_MAX, () => {
      if (!this.#isPublishing) return
      if (publisher?.isClosed !== false) publisher = new BackupPublisher(host, this.#world, this.#ledger)
      else publisher.publishAny()
    })
  }

  #commitOn(host: SimBroker): void {
    let crowd: BackupCommitter[] = []
    host.repeat(COMMIT_GAP_MS_MAX, () => {
      if (!this.#isPublishing) return
      const queues = this.#world.pick(COMMIT_TARGETS) ?? []
      crowd = crowd.filter(({ isClosed }) => !isClosed)
      for (const committer of crowd) committer.commitTo(queues)
      while (crowd.length < CROWD_SIZE) crowd.push(new BackupCommitter(host, this.#world, this.#ledger))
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
    let isOver = false
    cluster.faults.begin(this.faultMode)
    const moveLeader = (): void => {
      if (isOver) return
      const queue = world.pick([...cluster.metadata.committed.queues()])
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined)
        cluster.metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
      world.schedule(world.between(1, TRANSFER_GAP_MS_MAX), moveLeader)
    }
    moveLeader()
    return () => {
      if (isOver) return
      isOver = true
      this.#isPublishing = false
      cluster.faults.heal()
    }
  }

  /** Whether all messages have reached the queues in which they stay. */
  #hasArrived(): boolean {
    const { committed } = this.#cluster.metadata
    const waiting = committed.queue(VHOST, WAITING_QUEUE as QueueName)
    const pending = committed.queue(VHOST, transactionQueueName(EXCHANGE as ExchangeName))
    const queue = waiting && this.#hosts.get(waiting.leader)?.sim.broker.directory.localQueue(waiting.uid)
    const transactions = pending && this.#hosts.get(pending.leader)?.sim.broker.transactions.of(pending.uid)
    const isDrained = queue !== undefined && queue.machine.stored.first() === undefined
    const isCommitting = [...this.#hosts.values()].some(({ sim }) => sim.broker.memory.shares.transaction.bytes > 0)
    return isDrained && !isCommitting && transactions?.isLoaded === true && transactions.summary.backlog === 0
  }

  async #readAll(others: readonly string[] = []): Promise<Contents> {
    const cluster = this.#cluster
    do {
      await cluster.settle('all messages have arrived', () => this.#hasArrived())
      await cluster.pass(500)
    } while (!cluster.isSettled() || !this.#hasArrived())
    const host = this.#world.pick([...this.#hosts.values()]) as Host // All nodes serve.
    return readContents(host.sim, cluster, this.#world, others)
  }
}

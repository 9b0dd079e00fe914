/**
 * One seed of mirrored queues: real nodes over unreliable lanes, with disks that lose unsynced data.
 * All properties are checked continuously during the faults. After healing, every operation must succeed,
 * and the queues are drained and compared with the ledger.
 */

import type { QueueDirectory } from '@warren/broker'
import type { NodeId, QueueUid } from '@warren/kernel'
import { type Command, type MetadataEvent, retainedFrom } from '@warren/model'
import { changedQueues } from '../checkers/changed-queues.ts'
import type { ClusterMetadata } from '../cluster/cluster-metadata.ts'
import { type ClusterHooks, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { watchFailures } from '../faults/watch-failures.ts'
import { MaintenanceOperator } from '../operators/maintenance-operator.ts'
import { RateOperator } from '../operators/rate-operator.ts'
import { ZONED_NODES, ZoneOperator } from '../operators/zone-operator.ts'
import { ProbeVhost } from '../rules/probe-vhost.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { checkLeaderMoves } from '../rules/shapes/shape-rules.ts'
import { World } from '../world/world.ts'
import { Groups } from './checks/groups.ts'
import { HandOuts } from './checks/hand-outs.ts'
import { Ledger } from './checks/ledger.ts'
import { MirrorChecker } from './checks/mirror-checker.ts'
import { DeadLetterRoutes } from './checks/removals/dead-letter-routes.ts'
import { Drain } from './checks/removals/drain.ts'
import { Endings } from './checks/removals/endings.ts'
import { Losses } from './checks/removals/losses.ts'
import { RetryDelayCheck } from './checks/retry-delay-check.ts'
import type { ClientDependencies } from './clients.ts'
import { loseReferencedPublishes } from './lost-publishes.ts'
import { MirrorWorkload } from './mirror-workload.ts'
import { RandomRules } from './random-rules.ts'
import { RottingDisks } from './rotting-disks.ts'

const FAULT_MS = 6_000
const RECOVERY_MS_MAX = 60_000
/** Within this time after the last client, a former mirror has released its copy. */
const QUIET_MS = 7_000
/** A refused dead-lettered message is retried after a second. */
const DEAD_LETTER_RETRY_MS = 1_100
/** The limit on drains without progress. A dead-lettered message may have to wait for the previous one. */
const DRAINS_MAX = 12
const SYNC_MS = 400
/** The number of events between two checks of all owed messages. */
const CHECK_EVENTS = 250

interface MirrorRunReport {
  readonly [name: string]: number
}

interface MirrorRunOptions {
  readonly traceEvents?: number
  /** Durable queues are quorum queues. */
  readonly isQuorum?: boolean
  /** Queues deduplicate, and messages are published repeatedly. */
  readonly isRepeating?: boolean
  /** Data on disk may become corrupt. */
  readonly isRotting?: boolean
  /** Queues change in place. */
  readonly isChanging?: boolean
  /** Replicas move between zones, and are rebuilt when their node is down. */
  readonly isZoned?: boolean
  /** Operators move queues to other nodes, and pause them. */
  readonly isMaintained?: boolean
  /** An operator policy limits the delivery rate of all queues. */
  readonly isRateLimited?: boolean
}

export class MirrorRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #metadata: ClusterMetadata
  readonly #nodes: Map<NodeId, SimNode>
  readonly #ledger: Ledger
  readonly #checker: MirrorChecker
  readonly #endings: Endings
  readonly #losses: Losses
  readonly #routes: DeadLetterRoutes
  readonly #rot: RottingDisks | undefined
  readonly #rate: RateOperator | undefined
  readonly #drain: Drain
  readonly #retryDelays: RetryDelayCheck
  readonly #queues: readonly string[]
  readonly #workload: MirrorWorkload
  /** The queues of every start of a node. */
  readonly #directories = new Set<QueueDirectory>()
  #epochs = 0
  #broken = 0
  readonly #isRepeating: boolean
  readonly #isZoned: boolean
  readonly #isMaintained: boolean

  constructor(seed: number, options: MirrorRunOptions = {}) {
    const {
      traceEvents,
      isQuorum = false,
      isRepeating = false,
      isRotting,
      isChanging = false,
      isZoned = false,
      isMaintained = false,
      isRateLimited = false,
    } = options
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.#cluster.age.mayRefusePublishes = true
    this.#metadata = this.#cluster.metadata
    this.#nodes = this.#cluster.nodes
    this.#ledger = new Ledger(world, watchFailures(world, this.#cluster), (node) => this.#memoryOf(node))
    const truth = this.#metadata.committed
    this.#checker = new MirrorChecker(world, this.#ledger, this.#nodes, () => truth)
    const handOuts = new HandOuts(world)
    const retryDelays = new RetryDelayCheck(world)
    this.#retryDelays = retryDelays
    const groups = new Groups(world)
    const sent = isRepeating ? [] : undefined
    const dependencies: ClientDependencies = {
      world,
      ledger: this.#ledger,
      checker: this.#checker,
      handOuts,
      retryDelays,
      groups,
      sent,
      isChanging,
    }
    const nodes = () => [...this.#nodes.values()]
    this.#queues = Array.from({ length: 1 + world.random.below(4) }, (_, number) => `q${number}`)
    const rules = new RandomRules(world, this.#queues)
    rules.isRepeating = isRepeating
    this.#ledger.isRepeating = isRepeating
    this.#workload = new MirrorWorkload(this.#metadata, dependencies, rules, nodes)
    this.#cluster.fabric.lanes.onBroken = (node) => this.#ledger.laneBroke(node)
    this.#losses = new Losses(world, this.#nodes)
    this.#rot = isRotting === true ? new RottingDisks(world, this.#ledger, nodes) : undefined
    this.#rate = isRateLimited ? new RateOperator(world, this.#cluster) : undefined
    const checks = { world, ledger: this.#ledger, losses: this.#losses }
    this.#routes = new DeadLetterRoutes(world, this.#nodes)
    this.#endings = new Endings({ ...checks, routes: this.#routes, checker: this.#checker, truth: () => truth })
    this.#drain = new Drain({ ...checks, nodes: this.#nodes, isRotting: isRotting === true })
    this.#workload.isQuorum = isQuorum
    this.#workload.isChanging = isChanging
    this.#isRepeating = isRepeating
    this.#isZoned = isZoned
    this.#isMaintained = isMaintained
  }

  async run(): Promise<MirrorRunReport> {
    // Consumers reject messages, some messages have a TTL, and some dead-letter routes lead nowhere.
    this.#cluster.choices.choose('/', 'consumerRejected', 'messageExpired', 'unroutable')
    const report = await withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
    if (this.#isMaintained) await checkLeaderMoves(await ProbeVhost.create(this.#world, this.#cluster, 'moves'))
    return report
  }

  async #runWorkload(): Promise<MirrorRunReport> {
    const world = this.#world
    this.#metadata.onCommitted((command, events) => this.#committed(command, events))
    this.#cluster.check = () => this.#check()
    const zones = this.#isZoned ? new ZoneOperator(world, this.#cluster) : undefined
    const maintenance = this.#isMaintained ? new MaintenanceOperator(world, this.#cluster) : undefined
    await this.#cluster.form(this.#hooks(), (zones ?? maintenance) && ZONED_NODES)
    if (this.#rate !== undefined) await this.#rate.begin()
    for (const queue of this.#queues) {
      const options = { durable: world.chance(0.85) || this.#isRepeating, isAlone: world.chance(0.3) }
      if (world.chance(0.9)) this.#workload.setPolicy(queue)
      this.#workload.declare(queue, options)
    }
    this.#workload.bindDeadLetterQueues(this.#queues.slice(0, 2))
    this.#workload.begin(this.#cluster.faults)
    this.#cluster.faults.begin('all-faults')
    this.#rot?.begin()
    zones?.begin(FAULT_MS)
    maintenance?.begin(FAULT_MS)
    if (world.chance(0.3)) world.schedule(world.between(500, FAULT_MS), () => this.#joinInFaults())
    if (world.chance(0.2)) world.schedule(world.between(500, FAULT_MS), () => this.#breakOne())
    await this.#cluster.pass(FAULT_MS)
    const healedMs = world.nowMs
    await this.#heal()
    const recoveryMs = world.nowMs - healedMs
    if (maintenance !== undefined) await maintenance.finish()
    if (this.#rate !== undefined) await this.#rate.finish()
    await this.#cluster.pass(QUIET_MS)
    if (world.chance(0.5)) await this.#tour()
    this.#checker.checkAll()
    this.#drain.checkRest()
    await this.#empty()
    await this.#cluster.until('unused queues have expired', RECOVERY_MS_MAX, () => this.#haveExpired())
    const { confirmed, deadLetters, failed, delivered, excused } = this.#ledger
    const { crashes, stops, cuts, falseSuspicions } = this.#cluster.faults
    const { published } = this.#workload
    const clients = { published, confirmed, letters: deadLetters, failed, delivered, excused }
    const directories = [...this.#directories]
    const counts = {
      ...clients,
      ...this.#endings.counts,
      ...zones?.counts,
      ...maintenance?.counts,
      ...this.#rate?.counts,
      queuesExpired: this.#endings.queuesExpired,
      replicasSlept: directories.reduce((sum, { replicas }) => sum + replicas.counts.sleeps, 0),
      promotedDormant: directories.reduce((sum, { dormant }) => sum + dormant.counts.promotions, 0),
      references: directories.reduce((sum, { references }) => sum + references.counts.resolved, 0),
      missedReferences: directories.reduce((sum, { references }) => sum + references.counts.missed, 0),
      rested: this.#retryDelays.count,
      rotten: this.#rot?.count ?? 0,
      crashes,
      stops,
      cuts,
      falseSuspicions,
      broken: this.#broken,
    }
    return { seed: world.seed, events: world.ran, ...world.dormancy, epochs: this.#epochs, ...counts, recoveryMs }
  }

  #check(): void {
    this.#checker.scan()
    this.#routes.scan()
    this.#losses.checkTold()
    this.#rate?.scan()
    if (this.#world.ran % CHECK_EVENTS === 0) this.#checker.checkAll()
  }

  #joinInFaults(): void {
    if (this.#cluster.faults.isActive) this.#cluster.join()
  }

  #hooks(): ClusterHooks {
    // Only messages that are paged out become corrupt, so a message can lose all its copies only if all nodes page.
    const doAllPage = this.#rot !== undefined && this.#world.chance(0.8)
    const losesPublishes = this.#world.chance(0.5)
    const isLosing = (): boolean => losesPublishes && this.#cluster.faults.isActive
    return {
      configure: (core) => (doAllPage ? { ...core, messageLog: { ...core.messageLog, memoryBytes: 0 } } : core),
      // A queue may have enqueued and confirmed a dead-lettered message in the event in which its node stops.
      beforeStopping: () => this.#world.hasWorkloadEnded || this.#checker.scan(),
      onStopping: (which) => {
        this.#workload.ended(which)
        this.#ledger.forgot(which.id)
      },
      onServing: (_host, which) => {
        const directory = which.application?.directory
        if (directory !== undefined && !this.#directories.has(directory)) {
          this.#directories.add(directory)
          loseReferencedPublishes(this.#world, directory.references, isLosing, (uid) =>
            this.#cluster.fabric.onSessionBreak(uid),
          )
        }
        this.#workload.serve(which)
      },
      onGone: (...gone) => this.#endings.gone(...gone),
    }
  }

  /** A member loses its disk permanently, whether it serves, is paused, starts or is down. A new node replaces it. */
  #breakOne(): void {
    const node = this.#world.pick([...this.#nodes.values()])
    if (node === undefined || this.#metadata.committed.member(node.id) === undefined) return
    // A majority must survive. The voters change: a joining node is not one yet, and a planned stop makes some learners.
    const known = [...this.#nodes.values()].flatMap(({ service }) => service?.status() ?? [])
    const isCurrent = known.some(({ appliedIndex }) => appliedIndex >= this.#metadata.committed.appliedIndex)
    if (!isCurrent || known.some(({ voters }) => voters.length < 3)) return
    this.#broken += 1
    this.#world.note('breaks for good', node.id)
    node.break()
    this.#world.schedule(this.#world.between(0, 1_000), () => this.#cluster.forget(node, () => this.#cluster.join()))
  }

  #committed(command: Command, events: readonly MetadataEvent[]): void {
    const joined = command.kind === 'growSyncSet' ? command.node : undefined
    const ahead = command.kind === 'yieldReplica' ? command.to : undefined
    const by = { isForced: command.kind === 'removeMember', joined, ahead }
    const changed: QueueUid[] = []
    for (const event of events) {
      for (const queue of changedQueues(event, this.#metadata.committed)) {
        const known = this.#ledger.queues.get(queue.uid)
        if (known !== undefined && known.record.epoch !== queue.epoch) this.#epochs += 1
        this.#ledger.committed(queue, by)
        changed.push(queue.uid)
      }
      if (event.kind !== 'queueDeleted') continue
      const { uid, name, durable } = event.queue
      this.#ledger.deleted(uid)
      // The queue was deleted on request, or it held the messages of `retain-dropped` for a queue that expired.
      if (command.kind !== 'deleteQueue' || command.uid !== uid) continue
      this.#endings.queueExpired(uid)
      if (this.#cluster.faults.isActive)
        this.#world.schedule(this.#world.between(0, 300), () => this.#workload.declareAgain(name, durable))
    }
    if (events.some(({ kind }) => kind === 'nodeUp' || kind === 'nodeDown')) this.#ledger.recovered()
    for (const uid of changed) this.#checker.checkQueue(uid)
  }

  /** The node's incarnation, if it runs as the recorded one. */
  #memoryOf(id: NodeId): number | undefined {
    const node = this.#nodes.get(id)
    const record = this.#metadata.committed.member(id)
    if (node?.application === undefined || record?.running !== true) return undefined
    return record.incarnation === node.incarnation ? node.incarnation : undefined
  }

  async #heal(): Promise<void> {
    this.#cluster.faults.heal()
    this.#rot?.end()
    this.#workload.haveFaultsEnded = true
    this.#syncAll()
    await this.#cluster.settle('all queues run, all mirrors in sync')
    await this.#cluster.checkStoredTotals()
    await this.#cluster.until('every publish is answered', RECOVERY_MS_MAX, () =>
      this.#isIdle(() => this.#workload.awaitedCount),
    )
    const waiting = this.#workload.probe()
    await this.#cluster.until('each node publishes to each queue', RECOVERY_MS_MAX, () => waiting() === 0)
    this.#workload.end()
  }

  /**
   * Moves queues away from their nodes and back, consuming in between, and then checks the state that the logs restore.
   */
  async #tour(): Promise<void> {
    const homes = [...this.#metadata.committed.queues()]
    for (const { name } of homes) this.#workload.moveTo(name, this.#cluster.pickNode())
    await this.#cluster.settle('the queues have moved away')
    await this.#cluster.checkStoredTotals()
    await this.#cluster.pass(QUIET_MS)
    this.#drain.take(0.5)
    await this.#cluster.pass(DEAD_LETTER_RETRY_MS)
    for (const { name, leader } of homes) this.#workload.moveTo(name, leader)
    await this.#cluster.settle('the queues have moved back')
    await this.#cluster.pass(QUIET_MS)
    for (const node of this.#nodes.values()) {
      node.crash()
      node.start()
    }
    await this.#cluster.settle('all mirrors are in sync again')
    await this.#cluster.checkStoredTotals()
    await this.#cluster.pass(QUIET_MS)
  }

  /** Drains until all queues are empty, including dead-lettered messages that waited for capacity. */
  async #empty(): Promise<void> {
    if (this.#drain.take(1) > 0) this.#workload.relax()
    let least = Number.POSITIVE_INFINITY
    let inVain = 0
    for (let left = this.#drain.take(1); left > 0; left = this.#drain.take(1)) {
      // A deleted queue can refill its dead-letter target for many rounds, and `left` does not count its messages.
      const remaining = left - this.#endings.afterDeletion
      inVain = remaining < least ? 0 : inVain + 1
      least = Math.min(least, remaining)
      if (inVain > DRAINS_MAX) this.#drain.failForLeft()
      await this.#cluster.pass(DEAD_LETTER_RETRY_MS)
    }
    this.#drain.checkOwed()
  }

  /** The workload keeps running, so an operation is nearly always in progress. */
  #isIdle(awaited: () => number): boolean {
    return awaited() < 20
  }

  /** Runs sync_queue for the queues with manual synchronisation. */
  #syncAll(): void {
    for (const { application } of this.#nodes.values()) {
      for (const queue of application?.directory.localQueues() ?? []) queue.mirrors?.sync()
    }
    this.#world.schedule(SYNC_MS, () => this.#syncAll())
  }

  #haveExpired(): boolean {
    for (const { name, settings } of this.#metadata.committed.queues()) {
      // The retained messages of an expired queue wait for the final consumers (DROPPED-1).
      if (settings.expiresMs !== undefined && retainedFrom(name) === undefined) return false
    }
    return true
  }
}

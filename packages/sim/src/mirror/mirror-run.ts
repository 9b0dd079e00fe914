/**
 * One seed of mirrored queues: real queue layers over lanes that break, disks that lose what was not synced, and a modelled
 * consensus. First faults, every property checked as it goes; then all is healed, everything must get through, and the queues are
 * drained and compared with what clients were told.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, type MetadataEvent } from '@warren/model'
import { changedQueues } from '../checkers/changed-queues.ts'
import { type MemberHooks, MirrorCluster } from '../cluster/mirror-cluster.ts'
import { MirrorFaults } from '../cluster/mirror-faults.ts'
import type { MirrorNode } from '../cluster/mirror-node.ts'
import type { ModelledConsensus } from '../cluster/modelled-consensus.ts'
import { World } from '../world/world.ts'
import { Drain } from './checks/drain.ts'
import { Endings } from './checks/endings.ts'
import { Groups } from './checks/groups.ts'
import { HandOuts } from './checks/hand-outs.ts'
import { Ledger } from './checks/ledger.ts'
import { Losses } from './checks/losses.ts'
import { MirrorChecker } from './checks/mirror-checker.ts'
import { Rests } from './checks/rests.ts'
import type { ClientDependencies } from './clients.ts'
import { MirrorWorkload } from './mirror-workload.ts'
import { RandomRules } from './random-rules.ts'
import { RottingDisks } from './rotting-disks.ts'

const OLD_FLAGS = ['policies', 'mirrored_queues', 'fenced_deletions']
const FAULT_MS = 6_000
const RECOVERY_MS_MAX = 60_000
/** After the last client has gone. By then a node that mirrors a queue no more has let go what it had of it. */
const QUIET_MS = 7_000
/** A dead letter that is not taken is written again after a second. */
const LETTER_MS = 1_100
/** How often queues are emptied in vain: a letter may have to wait for the one before. */
const DRAINS_MAX = 12
const SYNC_MS = 400
/** Events between two looks at all that is owed. */
const CHECK_EVENTS = 250

export interface MirrorRunReport {
  readonly [name: string]: number
}

export interface MirrorRunOptions {
  readonly traceEvents?: number
  /** Durable queues are of that type. */
  readonly isQuorum?: boolean
  /** Queues take an id once, and messages are published again. */
  readonly isRepeating?: boolean
  /** What is on disk may change there. */
  readonly isRotting?: boolean
  /** Queues change in place. */
  readonly isChanging?: boolean
}

export class MirrorRun {
  readonly #world: World
  readonly #cluster: MirrorCluster
  readonly #consensus: ModelledConsensus
  readonly #nodes: Map<NodeId, MirrorNode>
  readonly #ledger: Ledger
  readonly #checker: MirrorChecker
  readonly #endings: Endings
  readonly #losses: Losses
  readonly #rot: RottingDisks | undefined
  readonly #drain: Drain
  readonly #rests: Rests
  readonly #queues: readonly string[]
  readonly #workload: MirrorWorkload
  readonly #faults: MirrorFaults
  readonly #detectMs: number
  readonly #flags: readonly string[]
  #epochs = 0
  readonly #isRepeating: boolean

  constructor(seed: number, options: MirrorRunOptions = {}) {
    const { traceEvents, isQuorum = false, isRepeating = false, isRotting, isChanging = false } = options
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new MirrorCluster(world)
    const { network, fabric } = this.#cluster
    this.#consensus = this.#cluster.consensus
    this.#nodes = this.#cluster.nodes
    this.#ledger = new Ledger(world, (node) => this.#memoryOf(node))
    const { truth } = this.#consensus
    this.#checker = new MirrorChecker(world, this.#ledger, this.#nodes, () => truth)
    const handOuts = new HandOuts(world)
    const rests = new Rests(world)
    this.#rests = rests
    const groups = new Groups(world)
    const sent = isRepeating ? [] : undefined
    const dependencies: ClientDependencies = {
      world,
      ledger: this.#ledger,
      checker: this.#checker,
      handOuts,
      rests,
      groups,
      sent,
      isChanging,
    }
    const nodes = () => [...this.#nodes.values()]
    this.#queues = Array.from({ length: 1 + world.random.below(4) }, (_, number) => `q${number}`)
    const rules = new RandomRules(world, this.#queues)
    rules.isRepeating = isRepeating
    this.#ledger.isRepeating = isRepeating
    this.#workload = new MirrorWorkload(this.#consensus, dependencies, rules, nodes)
    this.#faults = new MirrorFaults(world, network, fabric, nodes)
    fabric.onBroken = (node) => this.#ledger.laneBroke(node)
    const jumpedMs = () => this.#faults.jumpedMs
    this.#losses = new Losses(world, this.#nodes)
    this.#rot = isRotting === true ? new RottingDisks(world, this.#ledger, nodes) : undefined
    const checks = { world, ledger: this.#ledger, losses: this.#losses, jumpedMs }
    this.#endings = new Endings({ ...checks, checker: this.#checker, truth: () => truth })
    this.#drain = new Drain({ ...checks, nodes: this.#nodes, isRotting: isRotting === true })
    this.#detectMs = world.between(200, 1_500)
    this.#flags = world.chance(0.8) || isQuorum || isChanging ? FEATURE_FLAG_NAMES : OLD_FLAGS
    this.#workload.isQuorum = isQuorum
    this.#workload.isChanging = isChanging
    rules.hasNewest = this.#flags === FEATURE_FLAG_NAMES
    this.#isRepeating = isRepeating
  }

  async run(): Promise<MirrorRunReport> {
    const world = this.#world
    this.#consensus.onCommitted = (command, events) => this.#committed(command, events)
    this.#cluster.check = () => this.#check()
    this.#cluster.found(this.#hooks())
    await this.#cluster.until('the nodes serve', RECOVERY_MS_MAX, () => this.#cluster.areServing())
    for (const queue of this.#queues) {
      const options = { durable: world.chance(0.85) || this.#isRepeating, isAlone: world.chance(0.3) }
      if (world.chance(0.9)) this.#workload.setPolicy(queue)
      this.#workload.declare(queue, options)
    }
    this.#workload.bindLetters(this.#queues.slice(0, 2))
    this.#workload.begin()
    this.#faults.begin()
    this.#rot?.begin()
    this.#cluster.detect(this.#detectMs)
    if (world.chance(0.3)) world.schedule(world.between(500, FAULT_MS), () => this.#joinInFaults())
    if (world.chance(0.2)) world.schedule(world.between(500, FAULT_MS), () => this.#breakOne())
    await this.#cluster.pass(FAULT_MS)
    const healedMs = world.nowMs
    await this.#heal()
    const recoveryMs = world.nowMs - healedMs
    await this.#cluster.pass(QUIET_MS)
    if (world.chance(0.5)) await this.#tour()
    this.#checker.checkAll()
    this.#drain.checkRest()
    await this.#empty()
    await this.#cluster.until('queues that nobody uses have expired', RECOVERY_MS_MAX, () => this.#haveExpired())
    const { confirmed, letters, failed, delivered, excused } = this.#ledger
    const { crashes, stops, cuts } = this.#faults
    const { published } = this.#workload
    const clients = { published, confirmed, letters, failed, delivered, excused }
    const counts = {
      ...clients,
      ...this.#endings.counts,
      queuesExpired: this.#endings.queuesExpired,
      rested: this.#rests.count,
      rotten: this.#rot?.count ?? 0,
      crashes,
      stops,
      cuts,
    }
    return { seed: world.seed, events: world.ran, epochs: this.#epochs, ...counts, recoveryMs }
  }

  #check(): void {
    this.#checker.scan()
    this.#losses.checkTold()
    if (this.#world.ran % CHECK_EVENTS === 0) this.#checker.checkAll()
  }

  #joinInFaults(): void {
    if (!this.#cluster.isHealed) this.#cluster.join(this.#hooks())
  }

  #hooks(): MemberHooks {
    return {
      featureFlags: this.#flags,
      onEnded: (which) => {
        this.#workload.ended(which)
        this.#ledger.forgot(which.id)
      },
      onServing: (which) => this.#workload.serve(which),
      onGone: (...gone) => this.#endings.gone(...gone),
    }
  }

  /** A node loses its disk for good; it is taken out, and another joins in its place. */
  #breakOne(): void {
    const node = this.#world.pick([...this.#nodes.values()])
    if (node === undefined || this.#nodes.size < 3) return
    this.#world.note('breaks for good', node.id)
    node.break()
    this.#world.schedule(this.#world.between(0, 1_000), () => {
      this.#nodes.delete(node.id)
      this.#consensus.decide({ kind: 'removeMember', id: node.id })
      this.#cluster.join(this.#hooks())
    })
  }

  #committed(command: Command, events: readonly MetadataEvent[]): void {
    const joined = command.kind === 'growSyncSet' ? command.node : undefined
    const by = { isForced: command.kind === 'removeMember', joined }
    const changed: QueueUid[] = []
    for (const event of events) {
      for (const queue of changedQueues(event, this.#consensus.truth)) {
        const known = this.#ledger.queues.get(queue.uid)
        if (known !== undefined && known.record.epoch !== queue.epoch) this.#epochs += 1
        this.#ledger.committed(queue, by)
        changed.push(queue.uid)
      }
      if (event.kind !== 'queueDeleted') continue
      const { uid, name, durable } = event.queue
      this.#ledger.deleted(uid)
      // Somebody wanted it; or it had what the queue that has expired kept.
      if (command.kind !== 'deleteQueue' || command.uid !== uid) continue
      this.#endings.queueExpired(uid)
      if (!this.#cluster.isHealed)
        this.#world.schedule(this.#world.between(0, 300), () => this.#workload.declareAgain(name, durable))
    }
    if (events.some(({ kind }) => kind === 'nodeUp' || kind === 'nodeDown')) this.#ledger.recovered()
    for (const uid of changed) this.#checker.checkQueue(uid)
  }

  /** Whether the node runs now as the incarnation that is recorded; its number. */
  #memoryOf(id: NodeId): number | undefined {
    const node = this.#nodes.get(id)
    const record = this.#consensus.truth.member(id)
    if (node?.application === undefined || record?.running !== true) return undefined
    return record.incarnation === node.incarnation ? node.incarnation : undefined
  }

  async #heal(): Promise<void> {
    this.#cluster.isHealed = true
    this.#faults.heal()
    this.#rot?.end()
    // Older members wait for a drained mirror that alone has a damaged message.
    if (this.#rot !== undefined && this.#flags === OLD_FLAGS) this.#workload.reviveAll()
    this.#workload.isCalm = true
    this.#syncAll()
    await this.#cluster.until('all nodes serve', RECOVERY_MS_MAX, () => this.#cluster.areServing())
    await this.#cluster.until('all queues run, all mirrors in step', RECOVERY_MS_MAX, () => this.#cluster.areInSync())
    await this.#cluster.until('every publish is answered', RECOVERY_MS_MAX, () =>
      this.#isIdle(() => this.#workload.awaitedCount),
    )
    const waiting = this.#workload.probe()
    await this.#cluster.until('each node publishes to each queue', RECOVERY_MS_MAX, () => waiting() === 0)
    this.#workload.end()
  }

  /** Queues leave their nodes, lose messages elsewhere and come back; then all there is is what the logs say. */
  async #tour(): Promise<void> {
    const homes = [...this.#consensus.truth.queues()]
    for (const { name } of homes) this.#workload.moveTo(name, this.#world.pick([...this.#nodes.keys()]) as NodeId)
    await this.#cluster.pass(2 * QUIET_MS)
    this.#drain.take(0.5)
    await this.#cluster.pass(QUIET_MS)
    for (const { name, leader } of homes) this.#workload.moveTo(name, leader)
    await this.#cluster.pass(2 * QUIET_MS)
    for (const node of this.#nodes.values()) {
      node.crash()
      node.start()
    }
    await this.#cluster.until('all nodes serve again', RECOVERY_MS_MAX, () => this.#cluster.areServing())
    await this.#cluster.until('all mirrors are in step again', RECOVERY_MS_MAX, () => this.#cluster.areInSync())
    await this.#cluster.pass(QUIET_MS)
  }

  /** Until nothing is left: letters that found no room come when there is some. */
  async #empty(): Promise<void> {
    if (this.#drain.take(1) > 0) this.#workload.relax()
    let least = Number.POSITIVE_INFINITY
    let inVain = 0
    for (let left = this.#drain.take(1); left > 0; left = this.#drain.take(1)) {
      inVain = left < least ? 0 : inVain + 1
      least = Math.min(least, left)
      if (inVain > DRAINS_MAX) this.#drain.failForLeft()
      await this.#cluster.pass(LETTER_MS)
    }
    this.#drain.checkOwed()
  }

  /** The workload goes on, so that there is something under way nearly always. */
  #isIdle(awaited: () => number): boolean {
    return awaited() < 20
  }

  /** sync_queue, for those whose policy leaves it to the operator. */
  #syncAll(): void {
    for (const { application } of this.#nodes.values()) {
      for (const queue of application?.directory.localQueues() ?? []) queue.mirrors?.sync()
    }
    this.#world.schedule(SYNC_MS, () => this.#syncAll())
  }

  #haveExpired(): boolean {
    for (const { settings } of this.#consensus.truth.queues()) if (settings.expiresMs !== undefined) return false
    return true
  }
}

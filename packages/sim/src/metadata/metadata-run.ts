/**
 * One seed of changes to the metadata. Random commands go to random nodes while nodes crash, stop, join, leave, upgrade
 * and are cut off. After healing, all members must serve in one history, and every replica must have the changes that
 * this history confirmed.
 */

import type { VhostName } from '@warren/kernel'
import { ClusterSafety } from '../checkers/cluster-safety.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FaultSchedule } from '../faults/fault-schedule.ts'
import type { SimNetwork } from '../network/sim-network.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { changingCluster } from './changing-cluster.ts'
import { FinalCheck } from './final-check.ts'
import { MetadataNode } from './metadata-node.ts'
import { MetadataWorkload } from './metadata-workload.ts'
import { Operators } from './operators.ts'
import { ReportedPurges } from './reported-purges.ts'
import { drawPlan, type Mode, type RunPlan } from './run-plan.ts'
import { VisibilityReads } from './visibility-reads.ts'

const FORMATION_MS = 60_000
const FAULTS_MS = 40_000
/** Long enough for a side to continue alone, and for clients to change the same users on both sides. */
const PARTITION_MS = 7_000
/** Enough for each kind of revocation to meet each kind of conflict in most runs. They are committed within `CHANGES_MS`. */
const REVOKED_USERS = 16
const CHANGES_MS = 1_000
const FULL_MS_MIN = 2_000
/** Together these entries exceed the reserve of a simulated Raft log. */
const FILLERS = 30
const FILLER = 'x'.repeat(1000)

type MetadataRunReport = {
  readonly seed: number
  readonly mode: Mode
  readonly events: number
  readonly applied: number
  /** The entries that nodes with a full disk applied without storing them. */
  readonly unstored: number
  readonly confirmed: number
  readonly refused: number
  readonly unavailable: number
  readonly barriers: number
  /** The reads that had to show all confirmed changes, and those that had to wait. */
  readonly reads: number
  readonly heldReads: number
  readonly terms: number
  readonly lineages: number
  readonly forced: number
  readonly enabledFlags: number
  readonly members: number
  readonly recoveryMs: number
}

export class MetadataRun {
  readonly plan: RunPlan
  readonly #world: World
  readonly #safety: ClusterSafety
  readonly #network: SimNetwork
  readonly #cluster: SimCluster
  readonly #workload: MetadataWorkload
  readonly #operators: Operators
  readonly #reads: VisibilityReads
  readonly #nodes: MetadataNode[] = []
  #isFaulty = false

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.plan = drawPlan(world)
    this.#safety = new ClusterSafety(world)
    this.#cluster = changingCluster(world, this.plan, this.#safety, this.#nodes)
    this.#network = this.#cluster.network
    this.#workload = new MetadataWorkload(
      world,
      this.#safety,
      () => this.#nodes.filter((node) => node.takesClients),
      () => this.#members(),
    )
    this.#reads = new VisibilityReads({
      world,
      nodes: () => this.#nodes.filter((node) => node.takesClients),
      check: (node, metadata) => this.#workload.expectations('none', world.nowMs)(node, metadata),
    })
    this.#operators = new Operators(world, {
      nodes: this.#nodes,
      addJoining: () => this.#addJoining(),
      isOver: () => !this.#isFaulty,
      isSteady: this.plan.isSteady,
    })
  }

  /** Throws a SimulationError on a violation. */
  run(): Promise<MetadataRunReport> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<MetadataRunReport> {
    this.#world.note('plan', this.plan)
    await this.#form()
    const startMs = this.#world.nowMs
    this.#workload.start(this.plan.workPauseMs)
    const purges = new ReportedPurges(this.#world, () => this.#members())
    purges.start()
    if (this.plan.hasTrueClocks) this.#reads.start()
    if (this.plan.isSteady && this.plan.mode === 'autoheal') await this.#partition()
    if (this.plan.hasFullDisk) await this.#fillDisk()
    const faults = new FaultSchedule(this.#world, {
      targets: () => this.#members(),
      network: this.#network,
      untilMs: startMs + FAULTS_MS,
      pauseMs: this.plan.faultPauseMs,
      hasLongPartitions: true,
      hasFalseRefusals: this.#world.chance(0.4),
      hasTrueClocks: this.plan.hasTrueClocks,
    })
    this.#isFaulty = true
    this.#cluster.faults.upgrade.schedule(FAULTS_MS)
    this.#cluster.faults.degraded.begin([...this.#cluster.nodes.values()])
    faults.start()
    this.#operators.start()
    await this.#cluster.pass(startMs + FAULTS_MS - this.#world.nowMs)
    this.#isFaulty = false
    this.#cluster.faults.degraded.end()
    faults.heal()
    this.#world.note('healed')
    const recoveryMs = await new FinalCheck({
      world: this.#world,
      operators: this.#operators,
      workload: this.#workload,
      isSteady: this.plan.isSteady,
      members: () => this.#members(),
      cluster: this.#cluster,
    }).run()
    await purges.check(this.#cluster, this.plan.isSteady)
    return this.#report(recoveryMs)
  }

  /** Random faults rarely leave two sides serving for long, so these runs begin with such a partition. */
  async #partition(): Promise<void> {
    const cluster = this.#cluster
    const discNodes = this.#nodes.filter(({ role }) => role === 'disc')
    const [early, late, ...rest] = this.#world.seed % 2 === 0 ? discNodes : discNodes.toReversed()
    await cluster.pass(PARTITION_MS)
    const isThreeWay = early !== undefined && late !== undefined && rest.length > 0
    cluster.isolate([isThreeWay ? early.id : cluster.pickNode()])
    await cluster.pass(PARTITION_MS)
    if (isThreeWay) await this.#mergeInStages(early, late, rest)
    cluster.network.healAll()
  }

  /** MERGE-6. A third side splits off, and loses to the side that split off first, which then loses to the rest. */
  async #mergeInStages(early: MetadataNode, late: MetadataNode, rest: readonly MetadataNode[]): Promise<void> {
    const cluster = this.#cluster
    early.node.idleConnections = 1
    for (const { node } of rest) node.idleConnections = 2
    for (let i = 0; i < REVOKED_USERS && late.takesClients; i += 1) this.#workload.addUser(late)
    await cluster.pass(CHANGES_MS)
    cluster.isolate([late.id])
    await cluster.pass(PARTITION_MS)
    const other = rest.find(({ takesClients }) => takesClients)
    for (let i = 0; i < REVOKED_USERS && late.takesClients; i += 1) this.#workload.revoke(late, other)
    await cluster.pass(CHANGES_MS)
    cluster.network.healAll()
    cluster.isolate([early.id, late.id])
    await cluster.pass(PARTITION_MS)
  }

  /** Random faults rarely keep a disk full until the Raft log's writes block. */
  async #fillDisk(): Promise<void> {
    const full = this.#world.pick(this.#nodes.filter(({ role }) => role === 'disc'))
    full?.fillDisk()
    const other = this.#nodes.find((node) => node !== full) ?? full
    for (let i = 0; i < FILLERS; i += 1) {
      const name = `filler-${i}` as VhostName
      other?.service?.propose({ kind: 'addVhost', name, description: FILLER, tags: [] }, () => {})
    }
    this.#world.schedule(this.#world.between(FULL_MS_MIN, FAULTS_MS), () => full?.node.repairDisk())
    await this.#cluster.pass(FULL_MS_MIN)
  }

  #report(recoveryMs: number): MetadataRunReport {
    const [anyone] = this.#members()
    return {
      seed: this.#world.seed,
      mode: this.plan.mode,
      events: this.#world.ran,
      applied: anyone === undefined ? 0 : this.#safety.metadata.highestApplied(anyone.lineage),
      unstored: this.#safety.appliedUnstored,
      confirmed: this.#workload.confirmed,
      refused: this.#workload.refused,
      unavailable: this.#workload.unavailable,
      barriers: this.#workload.barriers,
      reads: this.#reads.checked,
      heldReads: this.#reads.deferred,
      terms: this.#safety.terms,
      lineages: this.#safety.tree.size,
      forced: this.#operators.forced,
      enabledFlags: this.#operators.enabledFlags,
      members: this.#members().length,
      recoveryMs,
    }
  }

  /** A founding node, and the others join it. */
  async #form(): Promise<void> {
    this.#add('disc', this.plan.oldFlags)
    for (let i = 1; i < this.plan.size; i += 1) this.#addJoining()
    await this.#cluster.poll('the cluster has formed', FORMATION_MS, () => this.#nodes.every((node) => node.isServing))
  }

  #add(role: 'disc' | 'ram', software: readonly string[]): void {
    const node = new MetadataNode({
      world: this.#world,
      cluster: this.#cluster,
      safety: this.#safety,
      name: `n${this.#nodes.length + 1}`,
      role,
      handling: this.plan.handling,
      software,
      members: () => this.#members(),
      seesOthersRun: (asker) => this.#seesOthersRun(asker),
    })
    this.#nodes.push(node)
  }

  #addJoining(): void {
    const { oldFlags } = this.plan
    const installed = this.#members().map(({ node }) => node.featureFlags)
    // An upgraded cluster does not accept older nodes.
    const software = installed.some(({ length }) => length > oldFlags.length) ? this.#world.pick(installed) : undefined
    this.#add(this.#world.chance(0.25) ? 'ram' : 'disc', software ?? oldFlags)
  }

  #seesOthersRun(asker: MetadataNode): boolean {
    return this.#members().some((other) => {
      if (other === asker || !other.isServing || other.process.isStopped) return false
      return !this.#network.isCut(asker.name, other.name) && !this.#network.isCut(other.name, asker.name)
    })
  }

  #members(): readonly MetadataNode[] {
    return this.#nodes.filter(({ membership }) => membership === 'member')
  }
}

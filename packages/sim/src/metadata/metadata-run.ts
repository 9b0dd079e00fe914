/**
 * One seed of real MetadataServices over simulated lanes, clocks and disks. Random commands go to random nodes while
 * nodes crash, stop, join, leave, upgrade and are cut off. After healing, all members must serve in one history, and
 * every replica must have the changes that this history confirmed.
 */
import { ClusterSafety } from '../checkers/cluster-safety.ts'
import { FaultSchedule } from '../faults/fault-schedule.ts'
import { ControlFabric } from '../network/control-fabric.ts'
import { SimNetwork } from '../network/sim-network.ts'
import { World } from '../world/world.ts'
import { FinalCheck } from './final-check.ts'
import { MetadataNode } from './metadata-node.ts'
import { MetadataWorkload } from './metadata-workload.ts'
import { Operators } from './operators.ts'
import { drawPlan, type Mode, type RunPlan } from './run-plan.ts'
import { VisibilityReads } from './visibility-reads.ts'

const FORMATION_MS = 60_000
const FAULTS_MS = 40_000

type MetadataRunReport = {
  readonly seed: number
  readonly mode: Mode
  readonly events: number
  readonly applied: number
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

type MetadataRunOptions = {
  readonly traceEvents?: number
  /** Uses storage's RaftLog on a SimDisk instead of a model. This is slower, because promises must settle. */
  readonly usesRealStorage?: boolean
}

export class MetadataRun {
  readonly plan: RunPlan
  readonly #world: World
  readonly #safety: ClusterSafety
  readonly #network: SimNetwork
  readonly #fabric: ControlFabric
  readonly #workload: MetadataWorkload
  readonly #operators: Operators
  readonly #reads: VisibilityReads
  readonly #nodes: MetadataNode[] = []
  readonly #usesRealStorage: boolean
  #isFaulty = false

  constructor(seed: number, options: MetadataRunOptions = {}) {
    const world = new World(seed, options.traceEvents)
    this.#world = world
    this.plan = drawPlan(world)
    this.#safety = new ClusterSafety(world)
    this.#network = new SimNetwork(world)
    this.#fabric = new ControlFabric(world, this.#network)
    this.#workload = new MetadataWorkload(world, this.#safety, () => this.#nodes.filter((node) => node.takesClients))
    this.#reads = new VisibilityReads({
      world,
      // A running node that a majority takes for dead serves stale reads for the rest of its lease (decision 0017).
      nodes: () => this.#nodes.filter((node) => node.takesClients && !this.#network.everRefused.has(node.process.name)),
      answered: () => this.#workload.expectations(),
    })
    this.#usesRealStorage = options.usesRealStorage ?? false
    this.#operators = new Operators(world, {
      nodes: this.#nodes,
      addJoining: () => this.#addJoining(),
      isOver: () => !this.#isFaulty,
      isSteady: this.plan.isSteady,
    })
    this.#fabric.onSend = (from, _to, message) => {
      const sender = this.#nodes.find(({ id }) => id === from)
      if (sender === undefined) return
      if (message.kind === 'raft') this.#safety.sent(sender, message.lineage, message.message)
      else if (message.kind === 'heartbeat') this.#safety.follows(sender, message.lineage)
    }
    this.#fabric.onArrive = (from, to, message) => {
      if (message.kind !== 'heartbeat') world.note(`${to} <- ${from}`, message)
    }
  }

  /** Throws a SimulationError on a violation. */
  async run(): Promise<MetadataRunReport> {
    this.#world.note('plan', this.plan)
    await this.#form()
    const startMs = this.#world.nowMs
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
    faults.start()
    this.#workload.start(this.plan.workPauseMs)
    if (this.plan.hasTrueClocks) this.#reads.start()
    this.#operators.start()
    await this.#pass(startMs + FAULTS_MS)
    this.#isFaulty = false
    faults.heal()
    this.#world.note('healed')
    const recoveryMs = await new FinalCheck({
      world: this.#world,
      operators: this.#operators,
      workload: this.#workload,
      isSteady: this.plan.isSteady,
      members: () => this.#members(),
      pass: (untilMs, isDone) => this.#pass(untilMs, isDone),
      describe: () => this.#describe(),
    }).run()
    return this.#report(recoveryMs)
  }

  #report(recoveryMs: number): MetadataRunReport {
    const [anyone] = this.#members()
    return {
      seed: this.#world.seed,
      mode: this.plan.mode,
      events: this.#world.ran,
      applied: anyone === undefined ? 0 : this.#safety.metadata.highestApplied(anyone.lineage),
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

  async #pass(untilMs: number, isDone?: () => boolean): Promise<boolean> {
    return this.#usesRealStorage ? await this.#world.runSettled(untilMs, isDone) : this.#world.run(untilMs, isDone)
  }

  /** A founding node, and the others join it. */
  async #form(): Promise<void> {
    this.#add('disc').found()
    await this.#pass(this.#world.nowMs + 1000)
    for (let i = 1; i < this.plan.size; i += 1) this.#addJoining()
    const isFormed = () => this.#nodes.every(({ isServing }) => isServing)
    if (!(await this.#pass(this.#world.nowMs + FORMATION_MS, isFormed))) {
      this.#world.fail(`the cluster did not form: ${this.#describe()}`)
    }
  }

  #add(role: 'disc' | 'ram'): MetadataNode {
    const { handling, snapshotLogBytes, oldFlags: software } = this.plan
    const node = new MetadataNode({
      world: this.#world,
      fabric: this.#fabric,
      safety: this.#safety,
      name: `n${this.#nodes.length + 1}`,
      role,
      handling,
      snapshotLogBytes,
      software,
      usesRealStorage: this.#usesRealStorage,
      seesOthersRun: (asker) => this.#seesOthersRun(asker),
    })
    this.#nodes.push(node)
    return node
  }

  #addJoining(): void {
    const node = this.#add(this.#world.chance(0.25) ? 'ram' : 'disc')
    // An upgraded cluster does not accept older nodes.
    if (this.#members().some(({ software }) => software.length > node.software.length)) {
      node.software = this.#world.pick(this.#members())?.software ?? node.software
    }
    node.join(() => this.#members().filter(({ service }) => service !== undefined))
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

  #describe(): string {
    const lines = this.#nodes.map((node) => {
      const { name, role, membership, process, service } = node
      const status = service?.status()
      const state = `${membership}${process.isAlive ? '' : ' down'}${node.isServing ? ' serves' : ''}${node.takesClients ? ' clients' : ''}${node.isReady ? ' ready' : ''}`
      return `${name} (${role}) ${state} ${status?.raftRole} lineage ${node.lineage} term ${status?.term} leader ${status?.leader} voters ${status?.voters.join()} applied ${status?.appliedIndex} hash ${service?.metadata.hash()} partitioned ${status?.partitioned.join()}`
    })
    return `${lines.join('\n  ')}\n`
  }
}

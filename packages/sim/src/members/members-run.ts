/**
 * One seed of members that come and go: real MetadataServices, queues and salvage, on disks that outlive them, under confirmed publishes and every
 * command that an operator has for nodes and queues. Then all that are members run, and:
 *
 * M1 What was confirmed is there, or was given to a client, if a disk that had it has come back. Gone may be what was only on disks that the
 *    operator had given up by then, by a reset or a forget; and what a queue held that was deleted.
 * M2 Of what came to a queue that exists no more the node that keeps it tells.
 */
import type { Lineage, QueueName, VhostName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, type MemberRole, type QueueRecord } from '@warren/model'
import { ClusterSafety } from '../checkers/cluster-safety.ts'
import { LaneFabric } from '../cluster/lane-fabric.ts'
import { FinalCheck } from '../metadata/final-check.ts'
import { MetadataNode } from '../metadata/metadata-node.ts'
import { Operators } from '../metadata/operators.ts'
import { ControlFabric } from '../network/control-fabric.ts'
import { SimNetwork } from '../network/sim-network.ts'
import { SalvageLedger } from '../salvage/salvage-ledger.ts'
import { takeAll } from '../salvage/take-all.ts'
import { World } from '../world/world.ts'
import { GivenUpDisks } from './given-up.ts'
import { MemberCuts } from './member-cuts.ts'
import { MemberOperators } from './member-operators.ts'
import { MemberQueues } from './member-queues.ts'

const VHOST = '/' as VhostName
const FORMATION_MS = 60_000
/** The longest pause between two attempts to publish what is kept aside, a few times over. */
const CALM_MS_MAX = 1_200_000
const AGAIN_MS = 500
const RECONNECT_MS = 300
/** What a client was taking when it went is back in its queue by then. */
const LAST_TAKEN_MS = 1_000

export class MembersRun {
  readonly #world: World
  readonly #network: SimNetwork
  readonly #fabric: ControlFabric
  readonly #lanes: LaneFabric
  readonly #safety: ClusterSafety
  readonly #ledger: SalvageLedger
  readonly #nodes: MetadataNode[] = []
  readonly #queues = new Map<MetadataNode, MemberQueues>()
  readonly #givenUp: GivenUpDisks
  readonly #operators: MemberOperators
  readonly #cuts: MemberCuts
  readonly #handling: 'auto' | 'ignore' | 'pauseMinority' | 'autoheal'
  /** Deleted queues, each with the history in which it was. */
  readonly #gone = new Set<string>()
  #isOver = false

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#network = new SimNetwork(world)
    this.#fabric = new ControlFabric(world, this.#network)
    this.#lanes = new LaneFabric(world, this.#network)
    this.#lanes.reconnectMs = RECONNECT_MS
    this.#safety = new ClusterSafety(world)
    this.#ledger = new SalvageLedger(world)
    this.#handling = world.pick(['auto', 'auto', 'ignore', 'pauseMinority', 'autoheal'] as const) ?? 'auto'
    this.#givenUp = new GivenUpDisks(world, () => this.#members().map((node) => this.#queuesOf(node)))
    this.#operators = new MemberOperators(world, {
      nodes: this.#nodes,
      givenUp: this.#givenUp,
      queuesOf: (node) => this.#queuesOf(node),
      addJoining: () => this.#addJoining(),
    })
    this.#cuts = new MemberCuts(world, {
      network: this.#network,
      names: () => this.#members().map(({ name }) => name),
    })
  }

  async run(): Promise<{ readonly [name: string]: number }> {
    const world = this.#world
    await this.#form()
    const names = ['q0', 'q1', 'q2'].slice(0, 1 + world.random.below(3)) as QueueName[]
    if (world.chance(0.8)) this.#operators.setPolicy()
    await this.#declare(names)
    await world.runSettled(world.nowMs + 1_500)
    if (world.chance(0.5)) this.#cuts.start()
    for (let commands = 5 + world.random.below(12); commands > 0; commands -= 1) {
      this.#operators.act()
      await world.runSettled(world.nowMs + (world.chance(0.3) ? world.between(0, 100) : world.between(300, 4_000)))
    }
    const recoveryMs = await this.#calm()
    await this.#drain()
    const { published, confirmed, failed, given, again } = this.#ledger
    const counts = { published, confirmed, failed, given, again, ...this.#operators.counts, cuts: this.#cuts.cuts }
    return { seed: world.seed, events: world.ran, ...counts, lineages: this.#safety.tree.size, recoveryMs }
  }

  async #form(): Promise<void> {
    this.#add('disc').found()
    await this.#world.runSettled(this.#world.nowMs + 1_000)
    for (let more = this.#world.pick([1, 1, 2, 2, 2, 3]) ?? 1; more > 0; more -= 1) this.#addJoining()
    await this.#until('the cluster is formed', FORMATION_MS, () => this.#nodes.every(({ isReady }) => isReady))
  }

  #add(role: MemberRole): MetadataNode {
    const node = new MetadataNode({
      world: this.#world,
      fabric: this.#fabric,
      safety: this.#safety,
      name: `n${this.#nodes.length + 1}`,
      role,
      handling: { kind: this.#handling },
      snapshotLogBytes: 20_000,
      software: FEATURE_FLAG_NAMES,
      usesRealStorage: false,
      seesOthersRun: () => this.#members().some(({ isServing }) => isServing),
      beside: (made) => {
        const queues = new MemberQueues(made, {
          world: this.#world,
          lanes: this.#lanes,
          ledger: this.#ledger,
          isOver: () => this.#isOver,
          deletions: this.#operators.deletions,
          onDeleted: (queue) => this.#deleted(queue, made.lineage),
          onEnded: (ended) => this.#givenUp.died(ended),
          onServing: ({ id }) => this.#givenUp.serves(id),
          onWipe: (gone) => {
            const isNoted = made.identity.now.mustWipe // By whoever changed its type, under the name that it had.
            if (made.membership !== 'blank' && !isNoted) this.#givenUp.note([gone])
          },
        })
        this.#queues.set(made, queues)
        return queues
      },
    })
    this.#nodes.push(node)
    return node
  }

  /** What it held is gone with it. */
  #deleted(queue: QueueRecord, lineage: Lineage): void {
    const deletion = `${queue.uid} ${lineage}`
    if (this.#gone.has(deletion)) return
    this.#gone.add(deletion)
    this.#ledger.deleted(queue.name, '')
    this.#ledger.deletedOn(`${lineage}`, queue)
  }

  #addJoining(): void {
    const node = this.#add(this.#world.chance(0.15) ? 'ram' : 'disc')
    node.join(() => this.#members().filter(({ service }) => service !== undefined))
  }

  /** All that are members come back, and find one another. */
  async #calm(): Promise<number> {
    const world = this.#world
    world.note('calm')
    this.#operators.isOver = true
    this.#cuts.end()
    this.#keepRunning()
    await world.runSettled(world.nowMs + 2_500)
    const cleaners = new Operators(world, {
      nodes: this.#nodes,
      addJoining: () => undefined,
      isOver: () => true,
      isSteady: false,
    })
    return new FinalCheck({
      world,
      operators: cleaners,
      isSteady: false,
      members: () => this.#members(),
      workload: {
        end: () => {
          this.#isOver = true
        },
        expectations: () => () => undefined,
      },
      pass: (untilMs, isDone) => world.runSettled(untilMs, isDone),
      describe: () => this.#describe(),
    }).run()
  }

  /** Whoever was to be down for long, or is only stopped now, is started. */
  #keepRunning(): void {
    for (const node of this.#members()) this.#world.schedule(this.#world.between(0, 1_000), () => node.restart())
    this.#world.schedule(1_000, () => {
      for (const node of this.#members()) if (this.#isLeftBehind(node)) node.retire()
      if (!this.#isOver) this.#keepRunning()
    })
  }

  /** It was forgotten, and whoever could tell it is gone. Where the history that forgot it has lost, it is a member as before. */
  #isLeftBehind(node: MetadataNode): boolean {
    if (!this.#givenUp.isFinal(node.id)) return false
    const others = this.#members().filter(({ isReady, id }) => isReady && !this.#givenUp.isFinal(id))
    return others.length > 0 && !others.some((other) => other.lists(node.id))
  }

  /** What is kept aside goes back, to queues that are made again if they exist no more; then they are emptied. */
  async #drain(): Promise<void> {
    const kept = this.#members().flatMap((node) => this.#queuesOf(node).salvager?.facts() ?? [])
    const [node] = this.#members()
    const missing = new Set(kept.map(({ queue }) => queue as QueueName))
    for (const { name } of node?.service?.metadata.queues() ?? []) missing.delete(name)
    if (missing.has('' as QueueName)) this.#world.fail('messages are kept of a queue whose name nobody knows')
    await this.#declare([...missing])
    await this.#until('all queues run', CALM_MS_MAX, () => {
      return [...(node?.service?.metadata.queues() ?? [])].every(({ state }) => state === 'running')
    })
    await this.#until('nothing is kept aside', CALM_MS_MAX, () => {
      return this.#members().every((member) => this.#queuesOf(member).salvager?.facts().length === 0)
    })
    await this.#world.runSettled(this.#world.nowMs + LAST_TAKEN_MS)
    for (const record of node?.service?.metadata.queues() ?? []) {
      const leader = this.#members().find(({ id }) => id === record.leader)
      const local = leader && this.#queuesOf(leader).application?.directory.localQueue(record.uid)
      if (local === undefined) throw this.#world.fail(`${record.leader} does not lead queue ${record.name}`)
      for (const { id } of await takeAll(local, this.#world)) this.#ledger.give(record.name, id)
    }
    for (const { queue, id } of this.#ledger.lost()) {
      const where = await this.#givenUp.survivors(id, queue)
      if (where !== undefined) this.#world.fail(`queue ${queue} has lost ${id}, which was ${where}`)
    }
  }

  async #declare(names: readonly QueueName[]): Promise<void> {
    let left = names.length
    const declare = (name: QueueName): void => {
      this.#operators.declare(name, (isDone) => {
        if (isDone) left -= 1
        else this.#world.schedule(AGAIN_MS, () => declare(name))
      })
    }
    for (const name of names) declare(name)
    await this.#until('queues are declared', FORMATION_MS, () => left === 0)
  }

  async #until(what: string, ms: number, isDone: () => boolean): Promise<void> {
    if (isDone() || (await this.#world.runSettled(this.#world.nowMs + ms, isDone))) return
    this.#world.fail(`after ${ms} ms not yet: ${what}: ${this.#describe()}`)
  }

  #queuesOf(node: MetadataNode): MemberQueues {
    return this.#queues.get(node) ?? this.#world.fail(`${node.name} has no queues`)
  }

  #members(): readonly MetadataNode[] {
    return this.#nodes.filter(({ membership }) => membership === 'member')
  }

  #describe(): string {
    const lines = this.#nodes.map((node) => {
      const { name, role, membership, process, service, isReady, lineage } = node
      const kept = this.#queuesOf(node).salvager?.facts() ?? []
      const waits = kept.map(({ queue, messages, reason }) => `${queue} ${messages} ${reason}`)
      const queues = [...(service?.metadata.queues(VHOST) ?? [])].map((queue) => {
        return `${queue.name} ${queue.state} ${queue.leader} [${queue.syncSet}] parted [${queue.parted}]`
      })
      const state = `${membership}${process.isAlive ? '' : ' down'}${isReady ? ' ready' : ''}`
      return `${name} (${role}) ${state} lineage ${lineage} ${queues.join(', ')}; keeps ${waits.join(', ')}`
    })
    return lines.join('\n  ')
  }
}

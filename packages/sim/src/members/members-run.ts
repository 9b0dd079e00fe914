/**
 * One seed of membership changes: real metadata services, queues and salvage on durable disks, under confirmed
 * publishes and all operator commands for nodes and queues. At the end all members run, and these rules must hold:
 *
 * SIM-MEMBER-1 A confirmed message is in its queue or was delivered, if any disk that had it came back. It may be lost
 * only if the operator discarded all those disks with a reset or a forget, or deleted its queue.
 * SIM-MEMBER-2 A node reports the salvaged messages of a queue that no longer exists.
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
/** A multiple of the longest pause between two attempts to republish salvaged messages. */
const CALM_MS_MAX = 1_200_000
const AGAIN_MS = 500
const RECONNECT_MS = 300
/** Within this time, a message in flight to a departed client is back in its queue. */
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
  /** The deleted queues, each with its history. */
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
            // A change of the node type requested this under the former identity.
            const isNoted = made.identity.now.mustWipe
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

  /** The queue's messages are deleted with it. */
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

  /** Restarts all members and waits until they form one cluster. */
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

  /** Starts the nodes that are down or have only now stopped. */
  #keepRunning(): void {
    for (const node of this.#members()) this.#world.schedule(this.#world.between(0, 1_000), () => node.restart())
    this.#world.schedule(1_000, () => {
      for (const node of this.#members()) if (this.#isLeftBehind(node)) node.retire()
      if (!this.#isOver) this.#keepRunning()
    })
  }

  /**
   * Whether the node was forgotten and no remaining contact can tell it so. If that history lost, it is still a member.
   */
  #isLeftBehind(node: MetadataNode): boolean {
    if (!this.#givenUp.isFinal(node.id)) return false
    const others = this.#members().filter(({ isReady, id }) => isReady && !this.#givenUp.isFinal(id))
    return others.length > 0 && !others.some((other) => other.lists(node.id))
  }

  /** Lets salvaged messages return to their queues, declaring missing ones, and then drains all queues. */
  async #drain(): Promise<void> {
    const salvaged = this.#members().flatMap((node) => this.#queuesOf(node).salvager?.facts() ?? [])
    const [node] = this.#members()
    const missing = new Set(salvaged.map(({ queue }) => queue as QueueName))
    for (const { name } of node?.service?.metadata.queues() ?? []) missing.delete(name)
    if (missing.has('' as QueueName))
      this.#world.fail('SIM-MEMBER-2: salvaged messages belong to a queue whose name is unknown')
    await this.#declare([...missing])
    await this.#until('all queues run', CALM_MS_MAX, () => {
      return [...(node?.service?.metadata.queues() ?? [])].every(({ state }) => state === 'running')
    })
    await this.#until('all salvaged messages are republished', CALM_MS_MAX, () => {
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
      if (where !== undefined) this.#world.fail(`SIM-MEMBER-1: queue ${queue} has lost ${id}, which was ${where}`)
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
    this.#world.fail(`not within ${ms} ms: ${what}: ${this.#describe()}`)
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
      const salvaged = this.#queuesOf(node).salvager?.facts() ?? []
      const waits = salvaged.map(({ queue, messages, reason }) => `${queue} ${messages} ${reason}`)
      const queues = [...(service?.metadata.queues(VHOST) ?? [])].map((queue) => {
        return `${queue.name} ${queue.state} ${queue.leader} [${queue.syncSet}] parted [${queue.parted}]`
      })
      const state = `${membership}${process.isAlive ? '' : ' down'}${isReady ? ' ready' : ''}`
      return `${name} (${role}) ${state} lineage ${lineage} ${queues.join(', ')}; keeps ${waits.join(', ')}`
    })
    return lines.join('\n  ')
  }
}

/**
 * One seed of membership changes, under confirmed publishes and all
 * operator commands for nodes and queues. At the end all members run, and these rules must hold:
 *
 * SIM-MEMBER-1 A confirmed message is in its queue or was delivered, if any disk that had it came back. It may be lost
 * only if the operator discarded all those disks with a reset or a forget, or deleted its queue. The disk of a node that
 * is refused because a force-started node never knew it counts as discarded.
 * SIM-MEMBER-2 A node reports the salvaged messages of a queue that no longer exists.
 */
import type { Lineage, QueueName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, type MemberRole, type QueueRecord } from '@warren/model'
import { ClusterSafety } from '../checkers/cluster-safety.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { changingCluster } from '../metadata/changing-cluster.ts'
import { FinalCheck } from '../metadata/final-check.ts'
import { MetadataNode } from '../metadata/metadata-node.ts'
import { Operators } from '../metadata/operators.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { SalvageClients, watchRepublishing } from '../salvage/salvage-clients.ts'
import { SalvageLedger } from '../salvage/salvage-ledger.ts'
import { takeAll } from '../salvage/take-all.ts'
import { World } from '../world/world.ts'
import { GivenUpDisks } from './given-up.ts'
import { MemberCuts } from './member-cuts.ts'
import { MemberOperators } from './member-operators.ts'

const FORMATION_MS = 60_000
/** A multiple of the longest pause between two attempts to republish salvaged messages. */
const RECOVERY_MS_MAX = 1_200_000
const AGAIN_MS = 500
const PUBLISH_MS_MAX = 400
const SNAPSHOT_LOG_BYTES = 20_000
/** Within this time, a message in flight to a departed client is back in its queue. */
const LAST_TAKEN_MS = 1_000

export class MembersRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #safety: ClusterSafety
  readonly #ledger: SalvageLedger
  readonly #nodes: MetadataNode[] = []
  readonly #givenUp: GivenUpDisks
  readonly #operators: MemberOperators
  readonly #cuts: MemberCuts
  readonly #handling: 'auto' | 'ignore' | 'pauseMinority' | 'autoheal'
  /** The deleted queues, each with its history. */
  readonly #gone = new Set<string>()
  #isOver = false
  #starts = 0

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#safety = new ClusterSafety(world)
    this.#ledger = new SalvageLedger(world)
    this.#handling = world.pick(['auto', 'auto', 'ignore', 'pauseMinority', 'autoheal'] as const) ?? 'auto'
    const plan = { handling: { kind: this.#handling }, snapshotLogBytes: SNAPSHOT_LOG_BYTES }
    this.#cluster = changingCluster(world, plan, this.#safety, this.#nodes)
    this.#givenUp = new GivenUpDisks(world, () => this.#members().map(({ node }) => node))
    this.#operators = new MemberOperators(world, {
      nodes: this.#nodes,
      givenUp: this.#givenUp,
      addJoining: () => this.#addJoining(),
    })
    this.#cuts = new MemberCuts(world, {
      network: this.#cluster.network,
      names: () => this.#members().map(({ name }) => name),
    })
  }

  run(): Promise<{ readonly [name: string]: number }> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<{ readonly [name: string]: number }> {
    const world = this.#world
    await this.#form()
    const names = ['q0', 'q1', 'q2'].slice(0, 1 + world.random.below(3)) as QueueName[]
    if (world.chance(0.8)) this.#operators.setPolicy()
    await this.#declare(names)
    await this.#cluster.pass(1_500)
    this.#cluster.faults.upgrade.schedule(15_000)
    if (world.chance(0.5)) this.#cuts.start()
    this.#cluster.faults.degraded.begin([...this.#cluster.nodes.values()])
    for (let commands = 5 + world.random.below(12); commands > 0; commands -= 1) {
      this.#operators.act()
      await this.#cluster.pass(world.chance(0.3) ? world.between(0, 100) : world.between(300, 4_000))
    }
    this.#cluster.faults.degraded.end()
    const recoveryMs = await this.#recover()
    await this.#drain()
    const { published, confirmed, failed, given, again } = this.#ledger
    const counts = { published, confirmed, failed, given, again, ...this.#operators.counts, cuts: this.#cuts.cuts }
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...counts,
      lineages: this.#safety.tree.size,
      recoveryMs,
    }
  }

  async #form(): Promise<void> {
    this.#add('disc')
    for (let more = this.#world.pick([1, 1, 2, 2, 2, 3]) ?? 1; more > 0; more -= 1) this.#addJoining()
    await this.#cluster.poll('the cluster is formed', FORMATION_MS, () => this.#nodes.every(({ isReady }) => isReady))
  }

  #add(role: MemberRole): void {
    const member: MetadataNode = new MetadataNode({
      world: this.#world,
      cluster: this.#cluster,
      safety: this.#safety,
      name: `n${this.#nodes.length + 1}`,
      role,
      handling: { kind: this.#handling },
      software: FEATURE_FLAG_NAMES,
      members: () => this.#members(),
      seesOthersRun: () => this.#members().some(({ isServing }) => isServing),
      onServing: (host) => this.#serve(member, host),
      onCrashed: () => this.#givenUp.died(member.node),
      onRefused: () => this.#givenUp.startRefused(member.node),
      onReset: () => this.#givenUp.note([member.node]),
    })
    this.#nodes.push(member)
  }

  #serve(member: MetadataNode, host: SimBroker): void {
    for (const queue of this.#operators.deletions)
      if (host.metadata().queueByUid(queue.uid) === undefined) this.#deleted(queue, member.lineage)
    host.service.onEvents((events) => {
      for (const event of events)
        if (event.kind === 'queueDeleted' && event.reason === 'deleted') this.#deleted(event.queue, member.lineage)
    })
    this.#givenUp.serves(host.id)
    this.#starts += 1
    watchRepublishing(host, this.#ledger)
    new SalvageClients(`${member.name}s${this.#starts}`, {
      world: this.#world,
      ledger: this.#ledger,
      host,
      isOver: () => this.#isOver,
      side: () => `${host.metadata().lineage}`,
      takeChance: 0.05,
      publishMsMax: PUBLISH_MS_MAX,
    })
  }

  /** The queue's messages are deleted with it. */
  #deleted(queue: QueueRecord, lineage: Lineage): void {
    const deletion = `${queue.uid} ${lineage}`
    if (this.#gone.has(deletion)) return
    this.#gone.add(deletion)
    this.#ledger.deleted(queue)
    this.#ledger.deletedOn(`${lineage}`, queue)
  }

  #addJoining(): void {
    this.#add(this.#world.chance(0.15) ? 'ram' : 'disc')
  }

  /** Restarts all members and waits until they form one cluster. */
  async #recover(): Promise<number> {
    const world = this.#world
    world.note('recovery')
    this.#operators.isOver = true
    this.#cuts.end()
    this.#keepRunning()
    await this.#cluster.pass(2_500)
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
      cluster: this.#cluster,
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
    const salvaged = this.#members().flatMap(({ node }) => node.application?.salvager?.facts() ?? [])
    const [node] = this.#members()
    const missing = new Set(salvaged.map(({ queue }) => queue as QueueName))
    for (const { name } of node?.service?.current.queues() ?? []) missing.delete(name)
    if (missing.has('' as QueueName))
      this.#world.fail('SIM-MEMBER-2: salvaged messages belong to a queue whose name is unknown')
    await this.#declare([...missing])
    await this.#cluster.poll('all queues run', RECOVERY_MS_MAX, () => {
      return [...(node?.service?.current.queues() ?? [])].every(({ state }) => state === 'running')
    })
    await this.#cluster.poll('all salvaged messages are republished', RECOVERY_MS_MAX, () => {
      return this.#members().every((member) => member.node.application?.salvager?.facts().length === 0)
    })
    await this.#cluster.pass(LAST_TAKEN_MS)
    for (const record of node?.service?.current.queues() ?? []) {
      const leader = this.#members().find(({ id }) => id === record.leader)
      const local = leader?.node.application?.directory.localQueue(record.uid)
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
    await this.#cluster.poll('queues are declared', FORMATION_MS, () => left === 0)
  }

  #members(): readonly MetadataNode[] {
    return this.#nodes.filter(({ membership }) => membership === 'member')
  }
}

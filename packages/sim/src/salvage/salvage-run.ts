/**
 * One seed of partitions under `autoheal`. Both sides serve clients, and one wins. The losing nodes join it and
 * republish the messages that only they hold, under crashes, refusals and alarms. At the end no salvaged message may be
 * left, and the queues are drained. The queues are classic, mirrored or quorum queues, and a stream has named
 * publishers (`SalvageStream`). A `LossProbe` takes part in the last partition. Some runs have only the probe.
 */
import { plainToTable } from '@warren/codec'
import type { NodeId, PolicyName, QueueName, VhostName } from '@warren/kernel'
import { isStream } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { LossProbe } from '../losses/loss-probe.ts'
import { KIND_COUNT } from '../losses/probe-queues.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { SalvageClients, watchRepublishing } from './salvage-clients.ts'
import { SalvageLedger, type SideName } from './salvage-ledger.ts'
import { keepRepublishing, redundantNodes, removeNode } from './salvage-operator.ts'
import { isRepublished, SalvageStream } from './salvage-stream.ts'
import { takeAll } from './take-all.ts'

const VHOST = '/' as VhostName
const SERVE_MS_MAX = 60_000
/** Without other faults, a side usually continues alone within this time. */
const GO_ALONE_MS = 2_000
/** A node that restarts on a side without a quorum has to wait, so early crashes often leave only one side serving. */
const EARLY_FAULTS_CHANCE = 0.15
const FAULTS_MS_MAX = 20_000
/** Clients keep running this long after the last fault. */
const CLIENTS_LINGER_MS = 2_000
/** A multiple of the longest pause between two attempts to republish. */
const SALVAGE_MS_MAX = 1_200_000
/** Without faults, republishing has reached the limits of the queues after this time. */
const REPUBLISH_MS = 1_500
/** About the time until the nodes notice that a partition has healed. */
const BUSY_MS = 500
/** More than all other nodes have together. */
const WINNER_CONNECTIONS = 1_000

interface SalvagePlan {
  /** Whether clients use other queues than those of the loss probe. */
  readonly hasWork: boolean
  readonly salvage: 'republish' | 'keep'
  /** No faults but the cut. */
  readonly isOrderly: boolean
  /** Whether the last partition lasts for a day. */
  readonly lastsDay: boolean
  /** Whether a node that has no message alone fails for good after the merge. */
  readonly removesNode: boolean
  /** One of three nodes wins, so two replicas of the stream save the same messages. */
  readonly losesMajority: boolean
}

function drawPlan(world: World): SalvagePlan {
  const hasWork = world.chance(0.5)
  const removesNode = !hasWork && world.chance(0.4)
  return {
    hasWork,
    salvage: !hasWork && world.chance(0.4) ? 'keep' : 'republish',
    isOrderly: removesNode || world.chance(0.3),
    lastsDay: !removesNode && world.chance(0.25),
    removesNode,
    losesMajority: hasWork && world.chance(0.25),
  }
}

interface SalvageRunReport {
  readonly [name: string]: number
}

export class SalvageRun {
  readonly plan: SalvagePlan
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: SalvageLedger
  readonly #names: readonly QueueName[]
  readonly #probe: LossProbe
  readonly #stream: SalvageStream | undefined
  readonly #takeChance: number
  /** The side of each node. A node keeps it after the cut has healed, until its next start. */
  readonly #sides = new Map<NodeId, SideName>()
  #round = 0
  /** Clients publish at their full rate around each cut and merge, and slowly while the run only waits. */
  #busyUntilMs = 0
  /** A partition began before the messages of the previous one were republished. */
  #haveRoundsOverlapped = false
  #isCut = false
  #isOver = false
  readonly #counts = { forks: 0, kept: 0, crashes: 0, deletions: 0, removals: 0 }

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.plan = drawPlan(world)
    const { hasWork, salvage } = this.plan
    this.#world = world
    this.#cluster = new SimCluster(world, { ...AUTOHEAL_SETTINGS, salvage })
    this.#ledger = new SalvageLedger(world)
    this.#names = Array.from(
      { length: hasWork ? 1 + world.random.below(4) : 0 },
      (_, number) => `q${number}` as QueueName,
    )
    this.#probe = new LossProbe(world, this.#cluster, hasWork ? 2 : KIND_COUNT, 1)
    this.#stream = hasWork ? new SalvageStream(world, this.#cluster) : undefined
    this.#takeChance = world.pick([0, 0.2, 0.8]) ?? 0
  }

  run(): Promise<SalvageRunReport> {
    this.#cluster.clocks.isLimitedToHours = true
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<SalvageRunReport> {
    const [world, cluster] = [this.#world, this.#cluster]
    const { hasWork, salvage, removesNode, losesMajority } = this.plan
    world.note('plan', this.plan)
    const size = losesMajority ? 3 : world.pick(removesNode ? [3, 4, 5] : [2, 2, 3, 3, 4, 5])
    await cluster.form({ onServing: (host) => this.#serve(host) }, size)
    this.#stream?.declare(losesMajority ? size : world.pick([1, 2, 3, 5, 5]))
    await this.#declareMissing()
    this.#stream?.startPublishers(() => this.#isOver)
    this.#cluster.faults.upgrade.schedule()
    const rounds = hasWork && world.chance(0.3) ? 2 : 1
    while (this.#round < rounds) await this.#partition(this.#round === rounds - 1 ? this.#probe : undefined)
    await cluster.poll('all nodes serve', SERVE_MS_MAX, () => cluster.areServing())
    await this.#declareMissing()
    const startMs = world.nowMs
    world.schedule(CLIENTS_LINGER_MS, () => {
      this.#isOver = true
    })
    if (salvage === 'keep') keepRepublishing(world, cluster)
    await cluster.poll(
      'republishing has begun',
      SERVE_MS_MAX,
      () => world.nowMs > startMs + REPUBLISH_MS || this.#isAllPublished(),
    )
    await this.#probe.makeCapacity(this.#nodes)
    await cluster.poll('all salvaged messages are republished', SALVAGE_MS_MAX, () => this.#isAllPublished())
    const recoveryMs = world.nowMs - startMs
    this.#isOver = true
    if (hasWork) await cluster.pass(2_000)
    await this.#probe.finish(this.#nodes, { cause: 'SIM-LOSS-1, SIM-LOSS-2: the merge and republishing' })
    await this.#drain()
    await this.#stream?.check()
    const { published, confirmed, failed, given, again } = this.#ledger
    const counts = { published, confirmed, failed, given, again, named: this.#stream?.confirmed ?? 0, ...this.#counts }
    const { checkedAfterFork } = cluster.streams
    return { seed: world.seed, events: world.ran, ...world.dormancy, rounds, ...counts, checkedAfterFork, recoveryMs }
  }

  get #nodes(): readonly SimNode[] {
    return [...this.#cluster.nodes.values()]
  }

  #serve(host: SimBroker): void {
    if (!this.#isCut) this.#sides.set(host.id, `all ${this.#round}`)
    for (const { messages } of host.salvager?.facts() ?? []) this.#counts.kept += messages
    if (!this.plan.hasWork) return
    watchRepublishing(host, this.#ledger)
    this.#stream?.varyForks(host)
    new SalvageClients(host.nextName('p'), {
      world: this.#world,
      ledger: this.#ledger,
      host,
      takeChance: this.#takeChance,
      side: () => this.#sideOf(host),
      isOver: () => this.#isOver,
      isSlow: () => this.#world.nowMs > this.#busyUntilMs,
    })
  }

  #sideOf({ id }: SimBroker): SideName {
    return this.#sides.get(id) ?? this.#world.fail(`${id} is on no side`)
  }

  /** Declares the queues at first, and later those that were deleted. */
  async #declareMissing(): Promise<void> {
    const cluster = this.#cluster
    for (const name of this.#names) if (cluster.newestMetadata.queue(VHOST, name) === undefined) this.#declare(name)
    await cluster.poll('all queues run', SERVE_MS_MAX, () => {
      return cluster.metadata.isIdle && [...cluster.newestMetadata.queues()].every(({ state }) => state !== 'down')
    })
  }

  #declare(name: QueueName): void {
    const world = this.#world
    const { metadata } = this.#cluster
    const sync = { 'ha-sync-mode': world.chance(0.8) ? 'automatic' : 'manual' }
    const mirroring = world.pick([{ 'ha-mode': 'all' }, { 'ha-mode': 'all' }, { 'ha-mode': 'exactly', 'ha-params': 2 }])
    const isQuorum = world.chance(0.35)
    if (!isQuorum && world.chance(0.8)) {
      metadata.propose({
        kind: 'setPolicy',
        vhost: VHOST,
        name: name as string as PolicyName,
        pattern: `^${name}$`,
        applyTo: 'queues',
        definition: JSON.stringify({ ...mirroring, ...sync }),
        priority: 0,
      })
    }
    const table = isQuorum
      ? { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': world.pick([1, 3, 3, 5]) ?? 3 }
      : {}
    const leader = this.#cluster.pickNode()
    metadata.declareQueue({ vhost: VHOST, name, durable: true, arguments: plainToTable(table), leader })
  }

  /** Cuts the cluster, lets both sides continue, heals it, and starts salvage under faults. */
  async #partition(probe: LossProbe | undefined): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.poll('all nodes serve', SERVE_MS_MAX, () => cluster.areServing())
    await probe?.start(this.#nodes)
    await this.#work(world.between(100, 600))
    const machines = [...new Set(this.#nodes.map(({ group }) => group))]
    const drawn = machines.filter(() => world.chance(0.5))
    const { losesMajority } = this.plan
    const isSplit = !losesMajority && drawn.length > 0 && drawn.length < machines.length
    const part = (isSplit ? drawn.flat() : (world.pick(machines) ?? [])).map(({ id }) => id)
    this.#haveRoundsOverlapped ||= this.#round > 0 && !this.#isAllPublished()
    this.#stream?.partitionBegins()
    this.#round += 1
    this.#isCut = true
    for (const [id, node] of cluster.nodes) {
      this.#sides.set(id, `${part.includes(id) ? 'right' : 'left'} ${this.#round}`)
      node.idleConnections = losesMajority && part.includes(id) ? WINNER_CONNECTIONS : world.random.below(10)
    }
    world.note('cut', part)
    cluster.isolate(part)
    const areFaultsEarly = world.chance(EARLY_FAULTS_CHANCE)
    if (!areFaultsEarly) await cluster.poll('both sides serve', SERVE_MS_MAX, () => this.#haveForked())
    // After a crash, a side may fork and merge again. Its duplicates would make the probe's publishes exceed a limit.
    const left = this.#nodes.filter(({ id }) => !part.includes(id))
    const right = this.#nodes.filter(({ id }) => part.includes(id))
    if (!areFaultsEarly) for (const [name, side] of Object.entries({ left, right })) await probe?.useSide(name, side)
    const faults = this.#faultsUntil(world.nowMs + FAULTS_MS_MAX)
    await cluster.pass((areFaultsEarly ? GO_ALONE_MS : 0) + world.between(300, 2_500))
    if (world.chance(0.15)) this.#deleteOnOneSide()
    if (this.plan.lastsDay) probe?.skipDay()
    await this.#work(world.between(100, 800))
    const haveBothConfirmed = [...this.#sides.values()].every((side) => this.#ledger.confirmingSides.has(side))
    if (haveBothConfirmed && (!areFaultsEarly || this.#haveForked())) this.#counts.forks += 1
    const redundant = this.plan.removesNode ? [left, right].flatMap(redundantNodes) : []
    world.note('heal')
    this.#isCut = false
    cluster.network.healAll()
    await cluster.poll('the sides have merged', SERVE_MS_MAX, () => cluster.areServing())
    await this.#removeOneOf(redundant)
    await this.#work(0)
    await cluster.pass(world.between(0, this.plan.isOrderly ? 1_000 : 3_000))
    faults.isOver = true
  }

  /** Lets clients publish at their full rate for this time, and during the start of the next step. */
  async #work(ms: number): Promise<void> {
    this.#busyUntilMs = this.#world.nowMs + ms + BUSY_MS
    await this.#cluster.pass(ms)
  }

  /** The node's saved messages may still wait, or be partly republished. */
  async #removeOneOf(candidates: readonly SimNode[]): Promise<void> {
    const redundant = redundantNodes(this.#nodes).filter((each) => candidates.includes(each))
    const node = this.#world.pick(redundant.filter(({ group }) => group.every((each) => redundant.includes(each))))
    if (node === undefined) return
    this.#counts.removals += 1
    await removeNode(this.#cluster, node)
  }

  /** Whether all nodes serve, and no two sides share a lineage. A crash may keep a side from continuing alone. */
  #haveForked(): boolean {
    const { hosts, nodes } = this.#cluster
    const isApart = (a: SimBroker, b: SimBroker): boolean =>
      (this.#sideOf(a) === this.#sideOf(b)) === (a.metadata().lineage === b.metadata().lineage)
    return hosts.length === nodes.size && hosts.every((a) => a.takesRequests && hosts.every((b) => isApart(a, b)))
  }

  /** The messages that the other side confirms are still owed. */
  #deleteOnOneSide(): void {
    const { hosts } = this.#cluster
    const host = this.#world.pick(hosts.filter(({ service }) => service.isLeader))
    const queue = this.#world.pick([...(host?.metadata().queues(VHOST) ?? [])].filter((each) => !isStream(each)))
    if (host === undefined || queue === undefined || !this.#haveForked()) return
    const side = this.#sideOf(host)
    this.#counts.deletions += 1
    this.#world.note('delete', queue.name, side)
    for (const other of new Set(this.#sides.values())) if (other !== side) this.#ledger.deleted(queue, other)
    this.#ledger.deletedOn(side, queue)
    host.service.propose({ kind: 'deleteQueue', vhost: VHOST, name: queue.name, force: true }, () => {})
  }

  /** Nodes crash and come back, publishes are refused, alarms block. */
  #faultsUntil(endMs: number): { isOver: boolean } {
    const [world, cluster] = [this.#world, this.#cluster]
    const faults = { isOver: this.plan.isOrderly }
    const next = (): void => {
      if (faults.isOver || world.nowMs > endMs) return
      const node = world.pick([...cluster.nodes.values()])
      const choice = world.random.below(10)
      if (choice < 4 && node?.process.isAlive === true) {
        this.#counts.crashes += 1
        node.crash()
        world.schedule(world.between(10, 1_500), () => node.start())
      } else if (choice < 6 && node?.application !== undefined) {
        const { broker, timers } = node.application
        broker.refuseConfirms(true)
        timers.after(world.between(10, 800), () => broker.refuseConfirms(false))
      } else if (choice < 8) {
        const lengthMs = world.between(10, 1_500)
        for (const { broker, timers } of cluster.hosts) {
          broker.setAlarm('memory', true)
          timers.after(lengthMs, () => broker.setAlarm('memory', false))
        }
      }
      world.schedule(world.between(50, 2_000), next)
    }
    world.schedule(world.between(50, 2_000), next)
    return faults
  }

  #isAllPublished(): boolean {
    return this.#nodes.every(
      ({ application }) => application?.salvager?.facts().length === 0 && isRepublished(application),
    )
  }

  async #drain(): Promise<void> {
    const isOrdered = (side: SideName): boolean =>
      this.plan.isOrderly || !this.#haveRoundsOverlapped || side.endsWith(` ${this.#round}`)
    for (const record of this.#cluster.newestMetadata.queues(VHOST)) {
      if (isStream(record)) continue
      const local = this.#cluster.nodes.get(record.leader)?.application?.directory.localQueue(record.uid)
      if (local === undefined) throw this.#world.fail(`${record.leader} does not lead queue ${record.name}`)
      const given = await takeAll(local, this.#world)
      this.#ledger.checkOrder(record.name, given, isOrdered)
      for (const { id } of given) this.#ledger.give(record.name, id)
    }
    this.#ledger.checkNothingLost()
  }
}

/**
 * One seed of partitions under `autoheal`. Both sides serve clients, and one wins. The losing nodes join it and
 * republish the messages that only they hold, under crashes, refusals and alarms. At the end no salvaged message may be
 * left, and the queues are drained. The queues are classic, mirrored or quorum queues, and a stream has named
 * publishers (`SalvageStream`).
 */
import { plainToTable } from '@warren/codec'
import type { NodeId, PolicyName, QueueName, VhostName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, isStream } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { SalvageClients, watchRepublishing } from './salvage-clients.ts'
import { SalvageLedger, type SideName } from './salvage-ledger.ts'
import { SalvageStream } from './salvage-stream.ts'
import { takeAll } from './take-all.ts'

const OLD_FLAGS = ['policies', 'mirrored_queues', 'forced_lineage']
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

interface SalvageRunReport {
  readonly [name: string]: number
}

export class SalvageRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: SalvageLedger
  readonly #names: readonly QueueName[]
  readonly #flags: readonly string[]
  /** Undefined with the feature flags of an old version, which has neither streams nor quorum queues. */
  readonly #stream: SalvageStream | undefined
  readonly #takeChance: number
  /** No faults but the cut. */
  readonly #isOrderly: boolean
  /** The side of each node. A node keeps it after the cut has healed, until its next start. */
  readonly #sides = new Map<NodeId, SideName>()
  #round = 0
  /** A partition began before the messages of the previous one were republished. */
  #haveRoundsOverlapped = false
  #isCut = false
  #isOver = false
  readonly #counts = { forks: 0, kept: 0, crashes: 0, deletions: 0 }

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world, AUTOHEAL_SETTINGS)
    this.#ledger = new SalvageLedger(world)
    this.#names = Array.from({ length: 1 + world.random.below(4) }, (_, number) => `q${number}` as QueueName)
    this.#flags = world.chance(0.8) ? FEATURE_FLAG_NAMES : OLD_FLAGS
    this.#stream = this.#flags === OLD_FLAGS ? undefined : new SalvageStream(world, this.#cluster)
    this.#takeChance = world.pick([0, 0.2, 0.8]) ?? 0
    this.#isOrderly = world.chance(0.3)
  }

  run(): Promise<SalvageRunReport> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<SalvageRunReport> {
    const [world, cluster] = [this.#world, this.#cluster]
    const size = world.pick([2, 2, 3, 3, 4, 5])
    await cluster.form({ featureFlags: this.#flags, onServing: (host) => this.#serve(host) }, size)
    this.#stream?.declare()
    await this.#declareMissing()
    this.#stream?.startPublishers(() => this.#isOver)
    await cluster.pass(world.between(300, 1_500))
    const rounds = world.chance(0.3) ? 2 : 1
    while (this.#round < rounds) await this.#partition()
    await cluster.poll('all nodes serve', SERVE_MS_MAX, () => cluster.areServing())
    await this.#declareMissing()
    const startMs = world.nowMs
    world.schedule(CLIENTS_LINGER_MS, () => {
      this.#isOver = true
    })
    await cluster.poll('all salvaged messages are republished', SALVAGE_MS_MAX, () => this.#isAllPublished())
    const recoveryMs = world.nowMs - startMs
    this.#isOver = true
    await cluster.pass(2_000)
    await this.#drain()
    await this.#stream?.check()
    const { published, confirmed, failed, given, again } = this.#ledger
    const counts = { published, confirmed, failed, given, again, named: this.#stream?.confirmed ?? 0, ...this.#counts }
    const { checkedAfterFork } = cluster.streams
    return { seed: world.seed, events: world.ran, ...world.dormancy, rounds, ...counts, checkedAfterFork, recoveryMs }
  }

  #serve(host: SimBroker): void {
    if (!this.#isCut) this.#sides.set(host.id, `all ${this.#round}`)
    for (const { messages } of host.salvager?.facts() ?? []) this.#counts.kept += messages
    watchRepublishing(host, this.#ledger)
    new SalvageClients(host.nextName('p'), {
      world: this.#world,
      ledger: this.#ledger,
      host,
      takeChance: this.#takeChance,
      side: () => this.#sideOf(host),
      isOver: () => this.#isOver,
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
    const isQuorum = this.#flags !== OLD_FLAGS && world.chance(0.35)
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
  async #partition(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.poll('all nodes serve', SERVE_MS_MAX, () => cluster.areServing())
    const ids = [...cluster.nodes.keys()]
    const drawn = ids.filter(() => world.chance(0.5))
    const part = drawn.length === 0 || drawn.length === ids.length ? [cluster.pickNode()] : drawn
    this.#haveRoundsOverlapped ||= this.#round > 0 && !this.#isAllPublished()
    this.#stream?.partitionBegins()
    this.#round += 1
    this.#isCut = true
    for (const [id, node] of cluster.nodes) {
      this.#sides.set(id, `${part.includes(id) ? 'right' : 'left'} ${this.#round}`)
      node.idleConnections = world.random.below(10)
    }
    world.note('cut', part)
    cluster.isolate(part)
    const areFaultsEarly = world.chance(EARLY_FAULTS_CHANCE)
    if (!areFaultsEarly) await cluster.poll('both sides serve', SERVE_MS_MAX, () => this.#haveForked())
    const faults = this.#faultsUntil(world.nowMs + FAULTS_MS_MAX)
    await cluster.pass((areFaultsEarly ? GO_ALONE_MS : 0) + world.between(300, 2_500))
    if (world.chance(0.15)) this.#deleteOnOneSide()
    await cluster.pass(world.between(100, 800))
    const haveBothConfirmed = [...this.#sides.values()].every((side) => this.#ledger.confirmingSides.has(side))
    if (haveBothConfirmed && (!areFaultsEarly || this.#haveForked())) this.#counts.forks += 1
    world.note('heal')
    this.#isCut = false
    cluster.network.healAll()
    await cluster.poll('the sides have merged', SERVE_MS_MAX, () => cluster.areServing())
    await cluster.pass(world.between(0, 3_000))
    faults.isOver = true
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
    const queue = this.#world.pick([...(host?.metadata().queues() ?? [])].filter((each) => !isStream(each)))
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
    const faults = { isOver: this.#isOrderly }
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
    for (const { application } of this.#cluster.nodes.values())
      if (application?.salvager?.facts().length !== 0) return false
    return this.#stream?.isRepublished ?? true
  }

  async #drain(): Promise<void> {
    const isOrdered = (side: SideName): boolean =>
      this.#isOrderly || !this.#haveRoundsOverlapped || side.endsWith(` ${this.#round}`)
    for (const record of this.#cluster.newestMetadata.queues()) {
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

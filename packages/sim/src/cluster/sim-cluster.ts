/**
 * A cluster of real nodes over simulated networks, and the driver of a run: it forms the cluster, injects faults, heals
 * it, and runs the events.
 */

import type { Peer } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import { areAllCopiesInSync, type Command, FEATURE_FLAG_NAMES, type Metadata } from '@warren/model'
import { storedTotalsDifference } from '../checkers/stored-totals-check.ts'
import { WorkloadChoices } from '../checkers/workload-choices.ts'
import { ControlFabric } from '../network/control-fabric.ts'
import { SimNetwork } from '../network/sim-network.ts'
import type { World } from '../world/world.ts'
import { ClusterAge } from './age/cluster-age.ts'
import { WrongClocks } from './clocks/wrong-clocks.ts'
import { ClusterFaults } from './cluster-faults.ts'
import { ClusterMetadata } from './cluster-metadata.ts'
import { drawGroups, isGrouped, operateGroups } from './groups/node-groups.ts'
import { LaneFabric } from './lane-fabric.ts'
import type { NodeSettings } from './node-options.ts'
import { MixedSettings } from './settings/mixed-settings.ts'
import { ClusterShapes } from './shapes/cluster-shapes.ts'
import type { SimBroker } from './sim-broker.ts'
import type { NodeHooks, SimNodeOptions } from './sim-node.ts'
import { SimNode } from './sim-node.ts'
import { StreamSyncCheck } from './stream-sync-check.ts'

const SETTLE_MS_MAX = 120_000
/** The conditions of `until` are checked after each event, but those of `poll` and `settle` only at this interval. */
const POLL_MS = 20
/** A replica that is no longer needed outlives its removal by five seconds. */
const RELEASE_MS_MAX = 15_000

export const DEFAULT_SETTINGS: NodeSettings = {
  partitionHandling: { kind: 'pauseMinority' },
  heartbeatMs: 250, // As with `net_ticktime = 1`: an unreachable node is declared down after a second.
  hasOneHistory: true,
}
export const AUTOHEAL_SETTINGS: NodeSettings = {
  ...DEFAULT_SETTINGS,
  partitionHandling: { kind: 'autoheal' },
  hasOneHistory: false,
}

export type ClusterHooks = Omit<NodeHooks, 'featureFlags'> & Partial<Pick<NodeHooks, 'featureFlags'>>

export class SimCluster {
  readonly network: SimNetwork
  readonly fabric: LaneFabric
  readonly control: ControlFabric
  readonly metadata: ClusterMetadata
  readonly faults: ClusterFaults
  readonly clocks: WrongClocks
  readonly mixedSettings: MixedSettings
  readonly streams: StreamSyncCheck
  readonly age: ClusterAge
  readonly shapes: ClusterShapes
  readonly choices = new WorkloadChoices()
  /** By their first ids. */
  readonly nodes = new Map<NodeId, SimNode>()
  /** Runs after each event. */
  check: () => void = () => {}
  /** Each is called for each start of each node, before its broker has a client. */
  readonly brokerWatchers: ((host: SimBroker) => void)[] = []
  readonly #world: World
  readonly #settings: NodeSettings
  #hooks: NodeHooks = { featureFlags: FEATURE_FLAG_NAMES, onServing: () => {} }
  #joined = 0

  constructor(world: World, settings = DEFAULT_SETTINGS) {
    this.#settings = settings
    this.#world = world
    this.age = new ClusterAge(world)
    this.shapes = new ClusterShapes(world)
    this.network = new SimNetwork(world)
    this.clocks = new WrongClocks(world)
    this.mixedSettings = new MixedSettings(world, settings)
    this.fabric = new LaneFabric(world, this.network, settings.hasManualLanes)
    this.control = new ControlFabric(world, this.network)
    this.metadata = new ClusterMetadata(world, this.nodes)
    this.faults = new ClusterFaults(world, this.control, this.fabric, () => [...this.nodes.values()])
    this.streams = new StreamSyncCheck(world, this.nodes, settings.hasOneHistory ? this.metadata : undefined)
  }

  /** The applications whose queues are open. */
  get hosts(): readonly SimBroker[] {
    return [...this.nodes.values()].flatMap(({ application }) => application ?? [])
  }

  /** The committed metadata. If there may be several histories, the metadata of the node that has applied the most. */
  get newestMetadata(): Metadata {
    let newest = this.metadata.committed
    if (this.#settings.hasOneHistory) return newest
    for (const { metadata } of this.nodes.values())
      if (metadata !== undefined && metadata.appliedIndex > newest.appliedIndex) newest = metadata
    return newest
  }

  /** Forms a cluster of two to five nodes, or of `size`. `site` names its primary site. */
  async form(hooks: ClusterHooks, size?: number, site?: string): Promise<void> {
    this.#hooks = { featureFlags: FEATURE_FLAG_NAMES, ...hooks }
    if (isGrouped(this.#world)) {
      operateGroups(this.#world, this.metadata, this.faults)
      for (const nodes of drawGroups(this.#world, size)) this.growGroup(this.join(site), nodes)
      return this.settle('the cluster has formed')
    }
    const count = size ?? this.#world.pick([2, 3, 3, 3, 4, 5]) ?? 3
    for (let i = 0; i < count; i += 1) this.join(site)
    await this.settle('the cluster has formed')
  }

  /** Adds `size` standby members to a cluster that has formed. `network.siteDelayMs` is the distance between the sites. */
  async addStandby(size: number, site = 'standby'): Promise<readonly SimNode[]> {
    const nodes = Array.from({ length: size }, () => this.join(site))
    await this.settle('the standby site has joined')
    return nodes
  }

  /** Starts a new node. The first one founds the cluster. */
  join(site?: string): SimNode {
    const name = String.fromCharCode(97 + this.#joined)
    const seed = this.#joined === 0 ? undefined : () => this.#seed()
    this.#joined += 1
    const node = this.add(name, { hooks: this.#hooks, role: 'disc', seed, site })
    node.start()
    return node
  }

  /** Starts additional nodes until the node's group has `size`. Those of `a` are `aa`, `aaa` and so on. */
  growGroup(firstNode: SimNode, size: number): void {
    const { group, process, site } = firstNode
    const seed = (): Peer | undefined => (firstNode.isRunning ? firstNode.peer : undefined)
    while (group.length < size)
      this.add(process.name.repeat(group.length + 1), {
        hooks: this.#hooks,
        role: 'ram',
        seed,
        site,
        firstNode,
      }).start()
  }

  /** Adds a machine with an empty disk, and does not start it. */
  add(name: string, options: Pick<SimNodeOptions, 'hooks' | 'role' | 'seed' | 'site' | 'firstNode'>): SimNode {
    const settings = this.#settings
    const node: SimNode = new SimNode(name, {
      ...options,
      world: this.#world,
      control: this.control,
      data: this.fabric,
      settings,
      mixedSettings: this.mixedSettings,
      age: this.age,
      upgrade: this.faults.upgrade,
      committed: settings.hasOneHistory ? this.metadata.committed : undefined,
      onMetadata: (service) =>
        settings.hasOneHistory ? this.metadata.observe(service) : this.streams.follow(node.id, service),
      onStreamStore: (store) => this.streams.observe(node.id, store),
      onBroker: (host) => {
        this.age.observe(host)
        this.shapes.observe(host.broker)
        for (const watcher of this.brokerWatchers) watcher(host)
      },
    })
    node.process.onStart = () => this.clocks.booted(node.process)
    this.nodes.set(node.id, node)
    if (options.site !== undefined) this.network.sites.set(name, options.site)
    return node
  }

  /** Cuts all links between these nodes and the others. */
  isolate(ids: readonly NodeId[]): void {
    for (const other of this.nodes.keys()) {
      for (const id of ids.includes(other) ? [] : ids) {
        this.network.cut(id, other)
        this.network.cut(other, id)
      }
    }
  }

  /** The nodes that are configured with this site, which is undefined for the site without a name. */
  nodesOf(site: string | undefined): readonly SimNode[] {
    return [...this.nodes.values()].filter((node) => node.site === site)
  }

  /** Cuts all links between the two sites. `network.healAll` or `heal` restores them. */
  cutSites(): void {
    const [first] = this.nodes.values()
    this.isolate(this.nodesOf(first?.site).map(({ id }) => id))
  }

  /** Removes a broken node and its group, as `forget_cluster_node` does, and calls `done` when it is no longer a member. */
  forget(node: SimNode, done: () => void): void {
    const [{ id } = node, ...additional] = node.group
    this.metadata.request((service, answered) =>
      service.forget(id, () => {
        const isGone = this.newestMetadata.member(id) === undefined
        for (const other of isGone ? additional : []) this.nodes.delete(other.id)
        if (isGone && this.nodes.delete(id)) done()
        answered(isGone)
      }),
    )
  }

  /** Whether `pause_if_all_down` pauses the other nodes if this node's machine fails. */
  pausesWithout({ group }: SimNode): boolean {
    const handling = this.#settings.partitionHandling
    if (handling.kind !== 'pauseIfAllDown') return false
    const listed = [...this.nodes.values()].filter(
      ({ isServing, identity }) => isServing && handling.nodes.includes(identity.name),
    )
    return listed.length > 0 && listed.every((node) => group.includes(node))
  }

  pickNode(): NodeId {
    return this.#world.pick([...this.nodes.keys()]) as NodeId // A cluster has nodes.
  }

  /** Ends the faults, and waits until the cluster has recovered. Returns the time that this took. */
  async heal(): Promise<number> {
    const healedMs = this.#world.nowMs
    this.faults.heal()
    await this.settle('the cluster has recovered')
    const recoveryMs = this.#world.nowMs - healedMs
    await this.checkStoredTotals()
    return recoveryMs
  }

  /** Stops the workload's periodic actions and its checks, which know only the workload's own queues. */
  endWorkload(): void {
    this.#world.note('the workload has ended')
    this.#world.hasWorkloadEnded = true
    this.check = () => {}
    this.streams.onLog = () => {}
  }

  /** Proposes the commands, in any order, and waits until all nodes that take requests have applied them. */
  async commit(commands: readonly Command[]): Promise<void> {
    for (const command of commands) this.metadata.propose(command)
    await this.until('the commands are answered', SETTLE_MS_MAX, () => this.metadata.isIdle)
    const { appliedIndex } = this.newestMetadata
    const lags = (host: SimBroker): boolean =>
      !host.process.isStopped && host.takesRequests && host.metadata().appliedIndex < appliedIndex
    await this.poll('the commands are applied', SETTLE_MS_MAX, () => !this.hosts.some(lags))
  }

  /** Runs until `findProblems` returns none, and fails the seed with those that remain after `ms`. */
  async eventually(ms: number, findProblems: () => readonly string[]): Promise<void> {
    const untilMs = this.#world.nowMs + ms
    for (let problems = findProblems(); problems.length > 0; problems = findProblems()) {
      if (this.#world.nowMs > untilMs) this.#world.fail(`${problems.join('\n')}\n${this.#describe()}`)
      await this.pass(POLL_MS)
    }
  }

  /** Fails the run unless each node's totals of stored bytes come to equal a recount. */
  async checkStoredTotals(): Promise<void> {
    const untilMs = this.#world.nowMs + RELEASE_MS_MAX
    for (const host of this.hosts) {
      const differenceOf = (): string | undefined =>
        host.isEnded ? undefined : storedTotalsDifference(host.id, host.directory, host.metadata())
      for (let difference = differenceOf(); difference !== undefined; difference = differenceOf()) {
        if (this.#world.nowMs > untilMs) this.#world.fail(`TOTALS-1, TOTALS-2: ${difference}`)
        await this.pass(POLL_MS)
      }
    }
  }

  /**
   * Waits until the cluster is settled and `isDone` holds. A node may be about to be declared down for an earlier fault,
   * so the wait lasts at least two heartbeats from the end of the faults.
   */
  settle(what: string, isDone: () => boolean = () => true): Promise<void> {
    return this.poll(
      what,
      SETTLE_MS_MAX,
      () => this.isSettled() && isDone() && this.#world.nowMs >= this.#recoveredAtMs(),
    )
  }

  /** Like `until`, for a condition that is expensive to check and that lasts. */
  async poll(what: string, ms: number, isDone: () => boolean): Promise<void> {
    const world = this.#world
    const untilMs = world.nowMs + ms
    while (!isDone()) {
      if (world.nowMs > untilMs) world.fail(`not within ${ms} ms: ${what}\n${this.#describe()}`)
      await this.pass(POLL_MS)
    }
    world.note('now', what)
  }

  /** Whether all nodes serve with the newest metadata, all queues run, and all mirrors are in sync. */
  isSettled(): boolean {
    const committed = this.newestMetadata
    for (const { metadata } of this.nodes.values()) if (metadata?.appliedIndex !== committed.appliedIndex) return false
    for (const queue of committed.queues()) if (queue.state === 'down' || !areAllCopiesInSync(queue)) return false
    return this.metadata.isIdle && this.areServing()
  }

  /**
   * Whether all nodes run as their recorded incarnations in one history and reach each other, the primary nodes take
   * requests, and no standby member votes.
   */
  areServing(nodes: readonly SimNode[] = [...this.nodes.values()]): boolean {
    const newest = this.newestMetadata
    for (const { id, application, incarnation, isStandby } of nodes) {
      const member = newest.member(id)
      if (application === undefined || member?.incarnation !== incarnation) return false
      const isReady = member.isStandby
        ? isStandby && application.service.status().standbyVoters.length === 0
        : application.takesRequests && member.running
      if (!isReady) return false
      if (application.metadata().lineage !== newest.lineage) return false
      for (const other of nodes) if (!application.service.reachable(other.id)) return false
    }
    return true
  }

  /** Runs until `isDone`, and fails the seed after `ms`. */
  async until(what: string, ms: number, isDone: () => boolean): Promise<void> {
    if (!(await this.#run(ms, isDone))) this.#world.fail(`not within ${ms} ms: ${what}\n${this.#describe()}`)
    this.#world.note('now', what)
  }

  async pass(ms: number): Promise<void> {
    await this.#run(ms, () => false)
  }

  #run(ms: number, isDone: () => boolean): Promise<boolean> {
    return this.#world.runSettled(this.#world.nowMs + ms, isDone, this.check)
  }

  #recoveredAtMs(): number {
    return this.faults.healedAtMs + 2 * this.#settings.heartbeatMs
  }

  #seed(): Peer | undefined {
    return this.#world.pick([...this.nodes.values()].filter(({ isServing }) => isServing))?.peer
  }

  #describe(): string {
    const nodes = [...this.nodes.values()].map(describeNode)
    const queues = [...this.newestMetadata.queues()].map(
      ({ name, state, leader, mirrors, syncSet }) =>
        `  queue ${name}: ${state} on ${leader}, mirrors [${mirrors}], in sync [${syncSet}]`,
    )
    return [...nodes, ...queues].join('\n')
  }
}

function describeNode({ id, identity, process, service, application, isServing, isStandby }: SimNode): string {
  const state = !process.isAlive ? 'down' : isServing ? 'serving' : isStandby ? 'standby' : 'not serving'
  const { lineage, appliedIndex, leader, voters, partitioned } = service?.status() ?? {}
  const salvaged = application?.salvager?.facts().map(({ queue, messages, reason }) => [queue, messages, reason])
  const facts = { lineage, appliedIndex, leader, voters, partitioned, salvaged }
  return `  node ${id} (${identity.role}): ${state} ${JSON.stringify(facts)}`
}

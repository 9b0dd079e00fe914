/**
 * A node of the simulated cluster whose membership changes. This class runs the operator's commands on it, and shows
 * its Raft log and its metadata to `ClusterSafety`.
 */
import type { MetadataService, PartitionHandling, Peer } from '@warren/cluster'
import type { Lineage, NodeId, NodeName } from '@warren/kernel'
import { FOUNDING_LINEAGE, type MemberRole } from '@warren/model'
import {
  type Identity,
  type IdentityStore,
  isBlank,
  type OwnMembership,
  type RaftSource,
  type StartOptions,
} from '@warren/server/lifecycle'
import { changedQueues } from '../checkers/changed-queues.ts'
import type { ClusterSafety, WatchedNode } from '../checkers/cluster-safety.ts'
import { DurableRaftLog } from '../checkers/durable-raft-log.ts'
import { isBehindSlowDisk } from '../cluster/degraded/write-behind.ts'
import type { Seed } from '../cluster/node-installation.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { FaultTarget } from '../faults/fault-schedule.ts'
import type { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { mayGoAlone } from './run-plan.ts'

const FULL_MS_MAX = 5_000
const JOIN_RETRY_MS = 300

interface MetadataNodeOptions {
  readonly world: World
  readonly cluster: SimCluster
  readonly safety: ClusterSafety
  readonly name: string
  readonly role: MemberRole
  readonly handling: PartitionHandling
  /** The feature flags that its software supports at first. */
  readonly software: readonly string[]
  /** All current members. The first node founds the cluster, and later ones join through a member. */
  readonly members: () => readonly MetadataNode[]
  /** Whether another member runs, which rules out a forced start. */
  readonly seesOthersRun: (node: MetadataNode) => boolean
  readonly onServing?: (host: SimBroker) => void
  readonly onCrashed?: () => void
  /** Called when the cluster refuses the node's start. The node is then retired. */
  readonly onRefused?: () => void
  /** Called before a reset removes the data of a member or former member. */
  readonly onReset?: () => void
}

/** `blank`: in no cluster. `member`: in the cluster, running or not. `gone`: removed or broken, until it is reset. */
type Membership = 'blank' | 'member' | 'gone'

export class MetadataNode implements FaultTarget, WatchedNode {
  readonly name: string
  readonly node: SimNode
  hasHadFullDisk = false
  membership: Membership = 'blank'
  /** It has asked to leave, and may have been removed without learning of it. */
  hasUnansweredLeave = false
  #wasDiskFull = false
  readonly #options: MetadataNodeOptions
  readonly #world: World
  /** What the operator has asked of the application. A command includes the stop that precedes it. */
  #application: 'started' | 'command' | 'stopped' = 'started'
  #durable = new DurableRaftLog()
  #isRefusing = false
  #isForced = false
  /** For the next start: force_boot, forget_cluster_node --offline. */
  #forced: StartOptions['forced'] = undefined
  /** For the next start: rename_cluster_node, update_cluster_nodes. */
  #changes: Partial<Identity> | undefined = undefined

  /** The node starts at once. */
  constructor(options: MetadataNodeOptions) {
    const { world, cluster, name, role, software, onServing = () => {}, onCrashed } = options
    this.#options = options
    this.#world = world
    this.name = name
    this.node = cluster.add(name, {
      role,
      seed: cluster.nodes.size === 0 ? undefined : this.#seed,
      hooks: {
        featureFlags: software,
        prepare: (identity) => this.#prepare(identity),
        onRaftRemoved: () => {
          this.#durable = new DurableRaftLog()
        },
        onRaftSource: (source) => this.#observeLog(source),
        onMetadata: (service) => this.#observe(service),
        onRefused: () => {
          options.onRefused?.()
          this.#later(() => this.retire())
        },
        onServing,
        onCrashed: () => {
          this.#application = 'started'
          onCrashed?.()
          // A reset or a join was interrupted. The start of a blank node would found a second cluster.
          if (this.membership === 'blank' || isBlank(this.identity)) this.retire()
        },
      },
    })
    this.node.start()
  }

  get process(): SimProcess {
    return this.node.process
  }

  get identity(): Identity {
    return this.node.identity
  }

  get id(): NodeId {
    return this.identity.id
  }

  get role(): MemberRole {
    return this.identity.role
  }

  get service(): MetadataService | undefined {
    return this.node.service
  }

  get isLeader(): boolean {
    return this.service?.isLeader === true
  }

  get lineage(): Lineage {
    return this.service?.status().lineage ?? this.identity.lineage ?? FOUNDING_LINEAGE
  }

  get remembered(): Lineage | undefined {
    return this.identity.lineage
  }

  get commitIndex(): number {
    return this.service?.status().commitIndex ?? 0
  }

  get mayWriteBehind(): boolean {
    return this.#wasDiskFull || isBehindSlowDisk(this.node)
  }

  get term(): number {
    return this.service?.status().term ?? 0
  }

  get durable(): DurableRaftLog | undefined {
    return this.role === 'disc' ? this.#durable : undefined
  }

  /** Its application runs, starts or stops. */
  get isUp(): boolean {
    return this.process.isAlive && this.#application !== 'stopped'
  }

  /** It has started, and was not asked to stop since. */
  get isServing(): boolean {
    return this.node.isRunning
  }

  /** Its listeners are open. */
  get takesClients(): boolean {
    return this.isServing && this.node.isServing && !this.process.isStopped
  }

  /** It takes clients, and can have something committed. */
  get isReady(): boolean {
    const { service } = this
    if (!this.takesClients || this.#isRefusing || service?.leaderId === undefined) return false
    const record = service.current.member(this.id)
    if (record?.running !== true || record.incarnation !== this.identity.incarnation) return false
    return service.status().partitioned.length === 0
  }

  mayGoAlone(): string | undefined {
    if (this.#isForced) return 'forced'
    let discNodes = 0
    for (const { role } of this.service?.current.members() ?? []) if (role === 'disc') discNodes += 1
    return mayGoAlone(this.#options.handling, discNodes) ? `policy, ${discNodes} disc nodes` : undefined
  }

  /** Whether this node lists the other one as a member. */
  lists(id: NodeId): boolean {
    return this.service?.current.member(id) !== undefined
  }

  crash(): void {
    this.node.crash()
  }

  /** Starts the process, or only the application if the process runs (start_app). */
  restart(): void {
    if (this.membership !== 'member') return
    if (!this.process.isAlive) this.node.start()
    else if (this.#application === 'stopped') {
      this.#application = 'started'
      this.node.startApp()
    }
  }

  /** Forces the next start, provided that no other node runs then. */
  force(forget: readonly NodeId[]): void {
    this.#forced = { forget }
  }

  /** rename_cluster_node, while the node is down. The cluster learns the name at the next start. */
  rename(): void {
    this.#changes = { ...this.#changes, name: `rabbit${this.#world.random.below(1000)}@${this.name}` as NodeName }
  }

  /** update_cluster_nodes, while the node is down. */
  updateContacts(contacts: readonly Peer[]): void {
    this.#changes = { ...this.#changes, contacts }
  }

  /** Stops gracefully and restarts after `downMs`. */
  stopGracefully(downMs: number, meanwhile: () => void = () => undefined): void {
    this.stopApp(() => {
      this.crash()
      meanwhile()
      this.#world.schedule(downMs, () => this.restart())
    })
  }

  stopApp(stopped: () => void): void {
    if (this.service !== undefined) this.#command(async () => stopped)
  }

  /** reset. The node starts again if that fails, and otherwise stays down until `rejoin`. */
  reset(done: () => void = () => undefined): void {
    this.#command(async (membership) => {
      // A node without contacts would be reset without asking, and may be the whole cluster.
      const outcome = this.identity.contacts.length === 0 ? undefined : await membership.reset()
      this.#world.note(this.name, 'reset', outcome)
      this.hasUnansweredLeave = outcome === undefined || (!outcome.ok && outcome.error.kind !== 'onlyDiscNode')
      if (outcome?.ok !== true) return () => this.restart()
      return () => {
        this.retire()
        done()
      }
    })
  }

  /** change_cluster_node_type. If no contact takes the node back, the operator makes it join. */
  changeRole(role: MemberRole, done: () => void): void {
    this.#command(async (membership) => {
      const outcome = await membership.changeRole(role)
      this.#world.note(this.name, 'changes type', outcome)
      const refusal = outcome.ok ? undefined : outcome.error.kind
      if (outcome.ok || refusal === 'noRunningClusterNodes') this.hasUnansweredLeave = !outcome.ok
      if (refusal !== 'notTakenBack') return done
      return () => {
        this.#becomeBlank()
        this.node.stopApp((same) => this.#join(same, role))
        done()
      }
    })
  }

  /** Stops the node until an operator resets it. */
  retire(): void {
    this.membership = 'gone'
    this.node.break()
  }

  /** Runs join_cluster on a retired node. One that has data is reset first, with force_reset if its cluster is gone. */
  rejoin(role: MemberRole): void {
    if (!isBlank(this.identity)) this.#options.onReset?.()
    this.#becomeBlank()
    this.node.startForCommand(async (membership) => {
      if (!isBlank(this.identity) && !(await membership.reset()).ok) await membership.forceReset()
      await this.#join(membership, role)
    })
  }

  setSyncMs(syncMsMax: number): void {
    this.node.slowDisk(syncMsMax / 2)
  }

  /** Alternatively fills the disk for a while, which must only cause delays. */
  failSync(): void {
    if (this.#world.chance(0.5)) this.node.failDisk()
    else {
      this.fillDisk()
      this.#world.schedule(this.#world.between(100, FULL_MS_MAX), () => this.node.repairDisk())
    }
  }

  fillDisk(): void {
    this.hasHadFullDisk = true
    this.node.fillDisk()
    this.#wasDiskFull = true
  }

  repairDisk(): void {
    this.node.repairDisk()
    this.node.slowDisk(0)
  }

  readonly #seed: Seed = () => {
    return this.#world.pick(this.#options.members().filter(({ service }) => service !== undefined))?.node.peer
  }

  #becomeBlank(): void {
    this.membership = 'blank'
    this.hasUnansweredLeave = false
    this.#forced = undefined
    this.#changes = undefined
  }

  /** Repeats join_cluster until it succeeds, usually with the same seed, and starts the application. */
  async #join(membership: OwnMembership, role: MemberRole): Promise<void> {
    let seed = this.#seed()
    while (seed === undefined || !(await membership.join(seed.name, role)).ok) {
      await new Promise<void>((resolve) => this.process.after(JOIN_RETRY_MS, resolve))
      if (seed === undefined || this.#world.chance(0.3)) seed = this.#seed()
    }
    this.#application = 'started'
    this.node.startApp()
  }

  /** Stops the application and runs a command. The function that the command returns is called afterwards. */
  #command(run: (membership: OwnMembership) => Promise<() => void>): void {
    if (this.membership !== 'member' || this.process.isStopped || this.#application === 'command') return
    const isAccepted = this.node.stopApp(async (membership) => {
      const then = await run(membership)
      this.#later(() => {
        this.#application = 'stopped'
        then()
      })
    })
    if (!isAccepted) return
    this.#world.note(this.name, 'stops')
    this.#application = 'command'
  }

  async #prepare(identity: IdentityStore): Promise<StartOptions['forced']> {
    const [changes, forced] = [this.#changes, this.#forced]
    this.#changes = undefined
    this.#forced = undefined
    const { role, contacts, lacksMetadata } = identity.now
    const mayBeForced = role === 'disc' && contacts.length > 0 && lacksMetadata !== true
    this.#isForced = forced !== undefined && mayBeForced && !this.#options.seesOthersRun(this)
    if (changes !== undefined) await identity.keep({ ...identity.now, ...changes })
    return this.#isForced ? forced : undefined
  }

  #observeLog(source: RaftSource): void {
    if (this.role !== 'disc') return
    const [term, before] = [source.recovery.hardState.term, this.#durable.hardState.term]
    if (term < before) this.#world.fail(`${this.name} restarts in term ${term}, after ${before}`)
    const stored = (): void => {
      this.#wasDiskFull = this.node.isDiskFull
    }
    stored()
    const { safety } = this.#options
    this.#durable = DurableRaftLog.observe(source, (...appended) => safety.appended(this, ...appended), stored)
  }

  #observe(service: MetadataService): void {
    const { safety } = this.#options
    if (this.membership === 'blank') this.membership = 'member'
    this.#isRefusing = false
    this.#world.note(this.name, 'starts', { incarnation: this.identity.incarnation, isForced: this.#isForced })
    safety.started(this)
    service.onEvents((events, index) => {
      if (service.current.unfinished === undefined) safety.applied(this, index, service.current)
      for (const queue of events.flatMap((event) => [...changedQueues(event, service.current)]))
        safety.metadata.queueLed(safety.lineageOf(this), index, queue)
    })
    service.onRestored((metadata) => safety.applied(this, service.status().appliedIndex, metadata))
    service.onDeclaredDown((reason) => {
      // The application stops by itself first.
      if (reason === 'removed' || reason === 'nameTaken')
        this.node.stopApp(async () => this.#later(() => this.retire()))
    })
    service.onPartition((event) => {
      this.#world.note(this.name, event.kind)
      if (event.kind === 'refusing') this.#isRefusing = event.isRefusing
    })
  }

  /** Defers an action until the node's call stack has unwound. A crash cancels it. */
  #later(action: () => void): void {
    this.process.afterTrue(0, action)
  }
}

/**
 * A node of the simulated cluster whose membership changes. This class runs the operator's commands on it, and shows
 * its Raft log and its metadata to `ClusterSafety`.
 */
import { leaveCluster, type MetadataService, type PartitionHandling, type Peer } from '@warren/cluster'
import type { Lineage, NodeId, NodeName } from '@warren/kernel'
import { FOUNDING_LINEAGE, type MemberRole } from '@warren/model'
import type { Identity, IdentityStore, RaftSource, StartOptions } from '@warren/server/lifecycle'
import { changedQueues } from '../checkers/changed-queues.ts'
import type { ClusterSafety, WatchedNode } from '../checkers/cluster-safety.ts'
import { DurableRaftLog } from '../checkers/durable-raft-log.ts'
import { blankIdentity, joinThrough, type Seed } from '../cluster/node-installation.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { FaultTarget } from '../faults/fault-schedule.ts'
import type { SimControlLanes } from '../network/control-fabric.ts'
import type { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { mayGoAlone } from './run-plan.ts'

const FULL_MS_MAX = 5_000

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
  /** Called before a reset removes the data of a member or former member. */
  readonly onReset?: () => void
}

/** `blank`: in no cluster. `member`: in the cluster, running or not. `gone`: removed or broken, until it is reset. */
type Membership = 'blank' | 'member' | 'gone'
type LeaveAnswer = Parameters<Parameters<typeof leaveCluster>[1]>[0]

export class MetadataNode implements FaultTarget, WatchedNode {
  readonly name: string
  readonly node: SimNode
  membership: Membership = 'blank'
  /** It has asked to leave, and may have been removed without learning of it. */
  hasUnansweredLeave = false
  mayWriteBehind = false
  readonly #options: MetadataNodeOptions
  readonly #world: World
  /** What the operator has asked of the application. A command includes the stop that precedes it. */
  #application: 'started' | 'command' | 'stopped' = 'started'
  #durable = new DurableRaftLog()
  #isRefusing = false
  #isForced = false
  #ids = 1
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
        onRefused: () => this.#later(() => this.retire()),
        onServing,
        onCrashed: () => {
          this.#application = 'started'
          onCrashed?.()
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
    const record = service.metadata.member(this.id)
    if (record?.running !== true || record.incarnation !== this.identity.incarnation) return false
    return service.status().partitioned.length === 0
  }

  mayGoAlone(): string | undefined {
    if (this.#isForced) return 'forced'
    let discNodes = 0
    for (const { role } of this.service?.metadata.members() ?? []) if (role === 'disc') discNodes += 1
    return mayGoAlone(this.#options.handling, discNodes) ? `policy, ${discNodes} disc nodes` : undefined
  }

  /** Whether this node lists the other one as a member. */
  lists(id: NodeId): boolean {
    return this.service?.metadata.member(id) !== undefined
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

  /** The first half of a reset: asks another member to remove this one. The node starts again if that fails. */
  leave(left: () => void = () => undefined): void {
    this.#command(async (_identity, lanes) => {
      const answer = await this.#askToLeave(lanes)
      this.hasUnansweredLeave = !answer.ok && answer.error.kind === 'noRunningClusterNodes'
      if (!answer.ok) return () => this.restart()
      return () => {
        this.retire()
        left()
      }
    })
  }

  /** change_cluster_node_type. If no contact takes the node back, the operator makes it join. */
  changeRole(role: MemberRole, done: () => void): void {
    this.#command(async (identity, lanes) => {
      const { id: formerId, contacts } = identity.now
      if (!(await this.#askToLeave(lanes)).ok) return done
      const blank = this.#nextIdentity(role)
      for (const seed of contacts) {
        const joined = await joinThrough({ lanes, self: this.node.member(blank), formerId, seed }, blank)
        if (joined === undefined) continue
        await identity.become(joined)
        return done
      }
      return () => {
        this.#joinAs(blank)
        done()
      }
    })
  }

  /** Stops the node until an operator resets it. */
  retire(): void {
    this.membership = 'gone'
    this.node.break()
  }

  /** Wipes the node, and makes it join under a new identity. */
  rejoin(role: MemberRole): void {
    if (this.membership !== 'blank') this.#options.onReset?.()
    this.#joinAs(this.#nextIdentity(role))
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
    this.node.fillDisk()
    this.mayWriteBehind = true
  }

  repairDisk(): void {
    this.node.repairDisk()
    this.node.slowDisk(0)
  }

  readonly #seed: Seed = () => {
    return this.#world.pick(this.#options.members().filter(({ service }) => service !== undefined))?.node.peer
  }

  #nextIdentity(role: MemberRole): Identity {
    this.#ids += 1
    return { ...blankIdentity(`${this.name}-${this.#ids}` as NodeId, this.name, role), name: this.identity.name }
  }

  #joinAs(blank: Identity): void {
    this.membership = 'blank'
    this.hasUnansweredLeave = false
    this.#forced = undefined
    this.#changes = undefined
    this.node.reinstall(blank, this.#seed)
    this.node.start()
  }

  /** Stops the application and runs a command. The function that the command returns is called afterwards. */
  #command(run: (identity: IdentityStore, lanes: SimControlLanes) => Promise<() => void>): void {
    if (this.membership !== 'member' || this.process.isStopped || this.#application === 'command') return
    const isAccepted = this.node.stopApp(async (identity, lanes) => {
      const then = await run(identity, lanes)
      this.#later(() => {
        this.#application = 'stopped'
        then()
      })
    })
    if (!isAccepted) return
    this.#world.note(this.name, 'stops')
    this.#application = 'command'
  }

  async #askToLeave(lanes: SimControlLanes): Promise<LeaveAnswer> {
    const { id, contacts } = this.identity
    const answer = await new Promise<LeaveAnswer>((resolve) => leaveCluster({ lanes, id, contacts }, resolve))
    this.#world.note(this.name, 'leave', answer)
    return answer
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
      this.mayWriteBehind = this.node.isDiskFull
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
      safety.applied(this, index, service.metadata)
      for (const queue of events.flatMap((event) => [...changedQueues(event, service.metadata)]))
        safety.metadata.queueLed(safety.lineageOf(this), index, queue)
    })
    service.onRestored((metadata) => safety.applied(this, service.status().appliedIndex, metadata))
    service.onDeclaredDown((reason) => {
      // The application stops by itself first.
      if (reason === 'removed') this.node.stopApp(async () => this.#later(() => this.retire()))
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

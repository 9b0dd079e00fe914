/**
 * One node with its identity, disk, lanes and the real MetadataService. It models the steps of the server's runtime
 * (restart, follow another history, pause) one by one, so that a crash can come between any two.
 */
import {
  BLANK_RECOVERY,
  type DeclaredDown,
  encodeLostDefinitions,
  foundCluster,
  MemoryRaftStore,
  type MetadataService,
  type Peer,
  type RaftRecovery,
  type RaftStore,
  type Superseded,
} from '@warren/cluster'
import type { Incarnation, Lineage, NodeId, NodeName } from '@warren/kernel'
import { FOUNDING_LINEAGE, type MemberRole, type Metadata } from '@warren/model'
import type { WatchedNode } from '../checkers/cluster-safety.ts'
import type { DurableLog } from '../checkers/raft-safety.ts'
import type { FaultTarget } from '../faults/fault-schedule.ts'
import type { SimControlLanes } from '../network/control-fabric.ts'
import { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { Application, type Forced } from './application.ts'
import { type BesideMetadata, NOTHING_BESIDE } from './node/beside-metadata.ts'
import { MembershipCommands } from './node/membership-commands.ts'
import { IdentityFile, type NodeData, newIdentity } from './node/node-identity.ts'
import { ModelledStore, type NodeStore, type OnAppend, RealStore } from './node/node-store.ts'
import type { MetadataNodeOptions } from './node-options.ts'
import { mayGoAlone } from './run-plan.ts'

const AGAIN_MS = 500

/** `blank`: in no cluster. `member`: in the cluster, running or not. `gone`: removed or broken, until it is reset. */
type Membership = 'blank' | 'member' | 'gone'

export class MetadataNode implements FaultTarget, WatchedNode {
  readonly name: string
  readonly process: SimProcess
  readonly store: NodeStore
  readonly identity: IdentityFile
  membership: Membership = 'blank'
  /** The current number of clients. */
  clients = 0
  software: readonly string[]
  readonly #options: MetadataNodeOptions
  readonly #world: World
  readonly #beside: BesideMetadata
  readonly commands: MembershipCommands
  readonly #data: NodeData = {
    wipe: () => {
      this.store.wipe()
      this.#beside.wipe()
    },
    forgetRaft: () => this.store.wipe(),
  }
  #application: Application | undefined = undefined
  #isStopping = false
  /** The process runs without the application. */
  #isAppStopped = false
  #ids = 1
  /** For the next start: force_boot, forget_cluster_node --offline. */
  #forced: Forced | undefined = undefined

  constructor(options: MetadataNodeOptions) {
    const { world, name, role } = options
    this.#options = options
    this.#world = world
    this.name = name
    this.software = options.software
    this.process = new SimProcess(world, name)
    this.identity = new IdentityFile(world, this.process, newIdentity(name, `${name}@sim` as NodeName, role, 1))
    const onAppend: OnAppend = (entries, termBefore) => options.safety.appended(this, entries, termBefore)
    this.store = options.usesRealStorage
      ? new RealStore(world, this.process, onAppend)
      : new ModelledStore(world, this.process, onAppend)
    this.#beside = options.beside?.(this) ?? NOTHING_BESIDE
    this.commands = this.#makeCommands()
  }

  get id(): NodeId {
    return this.identity.now.id
  }

  get role(): MemberRole {
    return this.identity.now.role
  }

  get peer(): Peer {
    return this.identity.peer
  }

  get isLeader(): boolean {
    return this.service?.isLeader === true
  }

  get lineage(): Lineage {
    return this.service?.status().lineage ?? this.identity.now.lineage ?? FOUNDING_LINEAGE
  }

  get remembered(): Lineage | undefined {
    return this.identity.now.lineage
  }

  get commitIndex(): number {
    return this.service?.status().commitIndex ?? 0
  }

  get term(): number {
    return this.service?.status().term ?? 0
  }

  get durable(): DurableLog | undefined {
    return this.role === 'disc' ? this.store.durable : undefined
  }

  get service(): MetadataService | undefined {
    return this.#application?.service
  }

  /** Its application runs, starts or stops. */
  get isUp(): boolean {
    return this.process.isAlive && !this.#isAppStopped
  }

  get isServing(): boolean {
    return this.#application?.isServing === true
  }

  get takesClients(): boolean {
    return this.#application?.takesClients === true
  }

  get isReady(): boolean {
    return this.#application?.isReady === true
  }

  mayGoAlone(): string | undefined {
    if (this.#application?.isForced === true) return 'forced'
    let discNodes = 0
    for (const { role } of this.service?.metadata.members() ?? []) if (role === 'disc') discNodes += 1
    return mayGoAlone(this.#options.handling, discNodes) ? `policy, ${discNodes} disc nodes` : undefined
  }

  /** The first node of a new cluster. */
  found(): void {
    this.process.start()
    this.store.open((store) => {
      const founder = {
        self: this.identity.member(this.software),
        store,
        clusterName: 'sim',
        guestPasswordHash: 'none',
      }
      foundCluster(founder, () => {
        this.membership = 'member'
        this.#startOver(0) // The node starts from its disk, as after a crash.
      })
    }, this.#cannotOpen)
  }

  join(seeds: () => readonly MetadataNode[]): void {
    if (this.membership === 'blank') this.commands.join(seeds)
  }

  crash(): void {
    if (!this.process.isAlive) return
    this.#world.note(this.name, 'crashes')
    this.process.crash()
    this.store.crash()
    this.identity.crash()
    if (this.identity.now.mustWipe && this.identity.now.contacts.length === 0) this.membership = 'blank'
    this.#application = undefined
    this.#isStopping = false
    this.#isAppStopped = false
    this.#beside.ended()
  }

  /** Starts the process, or only the application if the process runs (start_app). */
  restart(): void {
    if ((this.process.isAlive && !this.#isAppStopped) || this.membership !== 'member') return
    if (!this.#isAppStopped) this.process.start()
    this.#isAppStopped = false
    const forced = this.#forced
    this.#forced = undefined
    const isForced = forced !== undefined && this.role === 'disc' && !this.#options.seesOthersRun(this)
    this.#boot(isForced ? forced : undefined)
  }

  /** Forces the next start, provided that no other node runs then. */
  force(forget: readonly NodeId[]): void {
    this.#forced = { forget }
  }

  /** Stops gracefully and restarts after `downMs`. */
  stopGracefully(downMs: number, meanwhile: () => void = () => undefined): void {
    this.#stop(() => {
      meanwhile()
      this.#startOver(downMs)
    })
  }

  /**
   * stop_app. Everything is written and closed by then, so a new process can stand in for the one that keeps running.
   */
  stopApp(stopped: () => void): void {
    this.#stop(() => {
      this.#later(() => {
        this.crash()
        this.process.start()
        this.#isAppStopped = true
        stopped()
      })
    })
  }

  /** reset. Without a preceding `stopApp` it begins with a crash. */
  leave(left: () => void = () => undefined): void {
    if (this.membership === 'member' && this.process.isAlive && !this.process.isStopped) this.commands.leave(left)
  }

  /** Whether this node lists the other one as a member. */
  lists(id: NodeId): boolean {
    return this.service?.metadata.member(id) !== undefined
  }

  /** Stops the node until an operator resets it. */
  retire(): void {
    this.membership = 'gone'
    this.crash()
  }

  /** Wipes the node and gives it a new identity. */
  reset(role: MemberRole): void {
    this.crash()
    this.#ids += 1
    this.#data.wipe()
    this.identity.replace(newIdentity(this.name, this.identity.now.name, role, this.#ids))
    this.membership = 'blank'
  }

  /** rename_cluster_node, while the node is down. The cluster learns the name at the next start. */
  rename(): void {
    this.identity.replace({
      ...this.identity.now,
      name: `${this.name}-${this.#world.random.below(1000)}@sim` as NodeName,
    })
  }

  setSyncMs(syncMsMax: number): void {
    this.store.setSyncMs(syncMsMax)
  }

  failSync(): void {
    this.store.failSync()
  }

  repairDisk(): void {
    this.store.repair()
  }

  #stop(done: () => void): void {
    if (this.#application === undefined || this.process.isStopped || this.#isStopping) return
    this.#world.note(this.name, 'stops')
    this.#isStopping = true
    this.#application.stop(done)
  }

  #boot(forced: Forced | undefined): void {
    const { identity, store } = this
    identity.boot(this.#data, () => {
      const { incarnation } = identity.now
      this.#world.note(this.name, 'starts', { incarnation, durable: store.durable.lastIndex, forced })
      const run = (raft: RaftStore, recovery: RaftRecovery) => this.#run(raft, recovery, forced)
      if (this.role === 'disc') store.open(run, this.#cannotOpen)
      else run(new MemoryRaftStore(this.process), BLANK_RECOVERY)
    })
  }

  #makeCommands(): MembershipCommands {
    const { process, identity } = this
    return new MembershipCommands({
      world: this.#world,
      process,
      identity,
      standBy: () => {
        if (!this.#isAppStopped && this.#application !== undefined) this.crash()
        if (!process.isAlive) process.start()
        this.#isAppStopped = false
        return this.#openLanes()
      },
      idle: () => {
        this.#isAppStopped = true
      },
      self: (as) => identity.member(this.software, as),
      successor: (role) => {
        this.#ids += 1
        return newIdentity(this.name, identity.now.name, role, this.#ids)
      },
      left: () => this.retire(),
      joined: (as) => {
        process.crash()
        this.#data.wipe()
        identity.replace(as)
        this.membership = 'member'
        this.restart()
      },
      becomes: (as, isMember, done) => {
        identity.become(as, this.#data, () => {
          this.membership = isMember ? 'member' : 'blank'
          done()
        })
      },
      remainsMember: () => {
        process.crash()
        this.restart()
      },
    })
  }

  #run(store: RaftStore, recovery: RaftRecovery, forced: Forced | undefined): void {
    const { world, safety, handling, snapshotLogBytes } = this.#options
    const { process, identity } = this
    this.#application = new Application({
      world,
      safety,
      process,
      identity,
      handling,
      snapshotLogBytes,
      store,
      recovery,
      forced,
      self: this.identity.member(this.software),
      beside: this.#beside,
      lanes: this.#openLanes(),
      connections: () => this.clients,
      events: {
        startOver: (delayMs) => this.#startOver(delayMs),
        declaredDown: (reason) => this.#later(() => this.#declaredDown(reason)),
        refused: () => this.#later(() => this.retire()),
        superseded: (by, left) => this.#later(() => this.#follow(by, left)),
      },
    })
    safety.started(this)
    this.#application.start(this)
  }

  readonly #cannotOpen = (error: Error): void => {
    this.#world.note(this.name, 'cannot open its log:', error.message)
    this.#startOver(AGAIN_MS)
  }

  #declaredDown(reason: DeclaredDown): void {
    if (reason === 'down') this.stopGracefully(0)
    else this.#application?.stop(() => this.#later(() => this.retire()))
  }

  /** Stops the application, writes the identity, removes the Raft state, and restarts in the winning history. */
  #follow(by: Superseded, left: Metadata): void {
    const { id: self, incarnation, lineage = FOUNDING_LINEAGE } = this.identity.now
    const lostDefinitions = this.identity.now.lostDefinitions ?? encodeLostDefinitions(left)
    const history = { self, incarnation: incarnation as Incarnation, lineage, metadata: left }
    this.#application?.stop(() => {
      this.#beside.leave(history, () => this.identity.follow(by, lostDefinitions, () => this.#startOver(0)))
    })
  }

  /** Defers an action until the service's call stack has unwound. */
  #later(action: () => void): void {
    const { life } = this.process
    this.#world.schedule(0, () => {
      if (this.process.life === life) this.process.run(action)
    })
  }

  #startOver(delayMs: number): void {
    this.#later(() => {
      this.crash()
      this.#world.schedule(delayMs, () => this.restart())
    })
  }

  #openLanes(): SimControlLanes {
    const { id, name, host, clusterPort } = this.peer
    const { incarnation } = this.identity.now
    return this.#options.fabric.open({ id, name, incarnation, address: { host, clusterPort }, process: this.process })
  }
}

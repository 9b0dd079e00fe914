/**
 * One node of the cluster as the server runs it: identity, disk, lanes and the real MetadataService. What the server's runtime does
 * when the service asks for it (start anew, follow another history, pause) is done here in the same steps, so that a crash can come
 * between any two.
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

/** `blank`: in no cluster. `member`: of the cluster, running or not. `gone`: out of it, or broken, until someone resets it. */
type Membership = 'blank' | 'member' | 'gone'

export class MetadataNode implements FaultTarget, WatchedNode {
  readonly name: string
  readonly process: SimProcess
  readonly store: NodeStore
  readonly identity: IdentityFile
  membership: Membership = 'blank'
  /** It has clients, for the time being. */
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
  /** The process runs without it. */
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
        this.#startOver(0) // From what is on the disk, as after any crash.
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

  /** The process, or in one that runs the application alone (start_app). */
  restart(): void {
    if ((this.process.isAlive && !this.#isAppStopped) || this.membership !== 'member') return
    if (!this.#isAppStopped) this.process.start()
    this.#isAppStopped = false
    const forced = this.#forced
    this.#forced = undefined
    const isForced = forced !== undefined && this.role === 'disc' && !this.#options.seesOthersRun(this)
    this.#boot(isForced ? forced : undefined)
  }

  /** The next start is forced, if nobody else runs then. */
  force(forget: readonly NodeId[]): void {
    this.#forced = { forget }
  }

  /** A planned stop, and up again after a while. */
  stopGracefully(downMs: number, meanwhile: () => void = () => undefined): void {
    this.#stop(() => {
      meanwhile()
      this.#startOver(downMs)
    })
  }

  /** stop_app. All is written and closed then, and nobody is answered: a new process stands for the one that lives on. */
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

  /** reset, after `stopApp` or at once, which is a crash. */
  leave(left: () => void = () => undefined): void {
    if (this.membership === 'member' && this.process.isAlive && !this.process.isStopped) this.commands.leave(left)
  }

  /** Takes the other one for a member of its cluster. */
  lists(id: NodeId): boolean {
    return this.service?.metadata.member(id) !== undefined
  }

  /** Stopped for good, as far as it is up to the node. */
  retire(): void {
    this.membership = 'gone'
    this.crash()
  }

  /** Blank again, under a new identity. */
  reset(role: MemberRole): void {
    this.crash()
    this.#ids += 1
    this.#data.wipe()
    this.identity.replace(newIdentity(this.name, this.identity.now.name, role, this.#ids))
    this.membership = 'blank'
  }

  /** Between two starts (rename_cluster_node): the cluster is told once it is up again. */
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

  mendDisk(): void {
    this.store.mend()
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
      stays: () => {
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

  /** The application stops, the identity is written, the Raft state goes, and it starts as a member of the other history. */
  #follow(by: Superseded, left: Metadata): void {
    const { id: self, incarnation, lineage = FOUNDING_LINEAGE } = this.identity.now
    const lostDefinitions = this.identity.now.lostDefinitions ?? encodeLostDefinitions(left)
    const history = { self, incarnation: incarnation as Incarnation, lineage, metadata: left }
    this.#application?.stop(() => {
      this.#beside.leave(history, () => this.identity.follow(by, lostDefinitions, () => this.#startOver(0)))
    })
  }

  /** From within a callback of the service: its call stack ends first. */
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

/**
 * One real node on simulated ports. The server's `ApplicationRunner` starts, stops and restarts its application, with
 * Raft, `node.json` and all logs on a simulated disk. This class is the machine and the process supervisor.
 */
import type { LocalMember, MetadataService, OwnVitals, Peer, RaftRecovery, RaftStore } from '@warren/cluster'
import {
  DiskFullError,
  errorMessage,
  fail,
  type Incarnation,
  type Log,
  type NodeId,
  ok,
  type Result,
  SILENT_LOG,
} from '@warren/kernel'
import type { MemberRole, Metadata } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import {
  type ApplicationCore,
  type ApplicationRefusal,
  ApplicationRunner,
  type CoreOptions,
  type Identity,
  IdentityStore,
  NodeDiscovery,
  type OnStop,
  OwnMembership,
  readAnyIdentity,
  type StartOptions,
  type StoredParts,
  startInOrder,
  takeOwnName,
} from '@warren/server/lifecycle'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import { checkTurnBudget } from '../checkers/turn-budget-check.ts'
import { INJECTED_FAILURE, isDiskFault } from '../disk/injected-faults.ts'
import { SimDisk } from '../disk/sim-disk.ts'
import type { SimControlLanes } from '../network/control-fabric.ts'
import { SimProcess } from '../process/sim-process.ts'
import { isSliced, withSlices } from '../process/sliced-commands.ts'
import type { World } from '../world/world.ts'
import { foundOld } from './age/old-raft-log.ts'
import { checksum } from './checksum.ts'
import type { LanePort } from './lane-network.ts'
import { blankIdentity, FOUNDING_STATE, found, identityFiles, openOwnData } from './node-installation.ts'
import { type HooksOf, type OptionsOf, unreachableTimeoutMs } from './node-options.ts'
import { SimBroker } from './sim-broker.ts'
import { dormantAfterMs, lowerSlices, messageLogSizes, STREAM_SIZES, UNSYNCED_BYTES_MAX } from './storage-sizes.ts'

const RAFT_LOG_SIZES = { reserveBytes: 10_000, spareBytes: 0 }
/** With the smaller size, a node that was down often catches up from a snapshot. */
export const SNAPSHOT_LOG_BYTES = [3_000, 1_000_000]
const JOIN_RETRY_MS = 100
const RESTART_MS_MAX = 1_000
const RESTORE_REPORT = /restored from an older copy/

type Started = ApplicationCore & { readonly host: SimBroker }

/** The parts of a running process that outlive its application. */
interface Runtime {
  readonly runner: ApplicationRunner<Started, Started>
  readonly life: number
  readonly membership: OwnMembership
  readonly discovery: NodeDiscovery | undefined
}

/** An operator's command that needs the application to be stopped, such as reset. */
type NodeCommand = (membership: OwnMembership) => Promise<void>

export type NodeHooks = HooksOf<SimNode>
export type SimNodeOptions = OptionsOf<SimNode>

export class SimNode {
  readonly process: SimProcess
  /** The nodes of its machine, beginning with the first node. They start and crash together. */
  readonly group: SimNode[]
  incarnation = 0 as Incarnation
  /** The configured site, from its next start on. */
  site: string | undefined
  /** The feature flags that its software supports, from its next start on. */
  featureFlags: readonly string[]
  /** Connections that it reports in addition to those of its broker. The side with more of them wins a merge. */
  idleConnections = 0
  /** The resources for which it reports too little capacity for automatic copies. */
  nearAlarms: readonly ('memory' | 'disk')[] = []
  isDiskFull = false
  /** Set when the disk fills up. A checker clears it once the writes that waited for disk space have finished. */
  wasDiskFull = false
  /** Set by a workload that corrupts or removes its stored messages. */
  hasCorruptData = false
  /** Set from the time that a start has read the Raft log, until the next start or a crash. */
  service: MetadataService | undefined = undefined
  /** Set from the time that the queues are open until they begin to close. */
  application: SimBroker | undefined = undefined
  /** Unlike `application`, this stays set while the broker stops. */
  host: SimBroker | undefined = undefined
  /** Why the latest `startApp` has failed, if it has. */
  refusal: ApplicationRefusal | undefined = undefined
  readonly #options: SimNodeOptions
  readonly #world: World
  readonly #log: Log
  #lanes: LanePort
  /** The identity in memory. After a crash, this is the last one that the process had. */
  #identity: Pick<IdentityStore, 'now'>
  /** The number of ids that the node has had. */
  #ids = 1
  /** The id of a start on an empty disk. */
  #blankId: NodeId
  #labels: Pick<LocalMember, 'zone' | 'machine' | 'tags'> = {}
  /** The description of the latest start. */
  #self: LocalMember | undefined = undefined
  #runtime: Runtime | undefined = undefined
  #disk: SimDisk
  #isBroken = false

  constructor(name: string, options: SimNodeOptions) {
    const { world, data, hooks, role } = options
    this.#identity = { now: blankIdentity(name as NodeId, name, role) }
    this.#blankId = this.id
    this.featureFlags = hooks.featureFlags
    this.site = options.site
    this.group = options.firstNode?.group ?? []
    this.group.push(this)
    this.#options = options
    this.#world = world
    this.process = new SimProcess(world, name)
    this.#lanes = data.port(this.id, this.process)
    this.#disk = this.#newDisk()
    const note = (text: string, fields?: object): void => world.note(name, text, fields)
    const error = (text: string, fields?: object): void => {
      note(text, fields)
      // The server continues after such a failure, so that the process can end.
      if (text === 'application stop step failed' && !JSON.stringify(fields).includes(INJECTED_FAILURE))
        world.abort(`${text}: ${JSON.stringify(fields)}`)
      if (!world.hasRestoredNodes && RESTORE_REPORT.test(`${text} ${JSON.stringify(fields)}`))
        world.abort(`DIVERGENCE-1, RESTORED-1: ${name} reports a restore that has not happened: ${text}`)
    }
    this.#log = { ...SILENT_LOG, warn: note, error, scope: () => this.#log }
  }

  /** At first the id equals the name of the process. */
  get id(): NodeId {
    return this.identity.id
  }

  get identity(): Identity {
    return this.#identity.now
  }

  get peer(): Peer {
    const { id, name } = this.identity
    return { id, name, host: this.process.name, clusterPort: 1 }
  }

  /** Whether its application has started, and was not asked to stop since. It may be paused. */
  get isRunning(): boolean {
    const state = this.#runtime?.runner.state
    return state?.kind === 'running' && !state.stopAsked.signal.aborted
  }

  get isStopping(): boolean {
    const kind = this.#runtime?.runner.state.kind
    return kind === 'stopping' || (kind === 'running' && !this.isRunning)
  }

  get isHealthy(): boolean {
    return this.process.isAlive && !this.process.isStopped
  }

  /** Whether its listeners are open. */
  get isServing(): boolean {
    return this.application?.listeners.isClosed === false
  }

  /** Whether its application has started as a standby member. */
  get isStandby(): boolean {
    return this.isRunning && this.application?.service.isStandby === true
  }

  /** The metadata as this node has applied it, while its queues are open. */
  get metadata(): Metadata | undefined {
    return this.application?.metadata()
  }

  /** The data directory. A crash replaces the object. */
  get disk(): SimDisk {
    return this.#disk
  }

  get discovery(): NodeDiscovery | undefined {
    return this.#runtime?.discovery
  }

  /** Gives the crashed node another disk, by default an empty one. */
  mount(disk = this.#newDisk()): void {
    this.#ids += 1
    this.#blankId = `${this.process.name}-${this.#ids}` as NodeId
    this.#disk = disk
  }

  /** The directory of the message log. */
  get messageDisk(): SimDisk {
    return this.#disk.find('messages') ?? this.#world.fail(`${this.id} has no message log`)
  }

  /** Changes the configured zone and machine. The node proposes them itself, without the restart that a real one needs. */
  label(labels: Pick<LocalMember, 'zone' | 'machine' | 'tags'>): void {
    this.#labels = labels
    Object.assign(this.#self ?? {}, labels)
  }

  /** Sets the additional delay of every disk operation. */
  slowDisk(extraDelayMs: number): void {
    this.#disk.extraDelayMs = extraDelayMs
  }

  /** The next write or sync fails; the node then stops, as it must. */
  failDisk(): void {
    if (!this.process.isAlive) return
    this.isDiskFull = false
    this.#disk.fault = (operation) =>
      operation === 'write' || operation === 'sync' ? new Error(`${operation}: ${INJECTED_FAILURE}`) : undefined
  }

  /** Operations that need disk space wait from now on. */
  fillDisk(): void {
    this.#world.note('disk full', this.id)
    this.isDiskFull = true
    this.wasDiskFull = true
    this.#disk.fault = (operation) =>
      operation === 'grow' || operation === 'make' ? new DiskFullError('no room') : undefined
  }

  /** Cancels disk faults that have not occurred yet. */
  repairDisk(): void {
    this.isDiskFull = false
    this.#disk.fault = () => undefined
  }

  /** Delays the control messages to this node, so that its metadata lags behind the messages on its data lanes. */
  setLag(lagMsMax: number): void {
    this.#options.control.lagMsMax.set(this.process.name, lagMsMax)
  }

  start(): void {
    for (const node of this.group) node.#startProcess(() => node.startApp())
  }

  /**
   * Either the machine loses power or only the process ends. In the second case unsynced data stays readable, but not
   * durable.
   */
  crash(): void {
    for (const node of this.group) node.#crash(true)
  }

  /** Like `crash`, but the other nodes get no evidence of the exit (EXIT-1). */
  losePower(): void {
    for (const node of this.group) node.#crash(false)
  }

  #crash(closesConnections: boolean): void {
    if (!this.process.isAlive) return
    this.#world.note('crash', this.id)
    this.process.crash()
    if (closesConnections) this.#options.control.exited(this.process)
    this.#disk = this.#world.chance(0.5) ? this.#disk.crash() : this.#disk.restart()
    this.repairDisk()
    this.#lanes.listener = undefined
    this.#options.data.ended(this.#lanes.node)
    this.#runtime = undefined
    this.service = undefined
    this.#stopping()
    this.#ended()
    this.#options.hooks.onCrashed?.()
  }

  /** Takes a snapshot of the data directory. The returned function ends the process, and restores the snapshot. */
  snapshotDisk(): () => void {
    const snapshot = this.#disk.copy(this.process)
    return () => {
      this.crash()
      this.#world.hasRestoredNodes = true
      this.#disk = snapshot.copy(this.process)
    }
  }

  get isBroken(): boolean {
    return this.#isBroken
  }

  /** The node fails, and does not start again until `startForCommand`. */
  break(): void {
    for (const node of this.group) node.#isBroken = true
    this.crash()
  }

  /** Starts the process of a broken node without its application, and runs `command`. */
  startForCommand(command: NodeCommand): void {
    this.#isBroken = false
    this.#startProcess(() => this.stopApp(command))
  }

  /** Runs stop_app, and then `command` before any other start. Returns false if the process takes no commands yet. */
  stopApp(command: NodeCommand): boolean {
    if (this.#runtime === undefined) return false
    const { runner, membership, life } = this.#runtime
    const stopped = runner.stop(() => {
      this.service = undefined
      return command(membership)
    })
    stopped.catch((error: unknown) => this.#failed(error, life))
    return true
  }

  /** Runs start_app. */
  startApp(): void {
    if (this.#runtime === undefined) return
    const { runner, life } = this.#runtime
    const start = async (): Promise<void> => {
      this.refusal = undefined
      const started = await runner.start()
      if (!started.ok) this.refusal = started.error
      if (started.ok || started.error.kind === 'stopped') return
      if (started.error.kind === 'bootFailed') this.#exit(life)
      else if (this.#options.hooks.onRefused === undefined)
        this.#world.fail(`${this.id} does not start: ${started.error.kind}`)
    }
    start().catch((error: unknown) => this.#failed(error, life))
  }

  /** The description of this node for the cluster, under the given identity. */
  #member({ id, name, role, incarnation }: Identity): LocalMember {
    const { featureFlags, site } = this
    const place = { site, firstNode: this.#options.firstNode?.identity.name, ...this.#labels }
    return { ...this.peer, id, name, role, incarnation, amqpPort: 2, version: '0', featureFlags, ...place }
  }

  #startProcess(onStarted: () => void): void {
    if (this.process.isAlive || this.#isBroken) return
    this.process.start()
    this.#world.note('start', this.id)
    const { life } = this.process
    this.#run(life, onStarted).catch((error: unknown) => this.#failed(error, life))
  }

  /** One run of the process. */
  async #run(life: number, onStarted: () => void): Promise<void> {
    const { disk, process } = this
    const { hooks } = this.#options
    const stored = await readAnyIdentity(disk)
    const files = identityFiles(disk, () => hooks.onRaftRemoved?.())
    const blank = blankIdentity(this.#blankId, process.name, this.#options.role)
    const identity = new IdentityStore(files, stored ?? blank)
    this.#identity = identity
    const membership = this.#openMembership(identity)
    const runner = new ApplicationRunner<Started, Started>({
      identity,
      membership,
      disk,
      clock: process,
      timers: process,
      log: this.#log,
      describeError: (error) => this.#describe(error),
      prepare: async (state) => {
        this.service = undefined
        const formed = await (discovery?.prepare(state) ?? this.#form(membership, state.stopAsked.signal))
        return formed.ok ? ok(await hooks.prepare?.(identity)) : formed
      },
      outlastRefusal: async (remote, state) => discovery?.outlastRefusal(remote, state) ?? false,
      start: async (booted, options) => {
        const started = await this.#startApplication(booted, options)
        if (!started.ok && started.error.kind === 'inconsistentCluster') hooks.onRefused?.()
        return started
      },
      control: (application) => application,
      serve: async ({ host }) => {
        discovery?.refuseClientsWhileAlone({ broker: host.broker, metadata: host.service })
        await host.listeners.open('starting')
        return () => {
          takeOwnName(host.service, identity.now.name, this.#log)
          if (host.service.isStandby) hooks.onStandby?.(host, this)
          else hooks.onServing(host, this)
        }
      },
      onStopped: () => {},
      onFailure: (error) => this.#failed(error, life),
    })
    const own = openOwnData(disk, process, identity, this.#log)
    const data = { isEmpty: own.isEmpty.bind(own), storedHash: () => own.storedHash() }
    const parts = { identity, membership, runner, ...data, clock: process, timers: process, log: this.#log }
    const discovery: NodeDiscovery | undefined = hooks.discovery && new NodeDiscovery({ ...hooks.discovery, ...parts })
    this.#runtime = { runner, membership, discovery, life }
    onStarted()
  }

  #openMembership(identity: IdentityStore): OwnMembership {
    const { name: host } = this.process
    const newIdentity = (role: MemberRole = 'disc', contacts: readonly Peer[] = []): Identity => {
      this.#ids += 1
      const blank = blankIdentity(`${host}-${this.#ids}` as NodeId, host, role)
      return { ...blank, name: identity.now.name, contacts, isOnlyDisc: contacts.length === 0 }
    }
    return new OwnMembership(
      {
        allowsRamNode: true,
        lanes: { ask: (...question) => this.#openControlLanes(identity.now.incarnation).ask(...question) },
        log: this.#log,
        newIdentity,
        describe: (next) => this.#member(next),
        identify: () => {},
        locate: async (node) => ok({ host: node.slice(node.indexOf('@') + 1), clusterPort: this.peer.clusterPort }),
        resolves: async () => true,
      },
      identity,
    )
  }

  /** A new node joins as with peer discovery, and keeps its id. Without a seed it founds the cluster. */
  async #form(membership: OwnMembership, stopAsked: AbortSignal): ReturnType<OwnMembership['form']> {
    const { seed, role } = this.#options
    if (seed === undefined) return ok(undefined)
    return membership.form(role, async (join) => {
      for (; !stopAsked.aborted; await new Promise<void>((resolve) => this.process.after(JOIN_RETRY_MS, resolve))) {
        const member = seed()
        const joined = member && (await join(member))
        if (joined?.ok === true) return joined
      }
      return fail({ kind: 'stopped' })
    })
  }

  #startApplication(identity: Identity, options: StartOptions): Promise<Result<Started, ApplicationRefusal>> {
    const { world, data, settings, age, hooks, onMetadata } = this.#options
    const { process } = this
    const { random } = world
    const self = this.#member(identity)
    this.#self = self
    this.incarnation = identity.incarnation
    data.ended(this.#lanes.node) // The lanes of the previous incarnation are closed.
    if (this.#lanes.node !== self.id) this.#lanes = data.port(self.id, process)
    const { heartbeatMs, partitionHandling } = this.#options.mixedSettings.next(process.name)
    const control = this.#openControlLanes(identity.incarnation)
    this.#lanes.isSupervised = (peer) => control.listener?.isSupervised?.(peer) === true
    const core: CoreOptions = {
      ...options,
      self,
      disk: this.#disk,
      control,
      data: this.#lanes,
      clock: process,
      timers: process,
      random,
      log: this.#log,
      crc32: checksum,
      drawSalt: () => random.below(2 ** 32),
      describeError: (error) => this.#describe(error),
      found: (store) => this.#found(this.#options.upgrade.founder(self), store),
      failover: { ticktimeMs: 4 * heartbeatMs, timeoutMs: 4 * heartbeatMs },
      cluster: {
        partitionHandling,
        settings: {
          snapshotLogBytes: world.pick(SNAPSHOT_LOG_BYTES) ?? 0,
          unreachableTimeoutMs: unreachableTimeoutMs(settings),
          ...settings.cluster,
        },
      },
      raftLog: RAFT_LOG_SIZES,
      messageLog: { ...messageLogSizes(random.below(2 ** 16)), ...age.messageLog() },
      streams: STREAM_SIZES,
      salvage: settings.salvage ?? 'republish',
      onRaftSource: (source) => hooks.onRaftSource?.(source),
      onMetadata: (service) => {
        this.service = service
        options.onMetadata(service)
        onMetadata(service)
        hooks.onMetadata?.(service)
      },
    }
    const sliced = withSlices(core, world, () => this.service?.current)
    return startInOrder(hooks.configure?.(sliced) ?? sliced, {
      openServices: (parts, onStop) => {
        const host = this.#openBroker(parts, onStop)
        const { broker } = host
        return { host, broker, vitals: () => this.#vitals(broker.connectionCount) }
      },
      createListeners: ({ host }, fence, onStop) => {
        host.fence = fence
        onStop('listeners', () => host.listeners.close('stopped'))
        return host.listeners
      },
      complete: (started, { host }) => {
        host.salvager = started.salvager
        host.savedMessages = started.savedMessages
        host.standby = started.standby
        return { ...started, host }
      },
    })
  }

  #vitals(connectionCount: number): OwnVitals {
    return { connections: connectionCount + this.idleConnections, alarms: [], nearAlarms: this.nearAlarms }
  }

  #found(self: LocalMember, store: RaftStore): Promise<RaftRecovery> {
    const { age, committed } = this.#options
    const { raftIndex, raftTerm } = age.plan
    return raftIndex === undefined
      ? found(self, store)
      : foundOld({ self, store, ...FOUNDING_STATE }, raftIndex, committed, raftTerm)
  }

  #openBroker({ metadata, messageLog, streams, openBroker }: StoredParts, onStop: OnStop): SimBroker {
    const { world, hooks, onStreamStore, onBroker } = this.#options
    const { random } = this.#world
    const { id, incarnation, process } = this
    onStreamStore(streams.store)
    onStop('clients', () => this.#ended())
    const idleMs = hooks.brokerOptions === undefined ? dormantAfterMs(random) : DEFAULT_BROKER_CONFIG.dormantAfterMs
    const limits = { unsyncedBytesMax: UNSYNCED_BYTES_MAX, dormantAfterMs: idleMs }
    const broker = openBroker({
      extensions: [MqttService],
      config: { ...DEFAULT_BROKER_CONFIG, ...limits, ...hooks.brokerConfig },
      secrets: { fill: (bytes) => bytes.set(bytes.map(() => random.below(256))) },
      hash: { verify: (_hash, password) => password === 'guest' },
      watchEndings: hooks.onGone && ((...gone) => world.hasWorkloadEnded || hooks.onGone?.(this, messageLog, ...gone)),
      lastPeerId: this.#options.age.plan.lastPeerId,
      ...hooks.brokerOptions?.(),
    })
    this.#world.dormancyCounts.push(broker.directory.dormant.counts)
    onStop('checks', () => this.#stopping())
    if (hooks.brokerOptions === undefined) {
      lowerSlices(broker.turn, random)
      if (isSliced(world)) broker.turn.sliceQueues = 1
      checkTurnBudget(id, broker.turn)
    }
    this.host = new SimBroker({ id, incarnation, process, world, broker, metadata, messageLog, streams })
    this.application = this.host
    onBroker(this.host)
    return this.host
  }

  #stopping(): void {
    this.#world.note('application stops', this.id)
    if (this.process.isAlive) this.#options.hooks.beforeStopping?.()
    this.application = undefined
    this.#options.hooks.onStopping?.(this)
  }

  #ended(): void {
    const host = this.host
    if (host === undefined) return
    this.host = undefined
    host.end()
    this.#options.hooks.onEnded?.(host)
  }

  #newDisk(): SimDisk {
    const world = this.#world
    return new SimDisk({ timers: this.process, random: world.random, sectorBytes: world.pick([512, 4096]) ?? 512 })
  }

  #openControlLanes(incarnation: number): SimControlLanes {
    const { peer, process } = this
    return this.#options.control.open({ id: peer.id, name: peer.name, incarnation, address: peer, process })
  }

  /** A start may fail because of the disk or an unavailable cluster. Any other error fails the run. */
  #describe(error: unknown): string {
    const text = errorMessage(error)
    if (!isDiskFault(error) && !/^cannot (announce|restore the definitions)/.test(text)) this.#world.abort(error)
    return text
  }

  /** An injected disk failure ends the process. Promises can report it after that process has crashed. */
  #failed(error: unknown, life: number): void {
    if (this.process.life !== life) return
    if (isDiskFault(error)) this.#exit(life)
    else this.#world.abort(error)
  }

  /** Ends the process. Its supervisor starts it again. */
  #exit(life: number): void {
    this.#world.note('exit', this.id)
    this.#world.schedule(0, () => {
      if (this.process.life !== life) return
      this.crash()
      this.#world.schedule(this.#world.between(1, RESTART_MS_MAX), () => this.start())
    })
  }
}

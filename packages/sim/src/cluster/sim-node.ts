/**
 * One real node on simulated ports. The server's `ApplicationRunner` starts, stops and restarts its application, with
 * Raft, `node.json` and all logs on a simulated disk. This class is the machine and the process supervisor.
 */
import type { WatchEndings } from '@warren/broker'
import {
  foundCluster,
  joinCluster,
  type LocalMember,
  type MetadataService,
  type Peer,
  type RaftRecovery,
  type RaftStore,
} from '@warren/cluster'
import {
  DiskFullError,
  errorMessage,
  type Incarnation,
  type Log,
  type NodeId,
  type NodeName,
  ok,
  type Result,
  SILENT_LOG,
} from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import {
  type ApplicationCore,
  type ApplicationRefusal,
  ApplicationRunner,
  type CoreOptions,
  type Identity,
  IdentityStore,
  type OnStop,
  readAnyIdentity,
  type StartOptions,
  type StoredParts,
  startInOrder,
} from '@warren/server/lifecycle'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { MessageLog, StreamStore } from '@warren/storage'
import { SimDisk } from '../disk/sim-disk.ts'
import type { ControlFabric, SimControlLanes } from '../network/control-fabric.ts'
import { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { checksum } from './checksum.ts'
import type { LaneFabric, LanePort } from './lane-fabric.ts'
import { SimBroker } from './sim-broker.ts'
import { lowerSlices, messageLogSizes, STREAM_SIZES, UNSYNCED_BYTES_MAX } from './storage-sizes.ts'

/** As with `net_ticktime = 1`: an unreachable node is declared down after a second. */
export const HEARTBEAT_MS = 250
const RAFT_LOG_SIZES = { reserveBytes: 10_000, spareBytes: 0 }
/** With the smaller size, a node that was down often catches up from a snapshot. */
const SNAPSHOT_LOG_BYTES = [3_000, 1_000_000]
const JOIN_RETRY_MS = 100
const RESTART_MS_MAX = 1_000

export interface NodeHooks {
  /** The feature flags that the node's software supports. */
  readonly featureFlags: readonly string[]
  /** Called when the start has ended, and the node accepts clients. */
  readonly onServing: (host: SimBroker, node: SimNode) => void
  /** Called when the broker begins to stop, or its process ends. */
  readonly onStopping?: (node: SimNode) => void
  /** Called when the broker has stopped, or its process has ended. */
  readonly onEnded?: (host: SimBroker) => void
  /** Called when a message leaves a queue. */
  readonly onGone?: (node: SimNode, messageLog: MessageLog, ...gone: Parameters<WatchEndings>) => void
}

interface SimNodeOptions {
  readonly world: World
  readonly control: ControlFabric
  readonly data: LaneFabric
  readonly hooks: NodeHooks
  /** Returns a member that the node may ask to join. Undefined for the node that founds the cluster. */
  readonly seed: (() => Peer | undefined) | undefined
  /** Called before the service applies its first entry. */
  readonly onMetadata: (service: MetadataService) => void
  /** Called before the broker opens a stream. */
  readonly onStreamStore: (store: StreamStore) => void
}

type Started = ApplicationCore & { readonly host: SimBroker }

export class SimNode {
  readonly id: NodeId
  readonly peer: Peer
  readonly process: SimProcess
  incarnation = 0 as Incarnation
  /** Set from the time that the queues are open until they begin to close. */
  application: SimBroker | undefined = undefined
  readonly #options: SimNodeOptions
  readonly #world: World
  readonly #lanes: LanePort
  readonly #log: Log
  /** Unlike `application`, this stays set while the broker stops. */
  #host: SimBroker | undefined = undefined
  #disk: SimDisk
  #isBroken = false
  #isDiskFailing = false

  constructor(name: string, options: SimNodeOptions) {
    const { world, data } = options
    this.id = name as NodeId
    this.peer = { id: this.id, name: `rabbit@${name}` as NodeName, host: name, clusterPort: 1 }
    this.#options = options
    this.#world = world
    this.process = new SimProcess(world, name)
    this.#lanes = data.port(this.id, this.process)
    this.#disk = new SimDisk({
      timers: this.process,
      random: world.random,
      sectorBytes: world.pick([512, 4096]) ?? 512,
    })
    const note = (text: string, fields?: object): void => world.note(name, text, fields)
    const error = (text: string, fields?: object): void => {
      note(text, fields)
      // The server continues after such a failure, so that the process can end.
      if (text === 'application stop step failed' && !this.#isDiskFailing)
        world.abort(`${text}: ${JSON.stringify(fields)}`)
    }
    this.#log = { ...SILENT_LOG, warn: note, error, scope: () => this.#log }
  }

  get isHealthy(): boolean {
    return this.process.isAlive && !this.process.isStopped
  }

  /** Whether its listeners are open. */
  get isServing(): boolean {
    return this.application?.listeners.isClosed === false
  }

  /** The metadata as this node has applied it, while its queues are open. */
  get metadata(): Metadata | undefined {
    return this.application?.metadata()
  }

  /** The data directory. A crash replaces the object. */
  get disk(): SimDisk {
    return this.#disk
  }

  /** The directory of the message log. */
  get messageDisk(): SimDisk {
    return this.#disk.find('messages') ?? this.#world.fail(`${this.id} has no message log`)
  }

  /** Sets the additional delay of every disk operation. */
  slowDisk(extraDelayMs: number): void {
    this.#disk.extraDelayMs = extraDelayMs
  }

  /** The next write or sync fails; the node then stops, as it must. */
  failDisk(): void {
    if (this.application === undefined) return
    this.#isDiskFailing = true
    this.#disk.fault = (operation) =>
      operation === 'write' || operation === 'sync' ? new Error(`${operation} failed`) : undefined
  }

  /** Operations that need disk space wait from now on. */
  fillDisk(): void {
    if (this.#isDiskFailing) return
    this.#world.note('disk full', this.id)
    this.#disk.fault = (operation) =>
      operation === 'grow' || operation === 'make' ? new DiskFullError('no room') : undefined
  }

  /** Cancels disk faults that have not occurred yet. */
  repairDisk(): void {
    this.#disk.fault = () => undefined
  }

  /** Delays the control messages to this node, so that its metadata lags behind the messages on its data lanes. */
  setLag(lagMsMax: number): void {
    this.#options.control.lagMsMax.set(this.process.name, lagMsMax)
  }

  start(): void {
    if (this.process.isAlive || this.#isBroken) return
    this.process.start()
    this.#world.note('start', this.id)
    const { life } = this.process
    this.#run(life).catch((error: unknown) => this.#failed(error, life))
  }

  /**
   * Either the machine loses power or only the process ends. In the second case unsynced data stays readable, but not
   * durable.
   */
  crash(): void {
    if (!this.process.isAlive) return
    this.#world.note('crash', this.id)
    this.process.crash()
    this.#disk = this.#world.chance(0.5) ? this.#disk.crash() : this.#disk.restart()
    this.repairDisk()
    this.#isDiskFailing = false
    this.#lanes.listener = undefined
    this.#options.data.ended(this.id)
    this.#stopping()
    this.#ended()
  }

  /** The node fails permanently. */
  break(): void {
    this.#isBroken = true
    this.crash()
  }

  /** One run of the process. */
  async #run(life: number): Promise<void> {
    const { disk, process } = this
    const stored = await readAnyIdentity(disk)
    const neverDue = (): Promise<void> => this.#world.fail(`${this.id} discards its Raft log without a second lineage`)
    const identity = new IdentityStore({ disk, wipe: neverDue, forgetRaft: neverDue }, stored ?? (await this.#join()))
    const runner = new ApplicationRunner<Started, Started>({
      identity,
      disk,
      timers: process,
      log: this.#log,
      describeError: (error) => this.#describe(error),
      prepare: async () => ok(undefined),
      start: (booted, options) => this.#startApplication(booted, options),
      control: (application) => application,
      serve: async ({ host }) => {
        await host.listeners.open('starting')
        return () => this.#options.hooks.onServing(host, this)
      },
      onStopped: () => {},
      onFailure: (error) => this.#failed(error, life),
    })
    const started = await runner.start()
    if (started.ok || started.error.kind === 'stopped') return // Only a restart of the application stops a start.
    if (started.error.kind === 'bootFailed') this.#exit(life)
    else this.#world.fail(`${this.id} does not start: ${started.error.kind}`)
  }

  /** Returns the identity of a new node, once it is a member. The first start writes it. */
  async #join(): Promise<Identity> {
    const { seed } = this.#options
    const { id, name } = this.peer
    const blank = { id, name, role: 'disc', incarnation: 0 as Incarnation, contacts: [], isOnlyDisc: true } as const
    if (seed === undefined) return blank
    const question = { lanes: this.#openControlLanes(0), self: this.#member(blank), formerId: id }
    for (; ; await new Promise<void>((resolve) => this.process.after(JOIN_RETRY_MS, resolve))) {
      const member = seed()
      if (member === undefined) continue
      const joined = await new Promise<Parameters<Parameters<typeof joinCluster>[1]>[0]>((resolve) =>
        joinCluster({ ...question, seed: member }, resolve),
      )
      if (!joined.ok) continue
      const contacts = joined.value.members.filter((peer) => peer.id !== id)
      return { ...blank, contacts, isOnlyDisc: false, lineage: joined.value.lineage, lacksMetadata: true }
    }
  }

  #startApplication(identity: Identity, options: StartOptions): Promise<Result<Started, ApplicationRefusal>> {
    const { world, data, onMetadata } = this.#options
    const { process } = this
    const { random } = world
    const self = this.#member(identity)
    this.incarnation = identity.incarnation
    data.ended(this.id) // The lanes of the previous incarnation are closed.
    const core: CoreOptions = {
      ...options,
      self,
      disk: this.#disk,
      control: this.#openControlLanes(identity.incarnation),
      data: this.#lanes,
      clock: process,
      timers: process,
      random,
      log: this.#log,
      crc32: checksum,
      drawSalt: () => random.below(2 ** 32),
      describeError: (error) => this.#describe(error),
      found: (store) => found(self, store),
      heartbeatMs: HEARTBEAT_MS,
      cluster: {
        partitionHandling: { kind: 'pauseMinority' },
        settings: { snapshotLogBytes: world.pick(SNAPSHOT_LOG_BYTES) ?? 0 },
      },
      raftLog: RAFT_LOG_SIZES,
      messageLog: messageLogSizes(random.below(2 ** 16)),
      streams: STREAM_SIZES,
      salvage: 'republish',
      onMetadata: (service) => {
        options.onMetadata(service)
        onMetadata(service)
      },
    }
    return startInOrder(core, {
      openServices: (parts, onStop) => {
        const host = this.#openBroker(parts, onStop)
        const { broker } = host
        return { host, broker, vitals: () => ({ connections: broker.connectionCount, alarms: [] }) }
      },
      createListeners: ({ host }, fence, onStop) => {
        host.fence = fence
        onStop('listeners', () => host.listeners.close('stopped'))
        return host.listeners
      },
      complete: (started, { host }) => ({ ...started, host }),
    })
  }

  #openBroker({ metadata, messageLog, streams, openBroker }: StoredParts, onStop: OnStop): SimBroker {
    const { hooks, onStreamStore } = this.#options
    const { random } = this.#world
    const { id, incarnation, process } = this
    onStreamStore(streams.store)
    onStop('clients', () => this.#ended())
    const broker = openBroker({
      extensions: [MqttService],
      config: { ...DEFAULT_BROKER_CONFIG, unsyncedBytesMax: UNSYNCED_BYTES_MAX },
      secrets: { fill: (bytes) => bytes.set(bytes.map(() => random.below(256))) },
      hash: { verify: (_hash, password) => password === 'guest' },
      watchEndings: hooks.onGone && ((...gone) => hooks.onGone?.(this, messageLog, ...gone)),
    })
    onStop('checks', () => this.#stopping())
    lowerSlices(broker.turn, random)
    this.#host = new SimBroker({ id, incarnation, process, random, broker, metadata, messageLog })
    this.application = this.#host
    return this.#host
  }

  #stopping(): void {
    this.#world.note('application stops', this.id)
    this.application = undefined
    this.#options.hooks.onStopping?.(this)
  }

  #ended(): void {
    const host = this.#host
    if (host === undefined) return
    this.#host = undefined
    host.end()
    this.#options.hooks.onEnded?.(host)
  }

  #member({ role, incarnation }: Identity): LocalMember {
    return {
      ...this.peer,
      role,
      incarnation,
      amqpPort: 2,
      version: '0',
      featureFlags: this.#options.hooks.featureFlags,
    }
  }

  #openControlLanes(incarnation: number): SimControlLanes {
    const { peer, process } = this
    return this.#options.control.open({ id: peer.id, name: peer.name, incarnation, address: peer, process })
  }

  /** A start may fail because of the disk or an unavailable cluster. Any other error fails the run. */
  #describe(error: unknown): string {
    const text = errorMessage(error)
    if (!this.#isDiskFault(error) && !text.startsWith('cannot announce')) this.#world.abort(error)
    return text
  }

  #isDiskFault(error: unknown): boolean {
    return this.#isDiskFailing || error instanceof DiskFullError
  }

  /** An injected disk failure ends the process. Promises can report it after that process has crashed. */
  #failed(error: unknown, life: number): void {
    if (this.process.life !== life) return
    if (this.#isDiskFault(error)) this.#exit(life)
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

function found(self: LocalMember, store: RaftStore): Promise<RaftRecovery> {
  return new Promise((resolve, reject) => {
    const founder = { self, store, clusterName: 'sim', guestPasswordHash: 'none' }
    const recovery = foundCluster(founder, (error) => (error === undefined ? resolve(recovery) : reject(error)))
  })
}

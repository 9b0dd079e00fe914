/**
 * The simulated cluster for scripted tests: the same nodes as in the workloads, without random faults and delays. The
 * brokers' time stands still, and their turns, their lanes and Raft go on one step at a time.
 */
import { crc32 } from 'node:zlib'
import type { QueueDirectory, Turn } from '@warren/broker'
import { fake, ManualTime, MemoryDisk } from '@warren/fakes'
import {
  type Clock,
  type Incarnation,
  type Log,
  type LogFields,
  type NodeId,
  present,
  SeededRandom,
  type Timers,
} from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import type { CoreOptions } from '@warren/server/lifecycle'
import { type Broker, type BrokerOptions, DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { MessageLog } from '@warren/storage'
import type { StreamOptions } from '@warren/streams'
import type { LaneNetwork, LanePort } from '../src/cluster/lane-network.ts'
import { found } from '../src/cluster/node-installation.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../src/cluster/sim-cluster.ts'
import type { SimNode } from '../src/cluster/sim-node.ts'
import { HEALTHY_NETWORK } from '../src/network/sim-network.ts'
import { World } from '../src/world/world.ts'
import { CommitGate, type NodeMetadata, SteppedConsensus } from './stepped-consensus.ts'

const START_MS_MAX = 60_000
const PASS_STEP_MS = 500
/** A lagging node must not be sent a snapshot, and a test may commit any number of commands in one step. */
const RAFT_SETTINGS = { snapshotLogBytes: Number.POSITIVE_INFINITY, proposalsMax: Number.POSITIVE_INFINITY }
/** A node reserves 33 pages at once. With the default size, most of a test's time would be garbage collection. */
const MESSAGE_LOG_SIZES = { segmentBytes: 1_048_576, pageBytes: 131_072 }

export interface SteppedOptions {
  readonly broker?: (name: string) => Partial<BrokerOptions>
  readonly messageLog?: CoreOptions['messageLog']
  /** If false, there is no `shared.committed` and no check of STREAM-2, which need a second copy of the metadata. */
  readonly isObserved?: boolean
  /** The configured site of a node. */
  readonly siteOf?: (name: string) => string | undefined
}

/** One start of a node. */
export interface SteppedNode {
  readonly id: NodeId
  readonly incarnation: Incarnation
  readonly broker: Broker
  readonly directory: QueueDirectory
  readonly turn: Turn
  readonly metadata: NodeMetadata
  readonly lanes: LanePort
  /** The directory of the message log. */
  readonly disk: MemoryDisk
  readonly dataDisk: DataDisk
  readonly messageLog: MessageLog
  readonly streams: StreamOptions
  /** `level text field=value ...` */
  readonly logLines: string[]
}

/** A data directory in which a test can replace the message log between two starts. */
class DataDisk extends MemoryDisk {
  messages = new MemoryDisk()

  override async subdirectory(name: string): Promise<MemoryDisk> {
    return name === 'messages' ? this.messages : super.subdirectory(name)
  }
}

export class SteppedCluster {
  readonly time = new ManualTime()
  readonly network: LaneNetwork
  readonly shared: SteppedConsensus
  /** By how many milliseconds the wall clock of a node is ahead of `time`. */
  readonly clocksAheadMs = new Map<string, number>()
  readonly #world = new World(1)
  readonly #cluster: SimCluster
  readonly #options: SteppedOptions
  readonly #nodes = new Map<string, SteppedNode>()
  readonly #halted = new Set<NodeId>()
  readonly #machines = new Map<string, Pick<SteppedNode, 'dataDisk' | 'logLines'>>()

  constructor(options: SteppedOptions = {}) {
    this.#options = options
    const hasOneHistory = options.isObserved ?? true
    this.#cluster = new SimCluster(this.#world, { ...DEFAULT_SETTINGS, hasManualLanes: true, hasOneHistory })
    this.#cluster.network.conditions = { ...HEALTHY_NETWORK, delayMsMin: 0, delayMsMax: 0 }
    this.network = this.#cluster.fabric.lanes
    this.shared = new SteppedConsensus(this.#world, this.#cluster)
  }

  /** The nodes whose streams a test has damaged. All others must keep STREAM-2 at each commit. */
  get damaged(): Set<NodeId> {
    return this.#cluster.streams.damaged
  }

  /** The latest start of each node. */
  get nodes(): readonly SteppedNode[] {
    return [...this.#nodes.values()]
  }

  node(name = 'a'): SteppedNode {
    const node = this.#nodes.get(name)
    if (node === undefined) throw new Error(`no node ${name}`)
    return node
  }

  /** The first node founds the cluster, with the user `guest` and the password `guest`. The others join it in order. */
  async form(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const peers = [...this.#nodes.keys()] as NodeId[]
      const node = this.#add(name)
      node.start()
      await this.#awaitStart(node, peers)
    }
    // Raft's time stands still afterwards, so a control lane that is still being dialled would never open.
    const reachesAll = ({ metadata }: SteppedNode) => names.every((name) => metadata.reachable(name as NodeId))
    await this.#runUntil('the nodes reach each other', () => names.every((name) => reachesAll(this.node(name))))
    await this.quiet()
    for (const { logLines } of this.nodes) logLines.length = 0
  }

  /** Runs stop_app. If the broker waits for its clients, `time` passes. */
  async stopApp(name: string): Promise<void> {
    const node = this.#simNode(name)
    const { application } = node
    let isStopped = false
    node.stopApp(async () => {
      isStopped = true
    })
    await this.quiet()
    while (application?.isEnded === false) await this.pass(PASS_STEP_MS)
    await this.#runUntil(`${name} has stopped`, () => isStopped)
    this.shared.remove(node.id)
  }

  /** Runs start_app. */
  async startApp(name: string): Promise<void> {
    const [node, peers] = [this.#simNode(name), this.#peersOf(name)]
    node.startApp()
    await this.#awaitStart(node, peers)
  }

  /** Runs forget_cluster_node for a node whose application is stopped. */
  async forget(name: string): Promise<void> {
    let isGone = false
    this.#cluster.forget(this.#simNode(name), () => {
      isGone = true
    })
    await this.#runUntil(`${name} is no member`, () => isGone)
    this.#nodes.delete(name)
    await this.quiet()
  }

  /**
   * Stops the node's queues without a word to its peers. Its Raft goes on, but applies nothing. Once it is declared down,
   * its peers see it as unreachable, like a crashed node.
   */
  halt(name: string): void {
    const { id, metadata, directory } = this.node(name)
    this.#halted.add(id)
    metadata.isLagging = true
    for (const peer of this.#peersOf(name)) this.network.break(id, peer)
    directory.close()
  }

  /**
   * Ends the process and starts it again, with `messages` as its message log and with lanes to `peers`. If
   * `isAnnounced` is false, the start waits for `shared.announce` once its queues are open.
   */
  async reboot(name: string, messages: MemoryDisk, { peers = this.#peersOf(name), isAnnounced = true } = {}) {
    const node = this.#simNode(name)
    node.crash()
    for (const peer of this.#peersOf(name)) this.network.break(node.id, peer)
    this.node(name).dataDisk.messages = messages
    if (!isAnnounced) this.shared.holdAnnouncement(node.id)
    node.start()
    await this.#awaitQueues(node, peers)
    const isKnown = () => node.metadata?.member(node.id)?.incarnation === node.incarnation
    if (isAnnounced) await this.#runUntil(`${name} is announced`, isKnown)
    return this.node(name)
  }

  /** Commits a command, and lets every node that does not lag apply it. */
  /** The node reports to its peers that these alarms are near. */
  async setNearAlarms(name: string, ...resources: SimNode['nearAlarms']): Promise<void> {
    const node = this.#simNode(name)
    node.nearAlarms = resources
    node.service?.sendVitals()
    await this.pass(PASS_STEP_MS)
  }

  async commit(command: Command): Promise<void> {
    this.shared.commit(command)
    await this.quiet()
  }

  /** Lets time pass in steps of the broker's ticks. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += PASS_STEP_MS) {
      this.time.advance(Math.min(PASS_STEP_MS, ms - passed))
      await this.quiet()
    }
  }

  /** Runs everything that can happen without time passing, disks included. */
  async quiet(): Promise<void> {
    for (let idle = 0; idle < 4;) idle = (await this.step()) ? 0 : idle + 1
  }

  /** Lets everything go on by one step, so that a test can act in between. Returns false if there was nothing to do. */
  async step(): Promise<boolean> {
    const steps = [this.time.step(), this.shared.isBusy && (await this.shared.step()), this.network.step()]
    await new Promise((resolve) => setImmediate(resolve))
    this.#world.throwIfAborted()
    return steps.includes(true)
  }

  #simNode(name: string): SimNode {
    return this.#cluster.nodes.get(name as NodeId) ?? this.#world.fail(`no node ${name}`)
  }

  #peersOf(name: string): readonly NodeId[] {
    return this.nodes.map(({ id }) => id).filter((id) => this.node(name).lanes.isUp(id))
  }

  async #awaitStart(node: SimNode, peers: readonly NodeId[]): Promise<void> {
    await this.#awaitQueues(node, peers)
    await this.#runUntil(`${node.id} is running`, () => node.isRunning)
    // A standby member opens a lane only after a heartbeat.
    const isCompared = (peer: NodeId) => !this.#simNode(peer).isRunning || node.service?.reachable(peer) === true
    if (node.isStandby) await this.#runUntil(`${node.id} has heartbeats`, () => peers.every(isCompared))
  }

  async #awaitQueues(node: SimNode, peers: readonly NodeId[]): Promise<void> {
    const { id } = node
    await this.#runUntil(`the queues of ${id} are open`, () => node.application !== undefined)
    const { broker, directory, service, messageLog, streams } = present(node.application, 'the queues are open')
    const { dataDisk, logLines } = present(this.#machines.get(id), 'the node was added')
    const lanes = this.network.port(id)
    const parts = { broker, directory, turn: broker.turn, metadata: fake<NodeMetadata>(service), messageLog, streams }
    this.#nodes.set(id, {
      id,
      incarnation: node.incarnation,
      ...parts,
      lanes,
      disk: dataDisk.messages,
      dataDisk,
      logLines,
    })
    for (const peer of peers) if (!lanes.isUp(peer)) this.network.connect(peer, id)
  }

  /** Lets Raft's time pass, which a start and a stop need. The brokers' time stands still. */
  async #runUntil(what: string, isDone: () => boolean): Promise<void> {
    const world = this.#world
    const untilMs = world.nowMs + START_MS_MAX
    while (!isDone()) {
      if (world.nowMs > untilMs) world.fail(`not within ${START_MS_MAX} ms: ${what}`)
      const steps = [this.time.step(), await this.shared.step(), this.network.step()]
      if (!steps.includes(true) && !isDone()) world.run(world.nextEventMs)
      await new Promise((resolve) => process.nextTick(resolve))
    }
  }

  #add(name: string): SimNode {
    const id = name as NodeId
    const ordinal = this.#nodes.size
    const founder = [...this.#cluster.nodes.values()][0]
    const machine = { dataDisk: new DataDisk(), logLines: [] }
    this.#machines.set(id, machine)
    const node: SimNode = this.#cluster.add(name, {
      role: 'disc',
      site: this.#options.siteOf?.(name),
      seed: founder && (() => founder.peer),
      hooks: {
        featureFlags: FEATURE_FLAG_NAMES,
        configure: (core) => {
          machine.logLines = []
          return { ...this.#configure(node, core), disk: machine.dataDisk, log: listLog(machine.logLines) }
        },
        brokerOptions: () => ({
          extensions: [MqttService],
          config: DEFAULT_BROKER_CONFIG,
          secrets: new SeededRandom(ordinal + 1_000),
          hash: { verify: (stored, password) => stored === password },
          ...this.#options.broker?.(name),
        }),
        onServing: () => {},
        onCrashed: () => this.shared.remove(id),
      },
    })
    return node
  }

  #configure(node: SimNode, core: CoreOptions): CoreOptions {
    const gate = new CommitGate(core.control)
    return {
      ...core,
      crc32,
      control: gate,
      brokerTime: this.#timeOf(node),
      found: (store) => found(core.self, store, { clusterName: 'test', guestPasswordHash: 'guest' }),
      cluster: { partitionHandling: DEFAULT_SETTINGS.partitionHandling, settings: RAFT_SETTINGS },
      messageLog: { ...MESSAGE_LOG_SIZES, ...this.#options.messageLog },
      streams: {},
      onMetadata: (service) => {
        this.#halted.delete(node.id)
        const reachable = service.reachable.bind(service)
        const isDown = (id: NodeId) => this.#halted.has(id) && service.current.member(id)?.running !== true
        service.reachable = (id, incarnation) => !isDown(id) && reachable(id, incarnation)

        this.shared.add(node.id, service, gate)
        core.onMetadata(service)
      },
    }
  }

  /** The timers of a start end with its process. */
  #timeOf({ id, process }: SimNode): { clock: Clock; timers: Timers } {
    const { time } = this
    const { life } = process
    return {
      clock: { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + (this.clocksAheadMs.get(id) ?? 0) },
      timers: {
        after: (delayMs, callback) => time.after(delayMs, () => process.life === life && callback()),
        soon: (callback) => time.soon(() => process.life === life && callback()),
      },
    }
  }
}

function listLog(lines: string[]): Log {
  const write =
    (level: string) =>
    (text: string, fields: LogFields = {}): void => {
      const shown = Object.entries(fields).map(([name, value]) => ` ${name}=${String(value)}`)
      lines.push(`${level} ${text}${shown.join('')}`)
    }
  const log: Log = {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    scope: () => log,
  }
  return log
}

/**
 * One node: its process, disk, metadata replica and queues, assembled as `Broker` does. It starts in the server's
 * order: metadata, message log, queues, announcement, clients.
 */
import {
  openStreamStorage,
  QueueDirectory,
  rememberHistory,
  StreamDirectory,
  type StreamOptions,
  Turn,
  type WatchEndings,
} from '@warren/broker'
import { DiskFullError, type Incarnation, type NodeId, SILENT_LOG } from '@warren/kernel'
import { Metadata, type Proposal } from '@warren/model'
import { MessageLog, type RecoveredQueues, type StreamStore } from '@warren/storage'
import { SimDisk } from '../disk/sim-disk.ts'
import { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { checksum } from './checksum.ts'
import type { LaneFabric, LanePort } from './lane-fabric.ts'
import { ConsensusReplica, type ConsensusReplicaOptions, type ModelledConsensus } from './modelled-consensus.ts'
import { lowerSlices, messageLogSizes, STREAM_SIZES, UNSYNCED_BYTES_MAX } from './storage-sizes.ts'

const CALM_LAG_MS = 4
const ANNOUNCE_RETRY_MS = 50
const CLIENTS_AFTER_MS_MAX = 150

export interface MirrorNodeHooks {
  /** The feature flags that its software supports. */
  readonly featureFlags: readonly string[]
  /** Whether the node reaches a majority. */
  readonly isAttached: (node: MirrorNode) => boolean
  /** Called when the process ends and loses its memory. */
  readonly onEnded: (node: MirrorNode) => void
  /** Called when the node starts to accept clients. */
  readonly onServing: (node: MirrorNode) => void
  /** Called when a message leaves a queue. */
  readonly onGone?: (node: MirrorNode, messageLog: MessageLog, ...gone: Parameters<WatchEndings>) => void
  /** Without this, requests between nodes get no response. */
  readonly requests?: (node: MirrorNode) => NonNullable<ConsensusReplicaOptions['requests']>
  /** Filters the recovered messages before the queues open. By default the queues get all of them. */
  readonly recovered?: (node: MirrorNode, found: FoundAtStart) => Promise<RecoveredQueues>
  /** Called with the stream store before the queues open. Without this hook the node has no store. */
  readonly onStreamStore?: (store: StreamStore) => void
}

type QueueParts = Omit<ConstructorParameters<typeof QueueDirectory>[0], 'turn'>

interface FoundAtStart {
  readonly metadata: Metadata
  readonly messageLog: MessageLog
  readonly recovered: RecoveredQueues
}

/** The step that the node must complete before it follows the winning history. */
interface Leaving {
  readonly to: ModelledConsensus
  readonly left: LeftHistory
}

/** The final state of a history that the node leaves. */
export type LeftHistory = Parameters<typeof rememberHistory>[1]

/** One start of the application. */
export interface Application {
  readonly metadata: ConsensusReplica
  readonly turn: Turn
  readonly messageLog: MessageLog
  readonly directory: QueueDirectory
}

export class MirrorNode {
  readonly id: NodeId
  readonly process: SimProcess
  incarnation = 0 as Incarnation
  /** This is set once the queues are open. */
  application: Application | undefined = undefined
  /** The stream storage of the latest start, if the workload uses streams. */
  streams: StreamOptions | undefined = undefined
  isServing = false
  /** The maximum delay with which its metadata replica applies an entry. */
  lagMsMax = CALM_LAG_MS
  readonly #world: World
  #consensus: ModelledConsensus
  readonly #lanes: LanePort
  readonly #fabric: LaneFabric
  readonly #hooks: MirrorNodeHooks
  #replica: ConsensusReplica | undefined = undefined
  #disk: SimDisk
  #appliedBefore = 0
  #leaving: Leaving | undefined = undefined
  #isRestarting = false
  #isBroken = false
  #isDiskFailing = false

  constructor(
    name: string,
    parts: { readonly world: World; readonly consensus: ModelledConsensus; readonly fabric: LaneFabric },
    hooks: MirrorNodeHooks,
  ) {
    this.id = name as NodeId
    this.#world = parts.world
    this.#consensus = parts.consensus
    this.#fabric = parts.fabric
    this.#hooks = hooks
    this.process = new SimProcess(parts.world, name)
    this.#lanes = parts.fabric.port(this.id, this.process)
    const timers = {
      after: (delayMs: number, callback: () => void) => this.process.after(delayMs, callback),
      soon: (callback: () => void) => this.process.soon(callback),
    }
    const { random } = parts.world
    this.#disk = new SimDisk({ timers, random, sectorBytes: parts.world.pick([512, 4096]) ?? 512 })
  }

  get isHealthy(): boolean {
    return this.process.isAlive && !this.process.isStopped
  }

  /** The metadata as this node has applied it. */
  get metadata(): Metadata | undefined {
    return this.#replica?.metadata
  }

  /** The current disk object. A power loss replaces it. */
  get disk(): SimDisk {
    return this.#disk
  }

  /** Its Raft log holds every entry that it ever applied, even if a restart has not replayed them yet. */
  get appliedIndex(): number {
    return Math.max(this.#replica?.metadata.appliedIndex ?? 0, this.#appliedBefore)
  }

  get consensus(): ModelledConsensus {
    return this.#consensus
  }

  /** Its side of a partition continues alone. `consensus` begins with all entries that the node has applied. */
  goAlone(consensus: ModelledConsensus): void {
    this.#consensus = consensus
    this.#replica?.moveTo(consensus)
  }

  /**
   * Its side has lost. Once it has recorded the old history, it restarts in the winning one, now or at its next start.
   */
  follow(to: ModelledConsensus): void {
    const { application } = this
    const metadata = this.#replica?.metadata ?? this.#metadataBefore()
    const parted = new Map(
      [...(application?.directory.localQueues() ?? [])].map((q) => [q.uid, q.mirrors?.parted ?? []]),
    )
    const { id: self, incarnation } = this
    const partedOf: LeftHistory['partedOf'] = (uid) => parted.get(uid) ?? []
    this.#leaving = { to, left: { self, incarnation, lineage: metadata.lineage, metadata, partedOf } }
    this.#world.note('leaves its history', self, metadata.lineage, to.truth.lineage)
    if (this.process.isAlive) this.#restart()
  }

  /** Sets the additional delay of every disk operation. */
  slowDisk(extraDelayMs: number): void {
    this.#disk.extraDelayMs = extraDelayMs
  }

  /** The next write or sync fails; the node then stops, as it must. */
  failDisk(): void {
    const { application } = this
    if (application === undefined) return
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

  setLag(lagMsMax = CALM_LAG_MS): void {
    this.lagMsMax = lagMsMax
    if (this.#replica !== undefined) this.#replica.lagMsMax = lagMsMax
  }

  start(): void {
    if (this.process.isAlive || this.#isBroken) return
    this.process.start()
    this.#world.note('start', this.id)
    this.#guard(this.#boot())
  }

  /**
   * Either the machine loses power or only the process ends. In the second case unsynced data stays readable, but not
   * durable.
   */
  crash(): void {
    if (!this.process.isAlive) return
    this.#world.note('crash', this.id)
    this.#appliedBefore = this.appliedIndex
    this.process.crash()
    this.#disk = this.#world.chance(0.5) ? this.#disk.crash() : this.#disk.restart()
    this.#disk.fault = () => undefined
    this.#isDiskFailing = false
    this.#lanes.listener = undefined
    this.#fabric.ended(this.id)
    this.#ended()
    this.#isRestarting = false
  }

  /** The node was declared down. It stops gracefully and starts as a new incarnation. */
  #restart(): void {
    if (this.#isRestarting) return
    this.#isRestarting = true
    this.#world.note('restart', this.id)
    const { application, streams } = this
    const { life } = this.process
    this.#appliedBefore = this.appliedIndex
    this.#ended()
    application?.directory.close()
    const again = async (): Promise<void> => {
      await application?.messageLog.close()
      if (application !== undefined && streams !== undefined) await streams.store.close()
      if (this.process.life !== life) return
      this.#isRestarting = false
      await this.#boot()
    }
    this.#guard(again())
  }

  #ended(): void {
    this.isServing = false
    this.application = undefined
    this.#replica?.close()
    this.#replica = undefined
    this.#hooks.onEnded(this)
  }

  async #boot(): Promise<void> {
    const { process } = this
    const { life } = process
    await this.#leave()
    if (process.life !== life) return
    // The model assumes that this is durable before anything is sent.
    this.incarnation = (this.incarnation + 1) as Incarnation
    const replica = new ConsensusReplica({
      world: this.#world,
      consensus: this.#consensus,
      process,
      node: this.id,
      incarnation: this.incarnation,
      isAttached: () => this.#hooks.isAttached(this),
      ...(this.#hooks.requests === undefined ? {} : { requests: this.#hooks.requests(this) }),
    })
    replica.lagMsMax = this.lagMsMax
    this.#replica = replica
    replica.recover(this.#world.random.below(this.#appliedBefore + 1))
    await new Promise<void>((resolve) => replica.barrier(resolve))
    const opened = await this.#openLog()
    if (this.#hooks.onStreamStore !== undefined) this.#hooks.onStreamStore(await this.#openStreams())
    if (process.life !== life) return
    const found = { metadata: replica.metadata, messageLog: opened.log, recovered: opened.recovered }
    const recovered = (await this.#hooks.recovered?.(this, found)) ?? opened.recovered
    if (process.life !== life) return
    const parts: QueueParts = {
      nodeId: this.id,
      incarnation: this.incarnation,
      metadata: replica,
      lanes: this.#lanes,
      messageLog: opened.log,
      recovered,
      clock: process,
      timers: process,
      random: this.#world.random,
      log: SILENT_LOG,
      unsyncedBytesMax: UNSYNCED_BYTES_MAX,
      watchEndings: (...gone) => this.#hooks.onGone?.(this, opened.log, ...gone),
    }
    const { turn, directory } = openQueues(parts, this.streams)
    this.application = { metadata: replica, turn, messageLog: opened.log, directory }
    this.#announce(replica)
  }

  async #leave(): Promise<void> {
    const leaving = this.#leaving
    if (leaving === undefined) return
    const { life } = this.process
    await rememberHistory(this.#disk, leaving.left)
    if (this.process.life !== life) return
    this.#consensus = leaving.to
    // The node joins with this much of the history, and may not continue it with less.
    this.#appliedBefore = leaving.to.length
    this.#leaving = undefined
  }

  /** The metadata in the log of a node that is down. */
  #metadataBefore(): Metadata {
    const metadata = new Metadata()
    for (let index = 1; index <= this.#appliedBefore; index += 1) {
      metadata.apply(index, this.#consensus.at(index) as Proposal) // The node has applied this entry.
    }
    return metadata
  }

  #openLog(): ReturnType<typeof MessageLog.open> {
    const salt = this.#world.random.below(2 ** 32)
    return MessageLog.open({
      disk: this.#disk,
      crc32: checksum,
      log: SILENT_LOG,
      nodeId: this.id,
      salt,
      ...messageLogSizes(salt),
      onFailure: (error) => this.#failed(error),
    })
  }

  async #openStreams(): Promise<StreamStore> {
    const { life } = this.process
    // The store uses promises, so it can report an injected failure after the process has crashed.
    const onFailure = (error: Error): void => {
      if (this.process.isAlive && this.process.life === life) this.#failed(error)
    }
    const ports = { disk: this.#disk, crc32: checksum, clock: this.process, log: SILENT_LOG }
    this.streams = await openStreamStorage({ ...ports, ...STREAM_SIZES, onFailure })
    return this.streams.store
  }

  /** An injected disk failure ends the process, and a full disk aborts a start. Any other error fails the run. */
  #failed(error: unknown): void {
    if (!this.#isDiskFailing && !(error instanceof DiskFullError)) {
      this.#world.abort(error)
      return
    }
    const { life } = this.process
    this.#world.note('disk failed', this.id)
    this.#world.schedule(0, () => {
      if (this.process.life !== life) return
      this.crash()
      this.#world.schedule(this.#world.between(1, 1_000), () => {
        if (!this.#isBroken) this.start()
      })
    })
  }

  /** The node fails permanently. */
  break(): void {
    this.#isBroken = true
    this.crash()
  }

  #announce(replica: ConsensusReplica): void {
    const { featureFlags } = this.#hooks
    const host = { host: this.id, clusterPort: 1, amqpPort: 2, version: '0', reachableNodes: [], featureFlags }
    const command = { kind: 'nodeUp', node: this.id, incarnation: this.incarnation, ...host } as const
    replica.propose(command, (outcome) => {
      if (this.#replica !== replica) return
      if (!outcome.ok) {
        const isUp = outcome.error.kind === 'outcomeUnknown' && this.#isRunning(replica)
        // It was declared down before it learned that it was up.
        if (outcome.error.kind === 'staleIncarnation') return this.#restart()
        if (!isUp) {
          this.process.after(ANNOUNCE_RETRY_MS, () => this.#replica === replica && this.#announce(replica))
          return
        }
      }
      this.#watchOwnRecord(replica)
      this.process.after(this.#world.between(0, CLIENTS_AFTER_MS_MAX), () => {
        if (this.#replica !== replica) return
        this.isServing = true
        this.#hooks.onServing(this)
      })
    })
  }

  #watchOwnRecord(replica: ConsensusReplica): void {
    const check = (): void => {
      if (this.#replica === replica && !this.#isRunning(replica)) this.process.soon(() => this.#restart())
    }
    replica.onEvents((events) => {
      if (events.some(({ kind }) => kind === 'nodeDown' || kind === 'nodeUp')) check()
    })
    replica.onRestored(check)
    check()
  }

  #isRunning(replica: ConsensusReplica): boolean {
    const record = replica.metadata.member(this.id)
    return record?.running === true && record.incarnation === this.incarnation
  }

  #guard(promise: Promise<unknown>): void {
    promise.catch((error: unknown) => this.#failed(error))
  }
}

function openQueues(parts: QueueParts, streams: StreamOptions | undefined): Pick<Application, 'turn' | 'directory'> {
  const turn = new Turn(parts.timers)
  lowerSlices(turn, parts.random)
  const directory = new QueueDirectory({
    ...parts,
    turn,
    createStreams: streams && ((host) => new StreamDirectory(host, streams)),
  })
  directory.open()
  return { turn, directory }
}

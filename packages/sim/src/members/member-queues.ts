/**
 * The queues of a node with real metadata and a disk that outlives its processes. They are opened, served and closed in
 * the server's order, with a few clients and the republishing of salvaged messages.
 */
import { QueueDirectory, rememberHistory, Salvager, SalvageStore, saveForSalvage, Turn } from '@warren/broker'
import type { MetadataService } from '@warren/cluster'
import { type Incarnation, type Log, type NodeId, SILENT_LOG } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { checksum } from '../cluster/checksum.ts'
import type { LaneFabric, LanePort } from '../cluster/lane-fabric.ts'
import { SimDisk } from '../disk/sim-disk.ts'
import type { MetadataNode } from '../metadata/metadata-node.ts'
import type { BesideMetadata, HistoryLeft } from '../metadata/node/beside-metadata.ts'
import type { SimProcess } from '../process/sim-process.ts'
import { type ClientHome, SalvageClients } from '../salvage/salvage-clients.ts'
import type { SalvageLedger } from '../salvage/salvage-ledger.ts'
import { WatchedPort } from '../salvage/watched-port.ts'
import type { World } from '../world/world.ts'

const SEGMENT_BYTES = 16_384
const PAGE_BYTES = 8_192
const UNSYNCED_BYTES_MAX = 16_384
const PUBLISH_MS_MAX = 400

interface MemberQueuesOptions {
  readonly world: World
  readonly lanes: LaneFabric
  readonly ledger: SalvageLedger
  /** Whether the clients have stopped. */
  readonly isOver: () => boolean
  /** Called just before the disk is wiped. */
  readonly onWipe: (queues: MemberQueues) => void
  /** The queues whose deletion was requested. */
  readonly deletions: Iterable<QueueRecord>
  /** Called when this node applies a queue's deletion. */
  readonly onDeleted: (queue: QueueRecord) => void
  /** The process has ended. */
  readonly onEnded: (queues: MemberQueues) => void
  /** Called when the node is a member and accepts clients. */
  readonly onServing: (queues: MemberQueues) => void
}

interface Application {
  readonly service: MetadataService
  readonly messageLog: MessageLog
  readonly directory: QueueDirectory
}

type PartedOf = Parameters<typeof rememberHistory>[1]['partedOf']

export class MemberQueues implements BesideMetadata, ClientHome {
  application: Application | undefined = undefined
  salvager: Salvager | undefined = undefined
  disk: SimDisk
  readonly node: MetadataNode
  readonly #options: MemberQueuesOptions
  #lanes: LanePort | undefined = undefined
  #partedOf: PartedOf = () => []
  #starts = 0

  constructor(node: MetadataNode, options: MemberQueuesOptions) {
    this.node = node
    this.#options = options
    this.disk = this.#newDisk()
  }

  get id(): NodeId {
    return this.node.id
  }
  get process(): SimProcess {
    return this.node.process
  }
  get metadata(): Metadata | undefined {
    return this.application?.service.metadata
  }
  get isClosed(): boolean {
    const { takesClients, service, process } = this.node
    return !takesClients || service?.mayServe(process.nowMs()) !== true
  }

  open(service: MetadataService, opened: () => void): void {
    const { deletions, onDeleted } = this.#options
    for (const queue of deletions) if (service.metadata.queueByUid(queue.uid) === undefined) onDeleted(queue)
    service.onEvents((events) => {
      for (const event of events) {
        if (event.kind === 'queueDeleted' && event.reason === 'deleted') onDeleted(event.queue)
      }
    })
    this.#starts += 1
    this.#do(this.#open(service, opened))
  }

  serve(): void {
    const { application, node } = this
    const { world, ledger, isOver } = this.#options
    if (application === undefined) return
    this.#options.onServing(this)
    const name = `${node.name}s${this.#starts}`
    new SalvageClients(name, {
      world,
      ledger,
      node: this,
      application,
      isOver,
      side: () => `${node.lineage}`,
      takeChance: 0.05,
      publishMsMax: PUBLISH_MS_MAX,
    })
    this.#do(this.#startSalvage(application))
  }

  close(done: () => void): void {
    const { application, salvager } = this
    this.#starts += 1
    this.application = undefined
    this.salvager = undefined
    if (application === undefined) {
      done()
      return
    }
    const { directory, messageLog } = application
    const parted = new Map(Array.from(directory.localQueues(), ({ uid, mirrors }) => [uid, mirrors?.parted ?? []]))
    this.#partedOf = (uid) => parted.get(uid) ?? []
    const { life } = this.process
    const close = async (): Promise<void> => {
      await salvager?.stop()
      directory.close()
      await messageLog.close()
      if (this.process.life === life) done()
    }
    this.#do(close())
  }

  leave(history: HistoryLeft, done: () => void): void {
    const { life } = this.process
    const remembered = rememberHistory(this.disk, { ...history, partedOf: this.#partedOf }).then(() => {
      if (this.process.life === life) done()
    })
    this.#do(remembered)
  }

  ended(): void {
    const { world, lanes } = this.#options
    this.#starts += 1
    this.application = undefined
    this.salvager = undefined
    this.#partedOf = () => []
    this.disk = world.chance(0.5) ? this.disk.crash() : this.disk.restart()
    if (this.#lanes !== undefined) this.#lanes.listener = undefined
    lanes.ended(this.id)
    this.#options.onEnded(this)
  }

  wipe(): void {
    this.#options.onWipe(this)
    this.disk = this.#newDisk()
  }

  async #open(service: MetadataService, opened: () => void): Promise<void> {
    const { world, lanes } = this.#options
    const { process, id, disk } = this
    const start = this.#starts
    const log = this.#log()
    const { log: messageLog, recovered } = await MessageLog.open({
      disk: await disk.subdirectory('messages'),
      crc32: checksum,
      log: SILENT_LOG,
      nodeId: id,
      salt: world.random.below(2 ** 32),
      segmentBytes: SEGMENT_BYTES,
      pageBytes: PAGE_BYTES,
      memoryBytes: PAGE_BYTES,
      onFailure: (error) => world.abort(error),
    })
    if (start !== this.#starts) return
    const remaining = await saveForSalvage({
      disk,
      crc32: checksum,
      self: id,
      metadata: service.metadata,
      messageLog,
      recovered,
      log,
      isThere: (node) => isThere(service, node),
    })
    if (start !== this.#starts) return
    if (this.#lanes?.node !== id) this.#lanes = lanes.port(id, process)
    const directory = new QueueDirectory({
      nodeId: id,
      incarnation: this.node.identity.now.incarnation as Incarnation,
      metadata: service,
      lanes: this.#lanes,
      messageLog,
      recovered: remaining,
      turn: new Turn(process),
      clock: process,
      timers: process,
      random: world.random,
      log: SILENT_LOG,
      unsyncedBytesMax: UNSYNCED_BYTES_MAX,
    })
    directory.open()
    service.onPartition((event) => {
      if (event.kind !== 'refusing') return
      directory.dispatcher.refusesConfirms = event.isRefusing && !service.reachesDisc
    })
    this.application = { service, messageLog, directory }
    opened()
  }

  async #startSalvage(application: Application): Promise<void> {
    const { service, directory } = application
    const { process } = this
    const salvager = await Salvager.start({
      store: await SalvageStore.open(this.disk),
      crc32: checksum,
      self: this.id,
      mode: 'republish',
      metadata: service,
      port: new WatchedPort(this.#options.ledger, directory, () => false),
      clock: process,
      timers: process,
      log: this.#log(),
    })
    if (this.application === application) this.salvager = salvager
    else await salvager.stop()
  }

  #log(): Log {
    const note = (text: string, fields?: object): void => this.#options.world.note(this.node.name, text, fields)
    return { ...SILENT_LOG, info: note, warn: note, error: note }
  }

  #newDisk(): SimDisk {
    return new SimDisk({ timers: this.process, random: this.#options.world.random })
  }

  #do(promise: Promise<unknown>): void {
    promise.catch((error: unknown) => this.#options.world.abort(error))
  }
}

function isThere(service: MetadataService, node: NodeId): boolean {
  const member = service.metadata.member(node)
  return member?.running === true && service.reachable(node, member.incarnation)
}

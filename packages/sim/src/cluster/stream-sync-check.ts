/**
 * Checks STREAM-2 where it applies, in every workload: when a chunk is committed, which releases its confirms, every
 * member of the committed sync set has synced it. So has a replica when it joins the set.
 *
 * Each lineage has its own sync sets and commit points. A member that follows another lineage is exempt, because the
 * leader of that lineage may truncate its log.
 */
import type { MetadataService } from '@warren/cluster'
import type { Lineage, NodeId, QueueUid } from '@warren/kernel'
import { FOUNDING_LINEAGE, type MetadataEvent, type QueueRecord } from '@warren/model'
import type { StreamLog, StreamStore } from '@warren/storage'
import type { World } from '../world/world.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'
import type { SimNode } from './sim-node.ts'

interface CommitPoint {
  readonly index: number
  /** The epoch of the last committed chunk. */
  readonly epoch: number | undefined
}

interface Replicas {
  /** The log that each node opened last. A crashed node's log keeps the state that it had reported. */
  readonly logs: Map<NodeId, StreamLog>
  readonly commits: Map<Lineage, CommitPoint>
}

export class StreamSyncCheck {
  /** The nodes whose disks have corrupted or lost data of streams. */
  readonly damaged = new Set<NodeId>()
  /** Called once for each log that a node opens. */
  onLog: (record: QueueRecord, log: StreamLog, node: NodeId) => void = () => {}
  /** The number of commits and joins that were checked in lineages after the founding one. */
  checkedAfterFork = 0
  readonly #world: World
  readonly #nodes: ReadonlyMap<NodeId, SimNode>
  readonly #onlyHistory: ClusterMetadata | undefined
  readonly #streams = new Map<QueueUid, Replicas>()
  /** The lineage of the last change that each node has applied. */
  readonly #lineages = new Map<NodeId, Lineage>()
  /** The highest index that any node has applied in each lineage. */
  readonly #appliedIndexes = new Map<Lineage, number>()

  /** Without `onlyHistory`, the caller must pass each node's service to `follow`. */
  constructor(world: World, nodes: ReadonlyMap<NodeId, SimNode>, onlyHistory: ClusterMetadata | undefined) {
    this.#world = world
    this.#nodes = nodes
    this.#onlyHistory = onlyHistory
    onlyHistory?.onCommitted((_command, events) => this.#checkJoined(FOUNDING_LINEAGE, events))
  }

  /** Observes the changes that a node applies, in whichever lineage. */
  follow(node: NodeId, service: MetadataService): void {
    service.onRestored(({ lineage }) => this.#lineages.set(node, lineage))
    service.onEvents((events, index) => {
      const { lineage } = service.current
      this.#lineages.set(node, lineage)
      if (index <= (this.#appliedIndexes.get(lineage) ?? 0)) return
      this.#appliedIndexes.set(lineage, index)
      this.#checkJoined(lineage, events)
    })
  }

  observe(node: NodeId, store: StreamStore): void {
    const openLog = store.openLog.bind(store)
    store.openLog = async (name, settings) => {
      const log = await openLog(name, settings)
      const metadata = this.#onlyHistory?.committed ?? this.#nodeOf(node)?.service?.current
      const record = metadata?.queueByUid(Number(name) as QueueUid)
      if (record !== undefined) this.#opened(node, record, log)
      return log
    }
  }

  #opened(node: NodeId, record: QueueRecord, log: StreamLog): void {
    const replicas: Replicas = this.#streams.get(record.uid) ?? { logs: new Map(), commits: new Map() }
    this.#streams.set(record.uid, replicas)
    if (replicas.logs.get(node) === log) return
    replicas.logs.set(node, log)
    const commit = log.commit.bind(log)
    log.commit = (index) => {
      const lineage = this.#lineageOf(node)
      const isNew = index > (replicas.commits.get(lineage)?.index ?? 0)
      const now = isNew ? this.#recordAtCommit(node, record.uid) : undefined
      if (now !== undefined) {
        replicas.commits.set(lineage, { index, epoch: epochBefore(log, index) })
        this.#check(lineage, now, now.syncSet)
      }
      commit(index)
    }
    this.onLog(record, log, node)
  }

  /**
   * The newest record in the lineage of the committing node. With several lineages only the leader's commits count,
   * because a replica may receive a commit point from a lineage whose start it has not applied yet.
   */
  #recordAtCommit(node: NodeId, uid: QueueUid): QueueRecord | undefined {
    if (this.#onlyHistory !== undefined) return this.#onlyHistory.committed.queueByUid(uid)
    let newest = this.#nodeOf(node)?.metadata
    if (newest?.queueByUid(uid)?.leader !== node) return undefined
    for (const { metadata } of this.#nodes.values())
      if (metadata?.lineage === newest.lineage && metadata.appliedIndex > newest.appliedIndex) newest = metadata
    return newest.queueByUid(uid)
  }

  /** A node that was reset has a new id, which is not its key. */
  #nodeOf(id: NodeId): SimNode | undefined {
    return [...this.#nodes.values()].find((node) => node.id === id)
  }

  #lineageOf(node: NodeId): Lineage {
    return this.#lineages.get(node) ?? FOUNDING_LINEAGE
  }

  #checkJoined(lineage: Lineage, events: readonly MetadataEvent[]): void {
    for (const event of events) {
      if (event.kind !== 'queueChanged' || event.queue.isRestoring === true) continue
      if (event.before.isRestoring === true) this.#checkRestored(lineage, event.queue)
      const joined = event.queue.syncSet.filter((node) => !event.before.syncSet.includes(node))
      if (joined.length > 0) this.#check(lineage, event.queue, joined)
    }
  }

  /** RESORT-5. The stream has lost all its complete replicas, and must have the committed chunks of its standby replica. */
  #checkRestored(lineage: Lineage, record: QueueRecord): void {
    const { uid, standby, leader } = record
    const replicas = this.#streams.get(uid)
    const point = replicas?.commits.get(lineage)
    if (replicas === undefined || point === undefined) return

    const isSource = standby !== undefined && this.#lineageOf(standby) === lineage && !this.damaged.has(standby)
    const source = isSource ? replicas.logs.get(standby) : undefined
    const index = Math.min(point.index, source?.syncedIndex ?? 0)
    replicas.commits.set(lineage, { index, epoch: source && epochBefore(source, index) })
    this.#check(lineage, record, [leader])
  }

  #check(lineage: Lineage, { uid, name }: QueueRecord, members: readonly NodeId[]): void {
    const replicas = this.#streams.get(uid)
    const point = replicas?.commits.get(lineage)
    if (replicas === undefined || point === undefined) return
    if (lineage !== FOUNDING_LINEAGE) this.checkedAfterFork += 1
    const { index, epoch } = point
    for (const node of members) {
      const log = replicas.logs.get(node)
      if (this.damaged.has(node) || this.#lineageOf(node) !== lineage) continue
      // A replica that started over behind the leader's retention has no epoch for the removed chunks.
      if (log !== undefined && log.syncedIndex >= index && (epochBefore(log, index) ?? epoch) === epoch) continue
      const found = `has synced ${log?.syncedIndex ?? 'nothing'} of ${index} in lineage ${lineage}`
      // A commit may be called from a promise.
      this.#world.abort(`STREAM-2: ${node} is in the sync set of ${name} and lacks a committed chunk: it ${found}`)
    }
  }
}

function epochBefore(log: StreamLog, index: number): number | undefined {
  return log.epochs.findLast(({ firstIndex }) => firstIndex < index)?.epoch
}

/**
 * Checks STREAM-2 where it applies, in every workload: when a chunk is committed, which releases its confirms, every
 * member of the committed sync set has synced it. So has a replica when it joins the set.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { MetadataEvent, QueueRecord } from '@warren/model'
import type { StreamLog, StreamStore } from '@warren/storage'
import type { World } from '../world/world.ts'
import type { ClusterMetadata } from './cluster-metadata.ts'

interface Replicas {
  /** The log that each node opened last. A crashed node's log keeps the state that it had reported. */
  readonly logs: Map<NodeId, StreamLog>
  commitIndex: number
  /** The epoch of the last committed chunk. */
  epoch: number | undefined
}

export class StreamSyncCheck {
  /** The nodes whose disks have corrupted or lost data of streams. */
  readonly damaged = new Set<NodeId>()
  /** Called once for each log that a node opens. */
  onLog: (record: QueueRecord, log: StreamLog) => void = () => {}
  readonly #world: World
  readonly #metadata: ClusterMetadata
  readonly #streams = new Map<QueueUid, Replicas>()

  constructor(world: World, metadata: ClusterMetadata) {
    this.#world = world
    this.#metadata = metadata
    metadata.onCommitted((_command, events) => {
      for (const event of events) this.#checkJoined(event)
    })
  }

  observe(node: NodeId, store: StreamStore): void {
    const openLog = store.openLog.bind(store)
    store.openLog = async (name, settings) => {
      const log = await openLog(name, settings)
      const record = this.#metadata.committed.queueByUid(Number(name) as QueueUid)
      if (record !== undefined) this.#opened(node, record, log)
      return log
    }
  }

  #opened(node: NodeId, record: QueueRecord, log: StreamLog): void {
    const replicas = this.#streams.get(record.uid) ?? { logs: new Map(), commitIndex: 0, epoch: undefined }
    this.#streams.set(record.uid, replicas)
    if (replicas.logs.get(node) === log) return
    replicas.logs.set(node, log)
    const commit = log.commit.bind(log)
    log.commit = (index) => {
      const now = this.#metadata.committed.queueByUid(record.uid)
      if (index > replicas.commitIndex && now !== undefined) {
        replicas.commitIndex = index
        replicas.epoch = epochBefore(log, index)
        this.#check(now, replicas, now.syncSet)
      }
      commit(index)
    }
    this.onLog(record, log)
  }

  #checkJoined(event: MetadataEvent): void {
    if (event.kind !== 'queueChanged') return
    const { before, queue } = event
    const replicas = this.#streams.get(queue.uid)
    const joined = queue.syncSet.filter((node) => !before.syncSet.includes(node))
    if (replicas !== undefined && replicas.commitIndex > 0) this.#check(queue, replicas, joined)
  }

  #check({ name }: QueueRecord, { logs, commitIndex, epoch }: Replicas, members: readonly NodeId[]): void {
    for (const node of members) {
      const log = logs.get(node)
      if (this.damaged.has(node)) continue
      // A replica that started over behind the leader's retention has no epoch for the removed chunks.
      if (log !== undefined && log.syncedIndex >= commitIndex && (epochBefore(log, commitIndex) ?? epoch) === epoch)
        continue
      const found = `has synced ${log?.syncedIndex ?? 'nothing'} of ${commitIndex}`
      // A commit may be called from a promise.
      this.#world.abort(`STREAM-2: ${node} is in the sync set of ${name} and lacks a committed chunk: it ${found}`)
    }
  }
}

function epochBefore(log: StreamLog, index: number): number | undefined {
  return log.epochs.findLast(({ firstIndex }) => firstIndex < index)?.epoch
}

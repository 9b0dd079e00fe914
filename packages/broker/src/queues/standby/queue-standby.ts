/**
 * This node's part in the standby replicas of queues (decision 0069): `StandbyFeeds` on a primary node, and
 * `StandbyReplicas` on a standby member. It passes them the events of the lanes and of the metadata.
 */
import { readU64 } from '@warren/codec'
import type { NodeId, QueueUid } from '@warren/kernel'
import { isStream, type MetadataEvent, type QueueRecord, standbysOf } from '@warren/model'
import type { LogVerification } from '@warren/storage'
import type { StandbyStore } from '../../standby/standby-source.ts'
import type { StandbySyncRate } from '../../standby/sync-rate.ts'
import {
  KIND_MIRROR_HAVE,
  KIND_MIRROR_WAKE,
  MIRROR_HEADER_BYTES,
  readMirrorRuns,
} from '../records/wire/mirror-codec.ts'
import {
  KIND_STANDBY_FETCH,
  KIND_STANDBY_MARK,
  KIND_STANDBY_MARKED,
  readMark,
  readMarkAnswer,
} from '../records/wire/standby-codec.ts'
import type { StandbyRecords } from '../remote/peers/peer-connection.ts'
import { FetchClient } from './fetching/fetch-client.ts'
import { FetchServer } from './fetching/fetch-server.ts'
import { MessageRepair, type MessageRepairDependencies } from './fetching/message-repair.ts'
import { ReplicaRestore, type ReplicaRestoreDependencies } from './fetching/replica-restore.ts'
import { StandbyFeeds, type StandbyFeedsOptions } from './standby-feeds.ts'
import { StandbyReplicas, type StandbyReplicasOptions } from './standby-replicas.ts'

export class QueueStandby implements StandbyRecords, StandbyStore {
  /** The queues' `StandbySource`. */
  readonly feeds: StandbyFeeds
  readonly replicas: StandbyReplicas
  readonly repair: MessageRepair
  readonly #client: FetchClient
  readonly #server: FetchServer
  readonly #restoring: ReplicaRestoreDependencies
  readonly #openLane: StandbyFeedsOptions['openLane']
  #isStopped = false

  constructor(options: StandbyFeedsOptions & StandbyReplicasOptions & Pick<MessageRepairDependencies, 'log'>) {
    this.feeds = new StandbyFeeds(options)
    this.replicas = new StandbyReplicas(options)
    this.#openLane = options.openLane

    const client = new FetchClient(options)
    const hasDiskAlarm = (): boolean => this.replicas.capacity.hasDiskAlarm
    this.#client = client
    this.#server = new FetchServer(options, (uid) => this.replicas.find(uid))
    this.#restoring = { ...options, client, hasDiskAlarm, isStopped: () => this.#isStopped }
    const repaired = (record: QueueRecord, source: NodeId): void => {
      for (const node of standbysOf(record)) if (node !== source) this.feeds.feedOf(node)?.sessionWanted(record.uid)
    }
    const holderOf = (uid: QueueUid) => {
      const leader = options.table.leader(uid)
      return leader === undefined ? options.replicas.awake(uid) : leader.awake()
    }
    this.repair = new MessageRepair({ ...options, client, repaired, holderOf })
  }

  verification(): LogVerification {
    return this.replicas.verification()
  }

  async restore(record: QueueRecord, sources: readonly NodeId[]): Promise<void> {
    if (!isStream(record)) await new ReplicaRestore(this.#restoring, record).run(sources)
  }

  get forStreams(): { readonly standbySyncRate: StandbySyncRate; hasStandbyDiskAlarm(): boolean } {
    return { standbySyncRate: this.feeds.syncRate, hasStandbyDiskAlarm: () => this.replicas.capacity.hasDiskAlarm }
  }

  /** Hot. */
  handlesSessionsOf(peer: NodeId, buffer: Buffer, start: number): boolean {
    return this.replicas.isStandby || this.feeds.feedOf(peer) !== undefined || this.#client.awaits(peer, buffer, start)
  }

  record(peer: NodeId, kind: number, buffer: Buffer, start: number, end: number, aheadMs: number): boolean {
    const feed = this.feeds.feedOf(peer)
    const body = start + MIRROR_HEADER_BYTES
    const uid = readU64(buffer, start) as QueueUid // Unless it is a mark or its answer.

    if (kind === KIND_STANDBY_MARK) this.replicas.marked(peer, readMark(buffer, start))
    else if (kind === KIND_STANDBY_MARKED) feed?.answered(readMarkAnswer(buffer, start))
    else if (kind === KIND_MIRROR_HAVE) feed?.compared(uid, readU64(buffer, body), readMirrorRuns(buffer, body + 8))
    else if (kind === KIND_MIRROR_WAKE) feed?.sessionWanted(uid)
    else if (kind === KIND_STANDBY_FETCH) return this.#server.receive(peer, buffer, start)
    else
      return (
        this.#client.receive(peer, kind, buffer, start, end) ||
        this.replicas.record(peer, kind, buffer, start, end, aheadMs)
      )
    return true
  }

  opened(peer: NodeId): void {
    const lane = this.#openLane(peer)
    if (lane !== undefined) this.feeds.feedOf(peer)?.opened(lane)
  }

  closed(peer: NodeId): void {
    this.feeds.feedOf(peer)?.closed()
    this.replicas.closed(peer)
    this.#client.closed(peer)
    this.#server.closed(peer)
  }

  writable(peer: NodeId): void {
    this.feeds.feedOf(peer)?.writable()
  }

  /** Call before `QueueRoles` applies the events. */
  onEvents(events: readonly MetadataEvent[]): void {
    this.feeds.onEvents(events)
    this.replicas.onEvents(events)
    this.replicas.answerMarks()
  }

  /** As `onEvents`, for a start or a metadata snapshot. */
  reconcile(): void {
    this.feeds.reconcile()
    this.replicas.reconcile()
    this.replicas.answerMarks()
  }

  /** Called every second. */
  tick(): void {
    this.feeds.tick()
    this.replicas.tick()
    this.#server.tick()
  }

  /** The application stops. */
  stop(): void {
    this.feeds.stop()
    this.replicas.stop()
    this.#isStopped = true
    this.#client.stop()
    this.#server.stop()
  }
}

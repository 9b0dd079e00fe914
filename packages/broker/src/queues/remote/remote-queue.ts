/**
 * The handle of a queue that another node leads. Each peer session gets a new handle. The leader requeues the
 * deliveries of an ended session, so an outdated handle drops its settlements (`PeerClient`, PEERCLIENT-3). It also
 * refuses to consume or get, because those messages could not be settled through it. All other operations still work.
 */
import type { ByteReader } from '@warren/codec'
import { fail, type LogIndex, type NodeId, ok, type QueueUid, type Result } from '@warren/kernel'
import { encodeInitiator, isLeaderAlone, isTransactionQueue, type QueueRecord } from '@warren/model'
import type { Account, FlowGate, Lease } from '@warren/resources'
import type {
  BrowsedPage,
  ConsumeOptions,
  ConsumerFacts,
  ConsumerHandle,
  DeleteOptions,
  GotMessage,
  QueueError,
  QueueOperations,
  QueueStatistics,
  SettleOutcome,
} from '../../queue-operations.ts'
import type { OutgoingSettles } from '../records/wire/outgoing-settles.ts'
import {
  DELETE_IF_EMPTY,
  DELETE_IF_UNUSED,
  KIND_CONSUMERS,
  KIND_DECLARED,
  KIND_DELETE,
  KIND_GET,
  KIND_PURGE,
  KIND_STATISTICS,
  readConsumerFacts,
  readPage,
  readStatistics,
} from '../records/wire/peer-codec.ts'
import type { PeerClient } from './peers/client/peer-client.ts'
import {
  AnsweredRequest,
  DELETE_TIMEOUT_MS,
  GetRequest,
  type PendingRequest,
  REQUEST_TIMEOUT_MS,
} from './peers/client/queue-requests.ts'
import type { PeerConnections } from './peers/peer-connections.ts'
import { isResent, type ResendBuffer } from './resend/resend-buffer.ts'
import type { ResendBuffers } from './resend/resend-buffers.ts'

/** The heap memory of a handle and its entries in the tables. */
const HANDLE_BYTES = 500

/** Shared by all handles of one queue. */
interface RemoteQueueFacts {
  record: QueueRecord
  /** Publishes use this buffer if `isResent` holds or has held (`ResendBuffer`, RESEND-4). */
  resendBuffer: ResendBuffer | undefined
}

export class RemoteQueue implements QueueOperations {
  readonly kind = 'remote'
  readonly uid: QueueUid
  readonly client: PeerClient
  readonly #facts: RemoteQueueFacts
  readonly #leader: NodeId
  readonly #sessionCount: number
  readonly #settles: OutgoingSettles

  constructor(facts: RemoteQueueFacts, client: PeerClient) {
    this.uid = facts.record.uid
    this.client = client
    this.#facts = facts
    this.#leader = facts.record.leader
    this.#sessionCount = client.sessionCount
    this.#settles = client.settlesOf(this.uid)
  }

  get record(): QueueRecord {
    return this.#facts.record
  }
  get isDown(): boolean {
    return this.#facts.record.state === 'down' || !this.client.isOpen
  }
  get takesPublishes(): boolean {
    const { resendBuffer } = this
    return resendBuffer === undefined ? !this.isDown : resendBuffer.takesPublishes
  }
  /** The gate at which a publisher must wait now, if any. */
  get shutGate(): FlowGate | undefined {
    return this.resendBuffer?.shutGate ?? (this.client.gate.isShut ? this.client.gate : undefined)
  }
  /** Hot. Defined if publishes to this queue are buffered until they are answered. */
  get resendBuffer(): ResendBuffer | undefined {
    return this.#facts.resendBuffer
  }
  /** Whether another node than this handle's peer leads the queue now. */
  get hasMoved(): boolean {
    return this.#leader !== this.#facts.record.leader
  }
  /** Whether the handle's session has ended. */
  get isOutdated(): boolean {
    return this.#sessionCount !== this.client.sessionCount
  }

  consume(options: ConsumeOptions, done: (result: Result<ConsumerHandle, QueueError>) => void): void {
    this.#afterPublishes(() => {
      // The leader may have changed during the wait. Nothing would end or pause a consumer at the previous one.
      // Only the buffer, not this handle's record, names the new leader if that is this node.
      const { leader } = this.resendBuffer ?? this.record
      if (this.isDown || this.isOutdated || leader !== this.#leader) done(fail({ kind: 'leaderDown' }))
      else this.client.consume(this.uid, options, done)
      // The leader may apply the pause later than this node.
      if (this.record.pausedAtMs !== undefined) this.client.setPaused(this.uid, true)
    })
  }

  get(noAck: boolean, done: (result: Result<GotMessage | undefined, QueueError>) => void): void {
    // Even a no_ack message stays unacknowledged until the client has it: see remote-consumer.ts.
    const taken = noAck ? (index: LogIndex) => this.settle(index, 'ack') : undefined
    this.#afterPublishes(() => {
      if (this.isOutdated) done(fail({ kind: 'leaderDown' }))
      else this.#askNow(KIND_GET, new GetRequest(done, taken))
    })
  }

  /** Only the leader's own clients are counted. */
  countGotNoAck(): void {}

  settle(index: LogIndex, outcome: SettleOutcome): void {
    if (this.#sessionCount === this.client.sessionCount) this.client.settle(this.#settles, index, outcome)
  }

  annotate(index: LogIndex, annotations: Buffer): void {
    if (this.client.isOpen && !this.isOutdated) this.client.annotate(this.uid, index, annotations)
  }

  takeBack(indexes: Float64Array): void {
    // The array holds log indexes.
    for (let i = 0; i < indexes.length; i += 1) this.settle(indexes[i] as LogIndex, 'requeue')
  }

  deliverNow(): void {
    this.client.writeSettles()
  }

  isSameAs(other: QueueOperations): boolean {
    return other instanceof RemoteQueue && other.client === this.client && other.#sessionCount === this.#sessionCount
  }

  browse(from: number, max: number, done: (result: Result<BrowsedPage, QueueError>) => void): void {
    this.#afterPublishes(() => {
      if (this.isDown) done(fail({ kind: 'leaderDown' }))
      else this.client.browse(this.uid, from, max, answered(readPage, done))
    })
  }

  /** Sends a request of a two-phase commit. */
  commit(request: string, done: (result: Result<string, QueueError>) => void): void {
    const pending = answered((reader) => reader.longstr(), done)
    this.#afterPublishes(() => {
      if (this.isDown) pending.failed({ kind: 'leaderDown' })
      else this.client.commit(this.uid, request, pending)
    })
  }

  purge(done: (result: Result<number, QueueError>) => void): void {
    this.#ask(
      KIND_PURGE,
      answered((reader) => reader.u64(), done),
    )
  }

  delete(options: DeleteOptions, done: (result: Result<number, QueueError>) => void): void {
    const flags = (options.ifUnused ? DELETE_IF_UNUSED : 0) | (options.ifEmpty ? DELETE_IF_EMPTY : 0)
    this.#ask(
      KIND_DELETE,
      answered((reader) => reader.u64(), done),
      DELETE_TIMEOUT_MS,
      flags,
      options.initiator && encodeInitiator(options.initiator),
    )
  }

  statistics(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    this.#ask(KIND_STATISTICS, answered(readStatistics, done))
  }

  declared(done: (result: Result<QueueStatistics, QueueError>) => void): void {
    this.#ask(KIND_DECLARED, answered(readStatistics, done), DELETE_TIMEOUT_MS)
  }

  consumers(done: (result: Result<readonly ConsumerFacts[], QueueError>) => void): void {
    this.#ask(KIND_CONSUMERS, answered(readConsumerFacts, done))
  }

  #ask(kind: number, request: PendingRequest, timeoutMs = REQUEST_TIMEOUT_MS, flags?: number, tail?: Uint8Array): void {
    this.#afterPublishes(() => this.#askNow(kind, request, timeoutMs, flags, tail))
  }

  /** A request must not overtake earlier publishes. */
  #afterPublishes(action: () => void): void {
    if (this.resendBuffer === undefined) action()
    else this.resendBuffer.afterPublishes(action)
  }

  #askNow(
    kind: number,
    request: PendingRequest,
    timeoutMs = REQUEST_TIMEOUT_MS,
    flags?: number,
    tail?: Uint8Array,
  ): void {
    if (this.isDown) request.failed({ kind: 'leaderDown' })
    else this.client.ask(kind, this.uid, request, timeoutMs, flags, tail)
  }
}

/**
 * Whether the leader of a queue without mirrors may not have applied its own promotion yet, and would refuse a publish
 * without an epoch. Only a durable queue records that its leader has released the previous one.
 */
function mayHaveJustMoved(record: QueueRecord): boolean {
  return record.durable ? !isLeaderAlone(record) : record.epochs.length > 1
}

function answered<Value>(
  read: (reader: ByteReader) => Value,
  done: (result: Result<Value, QueueError>) => void,
): PendingRequest {
  return new AnsweredRequest(
    (reader) => done(ok(read(reader))),
    (error) => done(fail(error)),
  )
}

/** A remote queue that is in use on this node. */
export interface RemoteUse {
  readonly role: 'remote'
  readonly isDormant: false
  readonly facts: RemoteQueueFacts
  readonly lease: Lease
  handle: RemoteQueue
}

/** The remote queues' part of `RoleTable`. */
interface RemoteEntries {
  readonly remotes: ReadonlyMap<QueueUid, RemoteUse>
  addRemote(uid: QueueUid, use: RemoteUse): void
  removeRemote(uid: QueueUid): void
}

/**
 * The handles of the remote queues that are in use on this node. A handle lasts as long as its queue has that leader,
 * and is charged to the queue's vhost.
 */
export class RemoteQueues {
  readonly #links: PeerConnections
  readonly #resendBuffers: ResendBuffers
  readonly #account: Account
  readonly #table: RemoteEntries

  constructor(links: PeerConnections, resendBuffers: ResendBuffers, account: Account, table: RemoteEntries) {
    this.#account = account
    this.#links = links
    this.#resendBuffers = resendBuffers
    this.#table = table
  }

  /** The queue's current handle, if the queue is in use here. */
  find(uid: QueueUid): RemoteQueue | undefined {
    const known = this.#table.remotes.get(uid)
    if (known?.handle.isOutdated === true) known.handle = new RemoteQueue(known.facts, known.handle.client)
    return known?.handle
  }

  open(record: QueueRecord): RemoteQueue {
    const facts = { record, resendBuffer: this.#resendBufferOf(record) }
    const handle = new RemoteQueue(facts, this.#links.get(record.leader).client)
    const lease = this.#account.ofVhost(record.vhost).lease('remote')
    lease.resizeAdmitted(HANDLE_BYTES) // The queue was admitted when it was declared.
    this.#table.addRemote(record.uid, { role: 'remote', isDormant: false, facts, lease, handle })
    return handle
  }

  /** A leader that `mayReturn` keeps its consumers while the session lasts. It would take a cancel for their departure. */
  update(record: QueueRecord, mayReturn: boolean): void {
    const known = this.#table.remotes.get(record.uid)
    if (known === undefined) return
    const before = known.facts.record
    known.facts.record = record
    known.facts.resendBuffer ??= this.#resendBufferOf(record)
    const { client } = known.handle
    if (record.pausedAtMs !== before.pausedAtMs) client.setPaused(record.uid, record.pausedAtMs !== undefined)
    // One command can take a restarted leader down and up again, and then only the epoch changes.
    const hasFailed = before.state !== 'down' && (record.state === 'down' || record.epoch !== before.epoch)
    const isUnavailable = record.leader !== before.leader || (hasFailed && !mayReturn)
    if (isUnavailable) client.abandonQueue(record.uid, record.leader !== before.leader)
    if (record.leader !== before.leader) this.#remove(record.uid)
  }

  /** This node now leads the queue. Its consumers move here, whether or not the previous leader has cancelled them. */
  promoted(uid: QueueUid): void {
    this.#table.remotes.get(uid)?.handle.client.abandonQueue(uid, true)
    this.#remove(uid)
  }

  forget(uid: QueueUid): void {
    this.#table.remotes.get(uid)?.handle.client.forgetQueue(uid)
    this.#remove(uid)
  }

  #remove(uid: QueueUid): void {
    this.#table.remotes.get(uid)?.lease.release()
    this.#table.removeRemote(uid)
  }

  #resendBufferOf(record: QueueRecord): ResendBuffer | undefined {
    // Only a `ProducerIntake` can hold a publish while the queue of a transactional exchange loads.
    const isBuffered = isResent(record) || mayHaveJustMoved(record) || isTransactionQueue(record.name)
    return isBuffered ? this.#resendBuffers.of(record) : this.#resendBuffers.find(record.uid)
  }
}

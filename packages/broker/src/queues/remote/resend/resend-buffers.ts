/** The resend buffers of this node, one for each remote mirrored queue, and their shared budget. */
import type { MetadataAccess } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import type { Log, MessageRef, NodeId, QueueUid, Refusals, Timers, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account, FlowGate } from '@warren/resources'
import type { BufferPool } from '@warren/storage'
import type { Turn, TurnTime } from '../../../turn.ts'
import type { LocalHandle } from '../../leader/local-handle.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import {
  PRODUCE_HAD,
  PRODUCE_REDELIVERED,
  readProduced,
  readProducedFailure,
  reportsDormancy,
} from '../../records/wire/resend-codec.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'
import { SlabPool } from '../peers/unconfirmed-publishes.ts'
import type { SentToMirrors } from '../waiting/sent-copies.ts'
import { ResendBuffer } from './resend-buffer.ts'
import type { ResendHost, VhostPart } from './resend-host.ts'
import { WakeWindows } from './wake-windows.ts'

/** Publishers wait while all buffers together store more than this. */
const BUFFERED_BYTES_MAX = 33_554_432
/** RESEND-10. Ordinary publishers have less than this in their buffers when a leader stops them. */
const AFTER_STOP_BYTES_MAX = 8_388_608
/** Checking the target of a buffer takes about as long as loading this many messages. */
const RETARGET_COST = 16
/** RESEND-7. Enough for the publishes that a busy vhost has in flight to a healthy leader. */
const VHOST_RESERVE_BYTES = 262_144

interface ResendBuffersOptions {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly publisher: LocalPublisher
  readonly account: Account
  readonly buffers: BufferPool
  readonly waiting: ResendHost<ResendBuffer>['waiting']
  readonly turn: Pick<Turn, 'sliceMessages'>
  readonly timers: Timers
  readonly log: Log
  readonly refusals: Refusals
  readonly metadata: Pick<MetadataAccess, 'current' | 'servesAlone' | 'hasExited'>
  readonly localHandle: (uid: QueueUid) => LocalHandle | undefined
  /** The connection to a peer, if its session is open. */
  readonly openLane: (node: NodeId) => PeerConnection | undefined
}

export class ResendBuffers implements ResendHost<ResendBuffer> {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly publisher: LocalPublisher
  readonly timers: Timers
  readonly time: TurnTime
  readonly log: Log
  readonly refusals: Refusals
  readonly metadata: ResendBuffersOptions['metadata']
  readonly account: Account
  readonly waiting: ResendBuffersOptions['waiting']
  readonly slabs: SlabPool
  readonly windows = new WakeWindows()
  readonly #options: ResendBuffersOptions
  readonly #resendBuffers = new Map<QueueUid, ResendBuffer>()
  /** REFERENCE-4. The buffers of deleted queues whose replicas have not been dropped yet. */
  readonly #deleted = new Map<QueueUid, ResendBuffer>()
  /** The buffers that are not suspended. */
  readonly #active = new Set<ResendBuffer>()
  /** The number of buffers that `#suspendIdle` has last left active. */
  #busyCount = 0
  /** The buffers that wait for a congested lane, or for a leader that has stopped this node. */
  readonly #unsent = new Set<ResendBuffer>()
  /** By the vhost's account, so that a part ends with its vhost. */
  readonly #parts = new WeakMap<Account, VhostPart<ResendBuffer>>()
  #bufferedBytes = 0
  #isFull = false

  constructor(options: ResendBuffersOptions) {
    this.#options = options
    this.slabs = new SlabPool(options.buffers)
    this.account = options.account
    this.waiting = options.waiting
    this.nodeId = options.nodeId
    this.incarnation = options.incarnation
    this.publisher = options.publisher
    this.time = options.publisher.time
    this.timers = options.timers
    this.log = options.log
    this.refusals = options.refusals
    this.metadata = options.metadata
  }

  /** Whether the publishes for the clean sessions of an unreachable node must leave the remaining capacity to others. */
  get isFilling(): boolean {
    return this.#bufferedBytes > this.#bufferedBytesMax / 4
  }
  /** Whether a reachable leader has yet to answer a publish. A suspended buffer is empty. */
  get awaitsAnswers(): boolean {
    return this.#active.values().some((resendBuffer) => resendBuffer.awaitsAnswers)
  }
  /** The most bytes that a fan-out sends after the leader has stopped this node's publishers. */
  get afterStopBytesMax(): number {
    return AFTER_STOP_BYTES_MAX * this.account.node.budgetScale
  }
  get #bufferedBytesMax(): number {
    return BUFFERED_BYTES_MAX * this.account.node.budgetScale
  }
  get #reserveBytes(): number {
    return VHOST_RESERVE_BYTES * this.account.node.budgetScale
  }

  /** Hot. Whether the vhost's publishers must wait (RESEND-7). */
  isFullFor(part: VhostPart<ResendBuffer>): boolean {
    return this.#isFull && part.bytes > this.#reserveBytes
  }

  partOf(vhost: VhostName): VhostPart<ResendBuffer> {
    const account = this.account.ofVhost(vhost)
    const part = this.#parts.get(account) ?? { bytes: 0, waiting: new Set() }
    this.#parts.set(account, part)
    return part
  }

  localHandle(uid: QueueUid): LocalHandle | undefined {
    return this.#options.localHandle(uid)
  }

  peer(node: NodeId): PeerConnection | undefined {
    return this.#options.openLane(node)
  }

  uids(): Iterable<QueueUid> {
    return this.#resendBuffers.keys()
  }

  find(uid: QueueUid): ResendBuffer | undefined {
    return this.#resendBuffers.get(uid)
  }

  /** Hot. As in `OwnPublishes`. */
  unanswered(uid: QueueUid, sequence: number): MessageRef | undefined {
    return (this.#resendBuffers.get(uid) ?? this.#deleted.get(uid))?.unanswered(sequence)
  }

  /** Finds or creates the buffer of a mirrored queue. It lasts as long as the queue, so that its sequences continue. */
  of(record: QueueRecord): ResendBuffer {
    let resendBuffer = this.#resendBuffers.get(record.uid)
    if (resendBuffer === undefined) {
      resendBuffer = new ResendBuffer(record, this)
      this.#resendBuffers.set(record.uid, resendBuffer)
    }
    return resendBuffer
  }

  /** FORWARD-8. Sends a message that an earlier run has saved. Returns a shut gate if the next one must wait. */
  forward(
    record: QueueRecord,
    message: MessageRef,
    { epoch, index, wasDelivered }: SentToMirrors,
  ): FlowGate | undefined {
    const resendBuffer = this.of(record)
    const flags = PRODUCE_HAD | (wasDelivered ? PRODUCE_REDELIVERED : 0)
    resendBuffer.handOn(message.recordBytes, { flags, origin: index, epoch, tracker: undefined, seqNo: 0 })(message)
    resendBuffer.retarget() // Wakes a queue that this node leads.
    resendBuffer.pump()
    return resendBuffer.shutGate
  }

  /** The metadata of the queue changed, or this node's role for it. */
  update(record: QueueRecord): void {
    this.#resendBuffers.get(record.uid)?.update(record)
  }

  /** The queue was deleted, or was lost with its node. With `keepsContent`, `releaseDeleted` must follow. */
  forget(uid: QueueUid, isLost: boolean, keepsContent = false): void {
    const resendBuffer = this.#resendBuffers.get(uid)
    if (resendBuffer === undefined) return
    this.#resendBuffers.delete(uid)
    this.#active.delete(resendBuffer)
    this.#unsent.delete(resendBuffer)
    this.releaseDeleted(uid)
    if (keepsContent) this.#deleted.set(uid, resendBuffer)
    resendBuffer.deleted(isLost, keepsContent)
  }

  /** As in `OwnPublishes`. */
  releaseDeleted(uid: QueueUid): void {
    const resendBuffer = this.#deleted.get(uid)
    this.#deleted.delete(uid)
    resendBuffer?.releaseContent()
  }

  /** Runs `action` once all earlier publishes to the queue have been sent to its leader. */
  afterPublishes(uid: QueueUid, action: () => void): void {
    const resendBuffer = this.#resendBuffers.get(uid)
    if (resendBuffer === undefined) action()
    else resendBuffer.afterPublishes(action)
  }

  /** As `afterPublishes`, for all queues that the node leads. */
  afterPublishesTo(node: NodeId, action: () => void): void {
    const unsent = [...this.#unsent].filter(({ leader }) => leader === node)
    let awaitedCount = unsent.length + 1
    const sent = (): void => {
      awaitedCount -= 1
      if (awaitedCount === 0) action()
    }
    for (const resendBuffer of unsent) resendBuffer.afterPublishes(sent)
    sent()
  }

  /** A session with the node has opened or closed. */
  laneChanged(node: NodeId): void {
    for (const resendBuffer of this.#active) if (resendBuffer.leader === node) resendBuffer.retarget()
    if (this.#active.size > this.#activeMax) this.#suspendIdle()
  }

  /** RESEND-6. The buffer is new, or is no longer suspended. Amortised O(1). */
  activate(resendBuffer: ResendBuffer): void {
    if (this.#active.size >= this.#activeMax + 2 * this.#busyCount) this.#suspendIdle()
    this.#active.add(resendBuffer)
  }

  /** Idle buffers are suspended once more buffers are active than one slice can check. */
  get #activeMax(): number {
    return Math.floor(this.#options.turn.sliceMessages / RETARGET_COST)
  }

  #suspendIdle(): void {
    for (const resendBuffer of this.#active) {
      if (!resendBuffer.canSuspend) continue
      resendBuffer.suspend()
      this.#active.delete(resendBuffer)
    }
    this.#busyCount = this.#active.size
  }

  /** A lane is writable again, or a leader takes publishes again. RESEND-7: the vhosts that hold least send first. */
  writable(): void {
    if (this.#unsent.size === 0) return
    const unsent = [...this.#unsent].sort((left, right) => left.vhostBytes - right.vhostBytes)
    this.#unsent.clear()
    for (const resendBuffer of unsent) resendBuffer.pump()
  }

  /** Applies a leader's `produced` record. */
  produced(buffer: Buffer, start: number, end: number): void {
    const resendBuffer = this.#resendBuffers.get(readU64(buffer, start) as QueueUid)
    const epoch = readU32(buffer, start + 8)
    if (resendBuffer === undefined) {
      // REFERENCE-4. The content of a deleted queue must not fill the buffers for longer than necessary.
      const deleted = this.#deleted.get(readU64(buffer, start) as QueueUid)
      if (deleted?.epoch !== epoch) return // Another epoch's leader may lack the message.
      readProduced(buffer, start + 12, (first, count) => deleted.releaseContent(first, count))
      return
    }

    if (reportsDormancy(buffer, start + 12)) resendBuffer.fellAsleep()
    const failure = readProducedFailure(buffer, start + 12, end)
    readProduced(buffer, start + 12, (first, count) => resendBuffer.settle(epoch, first, count, failure))
  }

  /** Counts bytes that a buffer has stored. */
  reserve(part: VhostPart<ResendBuffer>, bytes: number): void {
    part.bytes += bytes
    this.#bufferedBytes += bytes
    if (this.#bufferedBytes > this.#bufferedBytesMax) this.#isFull = true
  }

  release(part: VhostPart<ResendBuffer>, bytes: number): void {
    part.bytes -= bytes
    this.#bufferedBytes -= bytes
    if (part.waiting.size > 0 && part.bytes <= this.#reserveBytes) {
      const waiting = [...part.waiting]
      part.waiting.clear()
      for (const resendBuffer of waiting) resendBuffer.considerGate()
    }

    if (!this.#isFull || this.#bufferedBytes > this.#bufferedBytesMax / 2) return
    this.#isFull = false
    for (const resendBuffer of this.#active) resendBuffer.considerGate()
  }

  hasUnsent(resendBuffer: ResendBuffer): void {
    this.#unsent.add(resendBuffer)
  }

  /** Called every second. */
  tick(): void {
    this.windows.tick()
    this.slabs.trimRings()
  }

  /** The application stops. */
  close(): void {
    for (const resendBuffer of this.#resendBuffers.values()) resendBuffer.close()
    for (const uid of this.#deleted.keys()) this.releaseDeleted(uid)
    this.#resendBuffers.clear()
    this.#active.clear()
    this.#unsent.clear()
  }
}

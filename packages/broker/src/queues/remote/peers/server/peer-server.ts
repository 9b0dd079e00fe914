/**
 * Serves this node's queues to one peer for one session: its publishes, consumers and requests. `PeerClient` is the
 * other end. Each session gets a new server.
 *
 * PEERSERVER-1 A publish is confirmed when it is safe (`LocalPublisher`). A publish to a deleted queue is confirmed
 * too, as in RabbitMQ, except under EXPIRY-3. A publish to a queue that has another leader fails, except as in
 * PEERSERVER-7.
 * PEERSERVER-2 A delivered message is held in the peer's name until the peer settles it, and other settlements are
 * ignored. So a late or repeated settlement cannot affect a message that another consumer holds.
 * PEERSERVER-3 When the session ends, its consumers are suspended and its messages are requeued once, unless the peer
 * claims them (`DeliveryClaims`).
 * PEERSERVER-4 A record for a queue whose declaration this node has not applied yet is parked, with all later records.
 * A queue's uid is the index of its declaration in the metadata log, which distinguishes "not yet" from "deleted".
 * PEERSERVER-5 A consumer has at most its window in transit (`PeerConsumer`), and no credit while the lane is
 * congested. Large messages that the peer has in its replica are an exception to both, up to a limit for all its
 * consumers together.
 * PEERSERVER-6 These publishes name no epoch. A mirrored queue that has had another leader refuses them, because a
 * delayed one would be enqueued after later ones. A node that knows of the mirrors names the epoch (`ResendBuffer`).
 * A queue without mirrors nacks them once the same node has published to it with an epoch, because those came later.
 * PEERSERVER-7 A publisher without confirms would not notice those refusals. Its publish is delayed only if its node was
 * stalled or unreachable during a move. It is enqueued, or forwarded to the queue's leader: late rather than lost.
 *
 * Races:
 * - Cancel and deliveries: deliveries written before the reply reach the peer, which returns them.
 * - Cancel and deletion: the consumer is already gone, and the cancel is still answered.
 * - Delete: the conditions are checked here, and then the deletion is proposed. A message that arrives in between is
 *   deleted with the queue. The reply counts the messages that were ready when the deletion was applied.
 * - The session ends during a deletion or a sync: the server is closed, so the answer is dropped.
 *
 * While this node's log or a mirror is behind, a flow record stops the peer's publishers.
 */

import { ByteReader, readU16, readU32, readU64 } from '@warren/codec'
import {
  type LogIndex,
  MessageRef,
  type NodeId,
  type QueueUid,
  type Refusals,
  type RefusedMessage,
  type Result,
} from '@warren/kernel'
import { decodeInitiator } from '@warren/model'
import { SettleRanges } from '@warren/queue'
import type { FlowGate, GateWaiter } from '@warren/resources'
import { type ConfirmParts, DeferredParts, failPart, type PartFailure } from '../../../../confirm-parts.ts'
import type { CancelReason, Claim, GotMessage, QueueError } from '../../../../queue-operations.ts'
import type { CommitQueue } from '../../../leader/commit-queue.ts'
import type { LocalConsumer } from '../../../leader/consumer-registry.ts'
import type { CheckDependencies } from '../../../leader/expiry/deletion-check.ts'
import type { LocalHandle } from '../../../leader/local-handle.ts'
import type { LocalPublisher } from '../../../leader/local-publisher.ts'
import type { LocalQueue } from '../../../leader/local-queue.ts'
import { addPeerConsumer } from '../../../leader/views/cluster-views.ts'
import { encodeFailure } from '../../../records/wire/failure-codec.ts'
import { writeCancelled, writeSettled } from '../../../records/wire/outgoing-settles.ts'
import {
  CREDIT_RECORD_BYTES,
  DELETE_IF_EMPTY,
  DELETE_IF_UNUSED,
  KIND_ANNOTATE,
  KIND_BROWSE,
  KIND_CANCEL,
  KIND_CLAIMS,
  KIND_COMMIT,
  KIND_CONSUME,
  KIND_CONSUMERS,
  KIND_CREDIT,
  KIND_DECLARED,
  KIND_DELETE,
  KIND_FLOW,
  KIND_GET,
  KIND_PUBLISH,
  KIND_PURGE,
  KIND_SETTLE,
  KIND_STATISTICS,
  KIND_WITHDRAW,
  PUBLISH_HEADER_BYTES,
  readConsume,
  UID_BYTES,
  writeClaims,
  writeConsumerFacts,
  writePage,
  writeStatistics,
} from '../../../records/wire/peer-codec.ts'
import type { PeerLane } from '../../../records/wire/peer-lane.ts'
import { PeerConsumer, type WindowExcess } from './peer-consumer.ts'
import { PeerReplies } from './peer-replies.ts'
import { PublishParts } from './publish-parts.ts'
import { RefusedSequences } from './refused-sequences.ts'
import { takeSettles, UnackedMessages } from './unacked-messages.ts'

/** The part of this node in two-phase commits. */
export interface CommitService {
  answer(queue: CommitQueue, request: string, done: (answer: string) => void): void
  /** The queue has opened with the notes of an earlier leader or run, and has delivered nothing yet. */
  opened(queue: CommitQueue): void
  readonly askStaged?: CheckDependencies['askStaged']
  readonly askSchedule?: CheckDependencies['askSchedule']
  /** The prepared parts of this node's queues. */
  parts?(): readonly { readonly isPending: boolean; readonly queue: CommitQueue }[]
  /** Called every second. */
  tick(): void
}

/** The queues that this node leads. */
export interface ServedQueues {
  readonly commits: CommitService | undefined
  readonly claims: {
    answer(uid: QueueUid, epoch: number): readonly Claim[] | undefined
    sessionEnded(queue: LocalQueue, node: NodeId, indexes: Float64Array): void
  }
  localHandle(uid: QueueUid): LocalHandle | undefined
  isKnown(uid: QueueUid): boolean
  isSealed(uid: QueueUid): boolean
  /** Publishes the message to these known queues, as `MessageDispatcher.publish` does for a client. */
  forward(uids: readonly QueueUid[], message: MessageRef, tracker: ConfirmParts | undefined): void
  /** Whether the running incarnation of the node has published to the queue through a `ResendBuffer`. */
  hasProducer(queue: LocalQueue, node: NodeId): boolean
  /** Whether the queue may have been declared by a command that this node has not applied yet. */
  isNotAppliedYet(uid: QueueUid): boolean
}

interface PeerServerOptions {
  readonly lane: PeerLane
  readonly served: ServedQueues
  readonly publisher: LocalPublisher
  /** Schedules `flush` for the end of the turn. */
  readonly scheduleFlush: () => void
  readonly refusals: Refusals
}

export class PeerServer implements ConfirmParts, GateWaiter {
  readonly #lane: PeerLane
  readonly #served: ServedQueues
  readonly #publisher: LocalPublisher
  readonly #scheduleFlush: () => void
  readonly #refusals: Refusals
  readonly #consumers = new Map<number, PeerConsumer>()
  /** The ids of the consumers that wait for SUSPENDED-4, and that the peer has not cancelled. */
  readonly #undecided = new Set<number>()
  readonly #excess: WindowExcess = { bytes: 0 }
  /** Cancelled consumers whose successor waits for the peer's second cancel. */
  readonly #handingOver = new Map<number, LocalConsumer>()
  readonly #unacked = new Map<QueueUid, UnackedMessages>()
  readonly #done = new SettleRanges()

  readonly #refused = new RefusedSequences()
  readonly #answers: PeerReplies
  readonly #parts = new PublishParts()
  readonly #message = new MessageRef()
  #hasStoppedPeer = false
  #isClosed = false

  constructor(options: PeerServerOptions) {
    this.#lane = options.lane
    this.#served = options.served
    this.#publisher = options.publisher
    this.#scheduleFlush = options.scheduleFlush
    this.#refusals = options.refusals
    this.#answers = new PeerReplies(options.lane, options.scheduleFlush)
  }

  get consumerCount(): number {
    return this.#consumers.size
  }
  get unackedCount(): number {
    return Array.from(this.#unacked.values()).reduce((count, unacked) => count + unacked.count, 0)
  }

  /** Handles one record from the peer. Returns false if it must be parked (PEERSERVER-4). */
  record(kind: number, buffer: Buffer, start: number, end: number): boolean {
    switch (kind) {
      case KIND_PUBLISH:
        return this.publish(buffer, start, end) !== 'parked'
      case KIND_SETTLE:
        this.#settle(buffer, start, end)
        return true
      case KIND_CREDIT:
        this.#credited(buffer, start, end)
        return true
      default:
        return this.#request(kind, buffer, start, end)
    }
  }

  /** `PublishParts` counts the parts. The sequences that follow are the peer's publish sequences. */
  expect(): void {}

  partDone(sequence: number): void {
    if (this.#isClosed || !this.#parts.done(sequence)) return
    this.#done.add(sequence)
    this.#scheduleFlush()
  }

  partFailed(sequence: number, failure: PartFailure, message?: RefusedMessage): void {
    if (this.#isClosed || !this.#parts.failed(sequence)) return
    // The peer records the nack, but has kept no copy of the message.
    const { cause, queue, limit: detail } = failure
    if (message !== undefined) this.#refusals.record({ cause, outcome: 'nack', queue, detail, count: 0 }, message)
    this.#refused.add(sequence, encodeFailure(failure))
    this.#scheduleFlush()
  }

  gateOpened(): void {
    if (this.#isClosed) return
    this.#hasStoppedPeer = false
    this.#sendFlow(0)
  }

  /** At the end of the turn: writes the confirms and nacks. The caller flushes the lane. */
  flush(): void {
    if (this.#done.size > 0) writeSettled(this.#done, false, this.#lane.writer)
    if (this.#refused.isEmpty) return
    for (const [text, ranges] of this.#refused.takeAll()) writeSettled(ranges, true, this.#lane.writer, text)
  }

  /** The lane is writable again. */
  writable(): void {
    for (const consumer of this.#consumers.values()) consumer.resume()
  }

  /** The queue was deleted or has a new leader. Its consumers have been cancelled. */
  queueClosed(uid: QueueUid): void {
    this.#unacked.delete(uid)
  }

  /** The peer's clients hold the message from an earlier leader or session, and will settle it in this session. */
  hold(queue: LocalQueue, index: LogIndex): void {
    this.#unackedOf(queue).add(index, 0)
  }

  /** The session has ended (PEERSERVER-3). */
  close(): void {
    this.#isClosed = true
    this.#answers.close()
    this.#publisher.forget(this)
    const consumers = [...this.#consumers.values()]
    this.#consumers.clear()
    for (const consumer of consumers) consumer.handle?.lost()
    for (const handle of this.#handingOver.values()) handle.handOver()
    for (const unacked of this.#unacked.values())
      this.#served.claims.sessionEnded(unacked.queue, this.#lane.peer, unacked.takeAll())
    this.#unacked.clear()
  }

  /** Hot. A numbered publish has no confirm, although its node may want an answer (REPLAY-4). */
  publish(buffer: Buffer, start: number, end: number, isNumbered = false): 'accepted' | 'refused' | 'parked' {
    const sequence = readU64(buffer, start) // `isWellFormed` has checked the length.
    const isAnswered = sequence > 0
    const mayBeLate = isNumbered || !isAnswered // PEERSERVER-7: its publisher would not notice a refusal.
    let moved: QueueUid[] | undefined
    const record = start + PUBLISH_HEADER_BYTES + readU16(buffer, start + 8) * UID_BYTES
    const message = this.#message
    message.read(buffer, record, end)
    const targets = this.#publisher.peerTargets.emptied()
    for (let at = start + PUBLISH_HEADER_BYTES; at < record; at += UID_BYTES) {
      const uid = readU64(buffer, at) as QueueUid
      const handle = this.#served.localHandle(uid)
      const queue = handle?.dormant?.isReplicated === true ? handle.awakeForPeer() : handle?.queue
      if (queue !== undefined) {
        // A delayed publish without an epoch would be enqueued after later ones.
        const isAccepted = mayBeLate || (queue.takesUnfenced && !this.#served.hasProducer(queue, this.#lane.peer))
        if (isAccepted) targets.add(queue, queue.admit(message, isAnswered))
        else targets.addRefusal({ cause: 'leaderChanged', queue: queue.record })
      } else if (handle !== undefined) handle.admitTo(targets, message, isAnswered)
      else if (this.#served.isNotAppliedYet(uid)) return 'parked'
      else if (this.#served.isSealed(uid)) targets.addRefusal({ cause: 'queueDeleted' })
      else if (!this.#served.isKnown(uid)) continue
      else if (mayBeLate) {
        moved ??= []
        moved.push(uid)
      } else targets.addRefusal({ cause: 'leaderChanged' })
    }
    const { failure } = targets
    const parts = this.#publisher.publishTo(targets, message)
    if (failure !== undefined) failPart(this.#refusals, isAnswered ? this : undefined, sequence, failure, message)
    else if (isAnswered) this.#parts.await(this, sequence, parts, moved === undefined ? 0 : 1)
    if (moved !== undefined) this.#forward(moved, message, failure === undefined ? sequence : 0)
    message.dropSource()
    this.considerFlow()
    return failure === undefined ? 'accepted' : 'refused'
  }

  /**
   * PEERSERVER-7. Unless `sequence` is 0, the outcome is one part of the publish. A slow leader does not stop the peer,
   * because two nodes that forward to each other would then wait forever. The peer sends such publishes only until it
   * learns of the move.
   */
  #forward(uids: readonly QueueUid[], message: MessageRef, sequence: number): void {
    message.mayWait = true
    if (sequence === 0) {
      this.#served.forward(uids, message, undefined)
      return
    }

    // The message may wait for an unavailable leader, and is answered only when it has arrived.
    const parts = new DeferredParts()
    this.#served.forward(uids, message, parts)
    const settle = (): void =>
      parts.failure === undefined ? this.partDone(sequence) : this.partFailed(sequence, parts.failure)
    if (parts.isSettled) settle()
    else parts.onSettled = settle
  }

  /** REPLAY-4. Answers a publish that an earlier session has handled, without enqueuing it again. */
  answerRepeated(buffer: Buffer, start: number, wasAccepted: boolean): void {
    const sequence = readU64(buffer, start)
    if (sequence === 0) return

    // The log's sync is all that a queue without mirrors needs. For any other, the outcome is unknown.
    let isStored = wasAccepted
    const durable: QueueUid[] = []
    for (let i = 0; i < readU16(buffer, start + 8); i += 1) {
      const uid = readU64(buffer, start + PUBLISH_HEADER_BYTES + i * UID_BYTES) as QueueUid
      const record = this.#served.localHandle(uid)?.record
      isStored &&= record?.mirrors.length === 0
      if (record?.durable === true) durable.push(uid)
    }
    if (isStored) this.#parts.await(this, sequence, this.#publisher.logParts(durable))
    else this.partFailed(sequence, { cause: 'leaderUnreachable' })
  }

  /** Stops the peer's publishers if the log or a mirror has fallen behind, or until `gate` opens. */
  considerFlow(gate: FlowGate | undefined = this.#publisher.shutGate): void {
    if (this.#hasStoppedPeer || gate === undefined) return
    this.#hasStoppedPeer = true
    gate.wait(this)
    this.#sendFlow(1)
  }

  #settle(buffer: Buffer, start: number, end: number): void {
    const unacked = this.#unacked.get(readU64(buffer, start) as QueueUid)
    if (unacked !== undefined) takeSettles(unacked, buffer, start + UID_BYTES, end, this.#creditSettled)
  }

  #credited(buffer: Buffer, start: number, end: number): void {
    const windowAt = start + CREDIT_RECORD_BYTES
    const windowBytes = windowAt + 4 <= end ? readU32(buffer, windowAt) : undefined
    const consumer = this.#consumers.get(readU32(buffer, start))
    consumer?.credit(readU32(buffer, start + 4), readU32(buffer, start + 8), windowBytes)
  }

  readonly #creditSettled = (consumerId: number, messages: number): void => {
    if (consumerId === 0 || messages === 0) return
    const consumer = this.#consumers.get(consumerId)
    if (consumer?.isCreditedWhenSettled) consumer.credit(messages, 0)
  }

  #request(kind: number, buffer: Buffer, start: number, end: number): boolean {
    const id = readU32(buffer, start)
    const uid = readU64(buffer, start + 4) as QueueUid
    const reader = new ByteReader(buffer, start + 12, end)
    if (kind === KIND_CANCEL) {
      this.#cancel(id, reader.u32(), reader.remaining > 0)
      return true
    }
    if (kind === KIND_WITHDRAW) {
      this.#withdraw(id, reader)
      return true
    }
    if (kind === KIND_CLAIMS) {
      const claims = this.#served.claims.answer(uid, reader.u32())
      if (claims !== undefined) this.#answers.status(id, undefined, (body) => writeClaims(claims, body))
      return claims !== undefined
    }
    const queue = this.#served.localHandle(uid)
    if (queue === undefined) {
      if (this.#served.isNotAppliedYet(uid)) return false
      const error: QueueError = { kind: this.#served.isKnown(uid) ? 'leaderDown' : 'notFound' }
      if (kind === KIND_GET) this.#answers.got(id, uid, error, undefined)
      else this.#answers.status(id, error)
      return true
    }
    this.#ask(kind, id, queue, reader)
    return true
  }

  #ask(kind: number, id: number, queue: LocalHandle, reader: ByteReader): void {
    switch (kind) {
      case KIND_CONSUME:
        this.#consume(id, queue, reader)
        break
      case KIND_GET:
        this.#get(id, queue)
        break
      case KIND_ANNOTATE:
        queue.annotate(reader.u64() as LogIndex, Buffer.from(reader.longBytes())) // The queue ignores an unknown index.
        this.#answers.status(id, undefined)
        break
      case KIND_COMMIT:
        this.#served.commits?.answer(queue.commits, reader.longstr(), (answer) =>
          this.#answers.status(id, undefined, (body) => body.longstr(answer)),
        )
        break
      case KIND_BROWSE:
        queue.browse(reader.u64(), reader.u32(), (result) => this.#answers.result(id, result, writePage))
        break
      case KIND_PURGE:
        queue.purge((result) => this.#answers.result(id, result, (count, body) => body.u64(count)))
        break
      case KIND_DELETE: {
        const flags = reader.u8()
        const options = { ifUnused: (flags & DELETE_IF_UNUSED) !== 0, ifEmpty: (flags & DELETE_IF_EMPTY) !== 0 }
        const initiator = reader.remaining > 0 ? decodeInitiator(reader.bytes(reader.remaining)) : undefined
        queue.delete({ ...options, initiator }, (result) =>
          this.#answers.result(id, result, (count, body) => body.u64(count)),
        )
        break
      }
      case KIND_STATISTICS:
        queue.statistics((result) => this.#answers.result(id, result, writeStatistics))
        break
      case KIND_DECLARED:
        queue.declared((result) => this.#answers.result(id, result, writeStatistics))
        break
      case KIND_CONSUMERS:
        queue.consumers((result) => this.#answers.result(id, result, writeConsumerFacts))
        break
      default:
        this.#answers.status(id, { kind: 'unavailable', text: `request ${kind} is unknown` })
    }
  }

  /** The get may have to wait. If the session ends meanwhile, it takes no message. */
  #get(id: number, queue: LocalHandle): void {
    const answer = (result: Result<GotMessage | undefined, QueueError>): void => {
      this.#answers.got(id, queue.uid, result.ok ? undefined : result.error, result.ok ? result.value : undefined)
      if (result.ok && result.value !== undefined) this.#unackedOf(queue.awake()).add(result.value.index, 0)
    }
    queue.get(false, answer, () => !this.#isClosed)
  }

  #consume(id: number, handle: LocalHandle, reader: ByteReader): void {
    const record = readConsume(reader)
    const woken = handle.awakeFor('consume')
    if (!woken.ok) {
      this.#answers.status(id, woken.error)
      return
    }

    this.#undecided.add(record.consumerId)
    woken.value.consumerRegistry.beforeAdd(record, () => {
      const isWanted = this.#undecided.delete(record.consumerId) && !this.#isClosed
      if (isWanted) this.#addConsumer(id, woken.value, record)
      else this.#answers.status(id, { kind: 'leaderDown' })
    })
  }

  #addConsumer(id: number, queue: LocalQueue, record: ReturnType<typeof readConsume>): void {
    const consumer = new PeerConsumer({
      record,
      lane: this.#lane,
      unacked: this.#unackedOf(queue),
      excess: this.#excess,
      scheduleFlush: this.#scheduleFlush,
      onCancelled: (gone, reason) => this.#consumerCancelled(gone, reason),
    })
    const added = addPeerConsumer(queue, { ...record, sink: consumer })
    if (!added.ok) {
      this.#answers.status(id, added.error)
      return
    }
    consumer.handle = added.value
    this.#consumers.set(consumer.id, consumer)
    this.#answers.status(id, undefined)
  }

  #cancel(id: number, consumerId: number, delaysHandOver: boolean): void {
    this.#undecided.delete(consumerId)
    const { handle } = this.#consumers.get(consumerId) ?? {}
    if (!delaysHandOver) {
      this.#handingOver.get(consumerId)?.handOver()
      this.#handingOver.delete(consumerId)
    } else if (handle !== undefined) this.#handingOver.set(consumerId, handle)
    const answer = (): void => {
      this.#consumers.get(consumerId)?.removed()
      this.#consumers.delete(consumerId)
      this.#answers.status(id, undefined)
    }
    // The consumer receives messages until the cancel completes. It stays registered, so that `close` can remove it.
    if (handle === undefined) answer()
    else handle.cancel(answer, delaysHandOver)
  }

  #withdraw(id: number, reader: ByteReader): void {
    const consumer = this.#consumers.get(reader.u32())
    if (consumer === undefined) {
      this.#answers.status(id, { kind: 'notFound' })
      return
    }
    const answer = (): void => this.#answers.status(id, undefined)
    consumer.withdraw(reader.u32())
    if (reader.u8() === 1) consumer.afterDeliveries(answer)
    else answer()
  }

  #consumerCancelled(consumer: PeerConsumer, reason: CancelReason): void {
    consumer.removed()
    if (!this.#consumers.delete(consumer.id) || this.#isClosed) return
    writeCancelled(this.#lane.writer, consumer.id, reason)
    this.#scheduleFlush()
  }

  #unackedOf(queue: LocalQueue): UnackedMessages {
    const unacked = this.#unacked.get(queue.uid) ?? new UnackedMessages(queue)
    this.#unacked.set(queue.uid, unacked)
    return unacked
  }

  #sendFlow(isStopped: 0 | 1): void {
    const writer = this.#lane.writer
    writer.begin(KIND_FLOW, 1)
    writer.buffer[writer.offset] = isStopped
    writer.end()
    this.#scheduleFlush()
  }
}

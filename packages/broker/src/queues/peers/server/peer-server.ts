/**
 * This node's side of its own queues for one peer, in one session: takes the peer's publishes, consumers and requests,
 * and answers them. `PeerClient` is the other end; one handler lives as long as its session and is never used again.
 *
 * I1 A publish is answered when it is where it must be: persistent in a durable queue, when the log has synced it; otherwise, when
 *    enqueued. To a queue that is deleted it counts as done (RabbitMQ: confirm.ack), to one that leads elsewhere by now as failed.
 * I2 What was delivered or got is held under the peer's name until the peer settles it; a settlement of anything else
 *    is ignored. So no late or repeated settlement can touch a message that somebody else holds.
 * I3 When the session ends, its consumers go and everything held is requeued, once, unless the peer claims it (`DeliveryClaims`).
 * I4 A record for a queue whose declaration this node has not applied yet waits, and all records behind it (order!). A
 *    queue's uid is the index of its declaration in the metadata's log, so "not yet" and "no more" are told apart.
 * I5 A consumer has at most its window under way: see `PeerConsumer`; while the lane is congested it has no credit.
 * I6 These publishes name no epoch. To a queue that has led elsewhere meanwhile one that comes late would come in behind what followed it:
 *    refused. Whoever knows that the queue has mirrors names the epoch (`ResendBuffer`).
 *
 * Races
 *   Cancel against deliveries: what was written before the reply reaches the peer, which sends it back.
 *   Cancel against deletion: the consumer has gone when the cancel comes; the cancel is answered all the same.
 *   Delete: checked here, then proposed as metadata; a message or consumer that comes between is deleted with the queue.
 *   Its reply comes after this node has applied the deletion, so the reply's count is what was ready at that moment.
 *   The session ends while a deletion or a sync is under way: its answer finds the handler closed and is dropped.
 * When this node's log falls behind, the peer is told to stop its publishers, and to go on when the gate opens.
 */
import { ByteReader, readU16, readU32, readU64 } from '@warren/codec'
import { type LogIndex, MessageRef, type NodeId, type QueueUid, type Result } from '@warren/kernel'
import { SettleRanges } from '@warren/queue'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import type { GateWaiter } from '../../../flow-gate.ts'
import type { CancelReason, Claim, GotMessage, QueueError } from '../../../queue-operations.ts'
import { isWritten } from '../../local/admission.ts'
import type { LocalConsumer } from '../../local/consumer-registry.ts'
import type { LocalPublisher } from '../../local/local-publisher.ts'
import type { LocalQueue } from '../../local/local-queue.ts'
import { writeCancelled, writeSettled } from '../../wire/outgoing-settles.ts'
import {
  DELETE_IF_EMPTY,
  DELETE_IF_UNUSED,
  KIND_CANCEL,
  KIND_CLAIMS,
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
  PUBLISH_HEADER_BYTES,
  readConsume,
  UID_BYTES,
  writeClaims,
  writeConsumerFacts,
  writeStatistics,
} from '../../wire/peer-codec.ts'
import type { PeerLane } from '../../wire/peer-lane.ts'
import { HeldMessages, takeSettles } from './held-messages.ts'
import { PeerConsumer } from './peer-consumer.ts'
import { PeerReplies } from './peer-replies.ts'
import { PublishParts } from './publish-parts.ts'

/** The queues that this node leads. */
export interface ServedQueues {
  readonly claims: {
    answer(uid: QueueUid, epoch: number): readonly Claim[] | undefined
    sessionEnded(queue: LocalQueue, node: NodeId, indexes: Float64Array): void
  }
  localQueue(uid: QueueUid): LocalQueue | undefined
  isKnown(uid: QueueUid): boolean
  /** The queue was declared by a command that has not been applied here. */
  isYetToCome(uid: QueueUid): boolean
}

interface PeerServerOptions {
  readonly lane: PeerLane
  readonly served: ServedQueues
  readonly publisher: LocalPublisher
  /** There is something to write at the end of the turn. */
  readonly mark: () => void
}

export class PeerServer implements ConfirmParts, GateWaiter {
  readonly #lane: PeerLane
  readonly #served: ServedQueues
  readonly #publisher: LocalPublisher
  readonly #mark: () => void
  readonly #consumers = new Map<number, PeerConsumer>()
  /** Cancelled consumers whose successor waits for the peer's second cancel. */
  readonly #handingOver = new Map<number, LocalConsumer>()
  readonly #held = new Map<QueueUid, HeldMessages>()
  readonly #done = new SettleRanges()
  readonly #failed = new SettleRanges()
  readonly #answers: PeerReplies
  readonly #parts = new PublishParts()
  /** The targets of the publish under way; hot, reused. */
  readonly #targets: LocalQueue[] = []
  /** Those that have had its message. */
  readonly #had: LocalQueue[] = []
  readonly #message = new MessageRef()
  #hasStoppedPeer = false
  #isClosed = false

  constructor(options: PeerServerOptions) {
    this.#lane = options.lane
    this.#served = options.served
    this.#publisher = options.publisher
    this.#mark = options.mark
    this.#answers = new PeerReplies(options.lane, options.mark)
  }

  get consumerCount(): number {
    return this.#consumers.size
  }
  get heldCount(): number {
    return Array.from(this.#held.values()).reduce((count, held) => count + held.count, 0)
  }

  /** One record of the peer's. False: its queue is yet to come. */
  record(kind: number, buffer: Buffer, start: number, end: number): boolean {
    switch (kind) {
      case KIND_PUBLISH:
        return this.#publish(buffer, start, end)
      case KIND_SETTLE:
        this.#settle(buffer, start, end)
        return true
      case KIND_CREDIT:
        this.#consumers.get(readU32(buffer, start))?.credit(readU32(buffer, start + 4), readU32(buffer, start + 8))
        return true
      default:
        return this.#request(kind, buffer, start, end)
    }
  }

  /** The parts are publish sequences of the peer's. */
  expect(): void {}

  partDone(sequence: number): void {
    if (this.#isClosed || !this.#parts.done(sequence)) return
    this.#done.add(sequence)
    this.#mark()
  }

  partFailed(sequence: number): void {
    if (this.#isClosed || !this.#parts.failed(sequence)) return
    this.#failed.add(sequence)
    this.#mark()
  }

  gateOpened(): void {
    if (this.#isClosed) return
    this.#hasStoppedPeer = false
    this.#sendFlow(0)
  }

  /** The turn's end: what was gathered is written; the lane is flushed by the caller. */
  flush(): void {
    if (this.#done.size > 0) writeSettled(this.#done, false, this.#lane.writer)
    if (this.#failed.size > 0) writeSettled(this.#failed, true, this.#lane.writer)
  }

  /** The lane has room again. */
  writable(): void {
    for (const consumer of this.#consumers.values()) consumer.resume()
  }

  /** The queue has been deleted or leads elsewhere; its consumers have been told. */
  queueClosed(uid: QueueUid): void {
    this.#held.delete(uid)
  }

  /** The peer's clients hold the message from an earlier leader or session, and will settle it in this session. */
  hold(queue: LocalQueue, index: LogIndex): void {
    this.#heldOf(queue).add(index, 0)
  }

  /** I3. The lane is not open any more. */
  close(): void {
    this.#isClosed = true
    this.#answers.close()
    this.#publisher.forget(this)
    const consumers = [...this.#consumers.values()]
    this.#consumers.clear()
    for (const consumer of consumers) consumer.handle?.lost()
    for (const handle of this.#handingOver.values()) handle.handOver()
    for (const held of this.#held.values())
      this.#served.claims.sessionEnded(held.queue, this.#lane.peer, held.takeAll())
    this.#held.clear()
  }

  #publish(buffer: Buffer, start: number, end: number): boolean {
    const sequence = readU64(buffer, start) // A record is as long as its length says.
    const isAnswered = sequence > 0
    const record = start + PUBLISH_HEADER_BYTES + readU16(buffer, start + 8) * UID_BYTES
    const message = this.#message
    message.read(buffer, record, end)
    let count = 0
    let isRefused = false
    let isUnavailable = false
    let hadCount = 0
    for (let at = start + PUBLISH_HEADER_BYTES; at < record; at += UID_BYTES) {
      const uid = readU64(buffer, at) as QueueUid
      const queue = this.#served.localQueue(uid)
      if (queue !== undefined) {
        const admittance = queue.takesUnfenced ? queue.admit(message, isAnswered) : 'unsafe' // I6
        if (admittance === 'duplicate') this.#had[hadCount++] = queue
        else if (admittance !== 'taken') isRefused = true
        if (admittance === 'unsafe') isUnavailable = true
        if (isWritten(admittance)) this.#targets[count++] = queue
      } else if (this.#served.isYetToCome(uid)) return false
      else if (this.#served.isKnown(uid)) isUnavailable = true // It leads elsewhere by now.
    }
    if (isUnavailable && isAnswered) count = 0 // It will come again: see MessageDispatcher.
    const publisher = this.#publisher
    let parts = publisher.publish(this.#targets, count, message)
    if (hadCount > 0) parts = publisher.join(this.#had, hadCount, message.isPersistent)
    message.letGo()
    if (isAnswered && (isRefused || isUnavailable)) this.partFailed(sequence)
    else if (isAnswered) this.#parts.await(this, sequence, publisher, parts)
    this.considerFlow()
    return true
  }

  /** The log, or a mirror, may have fallen behind. */
  considerFlow(): void {
    if (this.#hasStoppedPeer || this.#publisher.shutGate === undefined) return
    this.#hasStoppedPeer = true
    this.#publisher.shutGate.wait(this)
    this.#sendFlow(1)
  }

  #settle(buffer: Buffer, start: number, end: number): void {
    const held = this.#held.get(readU64(buffer, start) as QueueUid)
    if (held !== undefined) takeSettles(held, buffer, start + UID_BYTES, end, this.#creditSettled)
  }

  readonly #creditSettled = (consumerId: number, messages: number): void => {
    if (consumerId === 0 || messages === 0) return
    const consumer = this.#consumers.get(consumerId)
    if (consumer !== undefined && !consumer.isCreditedWhenTaken) consumer.credit(messages, 0)
  }

  #request(kind: number, buffer: Buffer, start: number, end: number): boolean {
    const id = readU32(buffer, start)
    const uid = readU64(buffer, start + 4) as QueueUid
    const reader = new ByteReader(buffer, start + 12, end)
    if (kind === KIND_CANCEL) {
      this.#cancel(id, reader.u32(), reader.remaining > 0)
      return true
    }
    if (kind === KIND_CLAIMS) {
      const claims = this.#served.claims.answer(uid, reader.u32())
      if (claims !== undefined) this.#answers.status(id, undefined, (body) => writeClaims(claims, body))
      return claims !== undefined
    }
    const queue = this.#served.localQueue(uid)
    if (queue === undefined) {
      if (this.#served.isYetToCome(uid)) return false
      const error: QueueError = { kind: this.#served.isKnown(uid) ? 'leaderDown' : 'notFound' }
      if (kind === KIND_GET) this.#answers.got(id, uid, error, undefined)
      else this.#answers.status(id, error)
      return true
    }
    this.#ask(kind, id, queue, reader)
    return true
  }

  #ask(kind: number, id: number, queue: LocalQueue, reader: ByteReader): void {
    switch (kind) {
      case KIND_CONSUME:
        this.#consume(id, queue, reader)
        break
      case KIND_GET:
        this.#get(id, queue)
        break
      case KIND_PURGE:
        queue.purge((result) => this.#answers.result(id, result, (count, body) => body.u64(count)))
        break
      case KIND_DELETE: {
        const flags = reader.u8()
        const options = { ifUnused: (flags & DELETE_IF_UNUSED) !== 0, ifEmpty: (flags & DELETE_IF_EMPTY) !== 0 }
        queue.delete(options, (result) => this.#answers.result(id, result, (count, body) => body.u64(count)))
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

  /** It may wait; once the session is over, the message stays where it is. */
  #get(id: number, queue: LocalQueue): void {
    const answer = (result: Result<GotMessage | undefined, QueueError>): void => {
      this.#answers.got(id, queue.uid, result.ok ? undefined : result.error, result.ok ? result.value : undefined)
      if (result.ok && result.value !== undefined) this.#heldOf(queue).add(result.value.index, 0)
    }
    queue.get(false, answer, () => !this.#isClosed)
  }

  #consume(id: number, queue: LocalQueue, reader: ByteReader): void {
    const record = readConsume(reader)
    const consumer = new PeerConsumer({
      record,
      lane: this.#lane,
      held: this.#heldOf(queue),
      mark: this.#mark,
      onCancelled: (gone, reason) => this.#consumerCancelled(gone, reason),
    })
    // Held here until the peer's client has it, no_ack or not: see remote-consumer.ts.
    const added = queue.consumerRegistry.add({ ...record, sink: consumer }, false)
    if (!added.ok) {
      this.#answers.status(id, added.error)
      return
    }
    consumer.handle = added.value
    this.#consumers.set(consumer.id, consumer)
    this.#answers.status(id, undefined)
  }

  #cancel(id: number, consumerId: number, delaysHandOver: boolean): void {
    const { handle } = this.#consumers.get(consumerId) ?? {}
    if (!delaysHandOver) {
      this.#handingOver.get(consumerId)?.handOver()
      this.#handingOver.delete(consumerId)
    } else if (handle !== undefined) this.#handingOver.set(consumerId, handle)
    const answer = (): void => {
      this.#consumers.delete(consumerId)
      this.#answers.status(id, undefined)
    }
    // Until then it is given messages, which nobody would give back if the lane closed and it was not known any more.
    if (handle === undefined) answer()
    else handle.cancel(answer, delaysHandOver)
  }

  #consumerCancelled(consumer: PeerConsumer, reason: CancelReason): void {
    if (!this.#consumers.delete(consumer.id) || this.#isClosed) return
    writeCancelled(this.#lane.writer, consumer.id, reason)
    this.#mark()
  }

  #heldOf(queue: LocalQueue): HeldMessages {
    const held = this.#held.get(queue.uid) ?? new HeldMessages(queue)
    this.#held.set(queue.uid, held)
    return held
  }

  #sendFlow(isStopped: 0 | 1): void {
    const writer = this.#lane.writer
    writer.begin(KIND_FLOW, 1)
    writer.buffer[writer.offset] = isStopped
    writer.end()
    this.#mark()
  }
}

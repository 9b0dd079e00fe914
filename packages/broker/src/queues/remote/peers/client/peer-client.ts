/**
 * This node's use of the queues that one peer leads: publishes, consumers and requests, and the peer's answers.
 * `PeerServer` is the other end. `PeerLane` carries the records of both, in order and in sessions.
 *
 * Flow: publish -> settled; consume -> reply, deliver*, settle*, credit*; cancel -> reply; get -> gotReply, settle;
 * purge, delete, statistics, consumers -> reply.
 *
 * PEERCLIENT-1 A publish that wants an answer is settled exactly once: by the peer, or as failed when the session ends.
 * Failed means unknown, because the leader may have the message. This class never resends; `ResendBuffer` does that for
 * mirrored queues, and `ReplaySender` for publishes without confirms.
 * PEERCLIENT-2 Every request is answered exactly once: by the peer, by its deadline, or with `leaderDown` when the
 * session ends.
 * PEERCLIENT-3 A message that the peer counts as held by this node is with a client, in a consumer's stash, or
 * returned. The peer requeues all of them when the session ends, so no settlement may reach the next session. Handles
 * remember their session, and unwritten settlements are dropped.
 * PEERCLIENT-4 Settlements are written before any later request, so that a get sees the effect of an earlier nack on
 * its channel.
 *
 * Races:
 * - A consume or get times out, and its answer arrives later. The cancel follows the consume on the ordered lane, and
 *   the message of the get is returned.
 * - Deliveries cross a cancel. They go to the sink while it has credit, and the others are returned.
 * - The leader cancels a consumer while this node's cancel is in transit. The leader still answers the cancel.
 * - The leader has not applied the queue's declaration yet. It parks the records (`PeerServer`, PEERSERVER-4).
 * - The peer restarts quickly. `PeerLane` closes the old session first (PEERLANE-3), so `closed` is always called.
 *
 * Publishers wait at `gate` while the lane is congested or the peer has stopped them. Requests and settlements never
 * wait: they are small, and bounded by what clients have outstanding.
 */

import { ByteWriter, readU32, readU64, writeU32 } from '@warren/codec'
import {
  type Clock,
  fail,
  type Log,
  type LogIndex,
  type MessageRef,
  type NodeId,
  ok,
  type QueueUid,
  type Refusals,
  type Timers,
} from '@warren/kernel'
import type { MachineOutcome } from '@warren/queue'
import { BodyCopies, FlowGate } from '@warren/resources'
import { type ConfirmParts, failPart } from '../../../../confirm-parts.ts'
import type { ConsumeOptions, QueueError } from '../../../../queue-operations.ts'
import { decodeFailure } from '../../../records/wire/failure-codec.ts'
import { type OutgoingSettles, PeerSettles, writeRecord } from '../../../records/wire/outgoing-settles.ts'
import {
  CREDIT_RECORD_BYTES,
  KIND_ANNOTATE,
  KIND_BROWSE,
  KIND_CANCEL,
  KIND_CANCELLED,
  KIND_CLAIMS,
  KIND_COMMIT,
  KIND_CONSUME,
  KIND_CREDIT,
  KIND_DELIVER,
  KIND_FLOW,
  KIND_GOT_REPLY,
  KIND_PUBLISH,
  KIND_REPLY,
  KIND_SETTLED,
  KIND_WITHDRAW,
  RANGE_BYTES,
  RANGES_HEADER_BYTES,
  writeConsume,
} from '../../../records/wire/peer-codec.ts'
import type { PeerLane } from '../../../records/wire/peer-lane.ts'
import { writePublish } from '../../../records/wire/write-publish.ts'
import {
  AnsweredRequest,
  GetRequest,
  type PendingRequest,
  QueueRequests,
  REQUEST_TIMEOUT_MS,
} from './queue-requests.ts'
import { type ConsumeDone, type ConsumerPeer, type LocatesReplicated, RemoteConsumer } from './remote-consumer.ts'
import { RemoteConsumers } from './remote-consumers.ts'
import { RemotePublishes } from './remote-publishes.ts'

/** A small disposition can annotate thousands of deliveries. A queue stores less than this. */
const ANNOTATION_BYTES_MAX = 33_554_432
/** No consumer has this id, and no queue this uid. */
const NO_CONSUMER = 0
const NO_QUEUE = 0 as QueueUid
const LEADER_DOWN: QueueError = { kind: 'leaderDown' }

interface PeerClientOptions {
  readonly lane: PeerLane
  /** The peer's `ReplaySender`. */
  readonly replay: {
    publish(
      targets: readonly QueueUid[],
      count: number,
      message: MessageRef,
      tracker: ConfirmParts | undefined,
      seqNo: number,
    ): void
  }
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly refusals: Refusals
  readonly replicas: LocatesReplicated
  readonly isPeerStalled?: () => boolean
  /** Runs `action` once this node's earlier publishes to the queue have been sent (`ResendBuffer`). */
  readonly afterPublishes: (uid: QueueUid, action: () => void) => void
  /** Schedules `flush` for the end of the turn. */
  readonly scheduleFlush: () => void
  /** The ids of consumers and requests begin after this one. */
  readonly lastId?: number | undefined
}

export class PeerClient implements ConsumerPeer {
  /** Publishers to this peer wait here. */
  readonly gate = new FlowGate()
  /** RESEND-10. The size of the publishes that resend buffers have sent while `isStoppedByPeer`. */
  bytesSinceStop = 0
  readonly copies = new BodyCopies()
  readonly #lane: PeerLane
  readonly #replay: PeerClientOptions['replay']
  readonly #scheduleFlush: () => void
  readonly replicas: LocatesReplicated
  readonly clock: Clock
  readonly #afterPublishes: PeerClientOptions['afterPublishes']
  readonly #timers: Timers
  readonly #requests: QueueRequests
  readonly #publishes = new RemotePublishes()
  readonly #consumers: RemoteConsumers<RemoteConsumer>
  readonly #settles = new PeerSettles()
  readonly #body = new ByteWriter()
  #toWake: RemoteConsumer[] = []
  /** The target queues of the current publish. Reused, because this is the hot path. */
  readonly #targets: QueueUid[] = []
  #targetCount = 0
  #isStoppedByPeer = false
  #sessionCount = 0
  /** The size of the annotations that the peer has not answered. */
  #annotationBytes = 0
  #hasDroppedAnnotations = false
  readonly #log: Log
  readonly #refusals: Refusals

  constructor(options: PeerClientOptions) {
    this.#lane = options.lane
    this.#replay = options.replay
    this.#scheduleFlush = options.scheduleFlush
    this.replicas = options.replicas
    this.clock = options.clock
    this.#afterPublishes = options.afterPublishes
    this.#timers = options.timers
    this.#requests = new QueueRequests(options.clock, options.timers, options.lastId, options.isPeerStalled)
    this.#consumers = new RemoteConsumers(options.lastId)
    this.#log = options.log
    this.#refusals = options.refusals
  }

  get peer(): NodeId {
    return this.#lane.peer
  }
  get isOpen(): boolean {
    return this.#lane.isOpen
  }
  /** Increases when a session ends, which makes the handles of that session outdated. */
  get sessionCount(): number {
    return this.#sessionCount
  }
  /** The peer's log or one of its mirrors is behind. */
  get isStoppedByPeer(): boolean {
    return this.#isStoppedByPeer
  }
  get targetCount(): number {
    return this.#targetCount
  }
  get consumerCount(): number {
    return this.#consumers.size
  }
  get consumedQueues(): Iterable<QueueUid> {
    return this.#consumers.queues()
  }
  get requestCount(): number {
    return this.#requests.size
  }

  /** Adds a target queue to the next publish. */
  addTarget(uid: QueueUid): void {
    this.#targets[this.#targetCount] = uid
    this.#targetCount += 1
  }

  /** Hot. Sends each message of the run, as one record, to the targets added since the last publish. */
  publish(message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number): void {
    const count = this.#targetCount
    this.#targetCount = 0
    for (let position = 0; position < message.runLength; position += 1) {
      message.select(position)
      this.#publishSelected(count, message, tracker, seqNo + position)
    }
  }

  #publishSelected(count: number, message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number): void {
    if (!this.#lane.isOpen) {
      failPart(this.#refusals, tracker, seqNo, { cause: 'leaderUnreachable' }, message)
      return
    }
    if (message.mayWait) this.#replay.publish(this.#targets, count, message, tracker, seqNo)
    else {
      const sequence = tracker === undefined ? 0 : this.#publishes.add(tracker, seqNo)
      writePublish(this.#lane.writer, KIND_PUBLISH, sequence, this.#targets, count, message)
    }
    this.#scheduleFlush()
    if (this.#lane.isCongested) this.gate.shut()
  }

  /** For `ReplaySender`, as `RemotePublishes.add`. */
  track(tracker: ConfirmParts, seqNo: number): number {
    return this.#publishes.add(tracker, seqNo)
  }

  /** Returns the collector for a queue's settlements. It stays the same until `forgetQueue`. */
  settlesOf(uid: QueueUid): OutgoingSettles {
    return this.#settles.of(uid)
  }

  /** The queue was deleted. The leader cancels its consumers itself, after its last delivery to them. */
  forgetQueue(uid: QueueUid): void {
    this.#settles.forget(uid)
  }

  /**
   * Ends the queue's consumers because the metadata says that its leader is down. The leader gets cancels in case it is
   * alive. A leader that `isReplaced` may not have applied that change yet. It must not activate another single active
   * consumer meanwhile, because these consumers keep their messages and continue at the next leader.
   */
  abandonQueue(uid: QueueUid, isReplaced = false): void {
    const consumers = this.#consumers.of(uid)
    for (const consumer of consumers) {
      if (this.#lane.isOpen) this.#sendCancel(consumer, () => {}, isReplaced)
      consumer.ended('leaderDown')
    }
    if (!isReplaced || consumers.length === 0) return
    // The delay needs an end: a leader that lags behind the metadata keeps the queue open until it catches up.
    this.#timers.after(REQUEST_TIMEOUT_MS, () => {
      for (const consumer of consumers) if (this.#lane.isOpen) this.#sendCancel(consumer, () => {})
    })
  }

  setPaused(uid: QueueUid, isPaused: boolean): void {
    for (const consumer of this.#consumers.of(uid)) consumer.setPaused(isPaused)
  }

  /** Hot. */
  settle(settles: OutgoingSettles, index: LogIndex, outcome: MachineOutcome): void {
    // The peer has requeued the message, and the next session must not get this settlement.
    if (!this.#lane.isOpen) return
    if (this.#settles.add(settles, index, outcome)) this.#scheduleFlush()
  }

  consume(uid: QueueUid, options: ConsumeOptions, done: ConsumeDone): void {
    if (!this.#lane.isOpen) {
      done(fail(LEADER_DOWN))
      return
    }
    const consumer = new RemoteConsumer(this.#consumers.nextId(), options, this.settlesOf(uid), this, done)
    this.#consumers.add(consumer)
    const request = new AnsweredRequest(
      () => consumer.answered(ok(consumer)),
      (error) => {
        // After a timeout the leader may have added the consumer, so it is cancelled.
        consumer.leave()
        if (error.kind === 'timeout') this.#sendCancel(consumer, () => {})
        else this.#consumers.delete(consumer.id)
        consumer.answered(fail(error))
      },
    )
    const body = this.#begin(request, uid, REQUEST_TIMEOUT_MS)
    writeConsume(
      {
        ...options,
        consumerId: consumer.id,
        setsWindow: options.sink.windowBytes !== undefined,
      },
      body,
    )
    this.#send(KIND_CONSUME)
  }

  /** Sends any request except consume, cancel and claims. `request` is answered or failed once, within `timeoutMs`. */
  ask(
    kind: number,
    uid: QueueUid,
    request: PendingRequest,
    timeoutMs: number,
    flags?: number,
    tail?: Uint8Array,
  ): void {
    if (!this.#lane.isOpen) {
      request.failed(LEADER_DOWN)
      return
    }
    const body = this.#begin(request, uid, timeoutMs)
    if (flags !== undefined) body.u8(flags)
    if (tail !== undefined) body.bytes(tail)
    this.#send(kind)
  }

  /** The lane must be open. If the request fails, the settlement that follows it is lost too. */
  annotate(uid: QueueUid, index: LogIndex, annotations: Buffer): void {
    const bytes = annotations.length
    if (this.#annotationBytes + bytes > ANNOTATION_BYTES_MAX) {
      if (!this.#hasDroppedAnnotations)
        this.#log.warn('too many annotations are waiting for another node: further ones are dropped', {
          peer: this.peer,
        })
      this.#hasDroppedAnnotations = true
      return
    }
    this.#annotationBytes += bytes
    const answered = (): void => {
      this.#annotationBytes -= bytes
      if (this.#annotationBytes === 0) this.#hasDroppedAnnotations = false
    }
    const body = this.#begin(new AnsweredRequest(answered, answered), uid, REQUEST_TIMEOUT_MS)
    body.u64(index)
    body.longBytes(annotations)
    this.#send(KIND_ANNOTATE)
  }

  /** The lane must be open. */
  browse(uid: QueueUid, from: number, max: number, request: PendingRequest): void {
    const body = this.#begin(request, uid, REQUEST_TIMEOUT_MS)
    body.u64(from)
    body.u32(max)
    this.#send(KIND_BROWSE)
  }

  /** The lane must be open. The text can have megabytes, so it bypasses `#body`, which never shrinks. */
  commit(uid: QueueUid, text: string, request: PendingRequest): void {
    const front = this.#begin(request, uid, REQUEST_TIMEOUT_MS)
    const bytes = Buffer.byteLength(text)
    front.u32(bytes)
    const { writer } = this.#lane
    writer.begin(KIND_COMMIT, front.length + bytes)
    front.buffer.copy(writer.buffer, writer.offset, 0, front.length)
    writer.buffer.write(text, writer.offset + front.length)
    writer.end()
    this.#scheduleFlush()
  }

  wakeLater(consumer: RemoteConsumer): void {
    if (consumer.isListed) return
    consumer.isListed = true
    this.#toWake.push(consumer)
    this.#scheduleFlush()
  }

  sendCredit(consumerId: number, messages: number, bytes: number, windowBytes?: number): void {
    if (!this.#lane.isOpen) return
    const writer = this.#lane.writer
    writer.begin(KIND_CREDIT, CREDIT_RECORD_BYTES + (windowBytes === undefined ? 0 : 4))
    writeU32(writer.buffer, writer.offset, consumerId)
    writeU32(writer.buffer, writer.offset + 4, messages)
    writeU32(writer.buffer, writer.offset + 8, bytes)
    if (windowBytes !== undefined) writeU32(writer.buffer, writer.offset + CREDIT_RECORD_BYTES, windowBytes)
    writer.end()
    this.#scheduleFlush()
  }

  withdrawCredit(consumer: RemoteConsumer, messages: number, done: () => void): void {
    this.#sendWithdraw(consumer, messages, false, done)
  }

  drain(consumer: RemoteConsumer, done: () => void): void {
    this.#afterPublishes(consumer.settles.uid, () => this.#sendWithdraw(consumer, 0, true, done))
  }

  cancelConsumer(consumer: RemoteConsumer, done: () => void, delaysHandOver: boolean): void {
    this.#afterPublishes(consumer.settles.uid, () => {
      if (this.#lane.isOpen && this.#consumers.has(consumer.id)) this.#sendCancel(consumer, done, delaysHandOver)
      else done()
    })
  }

  /**
   * Sends a second cancel, after the settlements (PEERCLIENT-4). Consumer ids are not reused, so another session
   * ignores it.
   */
  handOver(consumer: RemoteConsumer): void {
    this.#afterPublishes(consumer.settles.uid, () => {
      if (this.#lane.isOpen) this.#sendCancel(consumer, () => {})
    })
  }

  /**
   * Calls `done` when the peer has handled all earlier records, or when the request has failed. It is the cancel of an
   * unknown consumer, which the leader answers at once. Returns the id of the request, if one was sent.
   */
  barrier(done: () => void): number | undefined {
    if (!this.#lane.isOpen) {
      done()
      return undefined
    }
    const body = this.#beginCancel(new AnsweredRequest(done, done), NO_QUEUE)
    const id = readU32(body.buffer, 0)
    body.u32(NO_CONSUMER)
    this.#send(KIND_CANCEL)
    return id
  }

  /** Asks the peer which messages its clients hold of a queue that this node leads in `epoch`. The lane must be open. */
  askClaims(uid: QueueUid, epoch: number, request: PendingRequest): void {
    this.#begin(request, uid, REQUEST_TIMEOUT_MS).u32(epoch)
    this.#send(KIND_CLAIMS)
  }

  /** At the end of the turn: wakes consumers and writes the settlements. The caller flushes the lane. */
  flush(): void {
    const toWake = this.#toWake
    this.#toWake = []
    for (const consumer of toWake) {
      consumer.isListed = false
      consumer.takeStash()
    }
    this.writeSettles()
  }

  /** Handles one record from the leader. Returns false for a kind that the client does not handle. */
  record(kind: number, buffer: Buffer, start: number, end: number, isOwned: boolean): boolean {
    switch (kind) {
      case KIND_DELIVER:
        this.#consumers.get(readU32(buffer, start))?.delivered(buffer, start, end, isOwned)
        return true
      case KIND_SETTLED:
        this.#settled(buffer, start, end)
        return true
      case KIND_FLOW:
        this.#isStoppedByPeer = buffer[start] === 1
        this.bytesSinceStop = 0
        if (this.#isStoppedByPeer) this.gate.shut()
        else this.#openGate()
        return true
      case KIND_CANCELLED: {
        const id = readU32(buffer, start)
        this.#consumers.get(id)?.ended(buffer[start + 4] === 1 ? 'leaderDown' : 'queueDeleted')
        this.#consumers.delete(id)
        return true
      }
      case KIND_REPLY:
        this.#requests.take(readU32(buffer, start))?.answered(buffer, start + 4, end, isOwned)
        return true
      case KIND_GOT_REPLY: {
        const request = this.#requests.take(readU32(buffer, start))
        const uid = readU64(buffer, start + 4) as QueueUid
        if (request !== undefined) request.answered(buffer, start + 12, end, isOwned)
        else this.#giveBack(uid, buffer, start + 12)
        return true
      }
      default:
        return false
    }
  }

  /** The lane is writable again. */
  writable(): void {
    this.#openGate()
  }

  /** The session has ended. `onChange` is called before any publish, request or consumer is failed. */
  closed(onChange: () => void): void {
    this.#sessionCount += 1
    this.#isStoppedByPeer = false
    this.#settles.clear()
    const consumers = this.#consumers.takeAll()
    onChange()
    this.#publishes.failAll({ cause: 'leaderUnreachable' })
    this.#requests.failAll(LEADER_DOWN)
    for (const consumer of consumers) consumer.ended('leaderDown')
    this.gate.open()
  }

  #openGate(): void {
    if (!this.#isStoppedByPeer && !this.#lane.isCongested) this.gate.open()
  }

  #settled(buffer: Buffer, start: number, end: number): void {
    const isFailed = buffer[start] === 1
    const count = readU32(buffer, start + 1)
    let at = start + 1 + RANGES_HEADER_BYTES
    const rangesEnd = at + count * RANGE_BYTES
    const failure = isFailed ? decodeFailure(buffer.toString('utf8', rangesEnd, end)) : undefined
    for (let i = 0; i < count; i += 1) {
      this.#publishes.settle(readU64(buffer, at), readU32(buffer, at + 8), failure)
      at += RANGE_BYTES
    }
  }

  #giveBack(uid: QueueUid, buffer: Buffer, start: number): void {
    const index = GetRequest.indexOf(buffer, start)
    if (index !== undefined) this.settle(this.settlesOf(uid), index, 'return')
  }

  #sendCancel(consumer: RemoteConsumer, done: () => void, delaysHandOver = false): void {
    const ended = (): void => {
      this.#consumers.delete(consumer.id)
      done()
    }
    // After a timeout the consumer stays registered, so that late deliveries to it are returned.
    const request = new AnsweredRequest(ended, (error) => (error.kind === 'timeout' ? done() : ended()))
    const body = this.#beginCancel(request, consumer.settles.uid)
    body.u32(consumer.id)
    if (delaysHandOver) body.u8(1)
    this.#send(KIND_CANCEL)
  }

  /** Any failure but a timeout also ends the consumer, so `done` is not called. */
  #sendWithdraw(consumer: RemoteConsumer, messages: number, isDrain: boolean, done: () => void): void {
    if (!this.#lane.isOpen || !this.#consumers.has(consumer.id)) return
    const request = new AnsweredRequest(done, (error) => error.kind === 'timeout' && done())
    // Only the answer to a withdrawal shows that no delivery is in transit, so it is awaited until the session ends.
    const body = this.#begin(request, consumer.settles.uid, isDrain ? REQUEST_TIMEOUT_MS : Number.POSITIVE_INFINITY)
    body.u32(consumer.id)
    body.u32(messages)
    body.u8(isDrain ? 1 : 0)
    this.#send(KIND_WITHDRAW)
  }

  /** A close waits for its cancels, and their timeout is no error. So they do not wait for the end of a stall. */
  #beginCancel(request: PendingRequest, uid: QueueUid): ByteWriter {
    return this.#begin(request, uid, REQUEST_TIMEOUT_MS, false)
  }

  #begin(request: PendingRequest, uid: QueueUid, timeoutMs: number, outlastsStall = true): ByteWriter {
    this.writeSettles() // A request must see the effect of earlier settlements.
    const body = this.#body
    body.reset()
    body.u32(this.#requests.add(request, timeoutMs, outlastsStall))
    body.u64(uid)
    return body
  }

  #send(kind: number): void {
    writeRecord(kind, this.#body, this.#lane.writer)
    this.#scheduleFlush()
  }

  /** Writes the collected settlements now, so that the leader applies them separately from later ones. */
  writeSettles(): void {
    this.#settles.write(this.#lane.writer)
  }
}

/**
 * Receives a peer's publishes to the mirrored queues that this node leads, for one session. `ResendBuffer` is the other
 * end. Each queue gets the publishes in the order in which the peer sent or resent them.
 *
 * A record names the leader's epoch. A record for an epoch that this node has not applied yet is parked (`PeerServer`,
 * PEERSERVER-4). A record for a past epoch is dropped, because the peer resends it once it knows the new epoch. So no
 * message is enqueued after a gap. A delayed record from an earlier incarnation of the peer is dropped too: no
 * publisher waits for it, and its producer has been forgotten.
 */

import { readU32, readU64 } from '@warren/codec'
import { MessageRef, type NodeId, type QueueUid } from '@warren/kernel'
import { SettleRanges } from '@warren/queue'
import type { LocalPublisher } from '../../../leader/local-publisher.ts'
import type { LocalQueue, Visit } from '../../../leader/local-queue.ts'
import { admitProducer } from '../../../leader/views/cluster-views.ts'
import { encodeFailure } from '../../../records/wire/failure-codec.ts'
import type { PeerLane } from '../../../records/wire/peer-lane.ts'
import {
  PRODUCE_HAD,
  PRODUCE_HEADER_BYTES,
  PRODUCE_NEEDS_QUEUE,
  PRODUCE_ORIGIN_BYTES,
  writeDormancy,
  writeProduced,
} from '../../../records/wire/resend-codec.ts'
import { type IntakeAnswer, ProducerIntake } from './producer-intake.ts'
import { RefusedSequences } from './refused-sequences.ts'

/** The queues that this node leads, and the nodes that publish to them. */
export interface LedQueues {
  /** Finds, opens or wakes the queue, even beyond the share of the open queues (OPENING-5). */
  queueForPeer(uid: QueueUid): LocalQueue | undefined
  /** For a queue that is not open here in that epoch: whether it may still open. */
  epochState(uid: QueueUid, epoch: number): 'toCome' | 'over' | 'deleted'
  isSealed(uid: QueueUid): boolean
  /** Whether the node has restarted since that incarnation. */
  isOver(node: NodeId, incarnation: number): boolean
}

interface ProducedQueuesOptions {
  readonly lane: PeerLane
  readonly served: LedQueues
  readonly publisher: LocalPublisher
  /** Schedules `flush` for the end of the turn. */
  readonly scheduleFlush: () => void
}

interface ProducedQueue {
  readonly intake: ProducerIntake
  readonly epoch: number
  readonly incarnation: number
}

export class ProducedQueues {
  readonly #options: ProducedQueuesOptions
  readonly #queues = new Map<QueueUid, ProducedQueue>()
  readonly #message = new MessageRef()
  #toWrite: ProducedAnswers[] = []

  constructor(options: ProducedQueuesOptions) {
    this.#options = options
  }

  /** Hot. Handles one produce record. Returns false if it must be parked until its queue or epoch is known. */
  record(buffer: Buffer, start: number, end: number): boolean {
    const uid = readU64(buffer, start) as QueueUid
    const epoch = readU32(buffer, start + 8)
    const incarnation = readU32(buffer, start + 12)
    const sequence = readU64(buffer, start + 16)
    const flags = buffer[start + 28] as number // `isWellFormed` has checked the length.
    const { served } = this.#options
    const queue = served.queueForPeer(uid)
    if (queue?.epoch !== epoch) return this.#stray(uid, epoch, sequence, flags)
    let produced = this.#queues.get(uid)
    if (produced?.intake.queue !== queue || produced.epoch !== epoch || produced.incarnation !== incarnation) {
      if (served.isOver(this.#options.lane.peer, incarnation)) return true
      produced = this.#open(queue, incarnation)
    }
    const firstEpoch = readU32(buffer, start + 24)
    const isHad = (flags & PRODUCE_HAD) !== 0
    const body = start + PRODUCE_HEADER_BYTES
    const origin = isHad ? readU64(buffer, body) : 0
    this.#message.read(buffer, isHad ? body + PRODUCE_ORIGIN_BYTES : body, end)
    produced.intake.take(sequence, firstEpoch, flags, origin, this.#message)
    this.#message.dropSource()
    return true
  }

  /** At the end of the turn: writes the answers. The caller flushes the lane. */
  flush(): void {
    const toWrite = this.#toWrite
    if (toWrite.length === 0) return
    this.#toWrite = []
    const { writer } = this.#options.lane
    for (const answers of toWrite) {
      answers.isListed = false
      writeProduced(answers.done, answers, false, writer)
      if (answers.refused.isEmpty) continue
      for (const [text, ranges] of answers.refused.takeAll()) writeProduced(ranges, answers, true, writer, text)
    }
  }

  /** WINDOW-4. Reports the dormancy after the queue's last answers, if the peer has published to the open queue. */
  queueFellAsleep(uid: QueueUid): void {
    const produced = this.#queues.get(uid)
    if (produced === undefined) return

    this.flush()
    writeDormancy({ uid, epoch: produced.epoch }, this.#options.lane.writer)
    this.#options.scheduleFlush()
  }

  /** The queue was deleted or has a new leader. */
  queueClosed(uid: QueueUid): void {
    this.#queues.get(uid)?.intake.close()
    this.#queues.delete(uid)
  }

  /** The session has ended. */
  close(): void {
    for (const { intake } of this.#queues.values()) intake.close()
    this.#queues.clear()
    this.#toWrite = []
  }

  #stray(uid: QueueUid, epoch: number, sequence: number, flags: number): boolean {
    const turn = this.#options.served.epochState(uid, epoch)
    if (turn !== 'deleted') return turn === 'over'
    const gone = new ProducedAnswers(uid, epoch) // A publish to a deleted queue is confirmed, as in RabbitMQ.
    const isSealed = (flags & PRODUCE_NEEDS_QUEUE) !== 0 || this.#options.served.isSealed(uid)
    if (isSealed) gone.refused.add(sequence, encodeFailure({ cause: 'queueDeleted' }))
    else gone.done.add(sequence)
    this.#list(gone)
    return true
  }

  #open(queue: LocalQueue, incarnation: number): ProducedQueue {
    const { lane, publisher } = this.#options
    this.queueClosed(queue.uid)
    const answers = new ProducedAnswers(queue.uid, queue.epoch)
    const answer: IntakeAnswer = (sequence, failure) => {
      if (failure === undefined) answers.done.add(sequence)
      else answers.refused.add(sequence, encodeFailure(failure))
      if (queue.visit === undefined) this.#list(answers)
      else this.#listDuringVisit(answers, queue, queue.visit)
    }
    const producer = admitProducer(queue, lane.peer, incarnation)
    const intake = new ProducerIntake({ queue, producer, publisher, answer })
    const produced = { intake, epoch: queue.epoch, incarnation }
    this.#queues.set(queue.uid, produced)
    return produced
  }

  /** Withholds the answers until the visit ends, so that the queue counts in the peer's window meanwhile. */
  #listDuringVisit(answers: ProducedAnswers, { mirrors }: LocalQueue, visit: Visit): void {
    if (answers.isWithheld) return

    const mustWithhold = visit.woken?.gate.isShut === true && mirrors?.hasLaggingMirror === true
    if (!mustWithhold) {
      this.#list(answers)
      return
    }

    answers.isWithheld = true
    visit.whenEnded ??= []
    visit.whenEnded.push(() => this.#list(answers))
  }

  #list(answers: ProducedAnswers): void {
    if (answers.isListed) return
    answers.isListed = true
    this.#toWrite.push(answers)
    this.#options.scheduleFlush()
  }
}

/** The answers for one queue in the current turn. */
class ProducedAnswers {
  readonly uid: QueueUid
  readonly epoch: number
  readonly done = new SettleRanges()

  readonly refused = new RefusedSequences()
  isListed = false
  /** VISIT-7. The end of the queue's visit lists the answers. An open queue has only one visit. */
  isWithheld = false

  constructor(uid: QueueUid, epoch: number) {
    this.uid = uid
    this.epoch = epoch
  }
}

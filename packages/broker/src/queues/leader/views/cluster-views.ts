/** What replication, the other nodes' clients and the repair of damaged messages need of a `LocalQueue`. */

import type { LogIndex, NodeId, Result } from '@warren/kernel'
import type { Producer } from '@warren/queue'
import type { PartFailure } from '../../../confirm-parts.ts'
import type { Claim, ConsumeOptions, QueueError } from '../../../queue-operations.ts'
import type { Note } from '../../records/notes/note-kinds.ts'
import { noteOf } from '../../records/notes/queue-notes.ts'
import type { LocalConsumer } from '../consumer-registry.ts'
import type { LocalQueue } from '../local-queue.ts'
import type { DeliveryHold } from '../pump/delivery-notes.ts'

/** Finds or adds a producer. The mirrors learn of a new one before its first message. */
export function admitProducer(queue: LocalQueue, node: NodeId, incarnation: number): Producer {
  const { producers } = queue.notes
  const known = producers.find(node, incarnation)
  if (known !== undefined) return known
  const producer = producers.admit(node, incarnation)
  announceProducer(queue, producer)
  return producer
}

/** Sends the producer's sequences to the mirrors, ahead of its next message. */
export function announceProducer({ mirrors }: LocalQueue, producer: Producer): void {
  producer.hasSkipped = false
  mirrors?.noted(noteOf(producer))
}

/** Sets a note after all earlier notes and settlements, under an index that the mirrors acknowledge. */
export function noteInOrder(queue: LocalQueue, [key, text]: Note): void {
  queue.pump.flush()
  queue.note(key, text, queue.mirrors === undefined ? undefined : queue.machine.skipIndex())
}

export function flushSoon(queue: LocalQueue): void {
  queue.pump.scheduleFlush()
}

/** Even no_ack deliveries stay unacknowledged until the peer's client has them: see remote-consumer.ts. */
export function addPeerConsumer(queue: LocalQueue, options: ConsumeOptions): Result<LocalConsumer, QueueError> {
  return queue.consumerRegistry.add(options, false)
}

/** Returns unacknowledged messages to the consumers that had them in an earlier session (`DeliveryClaims`). */
export class ClaimsView {
  readonly #queue: LocalQueue

  constructor(queue: LocalQueue) {
    this.#queue = queue
  }

  /** Makes a single active consumer wait for the messages that the holders still have (QUEUE-11). */
  awaitHolders(): void {
    this.#queue.machine.awaitHolders()
  }

  /** Deliveries and requests wait until the release. */
  holdQueue(): DeliveryHold {
    const { pump } = this.#queue
    pump.sliced.block()
    return {
      release: () => {
        pump.sliced.unblock()
        pump.scheduleFlush()
      },
    }
  }

  /** See `ClaimedMessages.claim`. */
  claim(index: LogIndex): boolean {
    return this.#queue.consumerRegistry.claimed.claim(index)
  }

  add(claim: Claim): void {
    this.#queue.consumerRegistry.claimed.add(claim)
  }

  /** See `ClaimedMessages.postponeResuming`. */
  postponeResuming(): () => void {
    return this.#queue.consumerRegistry.claimed.postponeResuming()
  }

  /** Gives the holders that have subscribed again their messages back. */
  resume(): void {
    this.#queue.consumerRegistry.resumeHolders()
  }
}

/** The messages at these positions of the log. O(messages in the queue). */
export function indexesAt(queue: LocalQueue, positions: ReadonlySet<number>): Iterable<LogIndex> {
  return queue.machine.stored.indexesAt(positions)
}

export function isUnacked(queue: LocalQueue, index: LogIndex): boolean {
  return queue.machine.stored.peek(index)?.state === 'unacked'
}

/** Drops a message whose content cannot be read. Returns false while a client holds it. */
export function loseMessage(queue: LocalQueue, index: LogIndex): boolean {
  if (queue.isClosed || !queue.machine.lose(index)) return false
  queue.pump.scheduleFlush()
  return true
}

/** Why the queue has refused a publish. Valid until the next `admit`. */
export function refusalOf(queue: LocalQueue): PartFailure {
  return queue.admission.failure
}

/** Hot. As in `Admission`. */
export function isLoading(queue: LocalQueue): boolean {
  return queue.admission.isLoading
}

/** Call it only while the queue `isLoading`. `done` is not called if the queue closes first. */
export function whenLoaded(queue: LocalQueue, done: () => void): void {
  queue.admission.transactions?.whenLoaded(done)
}

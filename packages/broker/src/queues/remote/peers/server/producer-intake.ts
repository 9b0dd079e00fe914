/**
 * The leader's end of one producer's publishes to one queue, in one epoch. It enqueues new publishes, skips those that
 * the queue already had, and confirms each when it is safe. A replaced leader answers nothing, because the producer
 * resends to the next leader.
 */
import { assert, type MessageRef } from '@warren/kernel'
import { endOfEpoch } from '@warren/model'
import type { Producer, SequenceFate } from '@warren/queue'
import type { ConfirmParts, PartFailure } from '../../../../confirm-parts.ts'
import type { LocalParts } from '../../../leader/confirms/local-parts.ts'
import type { LocalPublisher } from '../../../leader/local-publisher.ts'
import type { LocalQueue } from '../../../leader/local-queue.ts'
import { refusalOf } from '../../../leader/views/cluster-views.ts'
import {
  PRODUCE_CONFIRMED,
  PRODUCE_HAD,
  PRODUCE_LATE,
  PRODUCE_REDELIVERED,
} from '../../../records/wire/resend-codec.ts'
import { PublishParts } from './publish-parts.ts'

/** Without a `failure`, the publish is confirmed. */
export type IntakeAnswer = (sequence: number, failure?: PartFailure) => void

interface ProducerIntakeOptions {
  readonly queue: LocalQueue
  readonly producer: Producer
  readonly publisher: LocalPublisher
  /** Called at most once for each sequence. */
  readonly answer: IntakeAnswer
}

export class ProducerIntake implements ConfirmParts {
  readonly queue: LocalQueue
  readonly #producer: Producer
  readonly #publisher: LocalPublisher
  readonly #answer: IntakeAnswer
  readonly #parts = new PublishParts()
  #isClosed = false

  constructor(options: ProducerIntakeOptions) {
    this.queue = options.queue
    this.#producer = options.producer
    this.#publisher = options.publisher
    this.#answer = options.answer
  }

  /**
   * Hot. `firstEpoch` is the epoch of the leader that was first sent the message, or that had it under the index
   * `origin`.
   */
  take(sequence: number, firstEpoch: number, flags: number, origin: number, message: MessageRef): void {
    const { queue } = this
    const { isPersistent } = message
    const fate = this.#fateOf(sequence, firstEpoch, flags, origin)
    if (fate === 'taken') {
      this.#producer.take(sequence, isPersistent && queue.isDurable)
      this.#await(sequence, this.#publisher.repeat(queue, isPersistent))
      return
    }
    const isLate = (flags & PRODUCE_LATE) !== 0 // hand-on.ts, FORWARD-3
    if (fate === 'unknown' || isLate) {
      this.#answer(sequence, { cause: 'leaderChanged', queue: queue.record })
      return
    }

    const isConfirmed = (flags & PRODUCE_CONFIRMED) !== 0
    const { serial } = message
    const admitted = queue.admit(message, isConfirmed)
    assert(message.serial === serial, 'REFERENCE-2: the admission of a publish does not replace its content')
    if (admitted === 'duplicate' || admitted === 'discarded') {
      this.#await(sequence, this.#publisher.repeat(queue, isPersistent))
      return
    }
    if (typeof admitted !== 'object') {
      this.#answer(sequence, refusalOf(queue))
      return
    }
    const { isNacked } = admitted
    // An earlier leader may have delivered the message before any mirror had it. If that leader forwards the message
    // itself, it says whether it did.
    const isHad = (flags & PRODUCE_HAD) !== 0
    const wasDelivered = isHad ? (flags & PRODUCE_REDELIVERED) !== 0 : firstEpoch < queue.epoch
    const producer = this.#producer
    const parts = this.#publisher.produce(admitted, producer, sequence, message, wasDelivered)
    // The answer comes after the message is written, because a local producer then reuses the message's memory.
    if (isNacked) this.#answer(sequence, { cause: 'maxLength', queue: queue.record })
    else this.#await(sequence, parts)
  }

  /** VISIT-1: a queue that falls asleep closes its intakes, so it stays open until the publish is answered. */
  #await(sequence: number, parts: LocalParts): void {
    this.queue.pins += 1
    this.#parts.await(this, sequence, parts)
  }

  #fateOf(sequence: number, firstEpoch: number, flags: number, origin: number): SequenceFate {
    const { producers } = this.queue.notes
    const fate = this.#producer.fateOf(sequence)
    if (fate !== 'new') return fate
    if ((flags & PRODUCE_HAD) !== 0) return this.#fateOfIndex(firstEpoch, origin)
    return firstEpoch < producers.since ? 'unknown' : 'new'
  }

  /**
   * An index beyond the epoch's ranges may be an earlier leader's, and does not show that this leader has the message.
   */
  #fateOfIndex(epoch: number, index: number): SequenceFate {
    const { notes, record } = this.queue
    const fate = notes.producers.fateOfIndex(epoch, index)
    const isOfThatEpoch = (notes.producers.inherited?.lastIndex ?? 0) < endOfEpoch(record, epoch).max
    return fate === 'taken' && !isOfThatEpoch ? 'unknown' : fate
  }

  /** The queue has a new leader, or the producer's session has ended. */
  close(): void {
    this.#isClosed = true
  }

  expect(): void {}

  partDone(sequence: number): void {
    const isSafe = this.#parts.done(sequence)
    if (!isSafe) return
    this.queue.pins -= 1
    if (!this.#isClosed) this.#answer(sequence)
  }

  /** Unless MIRROR-7 or DRIVER-8 has failed the part, the leader was replaced, and the next leader answers the publish. */
  partFailed(sequence: number, failure: PartFailure): void {
    if (this.queue.mirrors?.cannotForm !== true && failure.cause !== 'queueNotReady') return
    const isFirstFailure = this.#parts.failed(sequence)
    if (!isFirstFailure) return
    this.queue.pins -= 1
    if (!this.#isClosed) this.#answer(sequence, failure)
  }
}

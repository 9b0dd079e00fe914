/**
 * The leader's end of one producer's publishes to one queue, in one epoch: takes in what is new, leaves out what the queue has had
 * already, and answers each when it is where it must be. Of a replaced leader nothing is answered: the next one will.
 */
import type { MessageRef } from '@warren/kernel'
import type { Producer, SequenceFate } from '@warren/queue'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import { isWritten } from '../../local/admission.ts'
import type { LocalPublisher } from '../../local/local-publisher.ts'
import type { LocalQueue } from '../../local/local-queue.ts'
import { PRODUCE_CONFIRMED, PRODUCE_HAD, PRODUCE_LATE, PRODUCE_REDELIVERED } from '../../wire/resend-codec.ts'
import { PublishParts } from './publish-parts.ts'

interface ProducerIntakeOptions {
  readonly queue: LocalQueue
  readonly producer: Producer
  readonly publisher: LocalPublisher
  /** Failed: it was not taken in, or nobody knows. Once for each sequence at most. */
  readonly answer: (sequence: number, isFailed: boolean) => void
}

export class ProducerIntake implements ConfirmParts {
  readonly queue: LocalQueue
  readonly #producer: Producer
  readonly #publisher: LocalPublisher
  readonly #answer: (sequence: number, isFailed: boolean) => void
  readonly #parts = new PublishParts()
  #isClosed = false

  constructor(options: ProducerIntakeOptions) {
    this.queue = options.queue
    this.#producer = options.producer
    this.#publisher = options.publisher
    this.#answer = options.answer
  }

  /** Hot. `firstEpoch`: of the leader to whom it was sent first, or who had it under the index `origin`. */
  take(sequence: number, firstEpoch: number, flags: number, origin: number, message: MessageRef): void {
    const { queue } = this
    const { isPersistent } = message
    const fate = this.#fateOf(sequence, firstEpoch, flags, origin)
    if (fate === 'taken') {
      this.#producer.take(sequence, isPersistent && queue.isDurable)
      this.#parts.await(this, sequence, this.#publisher, this.#publisher.repeat(queue, isPersistent))
      return
    }
    const isLate = (flags & PRODUCE_LATE) !== 0 // hand-on.ts, H3
    const isConfirmed = (flags & PRODUCE_CONFIRMED) !== 0
    const admittance = fate === 'unknown' || isLate ? 'refused' : queue.admit(message, isConfirmed)
    if (admittance === 'duplicate') {
      this.#parts.await(this, sequence, this.#publisher, this.#publisher.repeat(queue, isPersistent))
      return
    }
    if (admittance !== 'taken') this.#answer(sequence, true)
    if (!isWritten(admittance)) return
    const publisher = this.#publisher
    // A leader before may have given it out before any other had it; of what that one hands on itself it says so.
    const isHad = (flags & PRODUCE_HAD) !== 0
    const wasDelivered = isHad ? (flags & PRODUCE_REDELIVERED) !== 0 : firstEpoch < queue.epoch
    const producer = this.#producer
    const parts = publisher.produce(queue, producer, sequence, message, wasDelivered)
    if (admittance === 'taken') this.#parts.await(this, sequence, publisher, parts)
  }

  #fateOf(sequence: number, firstEpoch: number, flags: number, origin: number): SequenceFate {
    const { producers } = this.queue
    const fate = this.#producer.fateOf(sequence)
    if (fate !== 'new') return fate
    if ((flags & PRODUCE_HAD) !== 0) return producers.fateOfIndex(firstEpoch, origin)
    return firstEpoch < producers.since ? 'unknown' : 'new'
  }

  /** The queue leads elsewhere by now, or who wants to know has gone. */
  close(): void {
    this.#isClosed = true
  }

  expect(): void {}

  partDone(sequence: number): void {
    if (!this.#isClosed && this.#parts.done(sequence)) this.#answer(sequence, false)
  }

  /** The leader has been replaced: the next one knows. */
  partFailed(): void {}
}

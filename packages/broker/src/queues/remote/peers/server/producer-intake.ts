/**
 * The leader's end of one producer's publishes to one queue, in one epoch. It enqueues new publishes, skips those that
 * the queue already had, and confirms each when it is safe. A replaced leader answers nothing, because the producer
 * resends to the next leader.
 *
 * After a failure the leader may not know whether it has a publish (SEQUENCE-3). A publisher with confirms then gets a
 * nack, and decides for itself. A publish without a confirm is enqueued as redelivered: repeated rather than lost.
 *
 * While a new leader loads the transactions of an exchange, the intake holds copies of the publishes in their order. They
 * are unanswered, so the producer's `ResendBuffer` limits them.
 */
import { assert, type LogIndex, MessageRef } from '@warren/kernel'
import { endOfEpoch, mayRefuse } from '@warren/model'
import type { Producer, SequenceFate } from '@warren/queue'
import { BodyCopies } from '@warren/resources'
import type { ConfirmParts, PartFailure } from '../../../../confirm-parts.ts'
import type { LocalParts } from '../../../leader/local-parts.ts'
import type { LocalPublisher } from '../../../leader/local-publisher.ts'
import type { LocalQueue } from '../../../leader/local-queue.ts'
import { announceProducer, isLoading, refusalOf, whenLoaded } from '../../../leader/views/cluster-views.ts'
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
  /** Each takes one publish that has arrived while the queue was loading. */
  #held: (() => void)[] = []
  #copies: BodyCopies | undefined = undefined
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
    if (isLoading(queue)) {
      this.#hold(message, (copy) => this.take(sequence, firstEpoch, flags, origin, copy))
      return
    }

    const { isPersistent } = message
    const producer = this.#producer
    const fate = this.#fateOf(sequence, firstEpoch, flags, origin)
    if (fate === 'taken') {
      producer.skip(sequence, isPersistent && queue.isDurable)
      this.#await(sequence, this.#publisher.repeat(queue, isPersistent))
      return
    }
    const isConfirmed = (flags & PRODUCE_CONFIRMED) !== 0
    const isLate = (flags & PRODUCE_LATE) !== 0 // hand-on.ts, FORWARD-3
    if (fate === 'refused' || (fate === 'unknown' && isConfirmed) || isLate) {
      this.#answer(sequence, { cause: fate === 'refused' ? 'maxLength' : 'leaderChanged', queue: queue.record })
      return
    }

    const { serial } = message
    const admitted = queue.admit(message, isConfirmed)
    assert(message.serial === serial, 'REFERENCE-2: the admission of a publish does not replace its content')
    if (admitted === 'duplicate' || admitted === 'discarded') {
      producer.skip(sequence, false)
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
    const firstUnreportedEpoch = (flags & PRODUCE_HAD) === 0 ? firstEpoch : firstEpoch + 1
    const wasDelivered = (flags & PRODUCE_REDELIVERED) !== 0 || firstUnreportedEpoch < queue.epoch || fate === 'unknown'
    if (producer.hasSkipped) announceProducer(queue, producer)
    const parts = this.#publisher.produce(admitted, producer, sequence, message, wasDelivered)
    // The answer comes after the message is written, because a local producer then reuses the message's memory.
    if (isNacked) this.#answer(sequence, { cause: 'maxLength', queue: queue.record })
    else this.#await(sequence, parts)
  }

  #hold(message: MessageRef, take: (copy: MessageRef) => void): void {
    const { queue } = this
    const { epoch } = queue
    const { source, contentEnd, recordBytes } = message
    this.#copies ??= new BodyCopies()
    const record = this.#copies.of(source.subarray(contentEnd - recordBytes, contentEnd)) // It was read from a record.
    const copy = new MessageRef()
    copy.read(record, 0, record.length)
    copy.takeAgeOf(message)
    this.#held.push(() => {
      if (!this.#isClosed && queue.epoch === epoch) take(copy) // The producer resends it otherwise.
    })
    if (this.#held.length > 1) return

    whenLoaded(queue, () => {
      for (const takeHeld of this.#held.splice(0)) takeHeld()
    })
  }

  /** VISIT-1: a queue that falls asleep closes its intakes, so it stays open until the publish is answered. */
  #await(sequence: number, parts: LocalParts): void {
    this.queue.pins += 1
    this.#parts.await(this, sequence, parts)
  }

  /** `refused`: a leader has refused the publish, and has accepted later ones. */
  #fateOf(sequence: number, firstEpoch: number, flags: number, origin: number): SequenceFate | 'refused' {
    const { producers } = this.queue.notes
    const bySequence = this.#producer.fateOf(sequence)
    if (bySequence === 'taken') return bySequence

    const byOrigin = (flags & PRODUCE_HAD) === 0 ? undefined : this.#fateOfIndex(firstEpoch, origin, flags)
    if (byOrigin === 'taken') return byOrigin
    if (bySequence === 'unknown') return this.#wasRefused(sequence, firstEpoch) ? 'refused' : 'unknown'
    return byOrigin ?? (firstEpoch < producers.since ? 'unknown' : 'new')
  }

  /** If no leader since the first send had a gap in its messages, only a refusal leaves a gap in the sequences. */
  #wasRefused(sequence: number, firstEpoch: number): boolean {
    const { notes, epoch, record } = this.queue
    const hadNoGap = firstEpoch === epoch || notes.producers.inheritanceOf(firstEpoch) !== undefined
    return hadNoGap && mayRefuse(record.settings) && this.#producer.isInGap(sequence)
  }

  /** FORWARD-1. The fate of a message that had `index` when the leader of `epoch` was replaced. */
  #fateOfIndex(epoch: number, index: number, flags: number): SequenceFate {
    const { notes, record } = this.queue
    const inherited = notes.producers.inheritanceOf(epoch)
    if (inherited !== undefined) {
      // FORWARD-5: an index beyond the epoch's ranges may be an earlier leader's.
      const isOfThatEpoch = inherited.lastIndex < endOfEpoch(record, epoch).max
      if (index > inherited.lastIndex) return 'new'
      return isOfThatEpoch ? 'taken' : 'unknown'
    }

    // A publish without a confirm would be enqueued again, although the queue evidently has the message.
    const isRepeated = this.queue.holds(index as LogIndex)
    return isRepeated && (flags & PRODUCE_CONFIRMED) === 0 ? 'taken' : 'unknown'
  }

  /** The queue has a new leader, or the producer's session has ended. */
  close(): void {
    this.#isClosed = true
    this.#held = []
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

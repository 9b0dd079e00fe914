/**
 * Removes the consumers of closing channels from their queues. A connection can have tens of thousands, so each phase
 * runs in slices. With few consumers, nothing waits for a later turn.
 *
 * DEPARTURE-1 All consumers are cancelled before any message is requeued, so that none receives what another returns.
 * DEPARTURE-2 The next single active consumer starts after the requeue, so that it receives those messages first.
 * DEPARTURE-3 If the connection was lost, a channel's oldest delivery from each quorum queue counts as explicitly
 * requeued (RETURNS-3), because a job that kills every worker would otherwise block its queue. The later deliveries may
 * only have been prefetched, so they do not count.
 */
import type { QueueHandle, Turn } from '@warren/broker'
import { type LogIndex, WORK } from '@warren/kernel'
import type { Consumer } from './consumer.ts'

/** A queue, and the indexes of the deliveries that a channel returns to it, oldest first. See DEPARTURE-3. */
export type ReturnedDeliveries = readonly [queue: QueueHandle, indexes: Float64Array, hasFirstFailed?: boolean]

export class ConsumerDeparture {
  readonly #turn: Turn
  /** The cost of one consumer or queue in each phase. */
  readonly #cost: number
  readonly #consumers: readonly Consumer[]
  readonly #done: () => void
  /** The consumers whose queues have responded before the requeue. Undefined after the requeue. */
  #cancelled: Consumer[] | undefined = []
  #unansweredCount: number
  #isHandedOver = false
  #whenAnswered: (() => void) | undefined = undefined

  /** `done` is called when all queues have responded, and the messages are requeued. */
  constructor(turn: Turn, consumers: readonly Consumer[], done: () => void) {
    this.#turn = turn
    this.#cost = turn.costOf(WORK.consumerRemoval)
    this.#consumers = consumers
    this.#unansweredCount = consumers.length
    this.#done = done
  }

  /** For stopped consumers. The requeue waits for no response, because the node of one queue may be unresponsive. */
  abort(returned: readonly ReturnedDeliveries[]): void {
    this.#cancelAll(() => this.#requeue(returned))
  }

  /** The consumers receive deliveries until their queues respond. `takeUnacked` is called when all have responded. */
  close(takeUnacked: () => readonly ReturnedDeliveries[]): void {
    const requeue = (): void => this.#requeue(takeUnacked())
    this.#cancelAll(() => {
      if (this.#unansweredCount === 0) requeue()
      else this.#whenAnswered = requeue
    })
  }

  #cancelAll(next: () => void): void {
    this.#turn.eachInSlices(
      this.#consumers,
      this.#cost,
      (consumer) => consumer.cancel(() => this.#answered(consumer)),
      next,
    )
  }

  #answered(consumer: Consumer): void {
    if (this.#cancelled === undefined) consumer.handOver()
    else this.#cancelled.push(consumer) // The next single active consumer starts after the requeue.

    this.#unansweredCount -= 1
    if (this.#unansweredCount > 0) return
    if (this.#isHandedOver) this.#done()
    else this.#whenAnswered?.()
  }

  /** A queue with a length limit drops its excess at a requeue, so it first delivers what it can. */
  #requeue(returned: readonly ReturnedDeliveries[]): void {
    this.#turn.eachInSlices(
      returned,
      this.#cost,
      ([queue]) => queue.deliverNow(),
      () => this.#turn.eachInSlices(returned, this.#cost, takeBack, () => this.#handOver()),
    )
  }

  #handOver(): void {
    const cancelled = this.#cancelled ?? []
    this.#cancelled = undefined
    const handedOver = (): void => {
      this.#isHandedOver = true
      if (this.#unansweredCount === 0) this.#done()
    }
    this.#turn.eachInSlices(cancelled, this.#cost, (consumer) => consumer.handOver(), handedOver)
  }
}

function takeBack([queue, indexes, hasFirstFailed]: ReturnedDeliveries): void {
  if (hasFirstFailed !== true) {
    queue.takeBack(indexes)
    return
  }

  queue.settle(indexes[0] as LogIndex, 'explicitRequeue') // The array holds at least one log index.
  if (indexes.length > 1) queue.takeBack(indexes.subarray(1))
}

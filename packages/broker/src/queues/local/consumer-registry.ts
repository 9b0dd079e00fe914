/** Who takes messages from a queue that lives here: its consumers as they come and go, and clients that fetch one message at a time. */
import { fail, ok, type Result } from '@warren/kernel'
import { QUEUE_TYPES, type QueueRecord } from '@warren/model'
import type { QueueConsumer } from '@warren/queue'
import type { ConsumeOptions, GotMessage, QueueError } from '../../queue-operations.ts'
import type { LocalQueue } from './local-queue.ts'
import type { QueueDeletion } from './queue-deletion.ts'
import type { LocalRequest, QueuePump } from './pump/queue-pump.ts'
import { LocalConsumer } from './queue-statistics.ts'

type GetDone = (result: Result<GotMessage | undefined, QueueError>) => void

export interface ConsumerRegistryOptions {
  readonly queue: LocalQueue
  readonly pump: QueuePump
  readonly deletion: QueueDeletion
  /** As `LocalQueueDependencies` has it. */
  readonly renew: (record: QueueRecord) => void
}

export class ConsumerRegistry {
  readonly #queue: LocalQueue
  readonly #pump: QueuePump
  readonly #deletion: QueueDeletion
  readonly #renew: (record: QueueRecord) => void

  constructor({ queue, pump, deletion, renew }: ConsumerRegistryOptions) {
    this.#queue = queue
    this.#pump = pump
    this.#deletion = deletion
    this.#renew = renew
  }

  /** As `LocalQueue.addConsumer`. */
  add(options: ConsumeOptions, noAck: boolean): Result<LocalConsumer, QueueError> {
    if (this.#queue.isClosed || this.#deletion.isUnderWay) return fail({ kind: 'notFound' })
    this.#pump.deliverNow()
    const { sink, exclusive, priority } = options
    const added = this.#pump.machine.addConsumer({ sink, noAck, exclusive, priority, options })
    if (!added.ok) return fail({ kind: added.error })
    this.#pump.resumeHolders()
    return ok(new LocalConsumer(this.#queue, added.value))
  }

  /** As `LocalQueue.removeConsumer`. */
  remove(consumer: QueueConsumer<LocalRequest>, done: (() => void) | undefined): void {
    if (done === undefined) this.#removeNow(consumer, done)
    else this.#pump.afterDeliveries(() => this.#removeNow(consumer, done))
  }

  #removeNow(consumer: QueueConsumer<LocalRequest>, done: (() => void) | undefined): void {
    const { machine } = this.#pump
    const { record } = this.#queue
    const wasThere = machine.removeConsumer(consumer)
    this.#pump.markIfBusy()
    if (wasThere && machine.consumerCount === 0) this.#renew(record)
    if (wasThere && record.autoDelete && machine.isAbandoned) this.#deletion.abandoned(done)
    else done?.()
  }

  /** As `LocalQueue.get`. */
  get(noAck: boolean, done: GetDone, isWanted: () => boolean): void {
    if (this.#deletion.delays(() => this.get(noAck, done, isWanted), done)) return
    this.#pump.afterDeliveries(() => {
      this.#renew(this.#queue.record)
      this.#take(noAck, done, isWanted)
    })
  }

  #take(noAck: boolean, done: GetDone, isWanted: () => boolean): void {
    const queue = this.#queue
    const pump = this.#pump
    if (pump.sliced.isUnderWay) {
      pump.sliced.whenDone(() => this.#take(noAck, done, isWanted)) // That has begun while it waited.
      return
    }
    const { machine } = pump
    const nowMs = pump.nowMs()
    if (queue.isClosed || !isWanted() || !machine.get(nowMs)) {
      if (queue.isClosed) done(fail(queue.gone))
      else if (isWanted() && machine.isFirstAway) pump.contents.whenHere(() => this.#take(noAck, done, isWanted))
      else if (!isWanted() || !machine.isFirstWithheld) {
        machine.counts.getsEmpty += 1
        done(ok(undefined))
      } else pump.notes.whenAllowed(() => this.#take(noAck, done, isWanted))
      return
    }
    pump.mark()
    const { gotIndex: index, gotRedelivered: redelivered } = machine
    const message = pump.locateGot(QUEUE_TYPES[queue.record.settings.type].countsDeliveries)
    const { buffer: source, contentStart, contentEnd } = message
    done(ok({ index, redelivered, source, contentStart, contentEnd, remaining: machine.readyCount }))
    if (noAck) queue.settle(index, 'ack')
  }
}

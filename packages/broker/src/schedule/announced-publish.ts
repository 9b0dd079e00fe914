/** The confirm of a message that waits in the schedule for queues with lossless expiry (EXPIRY-12). */
import type { QueueRecord } from '@warren/model'
import type { ConfirmParts, DeferredParts, PartFailure } from '../confirm-parts.ts'
import type { ScheduleRequests } from './schedule-requests.ts'

/** Reports the publish as one part, once all its own parts are safe and its queues have accepted the announcement. */
export class AnnouncedPublish implements ConfirmParts {
  readonly #schedule: ScheduleRequests
  readonly #queues: readonly QueueRecord[]
  readonly #tracker: ConfirmParts
  #left = 0
  #failure: PartFailure | undefined = undefined

  constructor(schedule: ScheduleRequests, queues: readonly QueueRecord[], tracker: ConfirmParts) {
    this.#schedule = schedule
    this.#queues = queues
    this.#tracker = tracker
  }

  get deferred(): DeferredParts | undefined {
    return this.#tracker.deferred
  }

  mayWait(seqNo: number): boolean {
    return this.#tracker.mayWait?.(seqNo) === true
  }

  expect(seqNo: number, parts: number): void {
    this.#tracker.expect(seqNo, 1)
    this.#left = Math.max(parts, 1)
    if (parts === 0) this.partDone(seqNo)
  }

  partDone(seqNo: number): void {
    this.#left -= 1
    if (this.#left > 0) return

    const report = (failure: PartFailure | undefined): void =>
      failure === undefined ? this.#tracker.partDone(seqNo) : this.#tracker.partFailed(seqNo, failure)
    if (this.#failure === undefined) this.#schedule.announce(this.#queues, report)
    else report(this.#failure)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#failure ??= failure
    this.partDone(seqNo)
  }
}

/**
 * Keeps a queue with lossless expiry from being deleted while a message for it waits in the schedule (EXPIRY-11 and
 * EXPIRY-12 in lossless-expiry.ts).
 *
 *   queue's leader   -> schedule's leader: `awaited`, before the deletion
 *   publisher's node -> queue's leader:    `announce`, after the schedule has stored the message and before the confirm
 *
 * Either the schedule's answer includes the message, or the announcement voids that answer, or the deletion has already
 * been proposed and the publish fails. Nothing is stored, because a new leader of the queue asks the schedule again.
 */
import { type Answered, BatchedRequest, type RequestDependencies } from '@warren/cluster'
import type { QueueUid } from '@warren/kernel'
import { isBelowMinimum, type QueueRecord, SCHEDULE_QUEUE, supportsCapability } from '@warren/model'
import type { PartFailure } from '../confirm-parts.ts'
import type { QueueDirectory } from '../queues/directory/queue-directory.ts'
import type { LocalHandle } from '../queues/local/local-handle.ts'
import { ScheduleIndex } from './schedule-index.ts'

const RETRY_MS = 200
/** An announcement waits this long for a queue's leader, which is much longer than a failover takes. */
const ANNOUNCEMENT_MS_MAX = 60_000

/** `uid` is that of the queue whose leader answers. */
type Question =
  | { readonly kind: 'awaited'; readonly uid: QueueUid; readonly target: QueueUid }
  | { readonly kind: 'announce'; readonly uid: QueueUid }

export class ScheduleRequests {
  readonly #dependencies: RequestDependencies
  readonly #directory: QueueDirectory
  readonly #request: BatchedRequest<Question, boolean>
  /** A handle stands for one leadership of a schedule on this node. */
  readonly #indexes = new WeakMap<LocalHandle, ScheduleIndex>()

  constructor(dependencies: RequestDependencies, directory: QueueDirectory) {
    this.#dependencies = dependencies
    this.#directory = directory
    this.#request = new BatchedRequest(dependencies, { name: 'schedule', batchMax: 256 }, (question, done) =>
      this.#answer(question, done),
    )
  }

  /** EXPIRY-11. As `AskSchedule`. */
  askSchedule({ uid: target, vhost }: QueueRecord, done: (isAwaited: boolean) => void): boolean {
    const schedule = this.#dependencies.metadata.metadata.queue(vhost, SCHEDULE_QUEUE)
    if (schedule === undefined) return false

    if (this.#hasOlderLeader(schedule)) this.#dependencies.timers.soon(() => done(true))
    else this.#request.askLeader({ kind: 'awaited', uid: schedule.uid, target }, (answer) => done(answer !== false))
    return true
  }

  /** EXPIRY-12. The schedule has stored a message for `queues`. `done` gets a failure unless all of them will wait for it. */
  announce(queues: readonly QueueRecord[], done: (failure: PartFailure | undefined) => void): void {
    let left = queues.length
    let first: PartFailure | undefined
    const deadlineMs = this.#directory.publishing.clock.nowMs() + ANNOUNCEMENT_MS_MAX
    if (left === 0) done(undefined)
    for (const queue of queues) {
      this.#announceTo(queue, deadlineMs, (failure) => {
        first ??= failure
        left -= 1
        if (left === 0) done(first)
      })
    }
  }

  #announceTo(queue: QueueRecord, deadlineMs: number, done: (failure: PartFailure | undefined) => void): void {
    const { metadata, timers } = this.#dependencies
    const current = metadata.metadata.queueByUid(queue.uid)
    if (current === undefined) done({ cause: 'queueDeleted', queue })
    else if (this.#hasOlderLeader(current)) done(undefined)
    else {
      this.#request.askLeader({ kind: 'announce', uid: queue.uid }, (willWait) => {
        if (willWait !== undefined) done(willWait ? undefined : { cause: 'queueDeleted', queue })
        else if (this.#directory.publishing.clock.nowMs() >= deadlineMs) done({ cause: 'leaderUnreachable', queue })
        else timers.after(RETRY_MS, () => this.#announceTo(queue, deadlineMs, done))
      })
    }
  }

  #hasOlderLeader({ leader }: QueueRecord): boolean {
    return !supportsCapability(this.#dependencies.metadata.metadata.member(leader), 'tracksDelayedMessages')
  }

  /** The read barrier keeps a leader that has been replaced from answering. */
  #answer(question: Question, done: Answered<boolean>): void {
    this.#dependencies.metadata.barrier((error) => {
      const queue = error === undefined ? this.#directory.localQueue(question.uid) : undefined
      if (queue === undefined) done(undefined)
      else if (question.kind === 'announce') done(queue.expectMessage())
      else if (isBelowMinimum(queue.record)) done(undefined)
      else this.#answerAwaited(queue.handle, question.target, done)
    })
  }

  #answerAwaited(schedule: LocalHandle, uid: QueueUid, done: Answered<boolean>): void {
    const index = this.#indexes.get(schedule) ?? new ScheduleIndex(schedule, this.#directory.turn.scheduler)
    this.#indexes.set(schedule, index)
    index.catchUp(() => {
      const target = this.#dependencies.metadata.metadata.queueByUid(uid)
      done(target === undefined || schedule.isClosed ? undefined : index.hasMessageFor(target))
    })
  }
}

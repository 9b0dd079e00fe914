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
import { isBelowMinimum, type QueueRecord, SCHEDULE_QUEUE } from '@warren/model'
import type { PartFailure } from '../confirm-parts.ts'
import type { QueueDirectory } from '../queues/directory/queue-directory.ts'
import type { LocalHandle } from '../queues/leader/local-handle.ts'
import { ScheduleIndex } from './schedule-index.ts'

const RETRY_MS = 200
/** An announcement waits this long for a queue's leader, which is much longer than a failover takes. */
const ANNOUNCEMENT_MS_MAX = 60_000

type Announced = (failure: PartFailure | undefined) => void

export class ScheduleRequests {
  readonly #dependencies: RequestDependencies
  readonly #directory: QueueDirectory
  /** The two are separate, because a batch is answered as a whole, and a confirm must not wait for a `ScheduleIndex`. */
  readonly #awaited: BatchedRequest<{ readonly uid: QueueUid; readonly target: QueueUid }, boolean>
  readonly #announcement: BatchedRequest<{ readonly uid: QueueUid }, boolean>
  /**
   * Has the queues with an announcement under way. That one may be older than the messages of later callers, so they
   * share the next one.
   */
  readonly #nextAnnounced = new Map<QueueUid, Announced[]>()
  /** A handle stands for one leadership of a schedule on this node. */
  readonly #indexes = new WeakMap<LocalHandle, ScheduleIndex>()

  constructor(dependencies: RequestDependencies, directory: QueueDirectory) {
    this.#dependencies = dependencies
    this.#directory = directory
    this.#awaited = new BatchedRequest(dependencies, { name: 'schedule.awaited', batchMax: 256 }, (question, done) =>
      this.#withLeader(question.uid, (schedule) => {
        if (schedule === undefined || isBelowMinimum(schedule.record)) done(undefined)
        else this.#answerAwaited(schedule, question.target, done)
      }),
    )
    this.#announcement = new BatchedRequest(
      dependencies,
      { name: 'schedule.announce', batchMax: 256 },
      ({ uid }, done) => this.#withLeader(uid, (queue) => done(queue?.awake().expectMessage())),
    )
  }

  /** EXPIRY-11. As `AskSchedule`. */
  askSchedule({ uid: target, vhost }: QueueRecord, done: (isAwaited: boolean) => void): boolean {
    const schedule = this.#dependencies.metadata.current.queue(vhost, SCHEDULE_QUEUE)
    if (schedule === undefined) return false

    this.#awaited.askLeader({ uid: schedule.uid, target }, (answer) => done(answer !== false))
    return true
  }

  /** EXPIRY-12. The schedule has stored a message for `queues`. `done` gets a failure unless all of them will wait for it. */
  announce(queues: readonly QueueRecord[], done: Announced): void {
    let left = queues.length
    let first: PartFailure | undefined
    const announced: Announced = (failure) => {
      first ??= failure
      left -= 1
      if (left === 0) done(first)
    }
    if (left === 0) done(undefined)
    for (const queue of queues) {
      const next = this.#nextAnnounced.get(queue.uid)
      if (next === undefined) this.#beginAnnouncement(queue, [announced])
      else next.push(announced)
    }
  }

  #beginAnnouncement(queue: QueueRecord, callers: readonly Announced[]): void {
    const next: Announced[] = []
    this.#nextAnnounced.set(queue.uid, next)
    this.#announceTo(queue, this.#directory.publishing.clock.nowMs() + ANNOUNCEMENT_MS_MAX, (failure) => {
      for (const done of callers) done(failure)
      if (next.length > 0) this.#beginAnnouncement(queue, next)
      else this.#nextAnnounced.delete(queue.uid)
    })
  }

  #announceTo(queue: QueueRecord, deadlineMs: number, done: Announced): void {
    const { metadata, timers } = this.#dependencies
    const current = metadata.current.queueByUid(queue.uid)
    const retry = (): void => {
      if (this.#directory.publishing.isStopped()) return // The publishers' connections have ended with the application.
      if (this.#directory.publishing.clock.nowMs() >= deadlineMs) done({ cause: 'leaderUnreachable', queue })
      else timers.after(RETRY_MS, () => this.#announceTo(queue, deadlineMs, done))
    }

    if (current === undefined) done({ cause: 'queueDeleted', queue })
    else if (current.state === 'down') {
      // A queue that is down cannot expire. It returns in a new epoch, which voids a proposed deletion (DELETE-1).
      metadata.barrier((error) => {
        if (error === undefined && metadata.current.queueByUid(queue.uid)?.state === 'down') done(undefined)
        else retry()
      })
    } else {
      this.#announcement.askLeader({ uid: queue.uid }, (willWait) => {
        if (willWait === undefined) retry()
        else done(willWait ? undefined : { cause: 'queueDeleted', queue })
      })
    }
  }

  /** `use` gets the queue if this node leads it. The read barrier keeps a leader that has been replaced from answering. */
  #withLeader(uid: QueueUid, use: (queue: LocalHandle | undefined) => void): void {
    this.#dependencies.metadata.barrier((error) => {
      const queue = error === undefined ? this.#directory.localQueue(uid) : undefined
      use(queue?.handle)
    })
  }

  #answerAwaited(schedule: LocalHandle, uid: QueueUid, done: Answered<boolean>): void {
    const index = this.#indexes.get(schedule) ?? new ScheduleIndex(schedule, this.#directory.turn.scheduler)
    this.#indexes.set(schedule, index)
    index.catchUp(() => {
      const target = this.#dependencies.metadata.current.queueByUid(uid)
      done(target === undefined || schedule.isClosed ? undefined : index.hasMessageFor(target))
    })
  }
}

/**
 * Deletes a local queue, on request, on expiry, or after the last consumer of an auto-delete queue. The deletion is
 * proposed to the metadata, and the directory closes the queue when it is applied.
 *
 * DELETE-1 A leader's finding that the queue is unused or empty holds only in its own epoch. A proposal that arrives
 * later is refused.
 * DELETE-2 An unanswered proposal may take effect at any time, and would undo whatever was done with the queue until
 * then. So it is repeated until its outcome is known, and the queue cannot be used meanwhile. Only an unconditional
 * deletion is not repeated: its client gets the error.
 */

import type { ProposeOutcome } from '@warren/cluster'
import { fail, type Log, ok, type Result, type Timers } from '@warren/kernel'
import type { DeleteQueue, Initiator, QueueRecord } from '@warren/model'
import type { DeleteOptions, QueueError } from '../../queue-operations.ts'

const RETRY_MS = 5_000
/** Short, because the proposal itself has already waited long for a majority. */
const DOUBT_RETRY_MS = 1_000

/**
 * `wanted`: an unconditional request. `unused`: the queue was found unused or empty. `expired`: `x-expires` has passed.
 * `expiredEmpty`: the queue is also empty, and stays so (EXPIRY-1, EXPIRY-2).
 */
export type DeletionCause = 'wanted' | 'unused' | 'expired' | 'expiredEmpty'

type Done = (result: Result<void, QueueError>) => void

interface DeletableQueue {
  readonly record: QueueRecord
  readonly isClosed: boolean
  readonly consumerRegistry: { readonly userCount: number }
}

export interface DeletionDependencies {
  readonly timers: Timers
  readonly log: Log
  /** Calls `done` once the local metadata includes all earlier commits, or after a timeout. */
  refresh(done: () => void): void
  /** Whether a switchover is disconnecting the clients. */
  isSwitchingOver(): boolean
  /** Proposes the deletion of the queue's record; after a success the directory has closed the queue. */
  deleteRecord(record: QueueRecord, cause: DeletionCause, done: Done, initiator: Initiator | undefined): void
}

/** Why a queue may not be deleted. `if-empty` is checked first, as in RabbitMQ. */
export function obstacleTo(options: DeleteOptions, ready: number, consumers: number): QueueError | undefined {
  if (options.ifEmpty && ready > 0) return { kind: 'notEmpty' }
  if (options.ifUnused && consumers > 0) return { kind: 'inUse' }
  return undefined
}

export class QueueDeletion {
  /** A deletion has been proposed, and its outcome is not known yet. */
  isUnderWay = false
  /** The proposal has no answer and may still take effect, so the queue cannot be used. */
  #isInDoubt = false
  #waiting: (() => void)[] = []
  readonly #queue: DeletableQueue
  readonly #dependencies: DeletionDependencies

  constructor(queue: DeletableQueue, dependencies: DeletionDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
  }

  /** `answered` receives the result of the first attempt, and `ended` the final result. */
  begin(cause: DeletionCause, answered: Done, ended: Done = () => {}, initiator?: Initiator): void {
    this.isUnderWay = true
    const proposed: Done = (result) => {
      const isUnknown = !result.ok && result.error.kind === 'unavailable'
      this.#isInDoubt = isUnknown && cause !== 'wanted' && !this.#queue.isClosed
      this.isUnderWay = this.#isInDoubt
      answered(result)
      if (this.#isInDoubt)
        this.#dependencies.timers.after(DOUBT_RETRY_MS, () => this.#beginAgain(cause, ended, initiator))
      else ended(result)
      const waiting = this.#waiting
      this.#waiting = []
      for (const callback of waiting) callback()
    }
    this.#dependencies.deleteRecord(this.#queue.record, cause, proposed, initiator)
  }

  #beginAgain(cause: DeletionCause, ended: Done, initiator: Initiator | undefined): void {
    if (!this.#queue.isClosed) this.begin(cause, () => {}, ended, initiator)
  }

  /**
   * Returns true if a deletion is pending, so that a request cannot proceed. `again` is then called after the attempt.
   * If an earlier attempt had no outcome, `failed` is called at once instead, because the wait has no bound.
   */
  delays(again: () => void, failed: (result: Result<never, QueueError>) => void): boolean {
    if (!this.isUnderWay || this.#queue.isClosed) return false
    if (this.#isInDoubt) failed(fail({ kind: 'unavailable', text: 'the queue is being deleted' }))
    else this.#waiting.push(again)
    return true
  }

  /** The queue's `x-expires` period has passed. `failed` is called if the queue survives. */
  expired(failed: () => void, cause: 'expired' | 'expiredEmpty' = 'expired'): void {
    if (this.isUnderWay) return
    const { vhost, name } = this.#queue.record
    const ended: Done = (result) => {
      if (result.ok) this.#dependencies.log.info('queue expired', { vhost, queue: name })
      else if (!this.#queue.isClosed) failed()
    }
    this.begin(cause, () => {}, ended, { cause: 'expired' })
  }

  /**
   * An auto-delete queue has lost its last consumer. `done` is called after the attempt, so that a client that cancels
   * and then declares again does not get the old queue.
   * The consumers of a mirrored queue may have moved to a leader that this node does not know yet, so the metadata is
   * refreshed first.
   */
  abandoned(done: () => void): void {
    if (this.#queue.record.mirrors.length === 0) this.#beginAbandoned(done)
    else this.#dependencies.refresh(() => this.#beginAbandoned(done))
  }

  /** SITE-8. The queue waits for its consumers as after a restart, also if the switchover is cancelled. */
  get #isSpared(): boolean {
    return this.#queue.record.durable && this.#dependencies.isSwitchingOver()
  }

  /** A refused deletion is retried for as long as the queue has no consumer. */
  #beginAbandoned(done: () => void): void {
    const queue = this.#queue
    if (this.isUnderWay || queue.isClosed || queue.consumerRegistry.userCount > 0 || this.#isSpared) {
      done()
      return
    }
    const ended: Done = (result) => {
      if (result.ok || queue.isClosed || this.#isSpared) return
      const { vhost, name } = queue.record
      this.#dependencies.log.warn('cannot delete auto-delete queue: retrying', {
        vhost,
        queue: name,
        reason: result.error.kind,
      })
      this.#dependencies.timers.after(RETRY_MS, () => this.#beginAbandoned(() => {}))
    }
    this.begin('unused', () => done(), ended, { cause: 'auto_delete' })
  }
}

/**
 * Translates the outcome of the proposal. `isGone`: the queue is no longer open here. Only a proposal that ends as
 * `unavailable` may still take effect.
 */
export function deletionResult(outcome: ProposeOutcome, isGone: boolean): Result<void, QueueError> {
  if (outcome.ok) {
    const isDeleted = outcome.value.kind === 'queueDeleted' && outcome.value.changed
    return isDeleted ? ok(undefined) : fail({ kind: 'notFound' })
  }
  const { error } = outcome
  if (error.kind === 'notFound' || error.kind === 'noSuchVhost') return fail({ kind: 'notFound' })
  // The proposal was applied, but its answer was lost.
  if (error.kind === 'outcomeUnknown' && isGone) return ok(undefined)
  // The queue has a new leader, or is about to get one.
  return fail(error.kind === 'unavailable' ? error : { kind: 'leaderDown' })
}

/** The conditions that must still hold when the deletion is applied (DELETE-1). */
export function conditionsOf(
  { epoch, settings }: QueueRecord,
  cause: DeletionCause,
): Pick<DeleteQueue, 'epoch' | 'unusedMs' | 'isEmpty'> {
  if (cause === 'wanted') return {}
  const { expiresMs } = settings
  if (cause === 'expiredEmpty') return { epoch, unusedMs: expiresMs ?? 0, isEmpty: true }
  return cause === 'expired' && expiresMs !== undefined ? { epoch, unusedMs: expiresMs } : { epoch }
}

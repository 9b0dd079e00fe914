/**
 * How a queue that lives here is deleted: its record goes through the metadata, and when that is done the directory has closed it. An
 * auto-delete queue goes with its last consumer.
 *
 * D1 What this leader has judged, that nobody uses the queue or that it is empty, holds as long as it leads: a proposal that comes later is refused.
 * D2 A proposal without an answer may take effect at any time, and whatever was done with the queue until then would be lost. So it is
 *    repeated until the outcome is known, and nobody uses the queue before. Only who wants it gone whatever is in it is told, and left to it.
 */

import type { ProposeOutcome } from '@warren/cluster'
import { fail, type Log, ok, type Result, type Timers } from '@warren/kernel'
import type { DeleteQueue, QueueRecord } from '@warren/model'
import type { DeleteOptions, QueueError } from '../../queue-operations.ts'

const RETRY_MS = 5_000
/** The proposal itself has waited long for a majority. */
const DOUBT_RETRY_MS = 1_000
/** Consumers of a mirrored queue come back when their node can be reached again; one that cannot is declared down by then. */
const RETURN_MS = 10_000

/** wanted: somebody has asked for it, whatever is in the queue. unused: it was found to be so, or empty. expired: for as long as it may be. */
export type DeletionCause = 'wanted' | 'unused' | 'expired'

type Done = (result: Result<void, QueueError>) => void

interface DeletableQueue {
  readonly record: QueueRecord
  readonly isClosed: boolean
  /** `isAbandoned`: the queue had consumers, and has none now. */
  readonly machine: { readonly isAbandoned: boolean }
}

export interface DeletionDependencies {
  readonly timers: Timers
  readonly log: Log
  /** Calls `done` once the local metadata holds all that was committed before; after a while in any case. */
  refresh(done: () => void): void
  /** Proposes the deletion of the queue's record; after a success the directory has closed the queue. */
  deleteRecord(record: QueueRecord, cause: DeletionCause, done: Done): void
}

/** Why a queue may not be deleted; if-empty is looked at first (amqp: queue.delete). */
export function obstacleTo(options: DeleteOptions, ready: number, consumers: number): QueueError | undefined {
  if (options.ifEmpty && ready > 0) return { kind: 'notEmpty' }
  if (options.ifUnused && consumers > 0) return { kind: 'inUse' }
  return undefined
}

export class QueueDeletion {
  /** On its way through the metadata. */
  isUnderWay = false
  /** D2 */
  #isInDoubt = false
  #waiting: (() => void)[] = []
  readonly #queue: DeletableQueue
  readonly #dependencies: DeletionDependencies

  constructor(queue: DeletableQueue, dependencies: DeletionDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
  }

  /** `answered` hears of the first attempt, `ended` of the one whose outcome is known. */
  begin(cause: DeletionCause, answered: Done, ended: Done = () => {}): void {
    this.isUnderWay = true
    this.#dependencies.deleteRecord(this.#queue.record, cause, (result) => {
      const isUnknown = !result.ok && result.error.kind === 'unavailable'
      this.#isInDoubt = isUnknown && cause !== 'wanted' && !this.#queue.isClosed
      this.isUnderWay = this.#isInDoubt
      answered(result)
      if (this.#isInDoubt) this.#dependencies.timers.after(DOUBT_RETRY_MS, () => this.#beginAgain(cause, ended))
      else ended(result)
      const waiting = this.#waiting
      this.#waiting = []
      for (const callback of waiting) callback()
    })
  }

  #beginAgain(cause: DeletionCause, ended: Done): void {
    if (!this.#queue.isClosed) this.begin(cause, () => {}, ended)
  }

  /**
   * Whoever uses the queue while an attempt is under way waits for its outcome: then this is true, and `again` is called; `failed` if there
   * was an attempt before, for nobody knows how long it will take.
   */
  delays(again: () => void, failed: (result: Result<never, QueueError>) => void): boolean {
    if (!this.isUnderWay || this.#queue.isClosed) return false
    if (this.#isInDoubt) failed(fail({ kind: 'unavailable', text: 'the queue is being deleted' }))
    else this.#waiting.push(again)
    return true
  }

  /** Nobody has used the queue for long enough. `failed`: it lives on, for now. */
  expired(failed: () => void): void {
    if (this.isUnderWay) return
    const { vhost, name } = this.#queue.record
    const ended: Done = (result) => {
      if (result.ok) this.#dependencies.log.info('queue expired', { vhost, queue: name })
      else if (!this.#queue.isClosed) failed()
    }
    this.begin('expired', () => {}, ended)
  }

  /**
   * The last consumer of an auto-delete queue has gone. `done` comes after the attempt, so that a client that cancels and then declares
   * anew does not meet the dying queue; without `done` the consumer was lost from sight. Consumers may follow a mirrored queue to its next
   * leader before this node has heard of that one: then it is not abandoned.
   */
  abandoned(done: (() => void) | undefined): void {
    if (this.#queue.record.mirrors.length === 0) this.#beginAbandoned(done ?? (() => {}))
    else if (done === undefined) this.#dependencies.timers.after(RETURN_MS, () => this.abandoned(() => {}))
    else this.#dependencies.refresh(() => this.#beginAbandoned(done))
  }

  /** One that is refused is repeated for as long as nobody consumes. */
  #beginAbandoned(done: () => void): void {
    const queue = this.#queue
    if (this.isUnderWay || queue.isClosed || !queue.machine.isAbandoned) {
      done()
      return
    }
    const ended: Done = (result) => {
      if (result.ok || queue.isClosed) return
      const { vhost, name } = queue.record
      this.#dependencies.log.warn('auto-delete queue not deleted', { vhost, queue: name, reason: result.error.kind })
      this.#dependencies.timers.after(RETRY_MS, () => this.#beginAbandoned(() => {}))
    }
    this.begin('unused', () => done(), ended)
  }
}

/** What the proposal to delete a queue came to. `isGone`: the queue is not here any more. Only what is `unavailable` may still take effect. */
export function deletionResult(outcome: ProposeOutcome, isGone: boolean): Result<void, QueueError> {
  if (outcome.ok) {
    const isDeleted = outcome.value.kind === 'queueDeleted' && outcome.value.changed
    return isDeleted ? ok(undefined) : fail({ kind: 'notFound' })
  }
  const { error } = outcome
  if (error.kind === 'notFound' || error.kind === 'noSuchVhost') return fail({ kind: 'notFound' })
  // The proposal was applied before, and its answer was lost: gone is gone.
  if (error.kind === 'outcomeUnknown' && isGone) return ok(undefined)
  return fail(error.kind === 'unavailable' ? error : { kind: 'leaderDown' }) // Else it leads elsewhere by now, or is about to.
}

/** What has to hold still when the deletion takes effect: for what this leader has seen of the queue speaks for its own epoch only. */
export function conditionsOf(
  { epoch, settings }: QueueRecord,
  cause: DeletionCause,
): Pick<DeleteQueue, 'epoch' | 'unusedMs'> {
  if (cause === 'wanted') return {}
  const { expiresMs } = settings
  return cause === 'expired' && expiresMs !== undefined ? { epoch, unusedMs: expiresMs } : { epoch }
}

/** Finds out whether anything outside an empty queue still depends on it (EXPIRY-6 and EXPIRY-7 in lossless-expiry.ts). */
import type { QueueRecord } from '@warren/model'

/** The indexes in the vhost's commit queue, as its leader reports them for one target. */
export interface StagedRange {
  /** No message before this one can still go to the target. It is beyond `lastIndex` if none can. */
  readonly firstIndex: number
  readonly lastIndex: number
}

/** EXPIRY-6, for all queues of a node, so that they can be dormant during an outage of the standby site. */
export class StandbyProgress {
  /** As in `Streams`. */
  readonly watchRelease: () => () => boolean
  #hasResumed: () => boolean = () => true

  constructor(watchRelease: () => () => boolean) {
    this.watchRelease = watchRelease
  }

  /** A check has waited for `isReleased` for too long. */
  reportStall(isReleased: () => boolean): void {
    if (!isReleased()) this.#hasResumed = isReleased
  }

  /** Whether a check of the queue would wait for the stalled standby site. */
  isStalledFor({ standby }: QueueRecord): boolean {
    return standby !== undefined && !this.#hasResumed()
  }
}

export interface CheckDependencies {
  readonly standbyProgress: StandbyProgress
  /** Returns false if the vhost has no commit queue to ask. `done` gets undefined if its leader does not answer. */
  askStaged(target: QueueRecord, done: (range: StagedRange | undefined) => void): boolean
  readonly askSchedule: AskSchedule
}

export class DeletionCheck {
  /** The queue's last index when the check began. The result says nothing about a later message. */
  readonly queueIndex: number
  readonly #dependencies: CheckDependencies
  readonly #isReleased: () => boolean
  #commits: 'unknown' | 'asked' | 'released' = 'unknown'
  /** Later commits do not count, because they could delay the expiry forever. One for this queue renews its lease. */
  #lastStagedIndex: number | undefined = undefined

  constructor(queueIndex: number, dependencies: CheckDependencies) {
    this.queueIndex = queueIndex
    this.#dependencies = dependencies
    this.#isReleased = dependencies.standbyProgress.watchRelease()
  }

  hasPassed({ standby }: QueueRecord): boolean {
    // The standby site applies a deletion at once, so it must first have the dead-lettered messages.
    const hasReachedStandby = standby === undefined || this.#isReleased()
    return hasReachedStandby && this.#commits === 'released'
  }

  reportDelay({ standby }: QueueRecord): void {
    if (standby !== undefined) this.#dependencies.standbyProgress.reportStall(this.#isReleased)
  }

  /** EXPIRY-7. Asks the commit queue, unless an answer is pending or was final. */
  poll(record: QueueRecord): void {
    if (this.#commits !== 'unknown') return
    this.#commits = 'asked'
    if (!this.#dependencies.askStaged(record, (range) => this.#answered(range))) this.#commits = 'released'
  }

  #answered(range: StagedRange | undefined): void {
    this.#lastStagedIndex ??= range?.lastIndex
    const isReleased = range !== undefined && range.firstIndex > (this.#lastStagedIndex ?? 0)
    this.#commits = isReleased ? 'released' : 'unknown'
  }
}

/**
 * Returns false if the vhost has no schedule to ask. `done` gets true if a message for `target` may wait there, which
 * includes that the schedule's leader does not answer. It is never called during this call.
 */
export type AskSchedule = (target: QueueRecord, done: (isAwaited: boolean) => void) => boolean

export type ScheduleAnswer = 'pending' | 'awaited' | 'clear'

/** Finds out whether the vhost's schedule holds a message for an expiring queue (EXPIRY-11 in lossless-expiry.ts). */
export class ScheduleWatch {
  readonly #dependencies: { readonly askSchedule: AskSchedule }
  /** An object, so that the answer to a forgotten question changes nothing. */
  #question: { answer: ScheduleAnswer } | undefined = undefined

  constructor(dependencies: { readonly askSchedule: AskSchedule }) {
    this.#dependencies = dependencies
  }

  get isActive(): boolean {
    return this.#question !== undefined
  }

  /** Asks if necessary. `clear` is repeated until `forget`, but after `awaited` the next call asks again. */
  poll(target: QueueRecord): ScheduleAnswer {
    if (this.#question === undefined) {
      const question: { answer: ScheduleAnswer } = { answer: 'pending' }
      const answered = (isAwaited: boolean): void => {
        question.answer = isAwaited ? 'awaited' : 'clear'
      }
      if (!this.#dependencies.askSchedule(target, answered)) return 'clear'
      this.#question = question
    }

    const { answer } = this.#question
    if (answer === 'awaited') this.forget()
    return answer
  }

  forget(): void {
    this.#question = undefined
  }
}

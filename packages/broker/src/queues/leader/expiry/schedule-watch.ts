/** Finds out whether the vhost's schedule holds a message for an expiring queue (EXPIRY-11 in lossless-expiry.ts). */
import type { QueueRecord } from '@warren/model'

/**
 * Returns false if the vhost has no schedule to ask. `done` gets true if a message for `target` may wait there, which
 * includes that the schedule's leader does not answer. It is never called during this call.
 */
export type AskSchedule = (target: QueueRecord, done: (isAwaited: boolean) => void) => boolean

export type ScheduleAnswer = 'pending' | 'awaited' | 'clear'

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

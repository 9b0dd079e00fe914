/** Logs an event that may happen to thousands of queues at once: a single one in full, and a burst as one line. */
import type { Log, LogFields, Timer, Timers } from '@warren/kernel'

/** A burst has ended after a period of this length without an event. */
const PERIOD_MS = 500
/** A burst that does not end is logged after this many periods. */
const PERIODS_MAX = 20

export class SummaryLog {
  readonly #write: (fields: LogFields) => void
  readonly #timers: Timers
  #count = 0
  #first: LogFields = {}
  #timer: Timer | undefined = undefined

  /** The line of a burst has the fields of its first event, and the number of further queues in `andOthers`. */
  constructor(log: Log, level: 'info' | 'warn', text: string, timers: Timers) {
    this.#write = (fields) => log[level](text, fields)
    this.#timers = timers
  }

  add(fields: LogFields): void {
    this.#count += 1
    if (this.#count > 1) return
    this.#first = fields
    this.#awaitEnd(PERIODS_MAX)
  }

  /** Logs the current burst now, if there is one. */
  flush(): void {
    if (this.#count === 0) return
    this.#timer?.cancel()
    this.#write(this.#count === 1 ? this.#first : { ...this.#first, andOthers: this.#count - 1 })
    this.#count = 0
  }

  #awaitEnd(periods: number): void {
    const before = this.#count
    this.#timer = this.#timers.after(PERIOD_MS, () => {
      if (this.#count > before && periods > 1) this.#awaitEnd(periods - 1)
      else this.flush()
    })
  }
}

/**
 * Logs the refusals that have no log line of their own. The first refusal of a cause is logged at once. Further ones are
 * counted, and logged as one line at the end of each interval.
 */
import type { Timer, Timers } from '../clock.ts'
import type { Log } from '../log.ts'
import { CAUSES, type Cause } from './causes.ts'
import type { RefusalEvent, RefusalOutcome } from './refusal-recorder.ts'

const INTERVAL_MS = 60_000

/** Every protocol logs each connection that it closes. */
const TEXTS: Readonly<Record<Exclude<RefusalOutcome, 'close'>, string>> = {
  nack: 'publish nacked',
  drop: 'message dropped',
  cancel: 'consumer cancelled by the broker',
  closeChannel: 'stream publisher ended by the broker',
}
type LoggedOutcome = keyof typeof TEXTS

/** The code that records one of these causes logs it too. */
const LOGGED_ELSEWHERE: ReadonlySet<Cause> = new Set([
  'consumerTimeout',
  'notificationBufferFull',
  'outageBufferFull',
  'streamRetention',
  'takenOver',
])

interface Interval {
  readonly timer: Timer
  suppressed: number
  /** The first of the suppressed refusals. */
  example: RefusalEvent | undefined
}

export class RefusalLog {
  readonly #log: Log
  readonly #timers: Timers
  /** The running intervals. An idle node has none, and so no timer. */
  readonly #intervals: Readonly<Record<LoggedOutcome, Map<Cause, Interval>>> = {
    nack: new Map(),
    drop: new Map(),
    cancel: new Map(),
    closeChannel: new Map(),
  }
  #isStopped = false

  constructor(log: Log, timers: Timers) {
    this.#log = log
    this.#timers = timers
  }

  add(event: RefusalEvent): void {
    const { cause, outcome, count = 1 } = event
    if (outcome === 'close' || this.#isStopped || LOGGED_ELSEWHERE.has(cause)) return
    // A protocol logs each channel or link that it ends with an error. Only the session's own events name a queue.
    if (event.queue === undefined && (outcome === 'closeChannel' || outcome === 'cancel')) return

    const interval = this.#intervals[outcome].get(cause)
    if (interval === undefined) {
      this.#beginInterval(outcome, cause)
      this.#write(outcome, event, count - 1)
      return
    }
    interval.suppressed += count
    interval.example ??= event
  }

  /** Logs the suppressed refusals. Later ones are ignored. */
  stop(): void {
    this.#isStopped = true
    for (const [outcome, intervals] of Object.entries(this.#intervals)) {
      for (const cause of intervals.keys()) this.#endInterval(outcome as LoggedOutcome, cause) // A key of the record.
    }
  }

  #beginInterval(outcome: LoggedOutcome, cause: Cause): void {
    const timer = this.#timers.after(INTERVAL_MS, () => this.#endInterval(outcome, cause))
    this.#intervals[outcome].set(cause, { timer, suppressed: 0, example: undefined })
  }

  #endInterval(outcome: LoggedOutcome, cause: Cause): void {
    const interval = this.#intervals[outcome].get(cause)
    this.#intervals[outcome].delete(cause)
    interval?.timer.cancel()
    if (interval?.example === undefined) return

    if (!this.#isStopped) this.#beginInterval(outcome, cause)
    this.#write(outcome, interval.example, interval.suppressed - 1)
  }

  /** Each line stands for one refusal and `suppressed` others. */
  #write(outcome: LoggedOutcome, { cause, queue, client, detail }: RefusalEvent, suppressed: number): void {
    const { group, meaning } = CAUSES[cause]
    // A TTL or a length limit drops messages all day, as its user has asked.
    const chosenLevel = outcome === 'drop' ? 'debug' : 'info'
    const fields = {
      cause,
      reason: detail ?? meaning,
      vhost: queue?.vhost ?? client?.vhost,
      queue: queue?.name,
      connection: client?.connection,
      user: client?.user,
      suppressed: suppressed > 0 ? suppressed : undefined,
    }
    const known = Object.entries(fields).filter(([, value]) => value !== undefined)
    this.#log[group === 'choice' ? chosenLevel : 'warn'](TEXTS[outcome], Object.fromEntries(known))
  }
}

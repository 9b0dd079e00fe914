/**
 * One turn of the event loop. Input (a socket read, a lane batch, a disk completion) is handled synchronously, and only
 * marks what it has changed. `run` then does each kind of work once, in the order in which one feeds the next: queues
 * deliver, the log starts its write, trackers write confirms, and lanes and outboxes send.
 */
import type { Clock, Timers } from '@warren/kernel'

/** The most messages that a queue or a replica drops in one turn, which takes a few milliseconds. */
export const DROPPED_MAX = 65_536

/**
 * Work that no client waits for is sent with the next urgent work, or after at most twice this time. Sent on its own,
 * each acknowledgement would cost every node another sync, and every mirror another batch.
 */
const LATER_MS = 5

/** While the average input is smaller than this, its work is done at once instead of being batched with other input. */
const CALM_BYTES = 4096
/** With more inputs in the average turn, a run after the first of them would only split the turn's sync and batches. */
const CALM_INPUTS = 3

/**
 * Each marked outbox holds a pooled buffer. When this many wait, they send before the next queue delivers, so that a
 * publish to thousands of queues reuses a few buffers.
 */
export const MARKED_OUTBOXES_MAX = 256

/** An object with work to do at the end of a turn. */
export interface TurnMember {
  /** Must be false at creation. Only `Turn` changes it. */
  marked: boolean
  /** Does all the work, or does a part and marks itself again for the next turn. */
  flush(): void
}

export class Turn {
  /** The most messages that one slice of bulk work handles. The simulator lowers it. */
  sliceMessages = DROPPED_MAX
  readonly #timers: Timers
  readonly #queues = new MarkedList()
  readonly #trackers = new MarkedList()
  readonly #links = new MarkedList()
  readonly #outboxes = new MarkedList()
  #startLog: () => void = () => {}
  #isLogDirty = false
  /** The peer connections with deferred output. The value is true once it has waited for one timer period. */
  readonly #later = new Map<TurnMember, boolean>()
  #logLater: 'no' | 'young' | 'old' = 'no'
  #isDeferredScheduled = false
  /** `hurried`: a run is scheduled, and `hurry` has run since the last scheduled one. */
  #request: 'none' | 'scheduled' | 'hurried' = 'none'
  #isRunning = false
  #averageBytes = 0
  /** The inputs since the last scheduled run, and their moving average. */
  #inputs = 0
  #averageInputs = 0
  #round = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Increases with each piece of input and each run. `TurnTime` reads the clock once per round. */
  get round(): number {
    return this.#round
  }

  /** Sets the function that starts the log's write (`MessageLog.flush`). Called once, at startup. */
  setLogStart(startLog: () => void): void {
    this.#startLog = startLog
  }

  queueDirty(queue: TurnMember): void {
    if (this.#queues.add(queue)) this.request()
  }

  trackerDirty(tracker: TurnMember): void {
    if (this.#trackers.add(tracker)) this.request()
  }

  linkDirty(link: TurnMember): void {
    if (!this.#links.add(link)) return
    this.#later.delete(link)
    this.request()
  }

  outboxDirty(outbox: TurnMember): void {
    if (this.#outboxes.add(outbox)) this.request()
  }

  logDirty(): void {
    if (this.#isLogDirty) return
    this.#isLogDirty = true
    this.#logLater = 'no'
    this.request()
  }

  /** Calls `slice` now, and then once per turn for as long as it returns true. */
  inSlices(slice: () => boolean): void {
    if (slice()) this.queueDirty({ marked: false, flush: () => this.inSlices(slice) })
  }

  /** Schedules a log write that may wait a few milliseconds for more appends. */
  logLater(): void {
    if (this.#isLogDirty || this.#logLater !== 'no') return
    this.#logLater = 'young'
    this.#scheduleDeferred()
  }

  /** Schedules a flush of the peer connection that may wait a few milliseconds for more records. */
  linkLater(link: TurnMember): void {
    if (link.marked || this.#later.has(link)) return
    this.#later.set(link, false)
    this.#scheduleDeferred()
  }

  /** Schedules `run`. Marking does this too, so few callers need it. */
  request(): void {
    // During a run, work marked for a later phase is done in that run, and `run` schedules another for the remainder.
    if (this.#request !== 'none' || this.#isRunning) return
    this.#request = 'scheduled'
    this.#timers.soon(() => {
      this.#request = 'none'
      this.#averageInputs += (this.#inputs - this.#averageInputs) / 8
      this.#inputs = 0
      this.run()
    })
  }

  /**
   * Reports that `bytes` of input have been handled. At low load the work is done now, at most once per loop iteration,
   * so the answer leaves an iteration earlier. At high load, waiting puts more into one write, sync and batch.
   */
  handled(bytes: number): void {
    this.#round += 1
    if (this.#request !== 'none') this.#inputs += 1
    this.#averageBytes += (bytes - this.#averageBytes) / 8
    this.hurry()
  }

  /** At low load, does the marked work now, because a client waits for it. */
  hurry(): void {
    if (this.#request !== 'scheduled') return
    if (this.#averageBytes > CALM_BYTES || this.#averageInputs > CALM_INPUTS) return
    this.#request = 'hurried'
    this.run()
  }

  /** Does everything that is marked. */
  run(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    try {
      this.#queues.flush(this.#outboxes)
      if (this.#isLogDirty) {
        this.#isLogDirty = false
        this.#startLog()
      }
      this.#trackers.flush()
      this.#links.flush()
      this.#outboxes.flush()
    } finally {
      this.#isRunning = false
      this.#round += 1
    }
    const isDirty =
      this.#isLogDirty ||
      this.#queues.size > 0 ||
      this.#trackers.size > 0 ||
      this.#links.size > 0 ||
      this.#outboxes.size > 0
    if (isDirty) this.request()
  }

  #scheduleDeferred(): void {
    if (this.#isDeferredScheduled) return
    this.#isDeferredScheduled = true
    this.#timers.after(LATER_MS, () => {
      this.#isDeferredScheduled = false
      if (this.#logLater === 'old') this.logDirty()
      else if (this.#logLater === 'young') this.#logLater = 'old'
      for (const [link, isOld] of this.#later) {
        if (isOld) this.linkDirty(link)
        else this.#later.set(link, true)
      }
      if (this.#logLater !== 'no' || this.#later.size > 0) this.#scheduleDeferred()
    })
  }
}

/**
 * Two alternating arrays, so that a member marked during a flush waits for the next flush. They keep their length,
 * because setting it calls into V8's runtime and frees the array's memory.
 */
class MarkedList {
  size = 0
  #current: (TurnMember | undefined)[] = []
  #spare: (TurnMember | undefined)[] = []

  /** Returns false if the member was already marked. */
  add(member: TurnMember): boolean {
    if (member.marked) return false
    member.marked = true
    this.#current[this.size] = member
    this.size += 1
    return true
  }

  flush(outboxes?: MarkedList): void {
    const { size } = this
    if (size === 0) return
    const members = this.#current
    this.#current = this.#spare
    this.#spare = members
    this.size = 0
    for (let i = 0; i < size; i += 1) {
      const member = members[i] as TurnMember // i < size.
      members[i] = undefined
      member.marked = false
      member.flush()
      if (outboxes !== undefined && outboxes.size >= MARKED_OUTBOXES_MAX) outboxes.flush()
    }
  }
}

/** The clock, read once per round, because a read costs a tenth of the time that a message takes. */
export class TurnTime {
  readonly #turn: Turn
  readonly #clock: Clock
  #round = -1
  #nowMs = 0
  #wallMs = 0

  constructor(turn: Turn, clock: Clock) {
    this.#turn = turn
    this.#clock = clock
  }

  /** As `Clock.nowMs`. */
  get nowMs(): number {
    if (this.#turn.round !== this.#round) this.#refresh()
    return this.#nowMs
  }

  /** As `Clock.wallMs`. */
  get wallMs(): number {
    if (this.#turn.round !== this.#round) this.#refresh()
    return this.#wallMs
  }

  /** The milliseconds that have passed since `wallMs` was read. */
  get passedMs(): number {
    const { wallMs } = this
    return Math.max(0, this.#clock.wallMs() - wallMs)
  }

  #refresh(): void {
    this.#round = this.#turn.round
    this.#nowMs = this.#clock.nowMs()
    this.#wallMs = this.#clock.wallMs()
    this.#turn.request() // The round ends even if nothing is marked in it.
  }
}

/**
 * Remembers a node's last long stall, and the vhost and connection that did the most work during it.
 *
 * Only CPU time makes a stall long. The scheduler measures elapsed time, so it charges a suspension of the process to
 * whichever client was being served, and that client must not be reported.
 */
import { type Clock, UNITS_PER_MS, type WorkSource, type WorkUsage } from '@warren/kernel'

export type Stall = {
  /** When it began, in milliseconds since 1970. */
  readonly atMs: number
  readonly delayMs: number
  readonly cpuMs: number
  /** Null if no vhost, or no connection, did a significant part of the work. */
  readonly vhost: string | null
  readonly connection: string | null
}

const LONG_CPU_MS = 1_000
const REMEMBERED_MS = 5 * 60_000
/** The work of at most this much busy time before a stall is counted with it. */
const WINDOW_MS = 100
/** More than fits into the window, so a vhost or connection with this much work was active during the stall. */
const SIGNIFICANT_UNITS = 2 * WINDOW_MS * UNITS_PER_MS
/** If the thread ran for a smaller part of a stall, the charges mostly show when the process was suspended. */
const RUNNING_PART_MIN = 0.1

export class StallRecorder {
  readonly #usage: WorkUsage
  readonly #clock: Clock
  /** A source can occur several times. The units are summed per source only after a stall, which is rare. */
  #window: { readonly source: WorkSource; readonly units: number }[] = []
  #windowMs = 0
  #last: { readonly stall: Stall; readonly untilMs: number } | undefined = undefined

  constructor(usage: WorkUsage, clock: Clock) {
    this.#usage = usage
    this.#clock = clock
    usage.onCollected = (source, units) => this.#window.push({ source, units })
  }

  /** Undefined if there was no long stall in the last five minutes. */
  get last(): Stall | undefined {
    return this.#last !== undefined && this.#clock.nowMs() < this.#last.untilMs ? this.#last.stall : undefined
  }

  /** Takes the time for which the loop was busy since the previous call. Returns the stall if that was a long one. */
  sampled(delayMs: number, cpuMs: number): Stall | undefined {
    this.#windowMs += delayMs
    if (this.#windowMs < WINDOW_MS) return undefined

    this.#usage.collect()
    const stall = cpuMs >= LONG_CPU_MS ? this.#describe(delayMs, cpuMs) : undefined
    if (stall !== undefined) this.#last = { stall, untilMs: this.#clock.nowMs() + REMEMBERED_MS }

    this.#window = []
    this.#windowMs = 0
    return stall
  }

  #describe(delayMs: number, cpuMs: number): Stall {
    const times = {
      atMs: Math.round(this.#clock.wallMs() - delayMs),
      delayMs: Math.round(delayMs),
      cpuMs: Math.round(cpuMs),
    }
    if (cpuMs < RUNNING_PART_MIN * delayMs) return { ...times, vhost: null, connection: null }

    const byVhost = new Map<string, number>()
    const byConnection = new Map<WorkSource, number>()
    for (const { source, units } of this.#window) {
      if (source.vhost !== '') byVhost.set(source.vhost, (byVhost.get(source.vhost) ?? 0) + units)
      if (source.kind === 'connection') byConnection.set(source, (byConnection.get(source) ?? 0) + units)
    }
    return { ...times, vhost: heaviest(byVhost) ?? null, connection: heaviest(byConnection)?.name ?? null }
  }
}

function heaviest<Key>(work: Iterable<readonly [Key, number]>): Key | undefined {
  let found: Key | undefined
  let most = SIGNIFICANT_UNITS
  for (const [key, units] of work) {
    if (units <= most) continue
    found = key
    most = units
  }
  return found
}

/**
 * Measures event loop stalls. A node runs on one thread, so a long turn delays heartbeats, confirms and clients alike.
 * Node's own histogram omits socket and file callbacks, which do most of a broker's work. A timer therefore samples how
 * long the loop was busy since the previous sample, which is an upper bound for any turn in between. The thread's CPU
 * time in the same period distinguishes a busy node from one that was starved of CPU.
 */
import { performance } from 'node:perf_hooks'
import type { Log, Timer, WorkUsage } from '@warren/kernel'
import { NODE_CLOCK } from '../node-clock.ts'
import { everySharedTick } from '../shared-tick.ts'
import { type Stall, StallRecorder } from './stall-recorder.ts'

/** The sampling period of a busy node, which is also the most by which a stall is overestimated. */
const PERIOD_MS = 10
/** With less work since the last sample, the node is idle. A timer would then cause most of its CPU time. */
const IDLE_MS_MAX = 2
/** A loop that has waited for longer between two samples is idle too: its own timers have added up to that work. */
const BUSY_WAIT_MS_MAX = 50
const SECOND_MS = 1000
const WINDOW_SECONDS = 60
/** Stalls of this length are logged: no turn of a healthy node takes this long. */
const STALL_MS = 100

interface LoopDelays {
  /** The longest delay of each second, newest last; at most a minute. */
  readonly maxMsBySecond: readonly number[]
  /**
   * An upper bound for the CPU time of the loop's thread during that delay. For the remainder, the thread or a garbage
   * collector thread was waiting for a CPU.
   */
  readonly maxCpuMsBySecond: readonly number[]
  readonly lastStall: Stall | undefined
}

/** The maxima of one second. */
type Longest = { readonly delayMs: number; readonly cpuMs: number }

const NOTHING: Longest = { delayMs: 0, cpuMs: 0 }

export class LoopMonitor {
  readonly #log: Log
  readonly #secondTimer: Timer
  readonly #timer: NodeJS.Timeout
  #wakeUp: NodeJS.Immediate | undefined = undefined
  #seconds: Longest[] = []
  /** The maxima of the current second. */
  #longest = NOTHING
  #activeMs = activeMs()
  #idleMs = 0
  #cpuMs = threadCpuMs()
  #stalls: StallRecorder | undefined = undefined
  /** A long stall in the current second. */
  #unlogged: Stall | undefined = undefined

  constructor(log: Log) {
    this.#log = log
    this.#secondTimer = everySharedTick(SECOND_MS, () => this.#endSecond())
    this.#timer = setTimeout(this.#poll, PERIOD_MS).unref()
  }

  /** From now on, records long stalls with their heaviest vhost and connection. Forgets the stalls so far. */
  recordStalls(usage: WorkUsage): void {
    this.#sample()
    usage.collect()
    this.#stalls = new StallRecorder(usage, NODE_CLOCK)
  }

  /** Includes the current second. */
  read(): LoopDelays {
    this.#sample()
    const seconds = [...this.#seconds, this.#longest].slice(-WINDOW_SECONDS)
    return {
      maxMsBySecond: seconds.map(({ delayMs }) => Math.round(delayMs)),
      maxCpuMsBySecond: seconds.map(({ cpuMs }) => Math.round(cpuMs)),
      lastStall: this.#stalls?.last,
    }
  }

  stop(): void {
    this.#secondTimer.cancel()
    clearTimeout(this.#timer)
    clearImmediate(this.#wakeUp)
  }

  #endSecond(): void {
    this.#sample()
    const longest = this.#longest
    this.#longest = NOTHING
    this.#seconds.push(longest)
    if (this.#seconds.length > WINDOW_SECONDS) this.#seconds.shift()
    const { delayMs, cpuMs } = longest
    if (delayMs < STALL_MS) return

    const { vhost = null, connection = null } = this.#unlogged ?? {}
    this.#unlogged = undefined
    this.#log.warn('event loop stalled', {
      delayMs: Math.round(delayMs),
      cpuMs: Math.round(cpuMs),
      ...(vhost === null ? {} : { vhost }),
      ...(connection === null ? {} : { connection }),
    })
  }

  readonly #poll = (): void => {
    const { active, idle } = performance.eventLoopUtilization()
    const hasWorked = active - this.#activeMs >= IDLE_MS_MAX
    const isBusy = hasWorked && idle - this.#idleMs < BUSY_WAIT_MS_MAX
    if (hasWorked) {
      this.#idleMs = idle
      this.#sample()
    }

    if (isBusy) this.#timer.refresh()
    else this.#wakeUp = setImmediate(this.#poll).unref() // It does not wake the loop, but runs after the next event.
  }

  #sample(): void {
    const [active, cpu] = [activeMs(), threadCpuMs()]
    const delayMs = active - this.#activeMs
    const cpuMs = Math.min(delayMs, cpu - this.#cpuMs)
    this.#activeMs = active
    this.#cpuMs = cpu
    const before = this.#longest
    this.#longest = { delayMs: Math.max(before.delayMs, delayMs), cpuMs: Math.max(before.cpuMs, cpuMs) }
    this.#unlogged = this.#stalls?.sampled(delayMs, cpuMs) ?? this.#unlogged
  }
}

/** The time since the process started in which the loop was not waiting for sockets, files or timers. */
function activeMs(): number {
  return performance.eventLoopUtilization().active
}

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

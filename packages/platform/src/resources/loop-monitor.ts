/**
 * How long the event loop was held up: everything a node does shares one thread, so a turn that is long delays heartbeats,
 * confirms and clients alike. Node's own histogram of it leaves out the callbacks of sockets and files, which do most of a
 * broker's work. So a timer looks how much of the time since its last look the loop did not wait for anything: no turn in it was longer.
 * The processor time that the thread had meanwhile tells a node that had much to do from one whose machine gave it no turn.
 */
import { performance } from 'node:perf_hooks'
import type { Log } from '@warren/kernel'

/**
 * How often it looks: a turn may be charged with what was done in so much time before it. It wakes the process, so that one which has
 * little to do looks less often.
 */
const PERIOD_MS = { busy: 10, idle: 20 }
const SECOND_MS = 1000
const SECONDS_KEPT = 60
/** Worth a line in the log: no single turn of a healthy node takes this long. */
const STALL_MS = 100

interface LoopDelays {
  /** The longest delay of each second, newest last; at most a minute. */
  readonly maxMsBySecond: readonly number[]
  /**
   * For how much of it, at most, the loop's thread ran. In the rest of the time it waited for a processor, or for a thread that
   * collects garbage with it and waited for one.
   */
  readonly maxCpuMsBySecond: readonly number[]
}

/** Of one second: what is longest in it. */
type Longest = { readonly delayMs: number; readonly cpuMs: number }

/** Node 22 and older tell it of the whole process only. */
const CPU_USAGE = (process.threadCpuUsage ?? process.cpuUsage).bind(process)
const NOTHING: Longest = { delayMs: 0, cpuMs: 0 }

export class LoopMonitor {
  readonly #log: Log
  readonly #secondTimer: NodeJS.Timeout
  #timer: NodeJS.Timeout
  #seconds: Longest[] = []
  /** Of this second, so far. */
  #longest = NOTHING
  #activeMs = activeMs()
  #cpuMs = processorMs()

  constructor(log: Log) {
    this.#log = log
    this.#secondTimer = setInterval(() => this.#endSecond(), SECOND_MS).unref()
    this.#timer = this.#lookLater(PERIOD_MS.idle)
  }

  /** The second under way among them. */
  read(): LoopDelays {
    this.#look()
    const seconds = [...this.#seconds, this.#longest].slice(-SECONDS_KEPT)
    return {
      maxMsBySecond: seconds.map(({ delayMs }) => Math.round(delayMs)),
      maxCpuMsBySecond: seconds.map(({ cpuMs }) => Math.round(cpuMs)),
    }
  }

  stop(): void {
    clearInterval(this.#secondTimer)
    clearTimeout(this.#timer)
  }

  #endSecond(): void {
    this.#look()
    const longest = this.#longest
    this.#longest = NOTHING
    this.#seconds.push(longest)
    if (this.#seconds.length > SECONDS_KEPT) this.#seconds.shift()
    const { delayMs, cpuMs } = longest
    if (delayMs < STALL_MS) return
    this.#log.warn('the event loop was held up', { delayMs: Math.round(delayMs), cpuMs: Math.round(cpuMs) })
  }

  #lookLater(periodMs: number): NodeJS.Timeout {
    return setTimeout(() => {
      this.#timer = this.#lookLater(this.#look() > periodMs / 2 ? PERIOD_MS.busy : PERIOD_MS.idle)
    }, periodMs).unref()
  }

  /** For how many milliseconds the loop was busy since the last look. */
  #look(): number {
    const [active, cpu] = [activeMs(), processorMs()]
    const delayMs = active - this.#activeMs
    const cpuMs = Math.min(delayMs, cpu - this.#cpuMs)
    this.#activeMs = active
    this.#cpuMs = cpu
    const before = this.#longest
    this.#longest = { delayMs: Math.max(before.delayMs, delayMs), cpuMs: Math.max(before.cpuMs, cpuMs) }
    return delayMs
  }
}

/** In which the loop did not wait for sockets, files or timers, since the process began. */
function activeMs(): number {
  return performance.eventLoopUtilization().active
}

function processorMs(): number {
  const { user, system } = CPU_USAGE()
  return (user + system) / 1000
}

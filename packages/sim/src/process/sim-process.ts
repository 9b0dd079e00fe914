/**
 * One operating-system process, which can be stopped with SIGSTOP, crash and restart. A crash cancels everything that
 * the process has scheduled. Its clock has its own offset and rate.
 */
import type { Clock, Timer, Timers } from '@warren/kernel'
import type { World } from '../world/world.ts'

const SOON_MS = 0.01 // A turn of the event loop.

export class SimProcess implements Clock, Timers {
  readonly name: string
  /** Called at each start, before the process runs. */
  onStart: () => void = () => {}
  /** The true time at which its monotonic clock last jumped. */
  jumpedAtMs = Number.NEGATIVE_INFINITY
  readonly #world: World
  #isAlive = false
  /** Counts the starts. Callbacks of an earlier start are dropped. */
  #life = 0
  #isStopped = false
  #waiting: (() => void)[] = []
  #rate = 1
  #anchorTrueMs = 0
  #anchorLocalMs: number
  #wallOffsetMs: number

  constructor(world: World, name: string) {
    this.name = name
    this.#world = world
    this.#anchorLocalMs = world.between(0, 1e6)
    this.#wallOffsetMs = world.between(-1e5, 1e5)
  }

  get isAlive(): boolean {
    return this.#isAlive
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  get life(): number {
    return this.#life
  }

  start(): void {
    this.#life += 1
    this.#isAlive = true
    this.#isStopped = false
    this.onStart()
  }

  crash(): void {
    this.#life += 1
    this.#isAlive = false
    this.#isStopped = false
    this.#waiting = []
  }

  /** SIGSTOP: inputs and timers wait; the clock does not. */
  stop(): void {
    if (this.#isAlive) this.#isStopped = true
  }

  /** SIGCONT: the delayed inputs and timers run now. */
  resume(): void {
    if (!this.#isStopped) return
    this.#isStopped = false
    const waiting = this.#waiting
    this.#waiting = []
    for (const run of waiting) this.#world.schedule(0, run)
  }

  /** Runs the action now, or after a stop has ended. A crash in between drops it. */
  run(action: () => void): void {
    const life = this.#life
    if (!this.#isAlive) return
    if (this.#isStopped) this.#waiting.push(() => this.#runIn(life, action))
    else action()
  }

  /** Takes true milliseconds, for events outside the process such as disk and network. */
  afterTrue(delayMs: number, action: () => void): void {
    const life = this.#life
    this.#world.schedule(delayMs, () => this.#runIn(life, action))
  }

  after(delayMs: number, callback: () => void): Timer {
    const life = this.#life
    let isCancelled = false
    const event = this.#world.schedule(delayMs / this.#rate, () => {
      if (this.#life !== life) return
      // A timer that became due during a stop may still be cancelled before it runs.
      if (this.#isStopped) this.run(() => isCancelled || callback())
      else if (this.#isAlive) callback()
    })
    return {
      cancel() {
        isCancelled = true
        event.run = undefined
      },
    }
  }

  soon(callback: () => void): void {
    this.afterTrue(SOON_MS, callback)
  }

  nowMs(): number {
    return this.#anchorLocalMs + (this.#world.nowMs - this.#anchorTrueMs) * this.#rate
  }

  wallMs(): number {
    return 1.6e12 + this.nowMs() + this.#wallOffsetMs
  }

  /** From now on this clock runs at `rate` times true time. */
  setClockRate(rate: number): void {
    this.#anchorLocalMs = this.nowMs()
    this.#anchorTrueMs = this.#world.nowMs
    this.#rate = rate
  }

  /** Sets the wall clock to the true time, as NTP does. */
  synchroniseClock(): void {
    this.#wallOffsetMs = this.#world.nowMs - this.nowMs()
  }

  /** Monotonic time only jumps forward (a suspend); wall time either way. */
  jumpClock(ms: number): void {
    if (ms > 0) this.#anchorLocalMs += ms
    else this.#wallOffsetMs += ms
    if (ms > 0) this.jumpedAtMs = this.#world.nowMs
    this.#world.clockSteps.record(this.#world.nowMs, ms)
  }

  /** Monotonic time jumps forward, and the wall clock stays right. */
  jumpMonotonicClock(ms: number): void {
    this.jumpClock(ms)
    this.#wallOffsetMs -= ms
  }

  /** Sets the wall clock forward or back. Monotonic time continues. */
  stepWallClock(ms: number): void {
    this.#wallOffsetMs += ms
    this.#world.clockSteps.record(this.#world.nowMs, ms)
  }

  #runIn(life: number, action: () => void): void {
    if (this.#life === life) this.run(action)
  }
}

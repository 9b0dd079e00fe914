/**
 * The remaining work of the current frame. A session channel runs one request at a time, so a frame that needs several
 * is a list of steps, each of which starts when the channel is idle again.
 */
import type { SessionError } from '@warren/session'

interface Step {
  readonly run: () => void
  /** The step waits until this holds. */
  readonly isDue?: () => boolean
  /** The frame continues if the step's request is refused with this error. */
  readonly tolerates?: SessionError['kind'] | undefined
}

export class Steps {
  #steps: Step[] = []
  #next = 0
  #tolerated: Step['tolerates'] = undefined

  get isEmpty(): boolean {
    return this.#steps.length === 0
  }

  add(run: () => void, options: Omit<Step, 'run'> = {}): void {
    this.#steps.push({ run, ...options })
  }

  tolerates({ kind }: SessionError): boolean {
    return kind === this.#tolerated
  }

  /** Returns false if the next step has to wait. */
  runNext(): boolean {
    const step = this.#steps[this.#next]
    if (step?.isDue?.() === false) return false
    this.#next += 1
    if (this.#next >= this.#steps.length) this.clear()
    this.#tolerated = step?.tolerates
    step?.run()
    return true
  }

  clear(): void {
    this.#steps = []
    this.#next = 0
    this.#tolerated = undefined
  }
}

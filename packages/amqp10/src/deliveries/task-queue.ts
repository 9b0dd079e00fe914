/**
 * Runs the work of one session in order, whenever its channel is idle: frames that arrived while it was busy, and work
 * that began in a callback from which the channel must not be called.
 */
import type { Timers } from '@warren/kernel'

interface TaskDependencies {
  readonly timers: Timers
  isBusy(): boolean
  /** A task has thrown. */
  failed(thrown: unknown): void
}

export class TaskQueue {
  readonly #dependencies: TaskDependencies
  #tasks: (() => void)[] = []
  #head = 0
  #isRunning = false
  #isScheduled = false

  constructor(dependencies: TaskDependencies) {
    this.#dependencies = dependencies
  }

  /** Hot. Whether new work may run at once, between `enter` and `leave`. */
  get isIdle(): boolean {
    return !this.#isRunning && this.#head === this.#tasks.length && !this.#dependencies.isBusy()
  }

  enter(): void {
    this.#isRunning = true
  }

  leave(): void {
    this.#isRunning = false
    if (this.#head < this.#tasks.length) this.run()
  }

  /** The task never runs during this call. */
  add(task: () => void): void {
    this.#tasks.push(task)
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#dependencies.timers.soon(() => {
      this.#isScheduled = false
      this.run()
    })
  }

  run(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    while (this.#head < this.#tasks.length && !this.#dependencies.isBusy()) {
      const task = this.#tasks[this.#head]
      this.#head += 1
      try {
        task?.()
      } catch (thrown) {
        this.#dependencies.failed(thrown)
      }
    }
    if (this.#head * 2 >= this.#tasks.length) {
      this.#tasks = this.#tasks.slice(this.#head)
      this.#head = 0
    }
    this.#isRunning = false
  }
}

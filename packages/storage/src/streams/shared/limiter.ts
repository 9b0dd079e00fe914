/** Runs at most a fixed number of jobs at once, in the order of their arrival. */
export class Limiter {
  readonly #waiting: (() => void)[] = []
  #free: number

  constructor(jobsMax: number) {
    this.#free = jobsMax
  }

  async run<T>(job: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free -= 1
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    try {
      return await job()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free += 1
      else next()
    }
  }
}

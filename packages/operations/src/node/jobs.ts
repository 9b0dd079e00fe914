/** What this node is about for operators, and what it has ended lately. It is kept while the application runs. */
import type { JobFacts } from './move-order.ts'

export interface Job {
  readonly facts: JobFacts
  /** What is under way still ends; then it is `stopped`. */
  stop(): void
}

const RUNNING_MAX = 20
const ENDED_MAX = 100

export class Jobs {
  #jobs: Job[] = []
  #lastNumber = 0

  /** False when there are too many. */
  get hasRoom(): boolean {
    return this.#jobs.filter(isRunning).length < RUNNING_MAX
  }

  /** Of the next one. */
  nextId(node: string): string {
    this.#lastNumber += 1
    return `${this.#lastNumber}.${node}`
  }

  add(job: Job): void {
    const ended = this.#jobs.filter((one) => !isRunning(one))
    this.#jobs = [...this.#jobs.filter(isRunning), ...ended.slice(-ENDED_MAX), job]
  }

  /** The newest first. */
  list(): readonly JobFacts[] {
    return this.#jobs.map(({ facts }) => facts).sort((one, other) => other.started - one.started)
  }

  /** Its facts then; null for one that is not here. */
  stop(id: string): JobFacts | null {
    const job = this.#jobs.find(({ facts }) => facts.id === id)
    job?.stop()
    return job?.facts ?? null
  }
}

function isRunning({ facts }: Job): boolean {
  return facts.state === 'running'
}

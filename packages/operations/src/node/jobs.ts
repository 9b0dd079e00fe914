/** The running and recently ended jobs of this node. They are kept in memory while the application runs. */

/** `origin` is the queue from which each message was last dead-lettered. */
export type MoveDestination =
  | { readonly kind: 'queue'; readonly name: string }
  /** Without `routingKey`, each message keeps its own. */
  | { readonly kind: 'exchange'; readonly name: string; readonly routingKey?: string }
  | { readonly kind: 'origin' }
  /** The messages are deleted. */
  | { readonly kind: 'nowhere' }

/**
 * Why a message has no destination. `refused`: the user lacks the write permission. `excluded`: the selectors
 * of its queues would discard it.
 */
export type MoveObstacle = 'no_origin' | 'gone' | 'unroutable' | 'refused' | 'invalid_deliver_at' | 'excluded'

/** Why a job left a message in its queue; see `SKIP_REASON_TEXTS`. */
export type SkipReason = MoveObstacle | 'not_matched' | 'unacked' | 'not_found'

export type JobState = 'running' | 'done' | 'stopped' | 'failed'

export type JobFacts = {
  /** Ends in the name of its node. */
  readonly id: string
  readonly kind: 'move'
  readonly vhost: string
  readonly queue: string
  readonly to: MoveDestination
  readonly copy: boolean
  /** Null for a job started by ctl. */
  readonly user: string | null
  readonly state: JobState
  /** Why the job failed. */
  readonly reason: string | null
  readonly done: number
  /** Messages that the destination refused, and that were requeued. */
  readonly failed: number
  /** Messages that the job left untouched. */
  readonly skipped: number
  /** The `skipped` messages by reason. */
  readonly skipped_reasons: { readonly [reason in SkipReason]?: number }
  /** An estimate: the selected messages that were in the queue at the start. */
  readonly total: number
  /** Messages per second since the start. */
  readonly rate: number
  /** Milliseconds since 1970. */
  readonly started: number
  readonly ended: number | null
}

export interface Job {
  readonly facts: JobFacts
  /** Messages in flight are completed; then the state is `stopped`. */
  stop(): void
}

const RUNNING_MAX = 20
const ENDED_MAX = 100

export class Jobs {
  #jobs: Job[] = []
  #lastNumber = 0

  /** False if too many jobs are running. */
  get hasCapacity(): boolean {
    return this.#jobs.filter(isRunning).length < RUNNING_MAX
  }

  nextId(node: string): string {
    this.#lastNumber += 1
    return `${this.#lastNumber}.${node}`
  }

  add(job: Job): void {
    const ended = this.#jobs.filter((one) => !isRunning(one))
    this.#jobs = [...this.#jobs.filter(isRunning), ...ended.slice(-ENDED_MAX), job]
  }

  /** Newest first. */
  list(): readonly JobFacts[] {
    return this.#jobs.map(({ facts }) => facts).sort((one, other) => other.started - one.started)
  }

  /** Null for an unknown job. */
  stop(id: string): JobFacts | null {
    const job = this.#jobs.find(({ facts }) => facts.id === id)
    job?.stop()
    return job?.facts ?? null
  }
}

function isRunning({ facts }: Job): boolean {
  return facts.state === 'running'
}

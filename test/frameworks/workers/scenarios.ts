// The jobs that the workers receive. Each workload is played by each of its clients, on a classic and a quorum queue.
import type { ClientName } from './clients.ts'

/** A number of attempts that no job reaches. */
const ALWAYS = 1_000_000
/** A job that is started more often blocks its queue. Both brokers react to a failing job after 20 requeues. */
const STARTS_MAX = 25
const ALL_CLIENTS: readonly ClientName[] = ['pika', 'celery', 'php']

export interface Job {
  readonly name: string
  /** The duration of each attempt, in the run with the real times. */
  readonly seconds: number
  /** The size of the document in the message. */
  readonly bytes: number
  /** This many attempts raise an exception. */
  readonly failures: number
  /** This many attempts kill the process that runs the job. */
  readonly crashes: number
}

interface Workload {
  readonly name: string
  readonly jobs: readonly Partial<Job>[]
  readonly clients?: readonly ClientName[]
  readonly workers?: number
  readonly prefetch?: number
  readonly startsMax?: number
}

export interface Scenario {
  /** Also the name of the queue. */
  readonly name: string
  readonly workload: string
  readonly client: ClientName
  readonly queueType: 'classic' | 'quorum'
  readonly jobs: readonly Job[]
  readonly workers: number
  /** The tutorials use 1. Celery ignores this value and uses its default. */
  readonly prefetch: number
  /** The scenario ends when a job is started more often. */
  readonly startsMax: number
}

const WORKLOADS: readonly Workload[] = [
  // The job takes a little more than two heartbeat timeouts, during which pika sends nothing.
  { name: 'slow', jobs: amongOrdinaryJobs({ seconds: 125 }), startsMax: 2 },
  { name: 'fails-always', jobs: amongOrdinaryJobs({ failures: ALWAYS }) },
  { name: 'fails-sometimes', jobs: Array.from({ length: 12 }, (_, index) => ({ failures: index % 3 })) },
  // RabbitMQ accepts at most 16 MiB by default.
  { name: 'large', jobs: amongOrdinaryJobs({ bytes: 15_000_000 }) },
  // A worker leaves its prefetched documents unread during a slow job, and must not be disconnected for that. PHP takes
  // no part, because php-amqplib's read timeout of 3 s could repeat a job on a busy machine.
  {
    name: 'large-and-slow',
    jobs: Array.from({ length: 100 }, (_, index) => ({ bytes: 1_000_000, seconds: index % 10 === 0 ? 21 : 0 })),
    clients: ['pika'],
    workers: 10,
    prefetch: 10,
    startsMax: 1,
  },
  // Celery has acknowledged the job before the crash, so it never makes a second attempt.
  { name: 'kills-once', jobs: amongOrdinaryJobs({ crashes: 1 }), clients: ['pika', 'php'] },
  { name: 'kills-always', jobs: amongOrdinaryJobs({ crashes: ALWAYS }) },
]

export const SCENARIOS: readonly Scenario[] = WORKLOADS.flatMap(
  ({ name, jobs, clients = ALL_CLIENTS, workers = 1, prefetch = 1, startsMax = STARTS_MAX }) =>
    clients.flatMap((client) =>
      (['classic', 'quorum'] as const).map((queueType) => ({
        name: `${name}.${client}.${queueType}`,
        workload: name,
        client,
        queueType,
        jobs: jobs.map((job, index) => ({
          name: `job-${index + 1}`,
          seconds: 0,
          bytes: 0,
          failures: 0,
          crashes: 0,
          ...job,
        })),
        workers,
        prefetch,
        startsMax,
      })),
    ),
)

export function canFinish(job: Job): boolean {
  return job.failures !== ALWAYS && job.crashes !== ALWAYS
}

/** The jobs that Warren must finish even if RabbitMQ does not, so that the comparison cannot pass without any work. */
export function requiredJobs({ jobs, client, queueType }: Scenario): readonly Job[] {
  const blocker = jobs.findIndex((job) => !canFinish(job))
  // In both brokers, a classic queue returns a job to its old place. Celery publishes a new message instead.
  const isBlocked = blocker !== -1 && queueType === 'classic' && client !== 'celery'
  return isBlocked ? jobs.slice(0, blocker) : jobs.filter(canFinish)
}

function amongOrdinaryJobs(job: Partial<Job>): readonly Partial<Job>[] {
  return [{}, job, {}, {}, {}]
}

// Plays one scenario on one broker: publishes the jobs, keeps the workers running, and reads their journal.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type ConfirmChannel, connect } from 'amqplib'
import { Program } from '../program.ts'
import { CLIENTS } from './clients.ts'
import { canFinish, type Scenario } from './scenarios.ts'

const POLL_MS = 200
/** Only a stalled scenario reaches this deadline. A blocked queue is recognised by counting the starts of its jobs. */
const DEADLINE_MS = 600_000
/** Workers that exit this often without starting a job in between cannot run at all. */
const IDLE_EXITS_MAX = 30

export interface Stage {
  readonly uri: string
  /** The folder for the journals. */
  readonly folder: string
  /** All times are divided by this number. */
  readonly speed: number
}

export interface Progress {
  readonly finished: ReadonlySet<string>
  /** The number of attempts of all jobs. */
  readonly starts: number
  /** The job that was started more often than the scenario allows. */
  readonly repeatedJob?: string
}

export interface Outcome extends Progress {
  readonly seconds: number
  /** The last output of a worker. */
  readonly output: string
}

export async function play(scenario: Scenario, stage: Stage): Promise<Outcome> {
  // Without heartbeats, this connection does not depend on the timeout that is under test.
  const connection = await connect(`${stage.uri}?heartbeat=0`, { noDelay: true })
  // The operation that is pending or comes next fails too, but does not know the broker's reason.
  let reason = ''
  connection.on('error', () => {})
  connection.on('close', (error) => {
    reason = error?.message ?? ''
  })
  try {
    const channel = await connection.createConfirmChannel()
    await publishJobs(channel, scenario, stage.speed)
    const outcome = await superviseWorkers(channel, scenario, stage)
    await connection.close()
    return outcome
  } catch (error) {
    return { finished: new Set(), starts: 0, seconds: 0, output: `The publisher failed: ${reason || error}` }
  }
}

async function publishJobs(channel: ConfirmChannel, scenario: Scenario, speed: number): Promise<void> {
  await channel.assertQueue(scenario.name, { arguments: { 'x-queue-type': scenario.queueType } })
  for (const job of scenario.jobs) {
    const content = { ...job, seconds: Math.ceil(job.seconds / speed), document: 'x'.repeat(job.bytes) }
    const { body, properties } = CLIENTS[scenario.client].message(content)
    const options = { persistent: true, contentType: 'application/json', ...properties }
    channel.sendToQueue(scenario.name, Buffer.from(JSON.stringify(body)), options)
    await channel.waitForConfirms()
  }
}

/** Restarts each worker that exits, as systemd or Kubernetes would, until the scenario ends. */
async function superviseWorkers(channel: ConfirmChannel, scenario: Scenario, stage: Stage): Promise<Outcome> {
  const journal = join(stage.folder, scenario.name)
  writeFileSync(journal, '')
  const startedAtMs = performance.now()
  const workers = Array.from({ length: scenario.workers }, () => startWorker(scenario, stage, journal))
  const jobCount = scenario.jobs.filter(canFinish).length
  let output = ''
  let idleExits = 0
  let earlierStarts = 0
  try {
    for (;;) {
      await sleep(POLL_MS)
      const progress = readJournal(journal, scenario.startsMax)
      if (progress.starts > earlierStarts) idleExits = 0
      earlierStarts = progress.starts
      const elapsedMs = performance.now() - startedAtMs
      const isStuck = progress.repeatedJob !== undefined || idleExits > IDLE_EXITS_MAX || elapsedMs > DEADLINE_MS
      if (isStuck || progress.finished.size === jobCount)
        return { ...progress, seconds: Math.round(elapsedMs / 1000), output: output || workers[0].tail().trim() }

      const index = workers.findIndex((worker) => !worker.isRunning)
      if (index === -1) continue
      // A worker that subscribed before the broker has requeued its predecessor's job would pass that job by luck.
      if ((await channel.checkQueue(scenario.name)).consumerCount >= workers.length) continue
      output = workers[index].tail().trim()
      idleExits += 1
      workers[index] = startWorker(scenario, stage, journal)
    }
  } finally {
    await Promise.all(workers.map((worker) => worker[Symbol.asyncDispose]()))
  }
}

function startWorker({ name, client, queueType, prefetch }: Scenario, { uri }: Stage, journal: string): Program {
  const env = { BROKER_URI: uri, QUEUE: name, QUEUE_TYPE: queueType, PREFETCH: String(prefetch), JOURNAL: journal }
  return new Program(CLIENTS[client].command(name), { cwd: import.meta.dirname, env })
}

/** Ignores the lines after a job's excess start, so that the result does not depend on when the journal is read. */
function readJournal(journal: string, startsMax: number): Progress {
  const finished = new Set<string>()
  const startsByJob = new Map<string, number>()
  let starts = 0
  for (const line of readFileSync(journal, 'utf8').split('\n').slice(0, -1)) {
    const [event, job] = line.split(' ')
    if (event === 'finished') {
      finished.add(job)
      continue
    }
    const attempt = (startsByJob.get(job) ?? 0) + 1
    startsByJob.set(job, attempt)
    starts += 1
    if (attempt > startsMax) return { finished, starts, repeatedJob: job }
  }
  return { finished, starts }
}

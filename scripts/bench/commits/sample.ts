// Takes one sample of the `commits` benchmark. The source is filled first, so that only the commits are measured.
import { setTimeout as sleep } from 'node:timers/promises'
import { processTreeMs } from '@warren/testkit/nodes'
import { NO_FIGURES, type Sample } from '../messages/sample.ts'
import type { System } from '../messages/systems.ts'
import { connectCommitClients, SPARE_MESSAGES, type Worker } from './clients.ts'
import type { CommitRow } from './rows.ts'

/** The brokers finish rebalancing a group, or the work of filling the source, within this time. */
const SETTLE_MS = 500

export interface CommitLoad {
  readonly row: CommitRow
  readonly clients: number
  readonly seconds: number
  /** The commits per second for which the source is filled. The sample ends early if the broker is faster. */
  readonly rateMax: number
}

/** The sample's `rate` is commits per second, and `processorMicros` the CPU time of all nodes for each commit. */
export async function takeCommitSample(system: System, load: CommitLoad): Promise<Sample> {
  const { row, clients, seconds, rateMax } = load
  const quota = Math.ceil((rateMax * seconds) / clients)

  // The workers subscribe first, so that the members of a group have shared the partitions when the messages arrive.
  const connected = await connectCommitClients(system, row, clients)
  if (row.source === 'group') await sleep(SETTLE_MS)
  await connected.fill((quota + SPARE_MESSAGES) * clients)
  await sleep(SETTLE_MS)

  const sample = await measure(system, connected.workers, quota, seconds)
  await connected.close()
  return sample
}

/** Ends after `seconds`, or when the first worker has made `quota` commits. */
async function measure(system: System, workers: readonly Worker[], quota: number, seconds: number): Promise<Sample> {
  const [cpuBeforeMs, startMs] = [processTreeMs(system.processIds()), performance.now()]
  let commits = 0
  let isOver = false
  const run = async (commitNext: Worker): Promise<void> => {
    for (let own = 1; !isOver; own += 1) {
      await commitNext()
      commits += 1
      isOver ||= own === quota || performance.now() - startMs >= seconds * 1000
    }
  }
  await Promise.all(workers.map(run))

  const rate = (commits * 1000) / (performance.now() - startMs)
  const cpuMs = processTreeMs(system.processIds()) - cpuBeforeMs
  return { ...NO_FIGURES, rate, processorMicros: (cpuMs * 1000) / commits }
}

// Runs the clients of the `commits` benchmark on several systems at the same moment, and measures the CPU time of a
// commit. They work in rounds. Between two rounds the sources are refilled and the targets purged, which is not counted.
import { setTimeout as sleep } from 'node:timers/promises'
import { type CommitClients, connectCommitClients, SPARE_MESSAGES } from '../commits/clients.ts'
import type { CommitRow } from '../commits/rows.ts'
import type { System } from '../messages/systems.ts'
import { type Cost, costBetween, NO_READING, type Phases, type Reading, readingOf } from './cost.ts'

/** A round ends for all systems after this time, or when one of them has made this many commits. */
const ROUND_MS_MAX = 2_000
const ROUND_COMMITS_MAX = 4_000
/** The nodes finish the work that a refill or the last commit leaves behind within this time. */
const SETTLE_MS = 100

interface Run {
  readonly system: System
  readonly clients: CommitClients
  /** The commits since the last refill. */
  commits: number
  /** The sum of the rounds of the current phase. */
  total: Reading
}

export async function measureCommits(
  row: CommitRow,
  clientCount: number,
  systems: readonly System[],
  phases: Phases,
): Promise<Cost[]> {
  const runs = await Promise.all(
    systems.map(async (system): Promise<Run> => {
      const clients = await connectCommitClients(system, row, clientCount)
      await clients.fill(ROUND_COMMITS_MAX + SPARE_MESSAGES * clientCount)
      return { system, clients, commits: 0, total: NO_READING }
    }),
  )

  for (const seconds of [phases.warmUpSeconds, phases.sampleSeconds]) {
    for (const run of runs) run.total = NO_READING
    while (runs.some(({ total }) => total.processorMs < seconds * 1000)) await runRound(runs)
  }

  await Promise.all(runs.map(({ clients }) => clients.close()))
  return runs.map(({ total }) => costBetween(NO_READING, total))
}

async function runRound(runs: readonly Run[]): Promise<void> {
  await Promise.all(runs.map(refill))
  await sleep(SETTLE_MS)

  const endMs = performance.now() + ROUND_MS_MAX
  const isOver = (): boolean => performance.now() >= endMs || runs.some(({ commits }) => commits >= ROUND_COMMITS_MAX)
  await Promise.all(runs.map((run) => commitUntil(run, isOver)))
}

async function refill(run: Run): Promise<void> {
  await run.clients.purgeTarget()
  await run.clients.fill(run.commits)
  run.commits = 0
}

async function commitUntil(run: Run, isOver: () => boolean): Promise<void> {
  const before = readingOf(run.system, 0)
  await Promise.all(
    run.clients.workers.map(async (commitNext) => {
      while (!isOver()) {
        await commitNext()
        run.commits += 1
      }
    }),
  )
  await sleep(SETTLE_MS)

  const after = readingOf(run.system, run.commits)
  const sum = (figure: keyof Reading): number => run.total[figure] + after[figure] - before[figure]
  run.total = { count: sum('count'), processorMs: sum('processorMs'), mainThreadMs: sum('mainThreadMs') }
}

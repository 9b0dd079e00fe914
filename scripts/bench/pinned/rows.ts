// The rows of the `pinned` benchmark.
import { setTimeout as sleep } from 'node:timers/promises'
import { ROWS as COMMIT_ROWS, describeCommits } from '../commits/rows.ts'
import { SCENARIOS } from '../messages/scenarios.ts'
import type { System } from '../messages/systems.ts'
import { measureCommits } from './commits.ts'
import { type Cost, costBetween, type Phases, readingOf } from './cost.ts'
import { measureMessages, type PerfScenario } from './messages.ts'
import { measureTemporaryQueues, TEMPORARY_QUEUE_CHANNELS } from './temporary-queues.ts'

/** V8 and the node collect the garbage of the start within this time. One such collection could double a sample. */
const IDLE_AFTER_MS = 45_000
/** The sample spans at least two periods of an idle node's frequent timers. */
const IDLE_SAMPLE_MS = 10_000

export interface Row {
  readonly name: string
  readonly text: string
  readonly nodes: 1 | 3
  readonly unit: 'message' | 'commit' | 'queue' | 'second'
  /** Loads all systems at the same moment, and returns the cost for each. */
  measure(systems: readonly System[], phases: Phases): Promise<Cost[]>
}

/** The other rows of `messages` measure waiting, or have no warren-perf. */
const messageRows = SCENARIOS.filter(
  (row): row is PerfScenario => row.figure === 'rate' && Array.isArray(row.load),
).map((row): Row => ({ ...row, unit: 'message', measure: (systems, phases) => measureMessages(row, systems, phases) }))

/** The members of a consumer group use up their partitions unevenly, which a refill does not allow for. */
const commitRows = COMMIT_ROWS.filter(({ source }) => source !== 'group').flatMap((row) =>
  [1, 16].map(
    (clients): Row => ({
      name: `commits-${row.name}-${clients}`,
      text: describeCommits(row, clients),
      nodes: 3,
      unit: 'commit',
      measure: (systems, phases) => measureCommits(row, clients, systems, phases),
    }),
  ),
)

export const ROWS: readonly Row[] = [
  ...messageRows,
  ...commitRows,
  {
    name: 'temporary-queues',
    text: `${TEMPORARY_QUEUE_CHANNELS} channels declare and delete exclusive, server-named queues`,
    nodes: 1,
    unit: 'queue',
    measure: measureTemporaryQueues,
  },
  { name: 'idle', text: 'one node without clients', nodes: 1, unit: 'second', measure: measureIdle },
  { name: 'idle-cluster', text: 'three nodes without clients', nodes: 3, unit: 'second', measure: measureIdle },
]

export const DEFAULT_ROWS: readonly string[] = [
  ...['transient', 'transient-bare', 'transient-100b', 'persistent', '1m', 'small-clients-classic', 'idle'],
  ...['quorum', 'mirrored', 'quorum-64k', 'small-clients'],
  ...['commits-quorum-1', 'commits-quorum-16', 'commits-classic-1', 'commits-classic-16', 'temporary-queues'],
]

/** Idle nodes use too little CPU time to count the phases in it, so both have a fixed length. */
async function measureIdle(systems: readonly System[]): Promise<Cost[]> {
  const read = (system: System) => readingOf(system, performance.now() / 1000)
  await sleep(IDLE_AFTER_MS)
  const runs = systems.map((system) => ({ system, first: read(system) }))
  await sleep(IDLE_SAMPLE_MS)
  return runs.map(({ system, first }) => costBetween(first, read(system)))
}

/** Reads how many messages each broker has received through the migration exchange of each queue. */

import { setTimeout as sleep } from 'node:timers/promises'
import { gatherRows, type Place } from '@warren/operations'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { migrationExchange } from '../state/migration-exchanges.ts'
import type { Side } from '../state/migration-record.ts'
import { keyOf } from '../state/name-key.ts'
import type { CarriedSum } from './carried-sums.ts'

export interface Arrivals {
  /** Returns undefined if there is no reliable count. */
  of(sum: Pick<CarriedSum, 'vhost' | 'queue' | 'to'>): number | undefined
  /** Why a broker's counts are unreliable. */
  readonly problems: Readonly<Partial<Record<Side, string>>>
}

/** RabbitMQ updates its counts every five seconds, and later under load. */
const CATCH_UP_MS = 30_000
const POLL_MS = 1_000
const HOW_COUNTS = 'no publish counts; check management_agent.disable_metrics_collector and management.disable_stats'

/** Polls until the counts have caught up with `sums`, which must have been read earlier, or until the deadline. */
export async function arrivalsOf(
  place: Place,
  rabbitmq: RabbitmqApi,
  { sums, sinceMs }: { readonly sums: readonly CarriedSum[]; readonly sinceMs: number },
): Promise<Arrivals> {
  const wanted = sums.filter(({ queue, confirmed }) => confirmed > 0 && migrationExchange(queue) !== undefined)
  const isThereAsked = wanted.some(({ to }) => to === 'there')
  for (const endMs = Date.now() + CATCH_UP_MS; ; await sleep(POLL_MS)) {
    const here = await countsOnWarren(place)
    const there = isThereAsked ? await countsOnRabbitmq(rabbitmq, sinceMs) : NOTHING
    const sides = { here, there }
    const countOf = ({ vhost, queue, to }: Parameters<Arrivals['of']>[0]): number =>
      sides[to].counts.get(keyOf(vhost, migrationExchange(queue))) ?? 0
    const behind = wanted.filter((sum) => countOf(sum) < sum.confirmed)
    if (behind.length > 0 && Date.now() < endMs) continue
    // Incomplete counts are too low, never too high, so they matter only if a queue is behind.
    const problems = Object.fromEntries(
      [...new Set(behind.map(({ to }) => to))].flatMap((side) => {
        const { problem } = sides[side]
        return problem === undefined ? [] : [[side, problem]]
      }),
    ) as Arrivals['problems'] // The keys are sides.
    const isCounted = ({ queue, to }: Parameters<Arrivals['of']>[0]): boolean =>
      migrationExchange(queue) !== undefined && problems[to] === undefined
    return { of: (sum) => (isCounted(sum) ? countOf(sum) : undefined), problems }
  }
}

interface Counts {
  readonly counts: ReadonlyMap<string, number>
  readonly problem?: string
}

const NOTHING: Counts = { counts: new Map() }

async function countsOnWarren(place: Place): Promise<Counts> {
  const query = { what: 'exchanges', columns: ['vhost', 'name', 'published'] } as const
  const { rows, warnings } = await gatherRows(place, query)
  const counts = new Map<string, number>()
  for (const row of rows) {
    const key = keyOf(row['vhost'], row['name'])
    counts.set(key, (counts.get(key) ?? 0) + Number(row['published']))
  }
  return warnings[0] === undefined ? { counts } : { counts, problem: warnings[0] }
}

async function countsOnRabbitmq(rabbitmq: RabbitmqApi, sinceMs: number): Promise<Counts> {
  const counts = await rabbitmq.publishedThrough()
  if (!counts.ok) return { counts: new Map(), problem: counts.error }
  if (counts.value.size === 0) return { counts: counts.value, problem: `${rabbitmq.address.shown}: ${HOW_COUNTS}` }
  const started = await rabbitmq.startedMs()
  if (!started.ok) return { counts: counts.value, problem: started.error }
  if (started.value <= sinceMs) return { counts: counts.value }
  return {
    counts: counts.value,
    problem: `${rabbitmq.address.shown}: publish counts are incomplete: a node has restarted, or rabbitmq_management_agent is disabled on it`,
  }
}

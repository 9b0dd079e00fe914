/**
 * Sums the counts of a migration's shovels over all nodes, and reads how many messages each broker has received
 * through the migration exchange of each queue.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { ok } from '@warren/kernel'
import { defineAction, gatherRows, type Place, runOnAllNodes } from '@warren/operations'
import type { BodySample } from '@warren/shovel'
import { queueOfShovel } from '../carrying/carried-queue.ts'
import { lossesName, storedLosses, storeLosses } from '../carrying/missing-messages.ts'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { keyOf, migrationExchange } from '../state/migration-exchanges.ts'
import { type MigrationRecord, migrationOf, type Side } from '../state/migration-record.ts'

export interface CarriedSum {
  readonly vhost: string
  readonly queue: string
  readonly to: Side
  /** Messages that the receiving broker has confirmed. */
  readonly confirmed: number
  /** The part of `confirmed` that the receiving broker counts as publishes to the queue's migration exchange. */
  readonly counted: number
  readonly open: number
  /** Messages that left the source queue without being moved: see `SourceCount` in the shovel package. */
  readonly consumed: number
  readonly expired: number
  readonly vanished: number
  /** Messages that may have arrived twice. */
  readonly doubtful: number
  readonly samples: readonly BodySample[]
}

interface CarriedSums {
  readonly sums: readonly CarriedSum[]
  /** Messages moved before this time are not counted. */
  readonly sinceMs: number
  /** Members whose counts are missing. */
  readonly missing: readonly string[]
}

const COUNTS = ['confirmed', 'counted', 'open', 'doubtful', 'consumed', 'expired', 'vanished'] as const

export const carriedByNode = defineAction({
  name: 'carried',
  summary: "Count the messages that a node's shovels have moved",
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'allNodes',
  async run(place) {
    const report = place.app.shovels.carried()
    // A loss that was reported once must not disappear with a restart.
    const record = migrationOf(place.app.metadata)
    if (record !== undefined) await storeLosses(place, record)
    return ok(report)
  },
})

/** A shovel confirms a shortfall with its next reading, a second later. */
const SECOND_READING_MS = 3_000

export async function carriedSums(place: Place, record: MigrationRecord): Promise<CarriedSums> {
  let { answers } = await runOnAllNodes(place, carriedByNode, {})
  const isInDoubt = (): boolean => answers.some(({ value }) => value.links.some((link) => link.isInDoubt))
  for (const endMs = Date.now() + SECOND_READING_MS; isInDoubt() && Date.now() < endMs;) {
    await sleep(POLL_MS)
    answers = (await runOnAllNodes(place, carriedByNode, {})).answers
  }
  const reports = answers.map(({ value }) => value)
  const missing = [...place.app.metadata.members()]
    .filter(({ id }) => !answers.some(({ member }) => member.id === id))
    .map(({ name }) => name)
  const sinceMs = Math.max(record.sinceMs, ...reports.map((report) => report.sinceMs))
  const isWhole = missing.length === 0 && sinceMs === record.sinceMs
  const sums = new Map<string, CarriedSum>()
  const add = (vhost: string, queue: string, to: Side, part: Partial<CarriedSum>): void => {
    const sum = sums.get(keyOf(vhost, queue, to))
    const counts = COUNTS.map((name) => [name, (sum?.[name] ?? 0) + (part[name] ?? 0)])
    sums.set(keyOf(vhost, queue, to), {
      vhost,
      queue,
      to,
      ...(Object.fromEntries(counts) as Record<(typeof COUNTS)[number], number>), // Has every key.
      samples: [...(sum?.samples ?? []), ...(part.samples ?? [])],
    })
  }
  for (const link of reports.flatMap(({ links }) => links)) {
    const queue = queueOfShovel(link.name)
    if (queue === undefined) continue
    // If a node's counts are lost, its in-flight messages are unknown, so any redelivered message may be a duplicate.
    const doubtful = isWhole ? Math.min(link.again, link.uncertain) : link.again
    // RabbitMQ keeps no statistics of AMQP 1.0 publishers.
    const counted = link.confirmed - (link.isInward ? 0 : link.confirmedOverAmqp10)
    add(link.vhost, queue, link.isInward ? 'here' : 'there', { ...link, doubtful, counted })
  }
  const live = answers.map(({ member, value }) => lossesName(record, String(member.id), value.sinceMs))
  for (const { vhost, queue, to, count } of storedLosses(place.app.metadata, record, live))
    add(vhost, queue, to, { vanished: count })
  return { sums: [...sums.values()], sinceMs, missing }
}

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
  const wanted = sums.filter(({ queue, counted }) => counted > 0 && migrationExchange(queue) !== undefined)
  const isThereAsked = wanted.some(({ to }) => to === 'there')
  for (const endMs = Date.now() + CATCH_UP_MS; ; await sleep(POLL_MS)) {
    const here = await countsOnWarren(place)
    const there = isThereAsked ? await countsOnRabbitmq(rabbitmq, sinceMs) : NOTHING
    const sides = { here, there }
    const countOf = ({ vhost, queue, to }: Parameters<Arrivals['of']>[0]): number =>
      sides[to].counts.get(keyOf(vhost, migrationExchange(queue))) ?? 0
    const behind = wanted.filter((sum) => countOf(sum) < sum.counted)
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

/** Sums the counts of a migration's shovels over all nodes that ran them. */

import { ok } from '@warren/kernel'
import { defineAction, NO_INPUT, type Place, runOnAllNodes } from '@warren/operations'
import type { BodySample } from '@warren/shovel'
import { queueOfShovel } from '../carrying/carried-queue.ts'
import type { Side } from '../state/migration-record.ts'
import { keyOf } from '../state/name-key.ts'

export interface CarriedSum {
  readonly vhost: string
  readonly queue: string
  readonly to: Side
  /** Messages that the receiving broker has confirmed. */
  readonly confirmed: number
  readonly open: number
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

export const carriedByNode = defineAction({
  name: 'carried',
  summary: "Count the messages that a node's shovels have moved",
  input: NO_INPUT,
  permission: { tag: 'administrator' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.shovels.carried()),
})

/** `startedMs` is the start of the migration. */
export async function carriedSums(place: Place, startedMs: number): Promise<CarriedSums> {
  const { answers } = await runOnAllNodes(place, carriedByNode, {})
  const reports = answers.map(({ value }) => value)
  const missing = [...place.app.metadata.members()]
    .filter(({ id }) => !answers.some(({ member }) => member.id === id))
    .map(({ name }) => name)
  const sinceMs = Math.max(startedMs, ...reports.map((report) => report.sinceMs))
  const isWhole = missing.length === 0 && sinceMs === startedMs
  const sums = new Map<string, CarriedSum>()
  for (const link of reports.flatMap(({ links }) => links)) {
    const queue = queueOfShovel(link.name)
    if (queue === undefined) continue
    const to = link.isInward ? 'here' : 'there'
    const key = keyOf(link.vhost, queue, to)
    const sum = sums.get(key)
    // If a node's counts are lost, its in-flight messages are unknown, so any redelivered message may be a duplicate.
    const doubtful = isWhole ? Math.min(link.again, link.uncertain) : link.again
    sums.set(key, {
      vhost: link.vhost,
      queue,
      to,
      confirmed: (sum?.confirmed ?? 0) + link.confirmed,
      open: (sum?.open ?? 0) + link.open,
      doubtful: (sum?.doubtful ?? 0) + doubtful,
      samples: [...(sum?.samples ?? []), ...link.samples],
    })
  }
  return { sums: [...sums.values()], sinceMs, missing }
}

/** The state of each running node, and actions on a single node. */

import { ok } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import type { NodeSnapshot, NodeTotals } from '../node/node-reports.ts'
import { defineAction } from '../registry/action.ts'
import { runOnAllNodes, runOnNode } from '../registry/run-action.ts'

export const nodeSnapshot = defineAction({
  name: 'node',
  summary: "Get a node's process state",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ node }) => ok(node.snapshot()),
})

export const nodeTotals = defineAction({
  name: 'totals',
  summary: "Get a node's counters",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.totals()),
})

export const resetLoginCounts = defineAction({
  name: 'forgetLogins',
  summary: "Reset a node's authentication counters",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  run: ({ app }) => ok(app.forgetLogins()),
})

export const checkResources = defineAction({
  name: 'checkResources',
  summary: "Compare a node's memory and disk use with the limits",
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: async ({ app }) => ok(await app.checkResources()),
})

/** The result describes the problem, or is null on success. */
export const takeCookieStep = defineAction({
  name: 'cookie',
  summary: 'Take one step of an Erlang cookie rotation',
  input: z.object({ step: z.enum(['expect', 'use', 'settle', 'giveUp']), sealed: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ node }, { step, sealed }) => ok(node.cookie.take(step, sealed) ?? null),
})

/** In the order of the members. Each node that does not respond adds a warning. */
export async function snapshotsOf(place: Place, warnings: string[] = []): Promise<readonly NodeSnapshot[]> {
  const gathered = await runOnAllNodes(place, nodeSnapshot, {})
  warnings.push(...gathered.warnings)
  return gathered.answers.map(({ value }) => value)
}

/** By node name, without the nodes that do not respond. */
export async function clusterTotals(place: Place): Promise<ReadonlyMap<string, NodeTotals>> {
  const { answers } = await runOnAllNodes(place, nodeTotals, {})
  return new Map(answers.map(({ member, value }) => [member.name, value]))
}

/**
 * Applies a changed memory or disk limit without waiting for the next periodic sample. An alarm blocks publishers on every
 * node. The heartbeat that reports it is sent on the same ordered connection as the request that follows, so a node that
 * responds has seen it. A node that does not respond follows at its own next sample.
 */
export async function enforceResourceLimits(place: Place): Promise<void> {
  await place.app.checkResources()
  const others = [...place.app.metadata.members()].filter(({ id, running }) => running && id !== place.node.id)
  await Promise.all(others.map(({ id }) => runOnNode(place, checkResources, id, {})))
}

type LoginRow = {
  readonly protocol: string
  readonly auth_attempts: number
  readonly auth_attempts_failed: number
  readonly auth_attempts_succeeded: number
}

/** Authentication attempts under RabbitMQ's column names. Protocols without attempts are omitted. */
export function loginRows({ logins }: Pick<NodeTotals, 'logins'>): readonly LoginRow[] {
  const rows = Object.entries(logins).map(([protocol, { succeeded, failed }]) => ({
    protocol,
    auth_attempts: succeeded + failed,
    auth_attempts_failed: failed,
    auth_attempts_succeeded: succeeded,
  }))
  return rows.filter((row) => row.auth_attempts > 0)
}

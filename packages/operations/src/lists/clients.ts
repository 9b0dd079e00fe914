/** Lists the connections, channels and consumers of all nodes, and closes a connection on its node. */

import { ok } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { runningNodeNamed } from '../registry/members.ts'
import { type NodeAnswers, runOnAllNodes, runOnNode } from '../registry/run-action.ts'
import type { Row } from './columns.ts'
import { LIST_QUERY, type ListQuery, localRows } from './live-columns.ts'
import type { ProcessId } from './process-id.ts'

export interface Gathered {
  readonly rows: readonly Row[]
  /** One for each node that did not respond. */
  readonly warnings: readonly string[]
}

export const listRows = defineAction({
  name: 'list',
  summary: "List a node's connections, channels, consumers or counters",
  input: LIST_QUERY,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: async (place, query) => ok(await localRows(place, query)),
})

export const closeConnection = defineAction({
  name: 'closeConnection',
  summary: 'Close a connection',
  input: z.object({ incarnation: z.number(), serial: z.number(), reason: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ app }, { incarnation, serial, reason }) =>
    ok(incarnation === app.incarnation && app.clients.closeConnection(serial, reason)),
})

export async function gatherRows(place: Place, query: ListQuery): Promise<Gathered> {
  return gathered(place, await runOnAllNodes(place, listRows, query))
}

/** This node's rows first, then those of the other nodes in the order of the members. */
export function gathered({ node }: Place, { answers, warnings }: NodeAnswers<readonly Row[]>): Gathered {
  const rank = ({ member }: (typeof answers)[number]): number => (member.id === node.id ? 0 : 1)
  return { rows: answers.toSorted((one, other) => rank(one) - rank(other)).flatMap(({ value }) => value), warnings }
}

/** The client gets 320 `CONNECTION_FORCED - <reason>`. A connection that is already gone is no failure. */
export async function closeClientConnection(place: Place, id: ProcessId, reason: string): Promise<Outcome<boolean>> {
  const node = runningNodeNamed(place, id.node)
  return node === undefined ? ok(false) : runOnNode(place, closeConnection, node, { ...id, reason })
}

/** Collects the statistics of queues from their leaders, in batches. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type NodeId, ok, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { actionErrorText, defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnNode } from '../registry/run-action.ts'

/** Per request: about 10 KiB of query and 400 KiB of response. */
const ASKED_AT_ONCE = 2000

/** Reading this many queues blocks the event loop for a few milliseconds. */
const QUEUES_AT_ONCE = 250

export type QueueNumbers = ReadonlyMap<QueueUid, StatisticsJson>

/** `contents` adds the statistics that scan every message. Each leader that does not respond adds a warning. */
export async function queueNumbers(
  place: Place,
  records: readonly QueueRecord[],
  options: { readonly contents: boolean; readonly warnings: string[] },
): Promise<QueueNumbers> {
  const byLeader = new Map<NodeId, QueueUid[]>()
  for (const { leader, uid } of records) {
    const uids = byLeader.get(leader)
    if (uids === undefined) byLeader.set(leader, [uid])
    else uids.push(uid)
  }
  const found = new Map<QueueUid, StatisticsJson>()
  const ask = async (leader: NodeId, uids: readonly QueueUid[]): Promise<void> => {
    for (let at = 0; at < uids.length; at += ASKED_AT_ONCE) {
      if (at > 0) await nextTurn()
      const batch = uids.slice(at, at + ASKED_AT_ONCE)
      const answers = await runOnNode(place, queueStatistics, leader, { uids: batch, contents: options.contents })
      if (!answers.ok) {
        options.warnings.push(actionErrorText(answers.error))
        return
      }
      batch.forEach((uid, index) => {
        const statistics = answers.value[index] ?? undefined
        if (statistics !== undefined) found.set(uid, statistics)
      })
    }
  }
  await Promise.all([...byLeader].map(([leader, uids]) => ask(leader, uids)))
  return found
}

/** In the order of `uids`; null for a queue that the node does not lead. */
export const queueStatistics = defineAction({
  name: 'queueStatistics',
  summary: 'Get the statistics of queues that a node leads',
  input: z.object({ uids: z.array(QUEUE_UID).readonly(), contents: z.boolean().optional() }),
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  async run({ app }, { uids, contents = false }) {
    const found: (StatisticsJson | null)[] = []
    for (let at = 0; at < uids.length; at += QUEUES_AT_ONCE) {
      if (at > 0) await nextTurn()
      const batch = uids.slice(at, at + QUEUES_AT_ONCE)
      found.push(...(await Promise.all(batch.map(async (uid) => (await app.queueStatistics(uid, contents)) ?? null))))
    }
    return ok(found)
  },
})

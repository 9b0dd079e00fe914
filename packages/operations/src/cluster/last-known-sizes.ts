/** The sizes that the nodes last measured for queues that are now down. */
import { ok, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { LastKnownSize } from '../node/last-sizes.ts'
import type { Place } from '../node/node-control.ts'
import { isQueueDown } from '../queues/queue-view.ts'
import { defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'
import { observedMembers } from './availability.ts'

/** Per request: about 30 KiB of query and 300 KiB of response. */
const ASKED_AT_ONCE = 5_000

/** In the order of `uids`; null for a queue that the node has not measured. */
export const lastSizesOnNode = defineAction({
  name: 'lastQueueSizes',
  summary: 'Get the last sizes of queues that a node has measured',
  input: z.object({ uids: z.array(QUEUE_UID).readonly() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }, { uids }) => ok(uids.map((uid) => app.lastSizes.get(uid) ?? null)),
})

/**
 * The newest measurement of each of these queues that is down. All nodes are asked, because this one may have started
 * after the failure.
 */
export async function lastKnownSizes(
  place: Place,
  queues: readonly QueueRecord[],
): Promise<ReadonlyMap<QueueUid, LastKnownSize>> {
  const members = observedMembers(place)
  const down = queues.filter((queue) => isQueueDown(queue, members)).map(({ uid }) => uid)
  const newest = new Map<QueueUid, LastKnownSize>()
  for (let at = 0; at < down.length; at += ASKED_AT_ONCE) {
    const uids = down.slice(at, at + ASKED_AT_ONCE)
    const { answers } = await runOnAllNodes(place, lastSizesOnNode, { uids })
    for (const [index, uid] of uids.entries()) {
      const sizes = answers.flatMap(({ value }) => value[index] ?? [])
      const [size] = sizes.sort((one, other) => other.measured_at - one.measured_at)
      if (size !== undefined) newest.set(uid, size)
    }
  }
  return newest
}

/** The queues that are down, with their last known sizes. */
import { ok, type QueueUid } from '@warren/kernel'
import { losesEveryCopy, type QueueRecord, removalLoss } from '@warren/model'
import { z } from 'zod'
import { observedMembers } from '../cluster/availability.ts'
import type { LastKnownSize } from '../node/last-sizes.ts'
import type { Place } from '../node/node-control.ts'
import { isQueueDown } from '../queues/queue-view.ts'
import { defineAction, refusal, seesVhost } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { memberNamed, runOnAllNodes } from '../registry/run-action.ts'

/** Per request: about 30 KiB of query and 300 KiB of response. */
const ASKED_AT_ONCE = 5_000
const LISTED_MAX = 100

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

export type UnavailableQueue = {
  readonly vhost: string
  readonly name: string
  /** The queue has no replica on another node, so removing the node deletes it. */
  readonly only_replica: boolean
  /** Null if no running node has measured the queue. */
  readonly last_known_size: LastKnownSize | null
}

export type UnavailableQueues = {
  readonly total: number
  /** The 100 longest queues in the vhosts that the user may see. */
  readonly queues: readonly UnavailableQueue[]
  /** The queues that `forget_cluster_node` would delete, their last known messages, and how many have no known size. */
  readonly deleted_on_removal: { readonly queues: number; readonly messages: number; readonly unmeasured: number }
}

export const listUnavailableQueues = defineAction({
  name: 'listUnavailableQueues',
  summary: 'List the queues that are unavailable because a node is down, with their last known sizes',
  input: z.object({ node: z.string() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  async run(context, { node }) {
    const member = memberNamed(context, node)
    if (member === undefined) return refusal('missing', `node '${node}' is not a member of the cluster`)

    const members = observedMembers(context)
    const down = [...context.app.metadata.queues()].filter(
      (queue) => queue.leader === member.id && isQueueDown(queue, members),
    )
    const sizes = await lastKnownSizes(context, down)
    const rows = down.map((queue) => ({
      vhost: queue.vhost,
      name: queue.name,
      only_replica: queue.durable && losesEveryCopy(removalLoss(context.app.metadata, queue, [member.id])),
      last_known_size: sizes.get(queue.uid) ?? null,
    }))

    // The sums include all vhosts, because the removal does.
    const deleted = rows.filter((row) => row.only_replica)
    const visible = rows.filter(({ vhost }) => seesVhost(context, vhost))
    return ok<UnavailableQueues>({
      total: rows.length,
      queues: visible.sort((one, other) => lengthOf(other) - lengthOf(one)).slice(0, LISTED_MAX),
      deleted_on_removal: {
        queues: deleted.length,
        messages: deleted.reduce((sum, row) => sum + lengthOf(row), 0),
        unmeasured: deleted.filter((row) => row.last_known_size === null).length,
      },
    })
  },
  route: { at: 'GET /nodes/:node/unavailable-queues', section: 'Troubleshooting', responds: 'json' },
})

function lengthOf({ last_known_size: size }: UnavailableQueue): number {
  return size?.messages ?? 0
}

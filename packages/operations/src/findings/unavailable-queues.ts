/** The queues that are down, with their last known sizes. */
import { ok } from '@warren/kernel'
import { losesEveryCopy, removalLoss } from '@warren/model'
import { z } from 'zod'
import { observedMembers } from '../cluster/availability.ts'
import { lastKnownSizes } from '../cluster/last-known-sizes.ts'
import type { LastKnownSize } from '../node/last-sizes.ts'
import { isQueueDown } from '../queues/queue-view.ts'
import { defineAction, refusal, seesVhost } from '../registry/action.ts'
import { memberNamed } from '../registry/run-action.ts'

const LISTED_MAX = 100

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

/** Messages that were damaged on disk and have no other replica. Their queue lists them until an operator clears the list. */

import { forgetLost } from '@warren/broker'
import { ok } from '@warren/kernel'
import { type Gathered, gathered } from '../lists/clients.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, defineQueueAction } from '../registry/action.ts'
import { NO_INPUT } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** A run of consecutive messages of one queue. */
export type DamagedRow = {
  readonly vhost: string
  readonly queue: string
  /** The index of the first message. */
  readonly index: number
  readonly messages: number
  /** The node, the message log segment and the offset of the first message. */
  readonly node: string
  readonly file: string
  readonly offset: number
  /** When they were found, in ms since 1970. */
  readonly found: number
}

export const damagedOnNode = defineAction({
  name: 'damaged',
  summary: 'List the damaged messages of the queues that a node leads',
  input: NO_INPUT,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run({ app }) {
    const rows = [...app.ledQueues()].flatMap(({ record: { vhost, name: queue }, lost }) =>
      lost.map(({ first, count, node, file, offset, foundMs }): DamagedRow => {
        return { vhost, queue, index: first, messages: count, node, file, offset, found: foundMs }
      }),
    )
    return ok(rows)
  },
})

/** The result is the number of messages that were listed. */
export const forgetDamaged = defineQueueAction({
  name: 'forgetDamaged',
  summary: 'Clear the list of damaged messages of a queue',
  input: NO_INPUT,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run({ app }, _input, uid) {
    const queue = app.leaderQueue(uid)
    return ok(queue === undefined ? 0 : forgetLost(queue))
  },
})

export async function listDamaged(place: Place): Promise<Gathered> {
  return gathered(place, await runOnAllNodes(place, damagedOnNode, {}))
}

/** Lets a queue's leader prepare for its replacement, so that consumers without acknowledgements get no duplicates. */

import { setTimeout as sleep } from 'node:timers/promises'
import { type NodeId, ok, type QueueUid } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { type ActionContext, defineQueueAction } from '../registry/action.ts'
import { runOnQueue } from '../registry/run-action.ts'

/** A leader that responds has prepared within a second. */
const WAIT_MS_MAX = 1_500

export const prepareHandOver = defineQueueAction({
  name: 'prepareHandOver',
  summary: "Stop a queue's deliveries briefly, before its leader changes",
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'queueLeader',
  async run({ app }, _input, uid) {
    await prepareIfConsumed(app, uid)
    return ok(null)
  },
})

/**
 * Call before proposing `to` as the leader. A replica that is not in sync takes over later, which the leader prepares
 * itself. A failure is ignored, because a failing leader must be replaceable.
 */
export async function beforeLeaderChange(context: ActionContext, queue: QueueRecord, to: NodeId): Promise<void> {
  if (isStream(queue) || queue.leader === to || !queue.syncSet.includes(to)) return
  await Promise.race([runOnQueue(context, prepareHandOver, queue, {}), sleep(WAIT_MS_MAX, undefined, { ref: false })])
}

/** Call before marking this node as drained, which hands over each queue that has an in-sync mirror on an open node. */
export async function beforeDrain({ app, node }: Pick<ActionContext, 'app' | 'node'>): Promise<void> {
  const { metadata } = app
  const mayLead = (id: NodeId): boolean => id !== node.id && metadata.member(id)?.isDraining === false
  const leaving = [...metadata.queues()].filter(
    (queue) => queue.leader === node.id && !isStream(queue) && queue.syncSet.some(mayLead),
  )
  await Promise.all(leaving.map(({ uid }) => prepareIfConsumed(app, uid)))
}

/** A queue without consumers needs no preparation, which would wake it if it is dormant. */
function prepareIfConsumed(app: ActionContext['app'], uid: QueueUid): Promise<void> | undefined {
  const consumerCount = app.observedQueue(uid)?.numbers().consumers ?? 0
  return consumerCount === 0 ? undefined : app.leaderQueue(uid)?.prepareHandOver()
}

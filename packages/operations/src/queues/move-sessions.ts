/**
 * Moves the MQTT sessions that have no other replica away from a drained node: imported sessions, and those of
 * `mqtt.durable_queue_type = classic`. Otherwise their devices could not connect, and publishes to their topics would be
 * rejected, while the node is stopped.
 */
import { ok } from '@warren/kernel'
import { groupNodes, type MemberRecord, nodeGroupCount, type QueueRecord } from '@warren/model'
import { type ActionContext, actionErrorText, type Outcome, refusal } from '../registry/action.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { moveQueue } from './queue-maintenance.ts'
import { isUnreplicatedSession } from './queue-view.ts'
import { forEachQueue, moveEnded } from './replica-progress.ts'

/** Fails if a session is still on this node afterwards. The other nodes receive sessions in turn. */
export async function moveSessionsAway(context: ActionContext): Promise<Outcome<void>> {
  const { metadata } = context.app
  const isHere = (queue: QueueRecord): boolean => queue.leader === context.node.id && isUnreplicatedSession(queue)
  const group = groupNodes(metadata, context.node.id)
  const targets = (): readonly MemberRecord[] =>
    [...metadata.members()].filter(({ id, running, isDraining }) => running && !isDraining && !group.includes(id))
  if (nodeGroupCount(metadata.members()) === 1) return ok(undefined)
  let moves = 0
  const moved = await forEachQueue([...metadata.queues()].filter(isHere), async ({ uid }) => {
    const queue = metadata.queueByUid(uid)
    if (queue === undefined || !isHere(queue)) return ok(undefined)
    const open = targets()
    const target = open.find(({ id }) => id === queue.move?.to) ?? open[moves++ % open.length]
    if (target === undefined) return refusal('rejected', 'no other node is running and out of maintenance mode')
    const started = await runOnQueue(context, moveQueue, queue, { node: target.name })
    if (!started.ok && metadata.queueByUid(uid) !== undefined) return started
    return moveEnded(context, uid, 'drain')
  })
  const left = [...metadata.queues()].filter(isHere).length
  if (left === 0) return ok(undefined)
  const reason = moved.ok ? 'their moves were cancelled' : actionErrorText(moved.error)
  return refusal('rejected', `${left} of the MQTT sessions stay on this node and have no other replica: ${reason}`)
}

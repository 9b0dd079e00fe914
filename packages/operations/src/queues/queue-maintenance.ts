/** Pauses and resumes a queue's deliveries, and moves a queue to another node. */

import { fail, ok } from '@warren/kernel'
import { droppedQueueName, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { parseNode } from '../registry/entry-points.ts'
import { memberNamed } from '../registry/run-action.ts'
import { beforeLeaderChange } from './hand-over.ts'
import { moveEnded } from './replica-progress.ts'

export const pauseQueue = defineQueueAction({
  name: 'pauseQueue',
  summary: "Pause a queue's deliveries",
  destroys: false,
  permission: { tag: 'management', queue: 'configure' },
  run: (context, _input, queue) => setPaused(context, queue, Date.now()),
  route: { at: 'POST /queues/:vhost/:name/pause', section: 'Queues' },
  commands: [
    {
      name: 'pause_queue',
      section: 'Queues',
      summary: 'Stops all deliveries from a queue until resume_queue; publishes and acknowledgements continue',
      usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
      banner: "Pausing deliveries of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'text', text: "Queue '<queue>' is paused until you run resume_queue", isAdvice: true },
      hasPlainErrors: true,
    },
  ],
})

export const resumeQueue = defineQueueAction({
  name: 'resumeQueue',
  summary: "Resume a queue's deliveries",
  destroys: false,
  permission: { tag: 'management', queue: 'configure' },
  run: (context, _input, queue) => setPaused(context, queue, undefined),
  route: { at: 'POST /queues/:vhost/:name/resume', section: 'Queues' },
  commands: [
    {
      name: 'resume_queue',
      section: 'Queues',
      summary: 'Resumes the deliveries of a paused queue',
      usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
      banner: "Resuming deliveries of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'text', text: "Queue '<queue>' is no longer paused", isAdvice: true },
      hasPlainErrors: true,
    },
  ],
})

async function setPaused(
  { app, log, user }: ActionContext,
  { vhost, name, exclusiveOwner }: QueueRecord,
  pausedAtMs: number | undefined,
): Promise<Outcome<void>> {
  const isAdministrator = user?.principal.tags.includes('administrator') ?? true
  if (exclusiveOwner !== undefined && !isAdministrator) return fail({ kind: 'resourceLocked', queue: name, vhost })
  const outcome = await app.propose({ kind: 'setQueuePaused', vhost, name, pausedAtMs })
  if (!outcome.ok) return outcome
  const fields = { vhost, queue: name, user: user?.principal.name }
  if (outcome.value.changed && pausedAtMs === undefined) log?.info('queue resumed: deliveries continue', fields)
  else if (outcome.value.changed) log?.warn('queue paused: nothing is delivered until resume_queue', fields)
  return ok(undefined)
}

const MOVE = z.strictObject({ node: z.string().describe("The queue's next leader; its current leader cancels a move") })

/** Returns once the move has started, or with `waits` once it has ended. The queue's dropped messages move too. */
export const moveQueue = defineQueueAction({
  name: 'moveQueue',
  summary: 'Start moving a queue, or the leader of a replicated queue, to another node',
  input: MOVE.extend({ waits: z.boolean().default(false) }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run(context, input, queue): Promise<Outcome<void>> {
    const { app, log } = context
    await app.barrier() // Best effort: the node may have joined a moment ago.
    const member = memberNamed(context, input.node)
    if (member === undefined) return refusal('invalid', `node '${input.node}' is not a member of the cluster`)
    await beforeLeaderChange(context, queue, member.id)
    const dropped = app.metadata.queue(queue.vhost, droppedQueueName(queue.name))
    for (const { uid, vhost, name, leader } of dropped?.state === 'running' ? [queue, dropped] : [queue]) {
      const outcome = await app.propose({ kind: 'moveQueue', uid, node: member.id })
      if (!outcome.ok) return outcome
      if (!outcome.value.changed) continue
      const event = leader === member.id ? 'queue move cancelled' : 'queue move started'
      log?.info(event, { vhost, queue: name, from: app.metadata.member(leader)?.name, to: member.name })
    }
    return input.waits ? queueMoved(context, queue, input.node) : ok(undefined)
  },
  route: {
    at: 'POST /queues/:vhost/:name/move',
    section: 'Queues',
    body: { schema: MOVE, toInput: (body: z.output<typeof MOVE>) => ok(body) },
  },
  commands: [
    {
      name: 'move_queue',
      section: 'Queues',
      summary: 'Moves a queue, or the leader of a replicated queue, to another node while it is in use, and waits',
      usage: '[--vhost <vhost>] <queue> <node> [--timeout <timeout>]',
      arguments: [
        { name: 'node', text: 'Name of the new leader node; the current one cancels a move', parse: parseNode },
      ],
      fixed: { waits: true },
      banner: "Moving queue '<queue>' in vhost '{vhost}' to node <node> ...",
      output: { kind: 'text', text: "The leader of queue '<queue>' is on node <node>", isAdvice: true },
      hasPlainErrors: true,
    },
  ],
})

/** Waits for the moves that `moveQueue` has started. Fails unless `node` leads the queue afterwards. */
async function queueMoved(
  context: ActionContext,
  { uid, vhost, name }: QueueRecord,
  node: string,
): Promise<Outcome<void>> {
  const { app } = context
  const dropped = app.metadata.queue(vhost, droppedQueueName(name))
  for (const moving of dropped === undefined ? [uid] : [uid, dropped.uid]) {
    const ended = await moveEnded(context, moving, 'move_queue')
    if (!ended.ok) return ended
  }
  const queue = app.metadata.queueByUid(uid)
  const subject = `queue '${name}' in vhost '${vhost}'`
  if (queue === undefined) return refusal('rejected', `${subject} was deleted during the move`)
  const leader = app.metadata.member(queue.leader)?.name
  if (leader === node) return ok(undefined)
  if (queue.move?.isRequested === true) {
    return refusal('rejected', `${subject} is down; its move continues when node ${leader} is running again`)
  }
  return refusal('rejected', `the move of ${subject} was cancelled, and it stays on node ${leader}; check node ${node}`)
}

/** Starts, lists and stops the jobs that move messages. A job runs on the leader of its source queue. */

import { type ExchangeName, type NodeId, ok, type QueueName, type QueueUid } from '@warren/kernel'
import { isStream, type Metadata, NAME_BYTES_MAX, type QueueRecord, roleOf } from '@warren/model'
import { z } from 'zod'
import type { JobFacts, SkipReason } from '../node/jobs.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, defineQueueAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { NO_INPUT } from '../registry/fields.ts'
import { runningNodeNamed, runOnAllNodes, runOnNode, runOnQueue } from '../registry/run-action.ts'
import { forecastMove, MoveJob } from './move-job.ts'
import { MOVE_INPUT, MOVE_ORDER, type MoveForecast, type MoveOrder, type MoveSelection } from './move-order.ts'

type Started =
  | { readonly refused: keyof typeof LEADER_REFUSALS }
  | { readonly job: JobFacts }
  | { readonly forecast: MoveForecast }

const LEADER_REFUSALS = {
  tooManyJobs: 'too many jobs are running on the leader of the queue; retry when one has ended',
  notLed: 'the leader of the queue is changing; retry in a moment',
}

export const moveMessages = defineQueueAction({
  name: 'moveMessages',
  summary: 'Start a job that moves, copies or deletes messages',
  input: MOVE_INPUT,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'thisNode',
  async run(context, input, queue): Promise<Outcome<JobFacts | MoveForecast>> {
    if (isStream(queue)) return refusal('rejected', 'messages cannot be moved, copied or deleted from a stream')
    if (!roleOf(queue.name).isReadable) return refusal('rejected', 'commit or roll back the transactions instead')
    const problem = destinationProblem(context.app.metadata, queue, input)
    if (problem !== undefined) return problem
    const { select } = input
    const user = context.user?.principal
    const order = { ...input, user: user?.name, isLimited: user !== undefined && user.permissions === undefined }
    const action = select.kind === 'first' && select.filter !== undefined ? startFilteredMove : startMove
    const started = await runOnQueue(context, action, queue, order)
    if (!started.ok) return started
    if ('refused' in started.value) return unavailable(LEADER_REFUSALS[started.value.refused])
    return ok('job' in started.value ? started.value.job : started.value.forecast)
  },
})

export const startMove = defineQueueAction({
  name: 'move',
  summary: "Start a job on the queue's leader",
  input: MOVE_ORDER,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: async (place, order, uid) => ok(await startJob(place, order, uid)),
})

/** An older leader would ignore the filter of a `first` selection. The separate name makes it refuse the order. */
export const startFilteredMove = { ...startMove, name: 'moveFirstMatching' }

function destinationProblem(
  metadata: Metadata,
  { vhost, uid }: QueueRecord,
  { to, isCopy }: Pick<MoveOrder, 'to' | 'isCopy'>,
): Outcome<never> | undefined {
  if (to.kind === 'origin') return undefined
  if (to.kind === 'nowhere')
    return isCopy ? refusal('invalid', 'messages cannot be both copied and deleted') : undefined
  const missing = refusal('missing', `destination '${to.name}' does not exist`)
  if (to.kind === 'queue') {
    const target = metadata.queue(vhost, to.name as QueueName) // Only looked up.
    if (target === undefined) return missing
    return target.uid === uid ? refusal('invalid', `the destination '${to.name}' is the source queue`) : undefined
  }
  if (Buffer.byteLength(to.routingKey ?? '') > NAME_BYTES_MAX) {
    return refusal('invalid', `the routing key is longer than ${NAME_BYTES_MAX} bytes`)
  }
  const exchange = metadata.exchange(vhost, to.name as ExchangeName) // Only looked up.
  if (exchange === undefined) return missing
  return exchange.internal ? refusal('invalid', `cannot publish to internal exchange '${to.name}'`) : undefined
}

/** Runs on the leader. The job continues in the background. */
async function startJob({ app, node }: Place, order: MoveOrder, uid: QueueUid): Promise<Started> {
  await app.barrier() // The target may have been declared on another node a moment ago.
  const record = app.metadata.queueByUid(uid)
  if (record === undefined) return { refused: 'notLed' }
  if (order.isDryRun) return { forecast: await forecastMove(app, record, order) }
  if (!app.jobs.hasCapacity) return { refused: 'tooManyJobs' }
  const { select } = order
  const { messagesReady = 0 } = app.ledQueue(record.uid)?.numbers ?? {}
  const total =
    select.kind === 'indexes'
      ? select.indexes.length
      : select.kind === 'first'
        ? Math.min(select.count, messagesReady)
        : messagesReady
  const job = new MoveJob(app, record, order, { id: app.jobs.nextId(node.name), total })
  app.jobs.add(job)
  void job.run() // Never rejects.
  return { job: job.facts }
}

export const jobsOnNode = defineAction({
  name: 'jobs',
  summary: "List a node's jobs",
  input: NO_INPUT,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.jobs.list()),
})

export const stopJobOnNode = defineAction({
  name: 'stopJob',
  summary: 'Stop a job',
  input: z.object({ id: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ app }, { id }) => ok(app.jobs.stop(id)),
})

/** The jobs of all nodes, newest first. */
export async function listJobs(place: Place): Promise<readonly JobFacts[]> {
  const { answers } = await runOnAllNodes(place, jobsOnNode, {})
  return answers.flatMap(({ value }) => value).sort((one, other) => other.started - one.started)
}

/** Undefined if the node that runs the job is down, does not respond or does not know the job. */
export async function findJob(place: Place, id: string): Promise<JobFacts | undefined> {
  const node = nodeOfJob(place, id)
  const jobs = node === undefined ? undefined : await runOnNode(place, jobsOnNode, node, {})
  return jobs?.ok === true ? jobs.value.find((job) => job.id === id) : undefined
}

/** The result is null if no running node knows the job. */
export async function stopJob(place: Place, id: string): Promise<Outcome<JobFacts | null>> {
  const node = nodeOfJob(place, id)
  return node === undefined ? ok(null) : runOnNode(place, stopJobOnNode, node, { id })
}

function nodeOfJob(place: Place, id: string): NodeId | undefined {
  return runningNodeNamed(place, id.slice(id.indexOf('.') + 1))
}

/** Messages that do not match the filter were never selected, so they are no shortfall. */
const SKIP_REASON_TEXTS: Readonly<Record<Exclude<SkipReason, 'not_matched'>, string>> = {
  no_origin: 'never dead-lettered, so the original queue is unknown',
  gone: 'the destination queue no longer exists',
  unroutable: 'not routed to any queue',
  refused: 'no write permission on the destination',
  invalid_deliver_at: 'the delayed-message exchange cannot read the x-deliver-at header',
  unacked: 'delivered to a consumer and not yet acknowledged',
  not_found: 'not in the queue',
}

/** One line per problem; empty if the job handled every selected message. */
export function jobShortfall(job: JobFacts, select: MoveSelection): readonly string[] {
  const problems =
    job.state === 'done' ? [] : [`job ${job.id} ${job.state}${job.reason === null ? '' : `: ${job.reason}`}`]
  if (select.kind === 'first' && job.done >= select.count) return problems
  const counts: Readonly<Record<string, number | undefined>> | undefined = job.skipped_reasons
  if (counts === undefined) {
    // An older leader reports no reasons, and counts the messages that did not match the filter as skipped too.
    return job.skipped > 0 && select.kind !== 'found' ? [...problems, `${job.skipped} skipped`] : problems
  }
  const skipped = Object.entries(SKIP_REASON_TEXTS).filter(([reason]) => counts[reason] !== undefined)
  return [...problems, ...skipped.map(([reason, text]) => `${counts[reason]} skipped (${reason}): ${text}`)]
}

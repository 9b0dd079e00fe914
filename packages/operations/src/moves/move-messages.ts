/** Starts, lists and stops the jobs that move messages. A job runs on the leader of its source queue. */

import { type ExchangeName, type NodeId, ok, type QueueName, type QueueUid } from '@warren/kernel'
import { actorOf, isStream, type Metadata, NAME_BYTES_MAX, type QueueRecord, queueSubject, roleOf } from '@warren/model'
import { z } from 'zod'
import { JOB_OPTIONS, JOB_USAGE } from '../messages/message-options.ts'
import { currentActor } from '../node/current-actor.ts'
import type { JobFacts, MoveDestination } from '../node/jobs.ts'
import type { Place } from '../node/node-control.ts'
import {
  type ActionContext,
  defineAction,
  defineQueueAction,
  notSubmitted,
  type Outcome,
  type RequiredAccess,
  refusal,
  seesUser,
  seesVhost,
} from '../registry/action.ts'
import { confirmedRange } from '../registry/counted-range.ts'
import type { FoundEffects } from '../registry/effects.ts'
import { runningNodeNamed, runOnAllNodes, runOnNode, runOnQueue } from '../registry/run-action.ts'
import { MOVE_FORM } from './move-bodies.ts'
import { moveEffects } from './move-effects.ts'
import { countMaxOf, MoveJob } from './move-job.ts'
import {
  MOVE_INPUT,
  MOVE_ORDER,
  type MoveForecast,
  type MoveOrder,
  type MoveSelection,
  SKIP_REASON_TEXTS,
} from './move-order.ts'
import { forecastMove } from './move-scan.ts'

type Started =
  { readonly refused: keyof typeof LEADER_REFUSALS } | { readonly job: JobFacts } | { readonly forecast: MoveForecast }

const LEADER_REFUSALS = {
  tooManyJobs: 'too many jobs are running on the leader of the queue; retry when one has ended',
  notLed: 'the leader of the queue is changing; retry in a moment',
}

const COPY_OPTION = {
  flags: '--copy',
  text: 'keeps the messages in the source queue as well',
  field: 'isCopy',
} as const

export const moveMessages = defineQueueAction({
  name: 'moveMessages',
  summary: 'Start a job that moves, copies or deletes messages',
  input: MOVE_INPUT,
  changesMessages: true,
  destroys: true,
  permission: {
    tag: 'management',
    queue: 'read',
    resources: ({ to }) => toPublishTo(to),
    text: 'read the queue and publish to the destination',
  },
  dryRun: dryRunOfMove,
  async run(context, input, queue): Promise<Outcome<JobFacts | MoveForecast>> {
    const order = orderOf(context, input, queue)
    if (!order.ok) return order
    const started = await runOnQueue(context, startMove, queue, order.value)
    if (!started.ok) return started
    if ('refused' in started.value) return notSubmitted(LEADER_REFUSALS[started.value.refused])
    return ok('job' in started.value ? started.value.job : started.value.forecast)
  },
  route: { at: 'POST /queues/:vhost/:name/messages/move', section: 'Messages', body: MOVE_FORM, responds: 'json' },
  commands: [
    {
      name: 'move_messages',
      section: 'Queues',
      summary: 'Moves messages to a queue, an exchange or their original queue, or deletes them',
      usage: `[--vhost <vhost>] <queue> --to-queue <queue> | --to-exchange <exchange> [--to-key <key>] | --to-origin | --delete [--copy] ${JOB_USAGE}`,
      subject: { name: 'queue', text: 'Name of the source queue' },
      options: [
        { flags: '--to-queue <queue>', text: 'destination queue, which must exist' },
        {
          flags: '--to-exchange <exchange>',
          text: 'republishes each message to this exchange with its own routing key',
        },
        { flags: '--to-key <key>', text: 'with --to-exchange: the routing key to use for all messages' },
        { flags: '--to-origin', text: 'returns each message to the queue that last dead-lettered it' },
        { flags: '--delete', text: 'deletes the messages' },
        COPY_OPTION,
        ...JOB_OPTIONS,
      ],
      banner: "Moving messages of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      refusesUnknownOptions: true,
    },
    {
      name: 'redrive',
      section: 'Queues',
      summary: 'Returns dead-lettered messages to their original queues',
      subject: { name: 'queue', text: 'Name of the dead-letter queue' },
      options: [COPY_OPTION, ...JOB_OPTIONS],
      banner: "Redriving messages of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      refusesUnknownOptions: true,
    },
  ],
})

export const startMove = defineQueueAction({
  name: 'move',
  summary: "Start a job on the queue's leader",
  input: MOVE_ORDER,
  changesMessages: true,
  destroys: 'asStep',
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: async (place, order, uid) => ok(await startJob(place, order, uid)),
})

/** A node of 0.8.0 sends an order with a range under this name. */
export const startConfirmedMove = { ...startMove, name: 'moveRange' }

export async function dryRunOfMove(
  context: ActionContext,
  input: z.output<typeof MOVE_INPUT>,
  queue: QueueRecord,
): Promise<Outcome<FoundEffects>> {
  const order = orderOf(context, input, queue)
  return order.ok ? moveEffects(context, queue, order.value) : order
}

function orderOf(context: ActionContext, input: z.output<typeof MOVE_INPUT>, queue: QueueRecord): Outcome<MoveOrder> {
  const user = context.user?.principal
  // The job runs on the queue's leader, which cannot ask an authentication backend about this user.
  if (user?.permissions !== undefined && dependsOnMessage(context.app.metadata, queue, input.to)) {
    const text = 'a user of an authentication backend cannot move to the origin or a topic exchange: name a queue'
    return refusal('rejected', text)
  }
  if (isStream(queue)) return refusal('rejected', 'messages cannot be moved, copied or deleted from a stream')
  if (!roleOf(queue.name).isReadable) return refusal('rejected', 'commit or roll back the transactions instead')
  const problem = destinationProblem(context.app.metadata, queue, input)
  if (problem !== undefined) return problem
  const range = confirmedRange(context, queue)
  if (!range.ok) return range
  const isLimited = user !== undefined && user.permissions === undefined
  return ok({ ...input, user: user?.name, actor: currentActor(), isLimited, range: range.value })
}

/** A move publishes: to the exchange, or through the default exchange to a queue. The job checks each message again. */
export function toPublishTo(to: MoveDestination): readonly RequiredAccess[] {
  if (to.kind === 'nowhere') return []
  if (to.kind === 'exchange') {
    return [{ kind: 'publish', name: to.name, routingKeys: to.routingKey === undefined ? [] : [to.routingKey] }]
  }
  const onQueue = to.kind === 'queue' ? [{ access: 'write', kind: 'queue', name: to.name } as const] : []
  return [{ kind: 'publish', name: '', routingKeys: [] }, ...onQueue]
}

/** Whether the permission to publish depends on the origin or the routing key of each message. */
function dependsOnMessage(metadata: Metadata, { vhost }: QueueRecord, to: MoveDestination): boolean {
  if (to.kind !== 'exchange') return to.kind === 'origin'
  return metadata.exchange(vhost, to.name as ExchangeName)?.type === 'topic' // Only looked up.
}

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
  const { messagesReady = 0 } = app.ledQueue(record.uid)?.numbers ?? {}
  const total = Math.min(order.select.kind === 'indexes' ? Infinity : messagesReady, countMaxOf(order))
  const job = new MoveJob(app, record, order, { id: app.jobs.nextId(node.name), total })
  app.jobs.add(job)
  void job.run().then(() => reportRemoval(app, record, order, job.facts.done)) // Never rejects.
  return { job: job.facts }
}

function reportRemoval(
  app: Place['app'],
  queue: QueueRecord,
  { to, isCopy, actor }: MoveOrder,
  messages: number,
): void {
  if (isCopy) return
  const target = 'name' in to ? `${to.kind} '${to.name}'` : 'their origin'
  const detail = to.kind === 'nowhere' ? 'selected messages deleted' : `messages moved to ${target}`
  app.changes.report(queueSubject('purge', queue, detail), { actor: actor && actorOf(actor), messages })
}

export const jobsOnNode = defineAction({
  name: 'jobs',
  summary: "List a node's jobs",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.jobs.list()),
})

export const stopJobOnNode = defineAction({
  name: 'stopJob',
  summary: 'Stop a job',
  input: z.object({ id: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ app }, { id }) => ok(app.jobs.stop(id)),
})

/** Undefined if the node that runs the job is down, does not respond or does not know the job. */
export async function findJob(place: Place, id: string): Promise<JobFacts | undefined> {
  const node = nodeOfJob(place, id)
  const jobs = node === undefined ? undefined : await runOnNode(place, jobsOnNode, node, {})
  return jobs?.ok === true ? jobs.value.find((job) => job.id === id) : undefined
}

function nodeOfJob(place: Place, id: string): NodeId | undefined {
  return runningNodeNamed(place, id.slice(id.indexOf('.') + 1))
}

/** One line per problem; empty if the job handled every selected message. */
export function jobShortfall(job: JobFacts, select: MoveSelection): readonly string[] {
  const problems =
    job.state === 'done' ? [] : [`job ${job.id} ${job.state}${job.reason === null ? '' : `: ${job.reason}`}`]
  if (select.kind === 'first' && job.done >= select.count) return problems
  const counts: Readonly<Record<string, number | undefined>> = job.skipped_reasons
  const skipped = Object.entries(SKIP_REASON_TEXTS).filter(([reason]) => counts[reason] !== undefined)
  return [...problems, ...skipped.map(([reason, text]) => `${counts[reason]} skipped (${reason}): ${text}`)]
}

export const listJobs = defineAction({
  name: 'listJobs',
  summary: 'List jobs',
  destroys: false,
  permission: { tag: 'management' },
  run: async (context) => ok(await visibleJobs(context)),
  route: { at: 'GET /jobs', section: 'Messages', responds: 'paged' },
  commands: [
    {
      name: 'list_jobs',
      section: 'Operations',
      summary: 'Lists running and recently finished jobs of all nodes',
      banner: 'Listing jobs ...',
      output: {
        kind: 'list',
        preset: 'id state vhost queue to done failed skipped total rate user reason skipped_reasons',
        columns:
          'id state vhost queue to copy done failed skipped total rate user reason skipped_reasons started ended',
      },
    },
  ],
})

export const showJob = defineAction({
  name: 'showJob',
  summary: 'Get a job',
  input: z.object({ id: z.string() }),
  destroys: false,
  permission: { tag: 'management' },
  run: (context, { id }) => visibleJob(context, id),
  route: { at: 'GET /jobs/:id', section: 'Messages', responds: 'json', hasPlainNotFound: true },
})

export const stopJob = defineAction({
  name: 'stopClusterJob',
  summary: 'Stop a job',
  input: z.object({ id: z.string() }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { id }): Promise<Outcome<void>> {
    const { user } = context
    if (user !== undefined) {
      const job = await visibleJob(context, id)
      if (!job.ok) return job
      if (job.value.user !== user.principal.name && !user.isAdministrator)
        return refusal('forbidden', 'User not authorised to access object')
    }
    const node = nodeOfJob(context, id)
    const stopped = node === undefined ? ok(null) : await runOnNode(context, stopJobOnNode, node, { id })
    if (!stopped.ok) return stopped
    return stopped.value === null ? noJob(id) : ok(undefined)
  },
  route: { at: 'DELETE /jobs/:id', section: 'Messages', hasPlainNotFound: true },
  commands: [
    {
      name: 'stop_job',
      section: 'Operations',
      summary: 'Stops a job; messages in flight still reach their destination',
      arguments: [{ name: 'id', text: 'Job id, as list_jobs shows it' }],
      banner: 'Stopping job <id> ...',
    },
  ],
})

/** The jobs of all nodes that the caller may see, newest first. */
async function visibleJobs(context: ActionContext): Promise<readonly JobFacts[]> {
  const { answers } = await runOnAllNodes(context, jobsOnNode, {})
  return answers
    .flatMap(({ value }) => value)
    .filter((job) => seesUser(context, job.user) && seesVhost(context, job.vhost))
    .sort((one, other) => other.started - one.started)
}

async function visibleJob(context: ActionContext, id: string): Promise<Outcome<JobFacts>> {
  const job = (await visibleJobs(context)).find((one) => one.id === id)
  return job === undefined ? noJob(id) : ok(job)
}

function noJob(id: string): Outcome<never> {
  return refusal('missing', `Job ${id} not found`)
}

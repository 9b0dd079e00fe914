/** Has messages moved by the leader of their queue, from any node; and what jobs there are. */
import type { Unavailable } from '@warren/cluster'
import {
  assertNever,
  type ExchangeName,
  fail,
  type NodeId,
  ok,
  type QueueName,
  type QueueUid,
  type Result,
} from '@warren/kernel'
import { type Json, NAME_BYTES_MAX, type QueueRecord } from '@warren/model'
import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { JobFacts, MoveForecast, MoveOrder } from '../node/move-order.ts'
import type { AppControl } from '../node/node-control.ts'
import { forecastMove, MoveJob } from './move-job.ts'

export type MoveRefusal =
  | { readonly kind: 'noTarget' | 'sameQueue' | 'internalExchange'; readonly name: string }
  | { readonly kind: 'copyOfNothing' | 'keyTooLong' | 'tooManyJobs' | 'notLed' }
  | Unavailable

/** Whether the request itself is wrong, so that retrying cannot help. */
export function isInvalidMove({ kind }: MoveRefusal): boolean {
  return kind === 'sameQueue' || kind === 'internalExchange' || kind === 'copyOfNothing' || kind === 'keyTooLong'
}

export function moveRefusalText(refusal: MoveRefusal): string {
  switch (refusal.kind) {
    case 'noTarget':
      return `destination '${refusal.name}' does not exist`
    case 'sameQueue':
      return `the destination '${refusal.name}' is the source queue`
    case 'internalExchange':
      return `cannot publish to internal exchange '${refusal.name}'`
    case 'copyOfNothing':
      return 'messages cannot be both copied and deleted'
    case 'keyTooLong':
      return `the routing key is longer than ${NAME_BYTES_MAX} bytes`
    case 'tooManyJobs':
      return 'too many jobs are running on the leader of the queue; retry when one has ended'
    case 'notLed':
      return 'the leader of the queue is changing; retry in a moment'
    case 'unavailable':
      return refusal.text
    default:
      return assertNever(refusal)
  }
}

/** What the leader answers. */
type Started =
  | { readonly refused: 'tooManyJobs' | 'notLed' }
  | { readonly job: JobFacts }
  | { readonly forecast: MoveForecast }

export async function moveMessages(
  { node, app }: Place,
  record: QueueRecord,
  order: Omit<MoveOrder, 'kind' | 'uid'>,
): Promise<Result<JobFacts | MoveForecast, MoveRefusal>> {
  const { to, select } = order
  const { metadata } = app
  if (to.kind === 'nowhere' && order.isCopy) return fail({ kind: 'copyOfNothing' })
  if (to.kind === 'queue' && metadata.queue(record.vhost, to.name as QueueName)?.uid === record.uid) {
    return fail({ kind: 'sameQueue', name: to.name })
  }
  if (to.kind === 'exchange' && Buffer.byteLength(to.routingKey ?? '') > NAME_BYTES_MAX)
    return fail({ kind: 'keyTooLong' })
  const isThere =
    to.kind === 'origin' ||
    to.kind === 'nowhere' ||
    (to.kind === 'queue'
      ? metadata.queue(record.vhost, to.name as QueueName)
      : metadata.exchange(record.vhost, to.name as ExchangeName)) !== undefined // Looked up.
  if (!isThere) return fail({ kind: 'noTarget', name: to.name })
  if (to.kind === 'exchange' && metadata.exchange(record.vhost, to.name as ExchangeName)?.internal === true)
    return fail({ kind: 'internalExchange', name: to.name })
  const kind = select.kind === 'first' && select.filter !== undefined ? 'moveFirstMatching' : 'move'
  const asked: MoveOrder = { ...order, kind, uid: record.uid }
  const answer =
    record.leader === node.id
      ? ok(await startMove(app, asked, node.name))
      : await app.askPeer(record.leader, asked, PEER_TIMEOUT_MS)
  if (!answer.ok) return answer
  const started = answer.value as Started // The leader's own startMove.
  if ('refused' in started) return fail({ kind: started.refused })
  return ok('job' in started ? started.job : started.forecast)
}

/** On the leader. The job goes on by itself. */
export async function startMove(app: AppControl, order: MoveOrder, node: string): Promise<Started> {
  await app.barrier() // The target may have been declared on another node a moment ago.
  const record = app.metadata.queueByUid(order.uid as QueueUid) // Looked up only.
  if (record === undefined) return { refused: 'notLed' }
  if (order.isDryRun) return { forecast: await forecastMove(app, record, order) }
  if (!app.jobs.hasRoom) return { refused: 'tooManyJobs' }
  const { select } = order
  const { messagesReady = 0 } = app.ledQueue(record.uid)?.numbers ?? {}
  const total =
    select.kind === 'indexes'
      ? select.indexes.length
      : select.kind === 'first'
        ? Math.min(select.count, messagesReady)
        : messagesReady
  const job = new MoveJob(app, record, order, { id: app.jobs.nextId(node), total })
  app.jobs.add(job)
  void job.run() // Which never rejects.
  return { job: job.facts }
}

/** Of all nodes, the newest first. */
export async function listJobs({ node, app }: Place): Promise<readonly JobFacts[]> {
  const running = [...app.metadata.members()].filter((member) => member.running)
  const answers = await Promise.all(
    running.map(async ({ id }) => {
      if (id === node.id) return app.jobs.list()
      const answer = await app.askPeer(id, { kind: 'jobs' }, PEER_TIMEOUT_MS)
      return answer.ok ? (answer.value as unknown as readonly JobFacts[]) : [] // Its own list.
    }),
  )
  return answers.flat().sort((one, other) => other.started - one.started)
}

/** Asks only the node that runs the job. Null if that node is down or does not know the job. */
export async function findJob({ node, app }: Place, id: string): Promise<Result<JobFacts | null, Unavailable>> {
  const member = runningOwner(app, id)
  if (member === undefined) return ok(null)
  const answer = member === node.id ? ok(app.jobs.list()) : await app.askPeer(member, { kind: 'jobs' }, PEER_TIMEOUT_MS)
  if (!answer.ok) return answer
  const jobs = answer.value as readonly JobFacts[] // The owner's own list.
  return ok(jobs.find((job) => job.id === id) ?? null)
}

function runningOwner(app: AppControl, jobId: string): NodeId | undefined {
  const name = jobId.slice(jobId.indexOf('.') + 1)
  return [...app.metadata.members()].find((member) => member.name === name && member.running)?.id
}

/** Null if no running node knows the job. */
export async function stopJob({ node, app }: Place, id: string): Promise<Result<JobFacts | null, Unavailable>> {
  const member = runningOwner(app, id)
  if (member === undefined) return ok(null)
  if (member === node.id) return ok(app.jobs.stop(id))
  const answer = await app.askPeer(member, { kind: 'stopJob', id }, PEER_TIMEOUT_MS)
  return answer.ok ? ok(answer.value as JobFacts & Json) : answer // Its own stop.
}

/**
 * Waits for replicas that copy messages. The metadata and the queue's leader finish that work by themselves, so an
 * interrupted wait leaves nothing to clean up.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { type NodeId, ok, type QueueUid } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { nextSlice } from '../node/activity.ts'
import { type ActionContext, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { runOnNode, runOnQueue } from '../registry/run-action.ts'
import { syncMirrors } from './mirror-sync.ts'
import { queueNumbers, queueStatistics } from './queue-view.ts'

/** Limits the queues that copy messages at the same time, so that bandwidth is left for clients. */
const QUEUES_AT_ONCE = 32
const POLL_MS = 20
/** Asking the queue's leader costs a request, so a move does that only about twice a second. */
const POLLS_PER_REQUEST = 25
const SYNC_POLL_MS = 50
/** A mirror that has caught up joins the sync set only after a metadata change. This time exceeds that delay. */
const SYNC_IDLE_MS = 2000
/** A replica of a restarted node, or a former leader, catches up by itself well within this time. */
const CATCH_UP_MS = 10_000
const CATCH_UP_POLL_MS = 200
/** Several times within `CATCH_UP_MS`, so that a replica has most of that time after its readmission. */
const EXCLUSION_POLL_MS = 2000
/** A node is readmitted only after it has recovered, which nobody should await for longer. */
const SLOW_MS_MAX = 120_000
/** A replica of about 100 GB synchronises in this time. A slower one continues after the command has failed. */
export const COPY_MS_MAX = 3_600_000

/** Runs `work` for a few queues at a time. A worker stops at its first error, and one of the errors is returned. */
export async function forEachQueue<Queue extends { readonly uid: QueueUid }>(
  queues: readonly Queue[],
  work: (queue: Queue) => Promise<Outcome<void>>,
): Promise<Outcome<void>> {
  const waiting = queues.toReversed()
  const worker = async (): Promise<Outcome<void>> => {
    for (let queue = waiting.pop(); queue !== undefined; queue = waiting.pop()) {
      const outcome = await work(queue)
      if (!outcome.ok) return outcome
      await nextSlice()
    }
    return ok(undefined)
  }
  const outcomes = await Promise.all(Array.from({ length: QUEUES_AT_ONCE }, worker))
  return outcomes.find((outcome) => !outcome.ok) ?? ok(undefined)
}

/**
 * Waits until the queue has no move in progress, or is down. Fails if an operator has paused the move. `command` is the
 * one that the error tells the operator to repeat.
 */
export async function moveEnded(context: ActionContext, uid: QueueUid, command: string): Promise<Outcome<void>> {
  const { app, node } = context
  const deadlineMs = performance.now() + COPY_MS_MAX
  for (let polls = 0; ; polls += 1) {
    if (node.app() !== app) return unavailable('the node stopped while replicas were moving')
    const queue = app.metadata.queueByUid(uid)
    if (queue?.move === undefined || queue.state === 'down') return ok(undefined)
    const replica = `the new replica of queue '${queue.name}' in vhost '${queue.vhost}'`
    if (polls % POLLS_PER_REQUEST === 0 && (await isMovePaused(context, queue))) {
      return refusal('rejected', `synchronisation of ${replica} was cancelled; run sync_queue, then ${command} again`)
    }
    if (performance.now() > deadlineMs) {
      return refusal('rejected', `${replica} is still synchronising; run ${command} again later`)
    }
    await sleep(POLL_MS)
  }
}

/** False if the leader does not respond. */
async function isMovePaused(context: ActionContext, { leader, uid }: QueueRecord): Promise<boolean> {
  const statistics = await runOnNode(context, queueStatistics, leader, { uids: [uid], contents: false })
  return statistics.ok && statistics.value[0]?.isMovePaused === true
}

/**
 * Synchronises the lagging replicas while the queue keeps serving. Resolves once all running replicas are in sync, the
 * synchronisation has been cancelled, the queue is gone, the application has stopped, `timeoutMs` has passed, or the
 * queue `mustWait`.
 */
export async function synchronise(
  context: ActionContext,
  uid: QueueUid,
  timeoutMs: number,
  mustWait = (_queue: QueueRecord): boolean => false,
): Promise<void> {
  const { app, node } = context
  const deadlineMs = performance.now() + timeoutMs
  let asked: QueueRecord | undefined
  let syncingAtMs = 0
  while (node.app() === app && performance.now() < deadlineMs) {
    const queue = app.metadata.queueByUid(uid)
    const lagging = queue === undefined ? 0 : countLagging(context, queue)
    if (queue === undefined || lagging === 0 || queue.state === 'down' || mustWait(queue)) return
    if (isStream(queue)) {
      // A stream synchronises its replicas itself.
    } else if (!isRequestCurrent(queue, asked)) {
      // A mirror that is not connected yet cannot start, so the request is repeated.
      const started = await runOnQueue(context, syncMirrors, queue, { action: 'sync' })
      if (started.ok && (started.value ?? 0) >= lagging) asked = queue
      syncingAtMs = performance.now()
    } else if (await isSyncing(context, queue)) syncingAtMs = performance.now()
    else if (performance.now() - syncingAtMs >= SYNC_IDLE_MS) return
    await sleep(SYNC_POLL_MS)
  }
}

/**
 * Waits for replicas that catch up by themselves, for as long as their number falls. Starts no synchronisation. With
 * `awaitsReadmission`, it also waits for the end of a node's probation (LATE-4), unless that node stays slow.
 */
export async function caughtUp(
  context: ActionContext,
  queues: () => readonly QueueRecord[],
  awaitsReadmission = false,
): Promise<void> {
  let askedAtMs = performance.now()
  const latestMs = askedAtMs + COPY_MS_MAX
  let slowMs = 0
  let fewest = Number.POSITIVE_INFINITY
  let deadlineMs = Number.POSITIVE_INFINITY
  while (context.node.app() === context.app && performance.now() < deadlineMs) {
    const running = queues().filter(({ state }) => state === 'running')
    const lagging = running.reduce((sum, queue) => sum + countLagging(context, queue), 0)
    if (lagging === 0) return
    if (lagging < fewest) {
      fewest = lagging
      deadlineMs = performance.now() + CATCH_UP_MS
    }

    const sinceAskedMs = performance.now() - askedAtMs
    if (awaitsReadmission && sinceAskedMs >= EXCLUSION_POLL_MS && slowMs < SLOW_MS_MAX && askedAtMs < latestMs) {
      askedAtMs += sinceAskedMs
      const excluding = await excludingQueues(context, running)
      if (excluding.length > 0) deadlineMs = performance.now() + CATCH_UP_MS
      if (excluding.some((queue) => slowReplicaOf(context, queue) !== undefined)) slowMs += sinceAskedMs
    }
    await sleep(CATCH_UP_POLL_MS)
  }
}

async function excludingQueues(
  context: ActionContext,
  queues: readonly QueueRecord[],
): Promise<readonly QueueRecord[]> {
  const lagging = queues.filter((queue) => countLagging(context, queue) > 0)
  const numbers = await queueNumbers(context, lagging, { contents: false, warnings: [] })
  return lagging.filter(({ uid }) => numbers.get(uid)?.excludesReplica === true)
}

/** A node that is slow or hung at present, and whose replica is out of sync. */
export function slowReplicaOf(
  { app }: Pick<ActionContext, 'app'>,
  { mirrors, syncSet }: QueueRecord,
): NodeId | undefined {
  return mirrors.find((node) => !syncSet.includes(node) && app.health(node).state !== 'healthy')
}

function countLagging({ app }: ActionContext, { mirrors, syncSet }: QueueRecord): number {
  return mirrors.filter((node) => !syncSet.includes(node) && app.metadata.member(node)?.running === true).length
}

/** False if the leader or the mirrors have changed since the request, which must then be repeated. */
function isRequestCurrent({ epoch, mirrorsChangedAt }: QueueRecord, asked: QueueRecord | undefined): boolean {
  return asked?.epoch === epoch && asked.mirrorsChangedAt === mirrorsChangedAt
}

/** True if a mirror is synchronising, or if the leader does not respond. */
async function isSyncing(context: ActionContext, { leader, uid }: QueueRecord): Promise<boolean> {
  const statistics = await runOnNode(context, queueStatistics, leader, { uids: [uid], contents: false })
  return !statistics.ok || statistics.value[0]?.syncing !== undefined
}

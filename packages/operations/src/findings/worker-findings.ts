/**
 * The findings about workers with long jobs. The node of the worker's connection derives them when it is asked, from the
 * checks of the consumer timeout and from the history of refusals.
 */
import type { QueueName, RefusalEntry, VhostName } from '@warren/kernel'
import type { Place } from '../node/node-control.ts'
import { type Finding, findingOf } from './finding.ts'
import { isDeviceQueue } from './queue-purpose.ts'

const MINUTE_MS = 60_000
/** One or two lost connections are as likely to come from the network. */
const LOSSES_MIN = 3
/** A network failure ends many connections within half a heartbeat timeout, which counts as one loss. */
const LOSS_GAP_MS = MINUTE_MS
/** A worker notices the loss only after its job, so the losses are a whole job apart. */
const LOSSES_WITHIN_MS = 6 * 60 * MINUTE_MS
/** The finding ends this long after the last loss. */
const LAST_LOSS_WITHIN_MS = 60 * MINUTE_MS

/** `last_consumer` is the fact that is hidden from users who may not see that client. */
export function workerFindings(place: Place, wallMs = Date.now()): readonly Finding[] {
  return [...timeoutFindings(place, wallMs), ...heartbeatFindings(place, wallMs)]
}

/** One finding for each queue, about the delivery with the least time left. */
function timeoutFindings({ app, node }: Place, wallMs: number): readonly Finding[] {
  const byQueue = Map.groupBy(app.clients.listLateDeliveries(), ({ queue }) => queue.uid)
  return [...byQueue.values()].map((deliveries) => {
    const { queue, timeoutMs, unackedMs, setting, user, channelName, consumerTag } = deliveries.reduce((one, other) =>
      other.timeoutMs - other.unackedMs < one.timeoutMs - one.unackedMs ? other : one,
    )
    const facts = {
      unacked_ms: Math.round(unackedMs),
      timeout_ms: timeoutMs,
      setting,
      node: node.name,
      last_consumer: { user, channel: channelName, consumer_tag: consumerTag },
    }
    const object = { kind: 'queue', vhost: queue.vhost, name: queue.name } as const
    return findingOf('consumer_timeout_near', object, facts, Math.round(wallMs - unackedMs))
  })
}

/** The losses are counted by queue, because a restarted worker may have another address, and its job may go to another. */
function heartbeatFindings({ app, node }: Place, wallMs: number): readonly Finding[] {
  const recent = [...app.clients.refusalHistory.entries()].filter(
    ({ cause, queue, lastAtMs }) =>
      cause === 'missedHeartbeats' && queue !== '' && wallMs - lastAtMs <= LOSSES_WITHIN_MS,
  )
  return [...Map.groupBy(recent, ({ vhost, queue }) => JSON.stringify([vhost, queue])).values()].flatMap((losses) => {
    const [first, last] = [losses[0], losses.at(-1)]
    if (first === undefined || last === undefined) return []
    if (wallMs - last.lastAtMs > LAST_LOSS_WITHIN_MS || separateLosses(losses) < LOSSES_MIN) return []

    // An MQTT device on a weak network loses connections without any long job.
    const queue = app.metadata.queue(last.vhost as VhostName, last.queue as QueueName) // The names are only looked up.
    if (queue === undefined || isDeviceQueue(queue)) return []

    const facts = {
      connections_lost: losses.reduce((sum, { count }) => sum + count, 0),
      node: node.name,
      last_consumer: { user: last.user, connection: last.connection, client_name: last.clientName },
    }
    return findingOf(
      'missed_heartbeats',
      { kind: 'queue', vhost: queue.vhost, name: queue.name },
      facts,
      first.firstAtMs,
    )
  })
}

/** The history lists the entries in the order of their last refusal. */
function separateLosses(losses: readonly RefusalEntry[]): number {
  let count = 0
  let countedAtMs = Number.NEGATIVE_INFINITY
  for (const { lastAtMs } of losses) {
    if (lastAtMs - countedAtMs < LOSS_GAP_MS) continue
    count += 1
    countedAtMs = lastAtMs
  }
  return count
}

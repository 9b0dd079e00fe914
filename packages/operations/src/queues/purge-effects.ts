/** Counts the messages that a purge would drop, and drops only those that were counted. */
import type { MessageRange, StreamStatus } from '@warren/broker'
import { ok } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineQueueAction, type Outcome, unavailable } from '../registry/action.ts'
import {
  confirmedRange,
  EMPTY_RANGE,
  MESSAGE_RANGE,
  positionOf,
  unackedNotes,
  uncounted,
} from '../registry/counted-range.ts'
import { type FoundEffects, queueObject } from '../registry/effects.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { askStream } from '../streams/stream-access.ts'

type Waiting = { readonly range: MessageRange; readonly unacknowledged: number }

const NOT_LED = 'the leader of the queue is changing; retry in a moment'

export const countWaiting = defineQueueAction({
  name: 'countWaiting',
  summary: "Count a queue's ready and delayed messages on its leader",
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  async run({ app }, _input, uid): Promise<Outcome<Waiting>> {
    await app.queueStatistics(uid, false) // Completes the pending deliveries, requeues and expiries.
    const queue = app.leaderQueue(uid)
    if (queue === undefined) return unavailable(NOT_LED)
    return ok({ range: queue.waitingRange(), unacknowledged: queue.numbers().messagesUnacknowledged })
  },
})

export const purgeRange = defineQueueAction({
  name: 'purgeRange',
  summary: "Purge the counted messages on the queue's leader",
  input: z.object({ range: MESSAGE_RANGE }),
  changesMessages: true,
  destroys: 'asStep',
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: ({ app }, { range }, uid) =>
    new Promise<Outcome<number>>((resolve) => {
      const queue = app.leaderQueue(uid)
      if (queue === undefined) resolve(unavailable(NOT_LED))
      else queue.purgeRange(range, (purged) => resolve(purged.ok ? purged : unavailable(NOT_LED)))
    }),
})

/** The effects of dropping all ready and delayed messages, or those of the confirmed range. */
export async function purgeEffects(
  context: ActionContext,
  queue: QueueRecord,
  reason: string,
): Promise<Outcome<FoundEffects>> {
  const confirmed = confirmedRange(context, queue)
  if (!confirmed.ok) return confirmed
  // A confirmed range cannot grow, so it needs no second count.
  const waiting =
    confirmed.value === undefined ? await waitingIn(context, queue) : ok({ range: confirmed.value, unacknowledged: 0 })
  if (!waiting.ok) return ok(uncounted(queue))

  const { range, unacknowledged } = waiting.value
  const isCompacted = queue.settings.stream?.compactionKey !== undefined
  const effect = { object: queueObject(queue), fate: 'lost', count: range.count, unacknowledged: 0, reason } as const
  return ok({
    messages: [isCompacted ? { ...effect, at_most: true } : effect],
    positions: [positionOf(queue, range)],
    notes: unackedNotes(unacknowledged),
  })
}

/** The result is the number of dropped messages. */
export function purgeCounted(
  context: ActionContext,
  queue: QueueRecord,
  range: MessageRange,
): Promise<Outcome<number>> {
  if (!isStream(queue)) return runOnQueue(context, purgeRange, queue, { range })
  if (range.count === 0) return Promise.resolve(ok(0))
  return askStream<number>(context, queue, (stream, done) => stream.truncate(range.last + 1, done))
}

/** The range of a stream has offsets. It ends at the commit point, because a new leader may assign later ones again. */
async function waitingIn(context: ActionContext, queue: QueueRecord): Promise<Outcome<Waiting>> {
  if (!isStream(queue)) return runOnQueue(context, countWaiting, queue, {})
  const status = await askStream<StreamStatus>(context, queue, (stream, done) => stream.status(done))
  if (!status.ok) return status
  const { firstOffset: first, committed } = status.value
  const count = committed.endOffset - first
  return ok({ range: count > 0 ? { first, last: committed.endOffset - 1, count } : EMPTY_RANGE, unacknowledged: 0 })
}

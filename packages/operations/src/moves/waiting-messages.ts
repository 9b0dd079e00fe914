/** Messages that consumers cannot receive yet: retained dropped messages, scheduled messages and retry delays. */

import { ok } from '@warren/kernel'
import {
  delayQueueName,
  droppedQueueName,
  type ExchangeRecord,
  type Metadata,
  type QueueRecord,
  retainedFrom,
} from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { messagesIn, queueNumbers } from '../queues/queue-view.ts'
import { defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { NO_INPUT } from '../registry/fields.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { moveMessages } from './move-messages.ts'
import { JOB_INPUT } from './move-order.ts'

type RetainedRow = {
  readonly vhost: string
  readonly queue: string
  /** Null if the leader does not respond. */
  readonly messages: number | null
  readonly message_bytes: number | null
  /** The internal queue that holds the messages. */
  readonly kept_in: string
}

/** One row for each of the queues that has retained a dropped message. */
export async function listRetained(
  place: Place,
  queues: Iterable<QueueRecord>,
): Promise<{ readonly rows: readonly RetainedRow[]; readonly warnings: readonly string[] }> {
  const warnings: string[] = []
  const records = [...queues].filter(({ name }) => retainedFrom(name) !== undefined)
  const numbers = await queueNumbers(place, records, { contents: false, warnings })
  const rows = records.map(({ uid, vhost, name }) => {
    const found = numbers.get(uid)
    const messages = found === undefined ? null : messagesIn(found)
    const bytes = found === undefined ? null : found.messageBytesReady + found.messageBytesUnacknowledged
    return { vhost, queue: retainedFrom(name) ?? '', messages, message_bytes: bytes, kept_in: name }
  })
  return { rows, warnings }
}

export const restoreDropped = defineQueueAction({
  name: 'restoreDropped',
  summary: 'Restore retained dropped messages to their queue',
  input: JOB_INPUT,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'thisNode',
  run(context, input, { vhost, name }) {
    const retained = context.app.metadata.queue(vhost, droppedQueueName(name))
    if (retained === undefined) return refusal('missing', `queue '${name}' has no retained dropped messages`)
    return runOnQueue(context, moveMessages, retained, { ...input, to: { kind: 'queue', name }, isCopy: false })
  },
})

/** The result is the number of messages that became ready. */
export const endRetryDelays = defineQueueAction({
  name: 'endPauses', // The name is sent to other nodes, so it must not change.
  summary: 'End the retry delay of all delayed messages in a queue',
  input: NO_INPUT,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: ({ app }, _input, uid) => ok(app.leaderQueue(uid)?.endRetryDelays() ?? 0),
})

/** The internal queue that holds the messages of a delayed-message exchange until they are due. */
export function scheduleQueue(metadata: Metadata, { vhost, name, type }: ExchangeRecord): Outcome<QueueRecord> {
  const queue = type === 'x-delayed-message' ? metadata.queue(vhost, delayQueueName(name)) : undefined
  return queue === undefined
    ? refusal('invalid', `exchange '${name}' in vhost '${vhost}' is not a delayed-message exchange`)
    : ok(queue)
}

/** What queues keep of the messages that they have dropped: listed by queue, and brought back. */
import { fail, type Result } from '@warren/kernel'
import { droppedQueueName, type QueueRecord, retainedFrom } from '@warren/model'
import type { Place } from '../lists/gather.ts'
import type { JobFacts, MoveForecast, MoveOrder } from '../node/move-order.ts'
import { queueNumbers } from '../queues/queue-numbers.ts'
import { messagesIn } from '../queues/queue-view.ts'
import { type MoveRefusal, moveMessages } from './move-messages.ts'

export type RetainedRow = {
  readonly vhost: string
  readonly queue: string
  /** Null when its leader does not answer. */
  readonly messages: number | null
  readonly message_bytes: number | null
  /** The queue that they are in. */
  readonly kept_in: string
}

/** Of those of the queues that have dropped anything since they keep it. */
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

/** Back to the queue, by a job; `nothingKept`: there is nothing that could come. */
export async function restoreRetained(
  place: Place,
  { vhost, name }: QueueRecord,
  order: Omit<MoveOrder, 'kind' | 'uid' | 'to'>,
): Promise<Result<JobFacts | MoveForecast, MoveRefusal | { readonly kind: 'nothingKept' }>> {
  const kept = place.app.metadata.queue(vhost, droppedQueueName(name))
  return kept === undefined
    ? fail({ kind: 'nothingKept' })
    : moveMessages(place, kept, { ...order, to: { kind: 'queue', name } })
}

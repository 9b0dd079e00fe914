/** The changes that make the limit for unroutable messages drop some that are already retained. */
import { hasUnroutableLimit, unroutablePartOf } from '@warren/broker'
import { droppedQueueName, type Metadata, type QueueRecord, retainedFrom } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { messagesIn } from '../queues/queue-view.ts'
import { type FoundEffects, joinedEffects, type NamedObject, queueObject } from '../registry/effects.ts'
import { objectText } from '../registry/effects-report.ts'
import { countsOf, unknownCount } from './queue-counts.ts'
import type { QueueChange } from './setting-texts.ts'

/** An estimate for the properties and `x-death`, which the limit counts and the statistics do not. */
const HEADER_BYTES = 500

/** For the queues that lose `retain-dropped` (UNROUTABLE-4). `metadata` is the state after the changes. */
export async function endedRetentionEffects(
  place: Place,
  changes: readonly QueueChange[],
  metadata: Metadata,
): Promise<FoundEffects> {
  const { app } = place
  const ended = changes.filter(
    ({ before, after }) => !hasUnroutableLimit(app.metadata, before) && hasUnroutableLimit(metadata, after),
  )
  const queues = ended.flatMap(({ before }) => app.metadata.queue(before.vhost, droppedQueueName(before.name)) ?? [])
  const bytesMax = queues.reduce((least, queue) => Math.min(least, app.unroutableLimit(queue)), Infinity)
  if (bytesMax === 0) return {}
  return excessEffects(place, queues, bytesMax, `without retain-dropped, only ${bytesMax} bytes are retained`)
}

/** For a vhost or user whose `max-length-bytes` is lowered to `limitBytes` (UNROUTABLE-3). */
export function storageLimitEffects(place: Place, owner: NamedObject, limitBytes: number): Promise<FoundEffects> {
  const { app } = place
  const queues = [...app.metadata.queues()].filter((queue) => {
    const name = retainedFrom(queue.name)
    if (name === undefined || (owner.kind === 'vhost' ? queue.vhost : queue.declaredBy) !== owner.name) return false
    const source = app.metadata.queue(queue.vhost, name)
    return (source === undefined || hasUnroutableLimit(app.metadata, source)) && app.unroutableLimit(queue) > 0
  })
  const bytesMax = Math.floor(unroutablePartOf(limitBytes))
  return excessEffects(place, queues, bytesMax, `${objectText(owner)} retains only ${bytesMax} bytes of them`)
}

/** `queues` share `bytesMax`. */
async function excessEffects(
  place: Place,
  queues: readonly QueueRecord[],
  bytesMax: number,
  reason: string,
): Promise<FoundEffects> {
  if (queues.length === 0) return {}
  const counts = await countsOf(place, queues)
  let bytes = 0
  for (const numbers of counts.values())
    bytes += numbers.messageBytesReady + numbers.messageBytesUnacknowledged + messagesIn(numbers) * HEADER_BYTES

  return joinedEffects(
    queues.map((queue): FoundEffects => {
      const numbers = counts.get(queue.uid)
      if (numbers === undefined) return { unknown: [unknownCount(place, queue, 'drops')] }
      const count = bytes > bytesMax ? numbers.messagesReady : 0
      return {
        messages: [{ object: queueObject(queue), fate: 'lost', count, unacknowledged: 0, at_most: true, reason }],
      }
    }),
  )
}

/** The message counts on which a dry run is based. */
import type { QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { isQueueDown, queueNumbers } from '../queues/queue-view.ts'
import { queueObject, type UnknownEffect } from '../registry/effects.ts'
import { objectText } from '../registry/effects-report.ts'
import { membersOf } from '../registry/run-action.ts'

/** Omits a queue that is down, or whose leader does not respond. */
export function countsOf(place: Place, queues: readonly QueueRecord[]): Promise<ReadonlyMap<QueueUid, StatisticsJson>> {
  const members = membersOf(place)
  const up = queues.filter((queue) => !isQueueDown(queue, members))
  return queueNumbers(place, up, { contents: false, warnings: [] })
}

/** `fate` completes "the number of messages that the queue": `loses`. */
export function unknownCount(
  { app }: Place,
  queue: QueueRecord,
  fate: string,
  last = app.lastSizes.get(queue.uid),
): UnknownEffect {
  const object = queueObject(queue)
  const earlier = last === undefined ? '' : `; it had ${last.messages} at ${new Date(last.measured_at).toISOString()}`
  const text = `the number of messages that ${objectText(object)} ${fate}, because its leader is down or did not respond${earlier}`
  return { object, text }
}

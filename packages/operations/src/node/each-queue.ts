import type { Metadata, QueueRecord } from '@warren/model'
import { nextSlice } from './activity.ts'

/** Checking this many queues blocks the event loop for a millisecond or two. */
const QUEUES_AT_ONCE = 1_000

/** Visits every queue of the cluster once, over several turns. Queues that are declared meanwhile may be skipped. */
export async function eachQueue(metadata: Metadata, visit: (record: QueueRecord) => void): Promise<void> {
  await findQueue(metadata, (record) => {
    visit(record)
    return false
  })
}

/** As `eachQueue`, but ends at the first queue that matches. */
export async function findQueue(
  metadata: Metadata,
  matches: (record: QueueRecord) => boolean,
): Promise<QueueRecord | undefined> {
  // New queues come last. The limit ends the visit even while clients declare queues faster than it proceeds.
  let leftCount = metadata.queueCount
  for (const record of metadata.queues()) {
    if (matches(record)) return record
    leftCount -= 1
    if (leftCount === 0) break
    if (leftCount % QUEUES_AT_ONCE === 0) await nextSlice()
  }
  return undefined
}

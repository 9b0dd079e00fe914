import { ITEM_US } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import { inSlices } from './activity.ts'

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
  const slices = inSlices()
  // New queues come last. The limit ends the visit even while clients declare queues faster than it proceeds.
  let leftCount = metadata.queueCount
  for (const record of metadata.queues()) {
    if (matches(record)) return record
    leftCount -= 1
    if (leftCount === 0) break
    slices.charge(ITEM_US.queueRecord)
    if (slices.isUsedUp) await slices.next()
  }
  return undefined
}

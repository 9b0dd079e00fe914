/**
 * A worker that holds the long jobs of a queue, while short ones pass through it. The queue never reaches its length
 * limit, but a replica that applies the acknowledgements late has many more messages.
 */
import { type ProbeMessage, SHARED } from './loss-ledger.ts'
import type { ProbeConnection } from './probe-connection.ts'

/** These and two batches are within the limit. A failover can undo the acknowledgements of one batch. */
export const LONG_JOBS = 2
const BATCH_JOBS = 4
const BATCHES_MAX = 12
const PAUSE_MS = 60

/** Works until the connection closes, or a failure repeats a delivery. */
export function startBusyWorker(connection: ProbeConnection): void {
  const delivered = new Set<ProbeMessage>()
  let batch: readonly ProbeMessage[] = []
  let batches = 0
  /** The deliveries of the batch, and its confirm. */
  let awaited = 0

  const progress = (): void => {
    awaited -= 1
    if (awaited === 0 && batches < BATCHES_MAX) connection.host.timers.after(PAUSE_MS, publishBatch)
  }
  const publishBatch = (): void => {
    if (connection.isClosed) return
    batches += 1
    awaited = BATCH_JOBS + 1
    batch = connection.publish(SHARED, BATCH_JOBS, progress)
  }

  connection.consume((message, acknowledge) => {
    if (delivered.has(message)) return connection.close()
    delivered.add(message)
    if (!batch.includes(message)) return
    acknowledge()
    progress()
  })
  publishBatch()
}

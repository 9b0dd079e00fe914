/**
 * The dormant queues of this node that have messages, so that findings and metrics need not visit the empty ones. Offline
 * sessions are only counted: a backlog is their purpose, and one broadcast gives each of them one.
 */
import type { QueueUid } from '@warren/kernel'
import { type QueueRecord, servesPersistentSession } from '@warren/model'

export class DormantBacklogs {
  /** Without the sessions. */
  readonly queues = new Set<QueueUid>()
  #sessionCount = 0

  get sessionCount(): number {
    return this.#sessionCount
  }

  /** Call with 1 when a dormant queue begins to have messages, and with -1 when such a queue wakes or is deleted. */
  count(record: QueueRecord, change: 1 | -1): void {
    if (change === -1) {
      // The queue may have been renamed since it was counted.
      const wasSession = !this.queues.delete(record.uid)
      if (wasSession) this.#sessionCount -= 1
    } else if (servesPersistentSession(record)) this.#sessionCount += 1
    else this.queues.add(record.uid)
  }
}

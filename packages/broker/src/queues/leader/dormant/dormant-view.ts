/** A dormant queue as lists, findings and metrics see it. It gives the answers of the open queue without waking it. */
import type { QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { MESSAGE_LOGGED, metaBytes } from '@warren/queue'
import type { LostMessages } from '../../records/notes/damage-notes.ts'
import type { DeduplicationFacts } from '../admission.ts'
import type { DormantQueue } from '../dormant-queue.ts'
import type { ObservedQueue } from '../leader-queue.ts'
import { MessageWaits, type WaitDependencies } from '../pump/message-waits.ts'
import { headTimestampAt, type QueueContents } from '../pump/queue-statistics.ts'

export class DormantView implements ObservedQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly mirrors = undefined
  readonly blockingQueues = []
  readonly #queue: DormantQueue
  readonly #dependencies: WaitDependencies

  constructor(queue: DormantQueue, dependencies: WaitDependencies) {
    this.uid = queue.uid
    this.record = queue.record
    this.#queue = queue
    this.#dependencies = dependencies
  }

  get waits(): MessageWaits {
    const queue = this.#queue
    const stored = {
      firstReady: () => queue.positionAt(0),
      positionAhead: (offset: number) => queue.positionAt(offset),
    }
    return new MessageWaits({ readyCount: queue.size, stored }, this.#dependencies)
  }

  get deduplicationFacts(): DeduplicationFacts {
    const { idCount } = this.#queue
    const deduplicates = this.record.settings.deduplication !== undefined || idCount > 0
    return deduplicates ? { idsRemembered: idCount } : {}
  }

  get lacksConsumerCredit(): boolean {
    return this.#queue.size > 0
  }

  /** A queue falls asleep only with a full token bucket. */
  isRateLimited(): boolean {
    return false
  }

  numbers(): ReturnType<ObservedQueue['numbers']> {
    return this.#queue.numbers()
  }

  contents(): QueueContents {
    const queue = this.#queue
    const counts = { messagesPersistent: 0, messageBytesPersistent: 0 }
    queue.forEachMessage((_index, _position, meta) => {
      if ((meta & MESSAGE_LOGGED) === 0) return
      counts.messagesPersistent += 1
      counts.messageBytesPersistent += metaBytes(meta)
    })

    const headTimestamp = headTimestampAt(queue.positionAt(0), this.#dependencies.messageLog)
    return headTimestamp === undefined ? counts : { ...counts, headTimestamp }
  }

  replication(): ReturnType<ObservedQueue['replication']> {
    const { lastIndex } = this.#queue
    const { mirrors, syncSet } = this.record
    const reached = mirrors.map((node) => [node, syncSet.includes(node) ? lastIndex : 0] as const)
    return { last: lastIndex, safe: lastIndex, reached: Object.fromEntries(reached) }
  }

  /** A queue with lost messages stays open. */
  lostMessages(): readonly LostMessages[] {
    return []
  }
}

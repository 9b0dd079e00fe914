import type { LogIndex, QueueUid, Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueError } from '../../queue-operations.ts'
import type { MessageMover } from './browsing/message-mover.ts'
import type { DormantQueue } from './dormant-queue.ts'

/** The handle of a queue as the queue's own parts see it. `LocalHandle` documents each member. */
export interface HandleOf<Queue> {
  readonly uid: QueueUid
  readonly isClosed: boolean
  record: QueueRecord
  queue: Queue | undefined
  readonly dormant: DormantQueue | undefined
  readonly mover: MessageMover
  awake(): Queue
  awakeFor(purpose: 'publish'): Result<Queue, QueueError>
  isConcealed(index: LogIndex): boolean
  abandonMoves(): void
}

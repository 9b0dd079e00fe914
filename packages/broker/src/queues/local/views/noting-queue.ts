/** The parts of a `LocalQueue` that MQTT and transactional exchanges use. */

import type { Note } from '../../notes/note-kinds.ts'
import type { QueueNotes } from '../../notes/queue-notes.ts'
import type { LocalQueue } from '../local-queue.ts'

/** A queue whose notes hold the state of its user, such as an MQTT session. */
export interface NotingQueue extends Pick<LocalQueue, 'uid' | 'record' | 'isClosed' | 'note' | 'holds' | 'remove'> {
  readonly notes: Pick<QueueNotes, 'get' | 'startingWith'>
}

/** The queue of a vhost's retained MQTT messages. */
export type RetainedQueue = NotingQueue & Pick<LocalQueue, 'lastIndex' | 'readyCount' | 'peek'>

/** The queue of a transactional exchange. */
export type TransactionQueue = NotingQueue & Pick<LocalQueue, 'epoch' | 'closedWith' | 'peek' | 'positionOf'>

/** The methods of `QueueDirectory` that wait until a queue is safe. The queue must be one that the directory returned. */
export interface QueueSafety {
  whenSafe(queue: NotingQueue, done: (isSafe: boolean) => void): void
  noteSafely(queue: NotingQueue, note: Note, done: (isSafe: boolean) => void): void
}

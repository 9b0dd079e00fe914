/** The parts of a `LocalQueue` that MQTT and transactional exchanges use. */

import type { MessageRef } from '@warren/kernel'
import type { Note } from '../../records/notes/note-kinds.ts'
import type { QueueNotes } from '../../records/notes/queue-notes.ts'
import type { LocalQueue } from '../local-queue.ts'

/** A queue whose notes hold the state of its user, such as an MQTT session. */
export interface NotingQueue extends Pick<LocalQueue, 'uid' | 'record' | 'isClosed' | 'note' | 'holds' | 'remove'> {
  readonly notes: Pick<QueueNotes, 'get' | 'startingWith'>
}

/** A queue whose messages are read without being consumed, such as the queue of a vhost's retained messages. */
export type BrowsableQueue = NotingQueue & Pick<LocalQueue, 'lastIndex' | 'readyCount' | 'peek'>

/** See `Admission.guard`. */
export function guardAdmission(queue: LocalQueue, guard: (message: MessageRef) => boolean): void {
  queue.admission.guard = guard
}

/** The queue of an MQTT client's QoS 0 subscriptions, which is not in the metadata. */
export type UnlistedQueue = Pick<LocalQueue, 'uid' | 'record' | 'isClosed' | 'consume'>

/** The queue of a transactional exchange. */
export type TransactionQueue = NotingQueue & Pick<LocalQueue, 'closedWith' | 'peek' | 'positionOf'>

/** The methods of `QueueDirectory` that wait until a queue is safe. The queue must be one that the directory returned. */
export interface QueueSafety {
  whenSafe(queue: NotingQueue, done: (isSafe: boolean) => void): void
  noteSafely(queue: NotingQueue, note: Note, done: (isSafe: boolean) => void): void
}

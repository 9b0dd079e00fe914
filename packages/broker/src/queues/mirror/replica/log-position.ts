/**
 * Reads the position of a queue's log, and writes the notes from which it is derived. The package `recovery` compares
 * these positions (decision 0088).
 *
 * A log that may have holes has the note `partial` (POSITION-2). Its text is `LOST_EPOCH`, or during a synchronisation
 * `LOST_EPOCH EPOCH LAST_INDEX NEWEST_INDEX COUNT`. The first field is the last epoch that the log may have from another
 * history, or 0. The other fields are the end of the log when it was last whole (POSITION-8).
 *
 * POSITION-3 A log records its epoch before a synced note, so that no log of an earlier epoch is ahead of that note.
 * POSITION-4 A queue that restarts while a disc node is absent notes its last index. If that node returns with a diverged
 * history, its messages after that index are the ones that the queue has never had. For example, A and B restart a queue
 * at index 5, and C returns with the messages 1 to 8. C republishes only 6 to 8.
 * POSITION-7 A log whose last entry may be from another history (POSITION-6) is whole once it is synchronised, and its
 * leader has passed that entry: in a later epoch, or with a later message of the same epoch.
 */

import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { IndexRuns } from '@warren/queue'
import type { LogEnd, LogPosition } from '@warren/recovery'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import { NOTES } from '../../records/notes/note-kinds.ts'
import type { QueueNotes } from '../../records/notes/queue-notes.ts'

/** A node that misses more restarts of all other nodes republishes messages that may have been consumed. */
const RESTARTS_MAX = 8

type Stored = IndexRuns | Float64Array | 'leader'

export function logPositionOf(messageLog: MessageLog, uid: QueueUid, stored: Stored | undefined): LogPosition {
  const notes = messageLog.notesOf(uid)
  const position = { ...logEndOf(messageLog, uid, stored), restarts: notes.get(NOTES.restarts) ?? '' }
  if (stored === undefined) return { ...position, isWhole: false }
  return { ...position, isWhole: isWholeLog(notes), lastWhole: lastWholeOf(notes) }
}

function logEndOf(messageLog: MessageLog, uid: QueueUid, stored: Stored | undefined): LogEnd {
  const { epoch, index: lastIndex } = messageLog.lastEntryOf(uid)
  if (stored === undefined) return { epoch, lastIndex, newestIndex: 0, count: 0 }

  // A leader may still be loading its messages, and its consumers keep settling them. So only a later entry is ahead.
  if (stored === 'leader') return { epoch, lastIndex, newestIndex: lastIndex, count: Number.MAX_SAFE_INTEGER }
  if (stored instanceof Float64Array) {
    const newestIndex = stored.at(-1) ?? 0
    return { epoch, lastIndex: Math.max(lastIndex, newestIndex), newestIndex, count: stored.length }
  }

  // A running replica also has transient messages, which say nothing about its log.
  const newest = (stored.firsts.at(-1) ?? 1) + (stored.counts.at(-1) ?? 0) - 1
  return { epoch, lastIndex, newestIndex: Math.min(newest, lastIndex), count: stored.total }
}

/** POSITION-2. A standby replica defers settlements, and can skip messages. */
export function isWholeLog(notes: Pick<ReadonlyMap<string, string>, 'has'>): boolean {
  return !notes.has(NOTES.partial) && !notes.has(NOTES.standbyReceived)
}

/** POSITION-8. Call it before a synchronisation changes the log. */
export function noteSynchronisation(messageLog: MessageLog, uid: QueueUid, notes: QueueNotes, stored: IndexRuns): void {
  if (!isWholeLog({ has: (key) => notes.get(key) !== undefined })) return
  const { epoch, lastIndex, newestIndex, count } = logEndOf(messageLog, uid, stored)
  const lostEpoch = 0 // A whole log has no entry from another history.
  notes.markPartial(`${lostEpoch} ${epoch} ${lastIndex} ${newestIndex} ${count}`)
}

function lastWholeOf(notes: Pick<ReadonlyMap<string, string>, 'get' | 'has'>): LogEnd | undefined {
  const [, epoch, lastIndex = 0, newestIndex = 0, count = 0] = notes.get(NOTES.partial)?.split(' ').map(Number) ?? []
  return epoch === undefined || notes.has(NOTES.standbyReceived) ? undefined : { epoch, lastIndex, newestIndex, count }
}

type NoteLog = Pick<MessageLog, 'appendNote'>

/** POSITION-2. `lostEpoch` is the last epoch that the log has from another history. */
export function asPartial(messageLog: NoteLog, uid: QueueUid, queue: RecoveredQueue, lostEpoch = 0): RecoveredQueue {
  const epoch = Math.max(lostEpoch, Number.parseInt(queue.notes.get(NOTES.partial) ?? '0', 10))
  return withNote(messageLog, uid, queue, NOTES.partial, String(epoch))
}

/** POSITION-4. `epoch` is the queue's epoch in the metadata. */
export function withRestart(messageLog: NoteLog, uid: QueueUid, queue: RecoveredQueue, epoch: Epoch): RecoveredQueue {
  const restarts = [...restartsIn(queue.notes.get(NOTES.restarts) ?? ''), [epoch, queue.lastIndex]]

  // The two oldest entries become one that covers both, because a lower index can only cause duplicates.
  const [oldest, second] = restarts
  if (restarts.length > RESTARTS_MAX) restarts.splice(0, 2, [second?.[0] ?? epoch, oldest?.[1] ?? 0])
  return withNote(messageLog, uid, queue, NOTES.restarts, restarts.map((each) => each.join(':')).join(' '))
}

/** POSITION-4. The last index that the queue had at its first restart in `epoch` or later, if it has noted one. */
export function restartIndexOf({ restarts }: LogPosition, epoch: number): number | undefined {
  return restartsIn(restarts).find(([restartEpoch = 0]) => restartEpoch >= epoch)?.[1]
}

function restartsIn(text: string): readonly (readonly number[])[] {
  return text === '' ? [] : text.split(' ').map((each) => each.split(':').map(Number))
}

function withNote(
  messageLog: NoteLog,
  uid: QueueUid,
  queue: RecoveredQueue,
  key: string,
  text: string,
): RecoveredQueue {
  messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, key, text)
  return { ...queue, notes: new Map(queue.notes).set(key, text) }
}

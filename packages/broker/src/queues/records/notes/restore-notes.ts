/**
 * The notes that record how many entries of a backup a queue has received, so that a repeated restore skips them.
 *
 * RESTORE-1 The note of a batch precedes its messages, in the log and on the mirrors. It names their indexes, so a
 * leader can tell how much of the batch it has.
 * RESTORE-2 A batch counts as restored only once it is safe, and no further batch begins before that.
 * RESTORE-3 The messages of an unsafe batch are not forwarded to the next leader, because the restore sends them again.
 * RESTORE-4 Consumers receive a restored message only once the sync set has it, or they would receive it again after
 * RESTORE-3.
 */

import type { LogIndex } from '@warren/kernel'
import type { QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../../../queue-operations.ts'
import { NOTES } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

interface RestoreProgress {
  /** The number of entries that are safe. */
  readonly done: number
  /** The indexes of the batch that follows those entries. `count` is 0 if there is none. */
  readonly first: number
  readonly count: number
}

export function progressText({ done, first, count }: RestoreProgress): string {
  return `${done} ${first} ${count}`
}

export function parseProgress(text = ''): RestoreProgress {
  const [done = 0, first = 0, count = 0] = text.split(' ').map(Number)
  return { done, first, count }
}

/** Cuts each unsafe batch to the part that this leader has (RESTORE-1). Call it before the queue assigns an index. */
export function recallRestores(machine: QueueMachine<LocalRequest>, notes: QueueNotes, isReplicated: boolean): void {
  for (const [key, text] of notes.startingWith(NOTES.restoreProgress)) {
    const { done, first, count } = parseProgress(text)
    if (count === 0) continue
    const last = first + count - 1
    // A mirror that reconnects gets new messages before the missing ones, so an index beyond the batch proves nothing.
    const isProof = machine.lastIndex <= last || !isReplicated
    const reached = isProof ? Math.min(machine.lastIndex, last) : (machine.stored.near(last, true, 1)[0] ?? 0)
    notes.set(key, progressText({ done, first, count: Math.max(0, reached - first + 1) }))
  }
}

/** Returns a test for the messages of unsafe batches (RESTORE-3). */
export function unsafelyRestored(notes: QueueNotes): (index: LogIndex) => boolean {
  const batches = notes.startingWith(NOTES.restoreProgress).map(([, text]) => parseProgress(text))
  return (index) => batches.some(({ first, count }) => index >= first && index < first + count)
}

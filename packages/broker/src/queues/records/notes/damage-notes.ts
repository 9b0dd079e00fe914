/** The notes that record messages lost to disk damage, until an operator dismisses them. */

import type { LogIndex } from '@warren/kernel'
import { NOTES } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

/** A run of lost messages with consecutive indexes. */
export interface LostMessages {
  readonly first: LogIndex
  readonly count: number
  /** The node with the damaged disk, the file of its message log, and the offset of the first message in that file. */
  readonly node: string
  readonly file: string
  readonly offset: number
  /** When the damage was found, in milliseconds since 1970. */
  readonly foundMs: number
}

export function lostNote({ first, ...facts }: LostMessages): readonly [key: string, text: string] {
  return [NOTES.damaged + first, JSON.stringify(facts)]
}

/** The queue's lost messages, in index order. */
export function lostMessages(notes: Pick<QueueNotes, 'startingWith'>): readonly LostMessages[] {
  const lost = notes.startingWith(NOTES.damaged).map(([key, text]) => {
    const first = Number(key.slice(NOTES.damaged.length)) as LogIndex
    return { first, ...(JSON.parse(text) as Omit<LostMessages, 'first'>) } // Written by `lostNote`.
  })
  return lost.sort((a, b) => a.first - b.first)
}

/** Deletes the notes, on the mirrors too, and returns the number of messages that they recorded. */
export function forgetLost(queue: {
  readonly notes: Pick<QueueNotes, 'startingWith'>
  note(key: string, text: string): void
}): number {
  const lost = lostMessages(queue.notes)
  for (const each of lost) queue.note(lostNote(each)[0], '')
  return lost.reduce((sum, { count }) => sum + count, 0)
}

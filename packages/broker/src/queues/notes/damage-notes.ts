/** What a queue remembers of messages that were damaged on disk, until an operator lets them go. */
import type { LogIndex } from '@warren/kernel'
import type { QueueNotes } from './queue-notes.ts'

const DAMAGED_NOTE = 'damaged '

/** Neighbours in their queue. */
export interface LostMessages {
  readonly first: LogIndex
  readonly count: number
  /** The name of the node whose disk it was, the file of its message log, and where the first of them began in it. */
  readonly node: string
  readonly file: string
  readonly offset: number
  /** When that was found, in ms since 1970. */
  readonly foundMs: number
}

/** The key and the text of a note. */
export function lostNote({ first, ...facts }: LostMessages): readonly [key: string, text: string] {
  return [DAMAGED_NOTE + first, JSON.stringify(facts)]
}

/** In the order of the queue. */
export function lostMessages(notes: QueueNotes): readonly LostMessages[] {
  const lost = notes.startingWith(DAMAGED_NOTE).map(([key, text]) => {
    const first = Number(key.slice(DAMAGED_NOTE.length)) as LogIndex
    return { first, ...(JSON.parse(text) as Omit<LostMessages, 'first'>) } // Written by `lostNote`.
  })
  return lost.sort((a, b) => a.first - b.first)
}

/** Tells mirrors, too. How many messages there were. */
export function forgetLost(queue: { readonly notes: QueueNotes; note(key: string, text: string): void }): number {
  const lost = lostMessages(queue.notes)
  for (const each of lost) queue.note(lostNote(each)[0], '')
  return lost.reduce((sum, { count }) => sum + count, 0)
}

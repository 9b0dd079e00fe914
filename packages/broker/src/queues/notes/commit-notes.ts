/**
 * The notes in which a queue stores its part of a two-phase commit (decision 0053): a head, and the text of the part in
 * chunks. The chunks are written before the head and deleted after it.
 */
import type { LogIndex, QueueUid } from '@warren/kernel'
import type { QueueNotes } from './queue-notes.ts'

/** The commit's id follows in the key of a head. Mirrors sync both kinds of note (`isSyncedNote`). */
export const COMMIT_NOTE = 'transaction commit '
/** The commit's id and the chunk's number follow in the key. */
export const CHUNK_NOTE = 'transaction chunk '

export interface CommitHead {
  readonly attempt: number
  /** The queue that stores the decision. */
  readonly coordinator: QueueUid
  /** Only on the coordinator, where this head is the decision: the queues that may not have applied their parts. */
  readonly others?: readonly QueueUid[]
  /** 0 once the queue has applied its part. */
  readonly chunks: number
  /** While the part is applied: the index of each of its messages. */
  readonly indexes?: readonly LogIndex[] | undefined
}

export function commitHeads(notes: QueueNotes): readonly (readonly [id: string, head: CommitHead])[] {
  return notes.startingWith(COMMIT_NOTE).map(([key, text]) => {
    return [key.slice(COMMIT_NOTE.length), JSON.parse(text) as CommitHead] // As `PreparedPart` wrote it.
  })
}

/** The messages that the next leader writes again from the notes, if it lacks them. */
export function unsafelyCommitted(notes: QueueNotes): ReadonlySet<LogIndex> {
  return new Set(commitHeads(notes).flatMap(([, head]) => head.indexes ?? []))
}

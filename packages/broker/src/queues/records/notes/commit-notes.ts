/**
 * The notes in which a queue stores its part of a two-phase commit (decision 0053): a head, and the text of the part in
 * chunks. The chunks are written before the head and deleted after it.
 */

import { isRecord, type LogIndex, MessageRef, type QueueUid } from '@warren/kernel'
import { NOTES, type Note } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

export interface CommitHead {
  readonly attempt: number
  /** The queue that stores the decision. */
  readonly coordinator: QueueUid
  /** Only if the client's node has prepared the part: the coordinator's epoch that the commit names (SERVE-5). */
  readonly epoch?: number | undefined
  /** Only on the coordinator, where this head is the decision: the queues that may not have applied their parts. */
  readonly others?: readonly QueueUid[]
  /** Only on the coordinator: the `splitVersion` at the start of the attempt. Earlier versions stored none. */
  readonly splits?: string
  /** Only on the coordinator: a queue may have discarded its part, so the commit must not be reported as successful. */
  readonly isIncomplete?: true
  /** 0 once the queue has applied its part. */
  readonly chunks: number
  /** While the part is applied: the index of each of its messages. */
  readonly indexes?: readonly LogIndex[] | undefined
  /** Only from a standby replica: the queue has had the part's messages, although this head is older (DEFER-5). */
  readonly isWritten?: true
}

/** Whether the note is the head of a part whose messages the leader writes next (PART-2). */
export function announcesMessages([key, text]: Note): boolean {
  return key.startsWith(NOTES.commitHead) && text.includes('"indexes":')
}

/** The text of a head with `isWritten`. */
export function asWritten(text: string): string {
  return JSON.stringify({ ...(JSON.parse(text) as CommitHead), isWritten: true }) // As `PreparedPart` wrote it.
}

export function commitHeads(
  notes: Pick<QueueNotes, 'startingWith'>,
): readonly (readonly [id: string, head: CommitHead])[] {
  return notes.startingWith(NOTES.commitHead).map(([key, text]) => {
    return [key.slice(NOTES.commitHead.length), JSON.parse(text) as CommitHead] // As `PreparedPart` wrote it.
  })
}

/** The messages that the next leader writes again from the notes, if it lacks them. */
export function unsafelyCommitted(notes: Pick<QueueNotes, 'startingWith'>): ReadonlySet<LogIndex> {
  return new Set(commitHeads(notes).flatMap(([, head]) => head.indexes ?? []))
}

export interface PreparedRecords {
  readonly id: string
  readonly head: CommitHead
  /** The persistent messages with their heads, by their offsets in the part. */
  readonly records: ReadonlyMap<number, Buffer>
}

/** The complete parts in the recovered notes of a queue that is not open. */
export function preparedRecords(notes: ReadonlyMap<string, string>): readonly PreparedRecords[] {
  const heads = commitHeads({ startingWith: (prefix) => [...notes].filter(([key]) => key.startsWith(prefix)) })
  const message = new MessageRef()
  const isPersistent = (record: Buffer): boolean => {
    if (!isRecord(record, 0, record.length)) return false
    message.read(record, 0, record.length)
    return message.isPersistent
  }

  return heads.flatMap(([id, head]) => {
    const chunks = Array.from({ length: head.chunks }, (_, at) => notes.get(`${NOTES.commitChunk}${id} ${at}`))
    if (chunks.length === 0 || chunks.includes(undefined)) return [] // The part has ended.
    const part = JSON.parse(chunks.join('')) as { readonly records: readonly string[] } // As `TwoPhaseCommit` wrote it.
    const all = part.records.map((record, offset) => [offset, Buffer.from(record, 'base64')] as const)
    return { id, head, records: new Map(all.filter(([, record]) => isPersistent(record))) }
  })
}

/** The notes of the parts whose messages have been written, and may not be safe. */
export function notesOfWrittenParts(notes: Pick<QueueNotes, 'startingWith'>): readonly Note[] {
  const written = commitHeads(notes).filter(([, head]) => head.indexes !== undefined)
  return written.flatMap(([id, head]) => [
    [NOTES.commitHead + id, JSON.stringify(head)] as const,
    ...notes.startingWith(`${NOTES.commitChunk}${id} `),
  ])
}

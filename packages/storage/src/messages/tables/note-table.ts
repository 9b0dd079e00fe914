/** The current value of every note of every queue, and the newest segment that records it. */
import type { QueueUid } from '@warren/kernel'
import { QUEUE_ENTRY_BYTES } from '../entries/entry.ts'

interface Note {
  value: string
  segmentId: number
}

export type Notes = ReadonlyMap<string, string>
const NO_NOTES: Notes = new Map()

export class NoteTable {
  /** The total size of the log entries that record the current values. */
  entryBytes = 0
  readonly #queues = new Map<number, Map<string, Note>>()

  /** Records a note entry in the given segment. An empty value deletes the note. */
  set(uid: number, key: string, value: string, segmentId: number): void {
    const notes = this.#queues.get(uid) ?? new Map<string, Note>()
    const known = notes.get(key)
    if (known !== undefined) this.entryBytes -= entryBytesOf(key, known.value)
    if (value.length === 0) {
      notes.delete(key)
      if (notes.size === 0) this.#queues.delete(uid)
      return
    }
    this.entryBytes += entryBytesOf(key, value)
    if (known === undefined) this.#queues.set(uid, notes.set(key, { value, segmentId }))
    else {
      known.value = value
      known.segmentId = segmentId
    }
  }

  of(uid: number): Notes {
    const notes = this.#queues.get(uid)
    if (notes === undefined) return NO_NOTES

    const values = new Map<string, string>()
    for (const [key, { value }] of notes) values.set(key, value)
    return values
  }

  forget(uid: QueueUid): void {
    this.#queues.get(uid)?.forEach(({ value }, key) => {
      this.entryBytes -= entryBytesOf(key, value)
    })
    this.#queues.delete(uid)
  }

  /**
   * The notes last recorded in `segmentId` or earlier. The table may change during the iteration, and each note has its
   * value at the time when it is yielded. O(notes).
   */
  *recordedUpTo(segmentId: number): Iterable<readonly [uid: number, key: string, value: string]> {
    for (const [uid, notes] of this.#queues) {
      for (const [key, note] of notes) {
        if (note.segmentId > segmentId) continue
        if (this.#queues.get(uid) !== notes) break // The queue has been forgotten since the previous note.
        yield [uid, key, note.value]
      }
    }
  }
}

function entryBytesOf(key: string, value: string): number {
  return QUEUE_ENTRY_BYTES + Buffer.byteLength(key) + Buffer.byteLength(value)
}

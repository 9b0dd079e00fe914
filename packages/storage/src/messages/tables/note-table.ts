/** The current value of every note of every queue, and the newest segment that records it. */
import type { QueueUid } from '@warren/kernel'

interface Note {
  value: string
  segmentId: number
}

export type Notes = ReadonlyMap<string, string>
const NO_NOTES: Notes = new Map()

export class NoteTable {
  /** The total length of all keys and values, in characters. */
  size = 0
  readonly #queues = new Map<number, Map<string, Note>>()

  /** Records a note entry in the given segment. An empty value deletes the note. */
  set(uid: number, key: string, value: string, segmentId: number): void {
    const notes = this.#queues.get(uid) ?? new Map<string, Note>()
    const known = notes.get(key)
    if (known !== undefined) this.size -= key.length + known.value.length
    if (value.length === 0) {
      notes.delete(key)
      if (notes.size === 0) this.#queues.delete(uid)
      return
    }
    this.size += key.length + value.length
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
      this.size -= key.length + value.length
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

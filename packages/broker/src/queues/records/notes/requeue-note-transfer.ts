/**
 * Sends a queue's requeue notes to one mirror in slices, ahead of its replication session. Every message can have such a
 * note, so the record that opens the session could not contain them all without blocking both nodes. A standby replica
 * receives all its notes in this way.
 *
 * REQUEUES-1 The session opens only after the last slice, in the same step. Until then the mirror receives no message,
 * settlement or watermark, as if its lane were closed.
 * REQUEUES-2 A note that changes during the transfer is sent again, so the mirror has the current text of every note
 * when the session opens.
 */
import type { Epoch } from '@warren/kernel'
import type { Note } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

export class RequeueNoteTransfer {
  readonly epoch: Epoch
  readonly #notes: Iterator<Note, undefined>
  /** The notes that existed at the start, and may not have been sent. Counting them ends a transfer under any load. */
  #unsentCount: number
  readonly #changed = new Map<string, string>()

  constructor(epoch: Epoch, notes: QueueNotes, kinds: 'requeues' | 'all' = 'requeues') {
    this.epoch = epoch
    this.#notes = kinds === 'all' ? notes.entries() : notes.returns()
    this.#unsentCount = kinds === 'all' ? notes.size : notes.returnsCount
  }

  /** True after the last slice. */
  get isComplete(): boolean {
    return this.#unsentCount === 0
  }

  /** REQUEUES-2. An empty text deletes the note. */
  noteChanged([key, text]: Note): void {
    this.#changed.set(key, text)
  }

  /** The notes that have changed since the previous slice, and at most `count` others. */
  takeSlice(count: number): readonly Note[] {
    const slice: Note[] = [...this.#changed]
    this.#changed.clear()

    for (let left = count; left > 0 && this.#unsentCount > 0; left -= 1) {
      const note = this.#notes.next().value
      this.#unsentCount = note === undefined ? 0 : this.#unsentCount - 1
      if (note !== undefined) slice.push(note)
    }
    return slice
  }
}

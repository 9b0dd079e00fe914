/**
 * The mirror's side of a `RequeueNoteTransfer`.
 *
 * REQUEUES-3 The notes that the leader lacks are deleted only after the session has opened, and after the settlements of
 * their messages are logged. Until its settlement, a note may be the only record that a message was delivered.
 */
import type { Epoch } from '@warren/kernel'
import type { Note } from '../../records/notes/note-kinds.ts'
import type { QueueNotes } from '../../records/notes/queue-notes.ts'

export class ReceivedRequeues {
  readonly #notes: QueueNotes
  readonly #epoch: Epoch
  readonly #session: number
  /** The keys of the notes that the leader has. */
  readonly #leaderKeys = new Set<string>()
  #sweep: { readonly notes: Iterator<Note, undefined>; leftCount: number } | undefined = undefined

  constructor(notes: QueueNotes, epoch: Epoch, session: number) {
    this.#notes = notes
    this.#epoch = epoch
    this.#session = session
  }

  precedes(epoch: Epoch, session: number): boolean {
    return epoch === this.#epoch && session === this.#session
  }

  /** Stores a note of the transfer or of the session. A deletion is left to the session, or to `sweep`. */
  receive([key, text]: Note): void {
    if (text === '') {
      this.#leaderKeys.delete(key)
      return
    }
    this.#leaderKeys.add(key)
    this.#notes.set(key, text)
  }

  /** Examines `count` notes, and deletes those that the leader lacks. Returns true if notes remain. */
  sweep(count: number): boolean {
    this.#sweep ??= { notes: this.#notes.returns(), leftCount: this.#notes.returnsCount }
    const sweep = this.#sweep

    for (let left = count; left > 0 && sweep.leftCount > 0; left -= 1) {
      const key = sweep.notes.next().value?.[0]
      if (key === undefined) return false
      sweep.leftCount -= 1
      if (!this.#leaderKeys.has(key)) this.#notes.set(key, '')
    }
    return sweep.leftCount > 0
  }
}

/**
 * Deduplication ids that a mirror has received from its leader before their messages. They stay out of the mirror's notes
 * until the message has arrived or was settled. Otherwise the mirror could be promoted with the id but without the
 * message, and would confirm and discard the publisher's retry (DEDUP-1 in remembered-ids.ts).
 *
 * The mirror keeps an id that it already has. A new leader may still have a message that the mirror has settled. Without
 * its id, the mirror could be promoted and would store a duplicate of a confirmed message.
 */

import type { IndexRuns } from '@warren/queue'
import type { Note } from '../records/notes/note-kinds.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import { idOfNote, type RememberedId } from './remembered-ids.ts'

/** Shared by all replicas that withhold nothing. */
const NO_KEYS = new Map<number, readonly string[]>()
const NO_TEXTS = new Map<string, string>()

/** The mirror's state before a replication session begins. */
export interface MirrorState {
  readonly notes: Pick<QueueNotes, 'get'>
  readonly lastIndex: number
}

export class WithheldIds {
  /** By message index. A message can have one id note for its queue, and one for a deduplicating exchange. */
  #keysByIndex = NO_KEYS
  #texts = NO_TEXTS

  get isEmpty(): boolean {
    return this.#keysByIndex.size === 0
  }

  /** A replication session begins. Withholds the new ids of the `missing` messages and returns the other notes. */
  withhold(notes: readonly Note[], missing: IndexRuns, mirror: MirrorState): readonly Note[] {
    this.#keysByIndex = missing.size === 0 ? NO_KEYS : new Map()
    this.#texts = missing.size === 0 ? NO_TEXTS : new Map()
    if (missing.size === 0) return notes
    for (const note of notes) {
      const id = idOfNote(note)
      if (id === undefined || !missing.has(id.index) || hasValidId(mirror, note[0], id)) continue
      this.#keysByIndex.set(id.index, [...(this.#keysByIndex.get(id.index) ?? []), note[0]])
      this.#texts.set(...note)
    }
    return notes.filter(([key]) => !this.#texts.has(key))
  }

  /** The leader has sent a newer text for the key. */
  supersede(key: string): void {
    this.#texts.delete(key)
  }

  /** The message has arrived or was settled: its ids go into `notes`. False if none were withheld. */
  release(index: number, notes: QueueNotes): boolean {
    const keys = this.#keysByIndex.get(index)
    if (keys === undefined) return false
    this.#keysByIndex.delete(index)
    for (const key of keys) {
      const text = this.#texts.get(key)
      if (text !== undefined) notes.set(key, text)
      this.#texts.delete(key)
    }
    return true
  }

  /** The mirror is synchronised: the messages that are still missing were settled on the leader. */
  releaseAll(notes: QueueNotes): void {
    for (const index of this.#keysByIndex.keys()) this.release(index, notes)
  }
}

/** Whether the mirror has the id under `key`, and a promotion would not void it for lack of its message (DEDUP-1). */
function hasValidId({ notes, lastIndex }: MirrorState, key: string, { id, index }: RememberedId): boolean {
  const own = idOfNote([key, notes.get(key) ?? ''])
  if (own === undefined || own.id !== id || own.index !== index) return false
  return own.isSure === true || index <= lastIndex
}

/**
 * Deduplication ids that a mirror has received from its leader before their messages. They stay out of the mirror's notes
 * until the message has arrived or was settled. Otherwise the mirror could be promoted with the id but without the
 * message, and would confirm and discard the publisher's retry (DEDUP-1 in remembered-ids.ts).
 */

import type { IndexRuns } from '@warren/queue'
import type { Note } from '../notes/note-kinds.ts'
import type { QueueNotes } from '../notes/queue-notes.ts'
import { idOfNote } from './remembered-ids.ts'

/** Shared by all replicas that withhold nothing. */
const NO_KEYS = new Map<number, readonly string[]>()
const NO_TEXTS = new Map<string, string>()

export class WithheldIds {
  /** By message index. A message can have one id note for its queue, and one for a deduplicating exchange. */
  #keysByIndex = NO_KEYS
  #texts = NO_TEXTS

  get isEmpty(): boolean {
    return this.#keysByIndex.size === 0
  }

  /** A replication session begins. Withholds the ids of the `missing` messages and returns the other notes. */
  withhold(notes: readonly Note[], missing: IndexRuns): readonly Note[] {
    this.#keysByIndex = missing.size === 0 ? NO_KEYS : new Map()
    this.#texts = missing.size === 0 ? NO_TEXTS : new Map()
    if (missing.size === 0) return notes
    for (const note of notes) {
      const index = idOfNote(note)?.index
      if (index === undefined || !missing.has(index)) continue
      this.#keysByIndex.set(index, [...(this.#keysByIndex.get(index) ?? []), note[0]])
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

/**
 * Recognises the messages that a transactional exchange sends to this queue again. Each has a sequence, and a floor
 * below which the queue has confirmed every sequence of that exchange. The queue remembers the highest floor, and the
 * sequences above it as deduplication ids, which are as durable as their messages. So its memory is one batch for each
 * exchange, however long a repetition is delayed.
 */

import { readContentHeader } from '@warren/codec'
import type { LogIndex, MessageRef, QueueUid } from '@warren/kernel'
import { SEQUENCE_HEADER } from '../../publishing/sequence-header.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import {
  FOR_EVER,
  idNotes,
  idOfNote,
  type OpenedState,
  RememberedIds,
  type RememberingQueue,
} from './remembered-ids.ts'

/** The source follows in the scope of the ids, and in the key of the floor. */
export const SEQUENCE_SCOPE = 'transactions-'

type SequencedQueue = RememberingQueue & { readonly nextIndex: LogIndex }
type KnownQueues = { isDeleted(uid: QueueUid): boolean }

interface Source {
  readonly ids: RememberedIds
  floor: number
  highest: number
}

export class CommittedSequences {
  readonly #queue: SequencedQueue
  readonly #known: KnownQueues
  readonly #sources = new Map<string, Source>()
  /** The source and the sequence of the message that was checked last. */
  #source: Source | undefined = undefined
  #sequence = ''

  constructor(queue: SequencedQueue, known: KnownQueues) {
    this.#queue = queue
    this.#known = known
  }

  /** Restores the sequences when the queue is opened. Undefined if there are none. */
  static recall(queue: SequencedQueue, known: KnownQueues, before: OpenedState): CommittedSequences | undefined {
    const floors = queue.notes.startingWith(NOTES.floor)
    if (floors.length === 0) return undefined
    const sequences = new CommittedSequences(queue, known)
    const scopes = idNotes(queue)
    for (const [key, floor] of floors) {
      const name = key.slice(NOTES.floor.length)
      const source = sequences.#add(name, Number(floor))
      const notes = scopes.get(SEQUENCE_SCOPE + name) ?? []
      source.ids.recall(notes, before)
      for (const { text } of notes) source.highest = Math.max(source.highest, Number(idOfNote([NOTES.id, text])?.id))
    }
    return sequences
  }

  /** If this returns false and the message is written, `note` must be called first. */
  isDuplicate(message: MessageRef): boolean {
    const value = readContentHeader(message.source, message.contentStart, SEQUENCE_HEADER)
    this.#source = undefined
    if (value?.type !== 'longstr') return false
    const [name = '', sequence = '', floor = ''] = value.value.split(' ')
    const source = this.#sources.get(name) ?? this.#addNew(name)
    if (Number(floor) > source.floor) {
      source.floor = Number(floor)
      this.#queue.note(NOTES.floor + name, floor)
      if (source.highest < source.floor) source.ids.recycle()
    }
    this.#source = source
    this.#sequence = sequence
    return Number(sequence) < source.floor || source.ids.has(sequence, 0)
  }

  note(): void {
    const source = this.#source
    if (source === undefined) return
    source.highest = Math.max(source.highest, Number(this.#sequence))
    const id = { id: this.#sequence, index: this.#queue.nextIndex, untilMs: FOR_EVER, isTransient: false }
    source.ids.take(id, Number.POSITIVE_INFINITY, 0)
  }

  /** A new exchange is the occasion to forget the deleted ones. */
  #addNew(name: string): Source {
    for (const [known, { ids }] of this.#sources) {
      if (!this.#known.isDeleted(Number.parseInt(known, 10) as QueueUid)) continue
      ids.clear()
      this.#queue.note(NOTES.floor + known, '')
      this.#sources.delete(known)
    }
    return this.#add(name, 0)
  }

  #add(name: string, floor: number): Source {
    const source = { ids: new RememberedIds(this.#queue, SEQUENCE_SCOPE + name, false), floor, highest: 0 }
    this.#sources.set(name, source)
    return source
  }
}

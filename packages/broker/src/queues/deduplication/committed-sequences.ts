/**
 * Recognises the messages that a transactional exchange sends to this queue again. Each has a sequence, and a floor
 * below which the queue has confirmed every sequence of that exchange. The queue remembers the highest floor, and the
 * sequences above it as deduplication ids, which are as durable as their messages. So its memory is one batch for each
 * exchange, however long a repetition is delayed.
 */
import { type FieldEntry, longstr, readContentHeaders, tableLookup } from '@warren/codec'
import type { LogIndex, MessageRef, QueueUid } from '@warren/kernel'
import {
  FOR_EVER,
  idNotes,
  idOfNote,
  type OpenedState,
  RememberedIds,
  type RememberingQueue,
} from './remembered-ids.ts'

/** It counts only if the head marks the message as committed, which no client can do. */
export const SEQUENCE_HEADER = 'x-transaction-sequence'
/** The uid of the exchange's internal queue follows in the scope of the ids, and in the key of the floor. */
export const SEQUENCE_SCOPE = 'transactions-'
const FLOOR_NOTE = 'floor '

export function sequenceHeader(source: QueueUid, sequence: number, floor: number): FieldEntry {
  return { name: SEQUENCE_HEADER, value: longstr(`${source} ${sequence} ${floor}`) }
}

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
    const floors = queue.notes.startingWith(FLOOR_NOTE)
    if (floors.length === 0) return undefined
    const sequences = new CommittedSequences(queue, known)
    const scopes = idNotes(queue)
    for (const [key, floor] of floors) {
      const uid = key.slice(FLOOR_NOTE.length)
      const source = sequences.#add(uid, Number(floor))
      const notes = scopes.get(SEQUENCE_SCOPE + uid) ?? []
      source.ids.recall(notes, before)
      for (const { text } of notes) source.highest = Math.max(source.highest, Number(idOfNote(['id ', text])?.id))
    }
    return sequences
  }

  /** If this returns false and the message is written, `note` must be called first. */
  isDuplicate(message: MessageRef): boolean {
    const headers = readContentHeaders(message.source, message.contentStart)
    const value = headers.ok ? tableLookup(headers.value, SEQUENCE_HEADER) : undefined
    this.#source = undefined
    if (value?.type !== 'longstr') return false
    const [uid = '', sequence = '', floor = ''] = value.value.split(' ')
    const source = this.#sources.get(uid) ?? this.#addNew(uid)
    if (Number(floor) > source.floor) {
      source.floor = Number(floor)
      this.#queue.note(FLOOR_NOTE + uid, floor)
      if (source.highest < source.floor) source.ids.clear()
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
  #addNew(uid: string): Source {
    for (const [known, { ids }] of this.#sources) {
      if (!this.#known.isDeleted(Number(known) as QueueUid)) continue
      ids.clear()
      this.#queue.note(FLOOR_NOTE + known, '')
      this.#sources.delete(known)
    }
    return this.#add(uid, 0)
  }

  #add(uid: string, floor: number): Source {
    const source = { ids: new RememberedIds(this.#queue, SEQUENCE_SCOPE + uid, false), floor, highest: 0 }
    this.#sources.set(uid, source)
    return source
  }
}

/**
 * The notes of one queue: small texts by key, such as producer sequences and the delivery watermark. The latest text of
 * a key counts. The leader writes the notes, and the mirrors receive them in order with the messages. Each replica
 * appends a note to its log after everything that preceded it.
 */

import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import {
  IndexRuns,
  type ProducerNote,
  type ProducerTable,
  producerKey,
  producerText,
  readProducerNote,
} from '@warren/queue'
import type { MessageLog, Notes } from '@warren/storage'
import type { Turn, TurnMember } from '../../../turn.ts'
import { isSyncedKey, NOTES, type Note } from './note-kinds.ts'

/** The heap memory of an id besides its text, in the notes, the queue's index and the message log. */
const ID_BYTES = 360
const NO_RUNS = IndexRuns.of([])

interface NoteDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
}

export class QueueNotes implements TurnMember {
  isFlushScheduled = false
  /** The estimated memory of the deduplication ids among the notes. */
  idBytes = 0
  /** The publishes of other nodes that the queue has accepted, and that may be resent. */
  producers: ProducerTable
  /** POSITION-7. The log becomes whole when the leader sends a new message with a higher index. */
  unprovenIndex = Number.POSITIVE_INFINITY
  readonly #uid: QueueUid
  readonly #isLogged: boolean
  readonly #dependencies: NoteDependencies
  /** All notes except those of producers and of requeues. */
  readonly #texts = new Map<string, string>()
  /** Every message may have such a note, so the searches for other kinds must not visit them. Allocated on first use. */
  #returns: Map<string, string> | undefined = undefined
  /** The epoch in which this node leads the queue or has a replication session, or 0. */
  #epoch = 0 as Epoch
  #isClosed = false

  /** `isLogged`: the queue survives a restart. */
  constructor(uid: QueueUid, isLogged: boolean, dependencies: NoteDependencies, producers: ProducerTable) {
    this.producers = producers
    this.#uid = uid
    this.#isLogged = isLogged
    this.#dependencies = dependencies
  }

  get(key: string): string | undefined {
    return this.#textsOf(key)?.get(key)
  }

  /** The number of notes, without those of producers. */
  get size(): number {
    return this.#texts.size + this.returnsCount
  }

  /** The number of notes of requeues. */
  get returnsCount(): number {
    return this.#returns?.size ?? 0
  }

  /** The notes of requeues. This is no copy: it yields the texts that are current at each step. */
  returns(): Iterator<Note, undefined> {
    return (this.#returns ?? new Map<string, string>()).entries()
  }

  /** As `returns`, for all notes except those of producers. The first `size` steps cover the notes that exist now. */
  *entries(): Generator<Note, undefined> {
    let left = this.#texts.size // Notes that are added meanwhile must not take the steps of the requeue notes.
    for (const note of this.#texts) {
      yield note
      left -= 1
      if (left === 0) break
    }
    yield* this.#returns ?? []
  }

  /** `prefix` must name one kind of note. Returns a copy, so the caller may change notes while it iterates. */
  startingWith(prefix: string): readonly Note[] {
    const found: Note[] = []
    this.#textsOf(prefix)?.forEach((text, key) => {
      if (key.startsWith(prefix)) found.push([key, text])
    })
    return found
  }

  /** Loads the notes that the log recovered at startup. */
  recover(notes: Notes): void {
    for (const [key, text] of notes) {
      const producer = readProducerNote(key, text)
      if (producer === undefined) this.#store(key, text)
      else this.producers.recover(producer)
    }
  }

  set(key: string, text: string): void {
    if ((this.get(key) ?? '') === text) return
    this.#store(key, text)
    this.#log(key, text)
  }

  /** This node leads the queue in `epoch`, or follows its leader. `isWhole`: it has all messages of the leader. */
  enterEpoch(epoch: Epoch, isWhole: boolean): void {
    this.#epoch = epoch
    const partialEpoch = this.#partialEpoch
    if (isWhole && epoch > partialEpoch) this.markWhole()
    else this.markPartial(this.get(NOTES.partial))
    if (isWhole && epoch === partialEpoch)
      this.unprovenIndex = this.#dependencies.messageLog.lastEntryOf(this.#uid).index
  }

  /** The log has all messages of its leader again, so it may be ahead of another. */
  markWhole(): void {
    this.unprovenIndex = Number.POSITIVE_INFINITY
    this.set(NOTES.partial, '')
  }

  /** POSITION-2. Without `text`, the note no longer has the position at which the log was whole (POSITION-8). */
  markPartial(text = String(this.#partialEpoch)): void {
    this.unprovenIndex = Number.POSITIVE_INFINITY
    if (this.#isLogged) this.set(NOTES.partial, text)
  }

  get #partialEpoch(): number {
    return Number.parseInt(this.get(NOTES.partial) ?? '0', 10)
  }

  #store(key: string, text: string): void {
    if (key.startsWith(NOTES.id)) this.idBytes += idBytesOf(text) - idBytesOf(this.#texts.get(key) ?? '')
    if (key.startsWith(NOTES.returns)) this.#returns ??= new Map()
    if (text === '') this.#textsOf(key)?.delete(key)
    else this.#textsOf(key)?.set(key, text)
  }

  #textsOf(key: string): Map<string, string> | undefined {
    return key.startsWith(NOTES.returns) ? this.#returns : this.#texts
  }

  #keys(): readonly string[] {
    return [...this.#texts.keys(), ...(this.#returns?.keys() ?? [])]
  }

  /** All notes, including those of producers, for the start of a replication session. */
  all({ skipsReturns = false } = {}): readonly Note[] {
    const returns = skipsReturns ? undefined : this.#returns
    return [...this.#texts, ...(returns ?? []), ...Array.from(this.producers.producers(), noteOf)]
  }

  /** Replaces the notes by the leader's, which have distinct keys. Producer notes are ignored. */
  takeAll(notes: readonly Note[], { skipsReturns = false } = {}): void {
    const changed: Note[] = []
    let knownCount = 0
    for (const note of notes) {
      const [key, text] = note
      const known = this.get(key)
      if (known !== undefined) knownCount += 1
      if (known !== text && readProducerNote(key, text) === undefined) changed.push(note)
    }

    // A mirror that was in sync usually has no note that the leader lacks, and then needs no set of all keys.
    if (knownCount < (skipsReturns ? this.#texts.size : this.size)) {
      const keys = new Set(notes.map(([key]) => key))
      const ownKeys = skipsReturns ? [...this.#texts.keys()] : this.#keys()
      for (const key of ownKeys) if (!keys.has(key)) this.set(key, '')
    }
    for (const [key, text] of changed) this.set(key, text)
  }

  /** Precedes a producer's message. Its note then follows it in the same block of the log (TURN-2). */
  scheduleFlush(): void {
    if (!this.isFlushScheduled && this.#isLogged) this.#dependencies.turn.notesDirty(this)
  }

  flush(): void {
    for (const producer of this.producers.producers()) {
      const news = producer.takeChangedNote()
      if (news !== undefined) this.#log(producer.key, producerText(news))
    }
  }

  /** Forgets the producers that will never resend a publish. */
  forgetProducers(isOver: (node: string, incarnation: number) => boolean): void {
    this.producers.prune(isOver, (producer) => this.#log(producerKey(producer), ''))
  }

  /**
   * The queue leaves this node. Unless it was deleted, it may return without its messages, so the notes about them are
   * deleted from the log first.
   */
  close(isDeleted: boolean): void {
    if (!isDeleted && !this.#isClosed) {
      for (const key of this.#keys()) if (key !== NOTES.partial) this.set(key, '')
      this.forgetProducers(() => true)
    }
    this.#isClosed = true
  }

  #log(key: string, text: string): void {
    if (!this.#isLogged || this.#isClosed) return
    const { messageLog, turn } = this.#dependencies
    if (this.#epoch > 1 && isSyncedKey(key)) this.#logEpoch()
    messageLog.appendNote(this.#uid, 0 as Epoch, 0 as LogIndex, key, text)
    turn.logLater()
  }

  /** Logs the epoch before a synced note, so that no log of an earlier epoch counts as ahead of that note. */
  #logEpoch(): void {
    const { messageLog } = this.#dependencies
    const { epoch, index } = messageLog.lastEntryOf(this.#uid)
    if (this.#epoch <= epoch) return
    const lastIndex = Math.max(1, index) as LogIndex // The log ignores an index of 0.
    messageLog.appendSettle(this.#uid, this.#epoch, lastIndex, NO_RUNS.firsts, NO_RUNS.counts, 0)
  }
}

export function idBytesOf(text: string): number {
  return text === '' ? 0 : ID_BYTES + 2 * text.length
}

export function noteOf(producer: ProducerNote): Note {
  return [producerKey(producer), producerText(producer)]
}

/** Adds a producer note from the leader to `producers`. Returns false for any other note. */
export function takeProducer([key, text]: Note, producers: ProducerTable): boolean {
  const note = readProducerNote(key, text)
  if (note === undefined) return false
  const producer = producers.add(note.node, note.incarnation, note.number)
  // Both arrays have the same length.
  for (const [run, first] of note.firsts.entries()) producer.addRun(first, note.lasts[run] as number)
  producer.raise(note.highest)
  return true
}

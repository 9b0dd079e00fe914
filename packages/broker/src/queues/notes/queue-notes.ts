/**
 * Small facts of one queue by key, of which the last text counts: which producers were seen, how far deliveries have come. The leader's
 * count; its mirrors hear of each in the order of the replication session, and each replica has them in its log behind what it appended before.
 */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import { type ProducerNote, type ProducerTable, producerKey, producerText, readProducerNote } from '@warren/queue'
import type { MessageLog, Notes } from '@warren/storage'
import type { Turn, TurnMember } from '../../turn.ts'

/** How far deliveries have come (local/pump/delivery-notes.ts): the epoch of the leader whose word it is, and what `DeliveryReach` reads. */
export const DELIVERED_NOTE = 'delivered'

/** An empty text forgets the key. */
export type Note = readonly [key: string, text: string]

/** What they are logged with; a leader's surroundings, and a replica's. */
interface NoteDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
}

export class QueueNotes implements TurnMember {
  marked = false
  /** Which publishes of other nodes the queue has taken in, of those that may come again. */
  producers: ProducerTable
  readonly #uid: QueueUid
  readonly #isLogged: boolean
  readonly #dependencies: NoteDependencies
  /** All but those of producers, which have a table. */
  readonly #texts = new Map<string, string>()
  #isClosed = false

  /** `isLogged`: the queue is to be found again after a restart. */
  constructor(uid: QueueUid, isLogged: boolean, dependencies: NoteDependencies, producers: ProducerTable) {
    this.producers = producers
    this.#uid = uid
    this.#isLogged = isLogged
    this.#dependencies = dependencies
  }

  get(key: string): string | undefined {
    return this.#texts.get(key)
  }

  /** A copy. */
  startingWith(prefix: string): readonly Note[] {
    return [...this.#texts].filter(([key]) => key.startsWith(prefix))
  }

  /** What the log had when the node started. */
  recover(notes: Notes): void {
    for (const [key, text] of notes) {
      const producer = readProducerNote(key, text)
      if (producer === undefined) this.#texts.set(key, text)
      else this.producers.recover(producer)
    }
  }

  set(key: string, text: string): void {
    if ((this.#texts.get(key) ?? '') === text) return
    if (text === '') this.#texts.delete(key)
    else this.#texts.set(key, text)
    this.#log(key, text)
  }

  /** For a mirror: those of producers too. */
  all(): readonly Note[] {
    return [...this.#texts, ...Array.from(this.producers.producers(), noteOf)]
  }

  /** All that the leader has; those that are none of producers replace what was known here. */
  takeAll(notes: readonly Note[]): void {
    const texts = new Map(notes.filter(([key, text]) => readProducerNote(key, text) === undefined))
    for (const key of [...this.#texts.keys()]) if (!texts.has(key)) this.set(key, '')
    for (const [key, text] of texts) this.set(key, text)
  }

  /** A producer has taken something that is in the log: at the turn's end, behind the messages, that is said there. */
  mark(): void {
    if (!this.marked && this.#isLogged) this.#dependencies.turn.queueDirty(this)
  }

  flush(): void {
    for (const producer of this.producers.producers()) {
      const news = producer.takeNews()
      if (news !== undefined) this.#log(...noteOf(news))
    }
  }

  /** Those who will never be heard of again. */
  forgetProducers(isOver: (node: string, incarnation: number) => boolean): void {
    this.producers.prune(isOver, (producer) => this.#log(producerKey(producer), ''))
  }

  /** The queue is here no more. Unless it is deleted it may come back, without its messages: so the log forgets what it says of them, first. */
  close(isDeleted: boolean): void {
    if (!isDeleted && !this.#isClosed) {
      for (const key of [...this.#texts.keys()]) this.set(key, '')
      this.forgetProducers(() => true)
    }
    this.#isClosed = true
  }

  #log(key: string, text: string): void {
    if (!this.#isLogged || this.#isClosed) return
    const { messageLog, turn } = this.#dependencies
    messageLog.appendNote(this.#uid, 0 as Epoch, 0 as LogIndex, key, text)
    turn.logLater()
  }
}

export function noteOf(producer: ProducerNote): Note {
  return [producerKey(producer), producerText(producer)]
}

/** As its leader tells of it; false for a note of something else. */
export function takeProducer([key, text]: Note, producers: ProducerTable): boolean {
  const note = readProducerNote(key, text)
  if (note === undefined) return false
  const producer = producers.add(note.node, note.incarnation, note.number)
  for (const [run, first] of note.firsts.entries()) producer.addRun(first, note.lasts[run] as number) // As many.
  producer.raise(note.highest)
  return true
}

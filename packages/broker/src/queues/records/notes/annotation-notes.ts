/**
 * The annotations that AMQP 1.0 consumers have added to the messages of one queue. A stored message never changes, so
 * they are kept in a note, and applied whenever the message is delivered again or dead-lettered.
 */

import { mergeAnnotations, withAnnotations } from '@warren/amqp10-codec'
import type { LogIndex } from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'
import { NOTES } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

/** Notes are never paged out. */
const QUEUE_BYTES_MAX = 33_554_432
/** The heap memory of a note besides its text. */
const NOTE_BYTES = 300

interface AnnotatedQueue {
  readonly notes: QueueNotes
  holds(index: LogIndex): boolean
  note(key: string, text: string): void
}

export class AnnotationNotes {
  readonly #queue: AnnotatedQueue
  readonly #lease: Lease
  /** The memory of all notes. The lease pays for it until the queue closes. */
  #bytes = 0

  constructor(queue: AnnotatedQueue, account: Account) {
    this.#queue = queue
    this.#lease = account.lease('annotations')
  }

  /** Counts the notes of an earlier leader, and deletes those of messages that are gone. */
  recall(): void {
    const { notes } = this.#queue
    for (const [key, text] of notes.startingWith(NOTES.annotations)) {
      const index = Number(key.slice(NOTES.annotations.length)) as LogIndex // `add` has written it.
      if (this.#queue.holds(index)) this.#bytes += bytesOf(text)
      else notes.set(key, '')
    }
    this.#lease.resizeAdmitted(this.#bytes) // The notes are recovered.
  }

  /** Returns false, without effect, if the queue or the node has reached its limit. */
  add(index: LogIndex, annotations: Buffer): boolean {
    if (!this.#queue.holds(index)) return true
    const earlier = this.#text(index)
    const merged = earlier === '' ? annotations : mergeAnnotations(Buffer.from(earlier, 'base64'), annotations)
    const text = merged.toString('base64')
    const bytes = bytesOf(text) - bytesOf(earlier)
    if (bytes > 0 && this.#bytes + bytes > QUEUE_BYTES_MAX) return false
    const refusal = this.#lease.grow(bytes)
    if (refusal !== undefined) return false

    this.#bytes += bytes
    this.#queue.note(NOTES.annotations + index, text)
    return true
  }

  /** A copy of the message's content with its annotations, or undefined if it has none. */
  apply(index: LogIndex, source: Buffer, start: number, end: number): Buffer | undefined {
    const text = this.#text(index)
    return text === '' ? undefined : withAnnotations(source, start, end, Buffer.from(text, 'base64'))
  }

  /** Hot. The message has left the queue. */
  forget(index: LogIndex): void {
    if (this.#bytes === 0) return
    const text = this.#text(index)
    if (text === '') return
    this.#bytes -= bytesOf(text)
    this.#lease.shrink(bytesOf(text))
    this.#queue.note(NOTES.annotations + index, '')
  }

  close(): void {
    this.#lease.release()
  }

  #text(index: LogIndex): string {
    return this.#bytes === 0 ? '' : (this.#queue.notes.get(NOTES.annotations + index) ?? '')
  }
}

function bytesOf(text: string): number {
  return text === '' ? 0 : NOTE_BYTES + text.length
}

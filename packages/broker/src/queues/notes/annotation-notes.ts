/**
 * The annotations that AMQP 1.0 consumers have added to the messages of one queue. A stored message never changes, so
 * they are kept in a note, and applied whenever the message is delivered again or dead-lettered.
 */
import { mergeAnnotations, withAnnotations } from '@warren/amqp10-codec'
import type { LogIndex } from '@warren/kernel'
import type { QueueNotes } from './queue-notes.ts'

/** The key continues with the message's index. The text is the encoded map in base64. */
export const ANNOTATIONS_NOTE = 'annotations '
/** Notes are never paged out. */
const QUEUE_BYTES_MAX = 33_554_432

interface AnnotatedQueue {
  readonly notes: QueueNotes
  holds(index: LogIndex): boolean
  note(key: string, text: string): void
}

export class AnnotationNotes {
  readonly #queue: AnnotatedQueue
  /** The length of all texts. */
  #bytes = 0

  constructor(queue: AnnotatedQueue) {
    this.#queue = queue
  }

  /** Counts the notes of an earlier leader, and deletes those of messages that are gone. */
  recall(): void {
    const { notes } = this.#queue
    for (const [key, text] of notes.startingWith(ANNOTATIONS_NOTE)) {
      const index = Number(key.slice(ANNOTATIONS_NOTE.length)) as LogIndex // `add` has written it.
      if (this.#queue.holds(index)) this.#bytes += text.length
      else notes.set(key, '')
    }
  }

  /** Returns false, without effect, if the queue has reached its limit. */
  add(index: LogIndex, annotations: Buffer): boolean {
    if (!this.#queue.holds(index)) return true
    const earlier = this.#text(index)
    const merged = earlier === '' ? annotations : mergeAnnotations(Buffer.from(earlier, 'base64'), annotations)
    const text = merged.toString('base64')
    if (this.#bytes + text.length - earlier.length > QUEUE_BYTES_MAX) return false
    this.#bytes += text.length - earlier.length
    this.#queue.note(ANNOTATIONS_NOTE + index, text)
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
    const { length } = this.#text(index)
    this.#bytes -= length
    if (length > 0) this.#queue.note(ANNOTATIONS_NOTE + index, '')
  }

  #text(index: LogIndex): string {
    return this.#bytes === 0 ? '' : (this.#queue.notes.get(ANNOTATIONS_NOTE + index) ?? '')
  }
}

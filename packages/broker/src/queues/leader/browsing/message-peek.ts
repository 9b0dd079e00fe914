/** Reads the messages of a local queue without taking, marking, counting or delaying them. */
import { type Clock, headArrival, type LogIndex } from '@warren/kernel'
import type { QueueMachine, StoredMessage } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { BrowsedPage, LocalRequest } from '../../../queue-operations.ts'

/** A page ends after this many messages in any state, or once it has this many bytes. */
const PAGE_MESSAGES_MAX = 256
const PAGE_BYTES_MAX = 1_048_576

/** A message in its queue. `source` holds its content in wire form, and is valid only during the callback. */
export interface PeekedMessage extends Omit<StoredMessage, 'position' | 'deadlineMs' | 'delayedUntilMs'> {
  readonly index: LogIndex
  /** Milliseconds since 1970, as is `expiresMs`, which is undefined if the message cannot expire now. */
  readonly arrivedMs: number
  readonly expiresMs: number | undefined
  /** When the retry delay ends. Undefined if the message is not delayed. */
  readonly dueMs: number | undefined
  /** How often the message was requeued. Undefined if the queue does not count that. */
  readonly returns: number | undefined
  readonly source: Buffer
  /** Where the head begins. Absent for a message of a stream. */
  readonly recordStart?: number
  readonly contentStart: number
  readonly contentEnd: number
}

/** The queue may fall asleep between two reads. */
interface PeekedQueue {
  awake(): { readonly machine: QueueMachine<LocalRequest> }
}

export class MessagePeek {
  readonly #queue: PeekedQueue
  readonly #messageLog: MessageLog
  readonly #clock: Clock

  constructor(queue: PeekedQueue, messageLog: MessageLog, clock: Clock) {
    this.#queue = queue
    this.#messageLog = messageLog
    this.#clock = clock
  }

  /** Up to `max` indexes, starting at `from`, in ascending order or (`isBackwards`) descending order. */
  near(from: number, isBackwards: boolean, max: number): readonly LogIndex[] {
    return this.#queue.awake().machine.stored.near(from, isBackwards, max)
  }

  /** Copies up to `max` ready messages in the order of their arrival, starting at index `from`. */
  page(from: number, max: number, isConcealed: (index: LogIndex) => boolean, done: (page: BrowsedPage) => void): void {
    const indexes = this.near(from, false, PAGE_MESSAGES_MAX)
    const messages: BrowsedPage['messages'][number][] = []
    let bytes = 0
    const visit = (offset: number, next: number): void => {
      const index = indexes[offset]
      if (index === undefined || messages.length >= max || bytes >= PAGE_BYTES_MAX) {
        done({ messages, next, isLast: index === undefined && offset < PAGE_MESSAGES_MAX })
        return
      }
      this.read(index, (message) => {
        const isReady = message?.state === 'ready' && !isConcealed(index)
        if (isReady && (message.expiresMs ?? Number.POSITIVE_INFINITY) > this.#clock.wallMs()) {
          const content = Buffer.from(message.source.subarray(message.contentStart, message.contentEnd))
          messages.push({ redelivered: message.isRedelivered, content })
          bytes += content.length
        }
        visit(offset + 1, index + 1)
      })
    }
    visit(0, from)
  }

  /** Calls `take` once, after a disk read if necessary. It gets undefined if the message is gone or damaged. */
  read(index: LogIndex, take: (message: PeekedMessage | undefined) => void): void {
    const { stored, returns } = this.#queue.awake().machine
    const found = stored.peek(index)
    if (found === undefined || this.#messageLog.damage.has(found.position)) {
      take(undefined)
      return
    }
    const { position, deadlineMs, delayedUntilMs, state, isRedelivered } = found
    if (!this.#messageLog.isInMemory(position)) {
      this.#messageLog.fetch(position, () => this.read(index, take))
      return
    }
    this.#messageLog.locate(position)
    const { buffer: source, recordStart, contentStart, contentEnd } = this.#messageLog.located
    take({
      index,
      state,
      isRedelivered,
      source,
      recordStart,
      contentStart,
      contentEnd,
      arrivedMs: headArrival(source, recordStart),
      expiresMs: this.#wallMsOf(deadlineMs),
      dueMs: this.#wallMsOf(delayedUntilMs),
      returns: returns.max === undefined ? undefined : returns.of(index),
    })
  }

  #wallMsOf(ms: number): number | undefined {
    return ms === Number.POSITIVE_INFINITY ? undefined : Math.round(this.#clock.wallMs() - this.#clock.nowMs() + ms)
  }
}

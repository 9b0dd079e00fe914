/** How many messages of a queue may wait, and how large they may be: what is too much is dropped, or refused before it comes. */
import type { QueueRules } from './queue-rules.ts'

const NONE = Number.POSITIVE_INFINITY

export class LengthLimits {
  #messagesMax = NONE
  #bytesMax = NONE
  #isRefusing = false
  /** Above these the first messages are dropped. */
  #keptMax = NONE
  #keptBytesMax = NONE

  obey({ messagesMax, bytesMax, isRefusing }: QueueRules): void {
    this.#messagesMax = messagesMax
    this.#bytesMax = bytesMax
    this.#isRefusing = isRefusing
    this.#keptMax = isRefusing ? NONE : messagesMax
    this.#keptBytesMax = isRefusing ? NONE : bytesMax
  }

  /** Hot. Whether so many messages are too many: some are to be dropped. */
  areExceededBy(messages: number, bytes: number): boolean {
    return messages > this.#keptMax || bytes > this.#keptBytesMax
  }

  /** Whether one more is to be refused, of `bodyBytes`. */
  refuse(messages: number, bytes: number, bodyBytes: number): boolean {
    return this.#isRefusing && (messages >= this.#messagesMax || bytes + bodyBytes > this.#bytesMax)
  }
}

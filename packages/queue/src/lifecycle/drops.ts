/**
 * What a queue lets go although nobody has taken it: messages whose time has come, the first ones of a queue that is too full, and all of a
 * purge. What rests counts as waiting, and goes first, for it has been at the head.
 */

import { MessageRing } from '../order/message-ring.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import type { Endings } from './endings.ts'
import type { QueueRules } from './queue-rules.ts'
import type { RestingMessages } from './resting-messages.ts'

/** Dropped in one go at most; whoever asked looks again whether there are more. */
const DROPS_MAX = 4096

export class Drops {
  readonly limits = new LengthLimits()
  /** Those that wait. */
  ready: ReadyOrder
  readonly #resting: RestingMessages
  readonly #endings: Endings

  constructor(ready: ReadyOrder, resting: RestingMessages, endings: Endings) {
    this.ready = ready
    this.#resting = resting
    this.#endings = endings
  }

  /** Hot. */
  get isOverfull(): boolean {
    return this.limits.areExceededBy(this.ready.size + this.#resting.size, this.ready.bytes + this.#resting.bytes)
  }

  /** Whether a message of that size is to be refused. */
  isFullFor(bodyBytes: number): boolean {
    const { size, bytes } = this.#resting
    return this.limits.refuse(this.ready.size + size, this.ready.bytes + bytes, bodyBytes)
  }

  /** Ends what is due, of the indexes up to `last`. True when there were too many for one go. */
  expire(nowMs: number, last: number): boolean {
    const due = new MessageRing()
    this.ready.moveDue(nowMs, last, due)
    const isFull = due.isFull
    while (due.size > 0) {
      due.take()
      this.#endings.end(due.takenIndex, due.takenPosition, due.takenMeta, 'expired')
    }
    return isFull
  }

  /** What is too much goes, as far as that is possible in one go. */
  dropFirst(): void {
    for (let left = DROPS_MAX; left > 0 && this.isOverfull; left -= 1) {
      if (this.#resting.endFirst('overflow')) continue
      this.ready.take()
      this.#endTaken('overflow')
    }
  }

  /** As `QueueMachine.purge`. */
  purge(last: number, max: number): number {
    let count = 0
    while (count < max && this.#resting.endFirst('purged')) count += 1
    for (; count < max && this.ready.takeUpTo(last); count += 1) this.#endTaken('purged')
    return count
  }

  #endTaken(ending: 'overflow' | 'purged'): void {
    const ready = this.ready
    this.#endings.end(ready.takenIndex, ready.takenPosition, ready.takenMeta, ending)
  }
}

const NONE = Number.POSITIVE_INFINITY

/** How many messages of a queue may wait, and how large they may be: what is too much is dropped, or refused before it comes. */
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

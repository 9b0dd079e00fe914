/**
 * The dead-letter targets of one queue that are full or do not respond, each with the messages that wait for it. A
 * blocked target is paused. Every second it is offered its oldest message, and then ever larger batches for as long as it
 * accepts them. So a retry costs the same however many messages wait.
 */
import type { QueueUid, Timer, Timers } from '@warren/kernel'
import type { DeadMessage } from '@warren/queue'

export const RETRY_MS = 1_000
const BATCH_GROWTH = 16
/** Half of the publisher's window, so that other targets are served meanwhile. */
const BATCH_MAX = 2_048

interface BlockedTargetsHost<Message> {
  readonly timers: Timers
  /** Whether a publish to the target has had no answer yet. */
  isAwaited(target: QueueUid): boolean
  /** The message is to be published again. `BlockedTargets.retried` must follow. */
  retry(message: Message, target: BlockedTarget<Message>): void
}

export class BlockedTarget<Message> {
  readonly uid: QueueUid
  isPaused = true
  batchSize = 1
  /** The messages of the last batch that have yet to be published. */
  retryingCount = 0
  /** From `first` on, the waiting messages, ascending by turn. */
  messages: Message[] = []
  first = 0

  constructor(uid: QueueUid) {
    this.uid = uid
  }
}

export class BlockedTargets<Message extends DeadMessage> {
  /** The waiting messages, counted once for each of their targets. */
  waitingCount = 0
  readonly #host: BlockedTargetsHost<Message>
  readonly #targets = new Map<QueueUid, BlockedTarget<Message>>()
  #timer: Timer | undefined = undefined

  constructor(host: BlockedTargetsHost<Message>) {
    this.#host = host
  }

  get uids(): Iterable<QueueUid> {
    return this.#targets.keys()
  }

  /** Hot. Whether the target is paused, or an earlier message waits for it. */
  mustWait(uid: QueueUid, message: Message): boolean {
    const target = this.#targets.get(uid)
    if (target === undefined) return false
    return target.isPaused || (target.messages[target.first]?.turn ?? message.turn) < message.turn
  }

  /** Nothing is published to the target until the next retry. */
  pause(uid: QueueUid): BlockedTarget<Message> {
    const target = this.#targets.get(uid) ?? new BlockedTarget<Message>(uid)
    this.#targets.set(uid, target)
    target.isPaused = true
    target.batchSize = 1
    this.#scheduleRetries()
    return target
  }

  /** Makes the message wait for the target, in the order of the turns. */
  add(uid: QueueUid, message: Message): void {
    const target = this.#targets.get(uid) ?? this.pause(uid)
    const { messages, first } = target
    const slot = slotAfter(target, message.turn)
    this.waitingCount += 1
    if (slot === messages.length || first === 0) {
      messages.splice(slot, 0, message)
      return
    }

    // A refused message returns to the front, where its batch has left a gap.
    messages.copyWithin(first - 1, first, slot)
    messages[slot - 1] = message
    target.first -= 1
  }

  /** A message that was passed to `BlockedTargetsHost.retry` has been published, or never will be. */
  retried(target: BlockedTarget<Message>): void {
    target.retryingCount -= 1
    this.continueWith(target.uid)
  }

  /** Hot. Retries the target's next batch, if the target has accepted the last one. */
  continueWith(uid: QueueUid): void {
    const target = this.#targets.get(uid)
    if (target !== undefined && !target.isPaused && this.#isIdle(target)) this.#retryBatch(target)
  }

  /** The first `max` messages of each target that follow `turn`. A message occurs once for each of its targets. */
  after(turn: number, max: number): readonly Message[] {
    return [...this.#targets.values()].flatMap((target) => {
      const slot = slotAfter(target, turn)
      return target.messages.slice(slot, slot + max)
    })
  }

  /** Removes the matching messages among the first `max` of each target, and returns each once for each target. */
  withdraw(max: number, isWithdrawn: (message: Message) => boolean): readonly Message[] {
    return [...this.#targets.values()].flatMap((target) => {
      const examined = target.messages.slice(target.first, target.first + max)
      const withdrawn = examined.filter(isWithdrawn)
      target.first += withdrawn.length
      this.waitingCount -= withdrawn.length
      for (const [at, message] of examined.filter((each) => !isWithdrawn(each)).entries())
        target.messages[target.first + at] = message
      return withdrawn
    })
  }

  close(): void {
    this.#timer?.cancel()
    this.#targets.clear()
  }

  #scheduleRetries(): void {
    this.#timer ??= this.#host.timers.after(RETRY_MS, () => {
      this.#timer = undefined
      for (const target of this.#targets.values()) {
        if (!target.isPaused) continue
        if (this.#isIdle(target)) this.#retryBatch(target)
        else this.#scheduleRetries()
      }
    })
  }

  /** True once every message that the target has refused is back in its place (DEADLETTER-2). */
  #isIdle(target: BlockedTarget<Message>): boolean {
    return target.retryingCount === 0 && !this.#host.isAwaited(target.uid)
  }

  #retryBatch(target: BlockedTarget<Message>): void {
    if (target.first > target.messages.length / 2) {
      target.messages = target.messages.slice(target.first)
      target.first = 0
    }

    const batch = target.messages.slice(target.first, target.first + target.batchSize)
    target.first += batch.length
    target.retryingCount = batch.length
    target.isPaused = false
    target.batchSize = Math.min(BATCH_MAX, target.batchSize * BATCH_GROWTH)
    this.waitingCount -= batch.length
    if (batch.length === 0) this.#targets.delete(target.uid)
    for (const message of batch) this.#host.retry(message, target)
  }
}

/** The slot in `messages` of the first waiting message that follows `turn`. */
function slotAfter({ messages, first }: BlockedTarget<DeadMessage>, turn: number): number {
  let [low, high] = [first, messages.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((messages[middle] as DeadMessage).turn <= turn)
      low = middle + 1 // middle < length.
    else high = middle
  }
  return low
}

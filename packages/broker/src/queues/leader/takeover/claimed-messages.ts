/**
 * The unacknowledged messages that clients hold from an earlier leader or session (`DeliveryClaims`), until each holder
 * has subscribed again.
 *
 * CLAIMED-1 The claims beyond the first slice are deferred, and applied in slices while the queue delivers nothing.
 * CLAIMED-2 A deferred claim is applied before its message is settled or locked.
 * CLAIMED-3 A holder resumes only once no claim is deferred, and no answer has been taken only in part.
 */
import { type LogIndex, NumberRing, PositionTable } from '@warren/kernel'
import type { QueueConsumer, QueueMachine } from '@warren/queue'
import type { Claim, ConsumerIdentity, LocalRequest } from '../../../queue-operations.ts'
import type { QueuePump } from '../pump/queue-pump.ts'

/** Claiming a message takes about as long as loading this many. */
export const CLAIM_COST = 16

interface Holder {
  readonly number: number
  /** Also has the messages that were settled since, or that another holder has claimed. */
  readonly claims: (readonly LogIndex[])[]
}

export class ClaimedMessages {
  readonly #machine: QueueMachine<LocalRequest>
  readonly #pump: Pick<QueuePump, 'blockForSlices'>
  readonly #holders = new Map<string, Holder>()
  #lastHolderNumber = 0
  /** The table's position field stores the number of the message's holder. */
  readonly #held = new PositionTable()
  readonly #deferred = new PositionTable()
  /** Also has the claims that were applied ahead of their slice. */
  readonly #deferredOrder = new NumberRing()
  /** The number of claims that may still be applied at once. */
  #immediateCount: number
  #partialAnswerCount = 0

  constructor(machine: QueueMachine<LocalRequest>, pump: Pick<QueuePump, 'blockForSlices'>, sliceMessages: number) {
    this.#machine = machine
    this.#pump = pump
    this.#immediateCount = sliceMessages / CLAIM_COST
  }

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  /** As `QueueMachine.claim`. A deferred claim is accepted even if the message is gone, whose settlement has no effect. */
  claim(index: LogIndex): boolean {
    if (this.#immediateCount > 0) {
      this.#immediateCount -= 1
      return this.#machine.claim(index)
    }

    if (this.#held.has(index) || this.#deferred.has(index)) return false
    // The queue delivers nothing until all claims are applied.
    if (this.#deferredOrder.size === 0) this.#pump.blockForSlices((messages) => this.#applySlice(messages))
    this.#deferred.set(index, 0, 0)
    this.#deferredOrder.push(index)
    return true
  }

  /** Records which consumer holds these unacknowledged messages. */
  add(claim: Claim): void {
    if (claim.indexes.length === 0) return
    const holder = this.#holderOf(claim)
    holder.claims.push(claim.indexes)
    for (const index of claim.indexes) {
      this.#held.take(index)
      this.#held.set(index, holder.number, 0)
    }
  }

  /** CLAIMED-3. No holder resumes until the result is called. */
  postponeResuming(): () => void {
    this.#partialAnswerCount += 1
    return () => {
      this.#partialAnswerCount -= 1
    }
  }

  /** Call it before the message is settled or locked. */
  applyIfDeferred(index: LogIndex): void {
    if (this.#deferred.take(index) && !this.#machine.claim(index)) this.#forget(index)
  }

  /** Hot. The message is about to be settled. */
  settling(index: LogIndex): void {
    if (this.#held.size === 0) return
    this.applyIfDeferred(index)
    this.#forget(index)
  }

  /** Gives every holder that has subscribed again its messages back. */
  resumeAll(): void {
    if (this.#holders.size > 0) for (const consumer of this.#machine.consumers()) this.resume(consumer)
  }

  /** Gives the consumer its messages back, if it is a holder. */
  resume(consumer: QueueConsumer<LocalRequest>): void {
    if (this.#holders.size === 0 || this.#deferredOrder.size > 0 || this.#partialAnswerCount > 0) return
    const key = keyOf(consumer.request.options)
    const holder = this.#holders.get(key)
    if (holder === undefined) return
    this.#holders.delete(key)

    const held = this.#held
    const indexes: LogIndex[] = []
    for (const claim of holder.claims) {
      for (const index of claim) {
        if (!held.find(index) || held.takenPosition !== holder.number) continue
        this.#forget(index)
        indexes.push(index)
      }
    }
    if (indexes.length > 0) this.#machine.resume(consumer, indexes)
  }

  /** Returns true if claims remain. */
  #applySlice(sliceMessages: number): boolean {
    const order = this.#deferredOrder
    for (let left = sliceMessages / CLAIM_COST; left > 0 && order.size > 0; left -= 1)
      this.applyIfDeferred(order.shift() as LogIndex) // `claim` has pushed it.
    if (order.size > 0) return true
    this.resumeAll()
    return false
  }

  #forget(index: LogIndex): void {
    if (this.#held.take(index) && this.#held.size === 0) this.#holders.clear()
  }

  #holderOf(identity: ConsumerIdentity): Holder {
    const key = keyOf(identity)
    const known = this.#holders.get(key)
    if (known !== undefined) return known
    this.#lastHolderNumber += 1
    const holder = { number: this.#lastHolderNumber, claims: [] }
    this.#holders.set(key, holder)
    return holder
  }
}

function keyOf({ connectionId, channelName, consumerTag }: ConsumerIdentity): string {
  return JSON.stringify([connectionId, channelName, consumerTag])
}

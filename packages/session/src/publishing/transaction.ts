/**
 * The transactions of one channel (AMQP 0-9-1 §1.9; RabbitMQ: Transactions). Publishes and settlements are buffered
 * until the commit. A publish is routed and checked on arrival, but a mandatory one is returned if none of its queues
 * is left at the commit.
 *
 * A commit publishes, then settles, and succeeds when every queue has accepted its messages as for a confirm. It is
 * atomic only if a single queue is involved.
 */

import {
  type ConfirmParts,
  contentMessageId,
  isNoneUp,
  publishDelayed,
  type QueueHandle,
  type SettleOutcome,
} from '@warren/broker'
import { contentStartOf, MessageRef, NO_TTL } from '@warren/kernel'
import type { Deliveries } from '../consuming/deliveries.ts'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

interface HeldPublish {
  readonly targets: readonly QueueHandle[]
  readonly isMandatory: boolean
  readonly record: Buffer
  /** Counted from the commit; `NO_TTL` if no exchange delays the message. */
  readonly delayMs: number
  /** The transaction also settles the message with the same deduplication id in each of `targets`. */
  readonly isReplacement?: true
}

interface HeldSettlement {
  readonly tag: number
  readonly outcome: SettleOutcome
}

export class Transaction {
  readonly #scope: ChannelScope
  readonly #deliveries: Deliveries
  #publishes: HeldPublish[] = []
  #settlements: HeldSettlement[] = []
  #annotations: [tag: number, annotations: Buffer][] = []
  readonly #settledTags = new Set<number>()
  #heldBytes = 0
  #isRefused = false
  readonly #settlesLast: boolean

  /** With `settlesLast`, a commit settles only after its publishes are safe, and fails rather than return one. */
  constructor(scope: ChannelScope, deliveries: Deliveries, settlesLast = false) {
    this.#settlesLast = settlesLast
    this.#deliveries = deliveries
    this.#scope = scope
  }

  get publishCount(): number {
    return this.#publishes.length
  }

  get settlementCount(): number {
    return this.#settlements.length
  }

  publish(targets: readonly QueueHandle[], isMandatory: boolean, message: MessageRef, delayMs: number): void {
    const record = Buffer.allocUnsafeSlow(message.recordBytes)
    message.write(record, 0)
    this.#publishes.push({ targets, isMandatory, record, delayMs })
    this.#heldBytes += record.length
    const error = this.#scope.host.holdBytes(record.length)
    if (error === undefined) return
    this.refuse()
    throw new Refusal(error)
  }

  /** A publish was not accepted, so the commit has to fail. */
  refuse(): void {
    this.#isRefused = true
  }

  /** The tag is checked now and settled at the commit. */
  settle(tag: number, isMultiple: boolean, outcome: SettleOutcome): void {
    for (const found of this.#deliveries.outstandingTags(tag, isMultiple)) {
      if (this.#settledTags.has(found)) {
        if (isMultiple) continue
        throw new Refusal({ kind: 'unknownDeliveryTag', tag })
      }
      this.#settledTags.add(found)
      this.#settlements.push({ tag: found, outcome })
    }
  }

  /** The annotations are added when the commit settles the delivery. */
  annotate(tag: number, annotations: Buffer): void {
    this.#annotations.push([tag, annotations])
  }

  /** `done` is called when all parts have settled. A refused publish is an error. */
  commit(done: () => void): void {
    const isLost = ({ isMandatory, targets }: HeldPublish): boolean => isMandatory && isNoneUp(this.#current(targets))
    if (this.#isRefused || (this.#settlesLast && this.#publishes.some(isLost))) {
      this.rollback()
      throw new Refusal({ kind: 'partialCommit' })
    }
    const publishes = this.#withReplacements()
    const settlements = this.#settlements
    const annotated = this.#annotations
    this.rollback()
    const { host, broker, sink } = this.#scope
    this.#scope.begin()
    const parts = new CommitParts(publishes.length)
    const message = new MessageRef()
    publishes.forEach((publish, index) => {
      const { record } = publish
      message.read(record, 0, record.length)
      if (publish.isReplacement) message.markAsReplacement()
      const targets = this.#current(publish.targets)
      if (publish.isMandatory && isNoneUp(targets)) {
        sink.returned(0, record, message.contentStart, record.length)
      }
      if (targets.length === 0) {
        parts.expect(index, 0)
        return
      }
      const gate = publishDelayed(broker.dispatcher, targets, message, publish.delayMs, parts, index)
      if (gate !== undefined) host.waitAtGate(gate)
    })
    const settle = (): void => {
      for (const [tag, annotations] of annotated) this.#deliveries.annotate(tag, annotations)
      for (const { tag, outcome } of settlements) this.#deliveries.settle(tag, false, outcome)
    }
    if (!this.#settlesLast) settle()
    parts.whenSettled((hasFailed) => {
      this.#scope.finish(() => {
        if (hasFailed) throw new Refusal({ kind: 'partialCommit' })
        if (this.#settlesLast) settle()
        done()
      })
    })
  }

  /** Requeues the unacknowledged messages that this transaction does not settle. */
  recover(): void {
    const deliveries = this.#deliveries
    for (const tag of deliveries.outstandingTags(0, true)) {
      if (!this.#settledTags.has(tag)) deliveries.settle(tag, false, 'release')
    }
  }

  /**
   * A commit publishes before it settles, so a deduplicating queue still has the id of a message that the transaction
   * removes. A publish with that id is split off for that queue and marked, or the queue would lose both messages.
   */
  #withReplacements(): readonly HeldPublish[] {
    const removed = new Set<string>()
    for (const { tag, outcome } of this.#settlements) {
      const delivered = outcome === 'ack' || outcome === 'discard' ? this.#deliveries.idOf(tag) : undefined
      if (delivered !== undefined) removed.add(`${delivered.uid} ${delivered.id}`)
    }
    if (removed.size === 0) return this.#publishes
    return this.#publishes.flatMap((publish): readonly HeldPublish[] => {
      const id = contentMessageId(publish.record, contentStartOf(publish.record, 0))
      const replaced = publish.targets.filter(({ record }) => id !== undefined && removed.delete(`${record.uid} ${id}`))
      if (replaced.length === 0) return [publish]
      const others = publish.targets.filter((target) => !replaced.includes(target))
      return [
        { ...publish, targets: replaced, delayMs: NO_TTL, isReplacement: true },
        { ...publish, targets: others, isMandatory: false },
      ]
    })
  }

  /** A queue may have changed its leader, or been deleted, since the publish. */
  #current(targets: readonly QueueHandle[]): readonly QueueHandle[] {
    const { directory, metadata } = this.#scope.broker
    return targets.flatMap(({ record }) => {
      const now = metadata.metadata.queueByUid(record.uid)
      return now === undefined ? [] : directory.get(now)
    })
  }

  /** Discards the buffered work. Deliveries that were settled in it remain unacknowledged and are not requeued. */
  rollback(): void {
    this.#publishes = []
    this.#settlements = []
    this.#annotations = []
    this.#settledTags.clear()
    this.#isRefused = false
    this.#scope.host.holdBytes(-this.#heldBytes)
    this.#heldBytes = 0
  }
}

/** Counts the parts of all publishes of one commit. */
class CommitParts implements ConfirmParts {
  #publishesExpected: number
  #parts = 0
  #hasFailed = false
  #done: ((hasFailed: boolean) => void) | undefined = undefined

  constructor(publishes: number) {
    this.#publishesExpected = publishes
  }

  expect(_index: number, parts: number): void {
    this.#publishesExpected -= 1
    this.#parts += parts
  }

  partDone(_index: number): void {
    this.#parts -= 1
    this.#finishIfSettled()
  }

  partFailed(_index: number): void {
    this.#hasFailed = true
    this.#parts -= 1
    this.#finishIfSettled()
  }

  /** Calls `done` once, immediately if all parts have already settled. */
  whenSettled(done: (hasFailed: boolean) => void): void {
    this.#done = done
    this.#finishIfSettled()
  }

  #finishIfSettled(): void {
    const done = this.#done
    if (done === undefined || this.#publishesExpected > 0 || this.#parts > 0) return
    this.#done = undefined
    done(this.#hasFailed)
  }
}

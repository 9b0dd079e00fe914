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
import { MessageRef, NO_TTL } from '@warren/kernel'
import type { Deliveries } from '../consuming/deliveries.ts'
import { Refusal, type SessionError } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

/** The heap memory of a buffered publish or annotation, besides its bytes. */
const ENTRY_BYTES = 400
const SETTLEMENT_BYTES = 100
const OUTCOME_BYTES = 128

interface BufferedPublish {
  readonly targets: readonly QueueHandle[]
  readonly isMandatory: boolean
  /** A copy of the record, or a large message that is pinned in the memory that received it. */
  readonly buffered: Buffer | MessageRef
  /** Counted from the commit; `NO_TTL` if no exchange delays the message. */
  readonly delayMs: number
  /** The transaction also settles the message with the same deduplication id in each of `targets`. */
  readonly isReplacement?: true
}

interface BufferedSettlement {
  readonly tag: number
  readonly outcome: SettleOutcome
}

export class Transaction {
  /** The protocol has held the messages under the same limits until now, so none is refused for its memory. */
  isAdmitted = false
  readonly #scope: ChannelScope
  readonly #deliveries: Deliveries
  #publishes: BufferedPublish[] = []
  #settlements: BufferedSettlement[] = []
  #annotations: [tag: number, annotations: Buffer][] = []
  readonly #settledTags = new Set<number>()
  #bufferedBytes = 0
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
    this.#publishes.push({ targets, isMandatory, buffered: this.#hold(message), delayMs })
    const bytes = message.recordBytes + ENTRY_BYTES
    this.#bufferedBytes += bytes
    const error = this.#scope.host.holdBytes('transaction', bytes)
    if (error === undefined || this.isAdmitted) return
    // The commit can only fail now, so the messages need no memory. The settlements stay until the rollback.
    this.#unpin(this.#publishes.splice(0))
    this.#charge(-this.#bufferedBytes)
    this.refuse()
    throw new Refusal(error)
  }

  /** Charges the outcomes that a protocol holds until the commit. They are never refused, like settlements. */
  holdOutcomes(count: number): void {
    this.#charge(count * OUTCOME_BYTES)
  }

  /** Charges the annotations of `count` such outcomes, or charges nothing and returns the refusal. */
  holdAnnotations(count: number, annotations: Buffer): SessionError | undefined {
    const { host } = this.#scope
    const bytes = count * (ENTRY_BYTES + annotations.length)
    const error = host.holdBytes('transaction', bytes)
    if (error === undefined) this.#bufferedBytes += bytes
    else host.account.release('transaction', bytes)
    return error
  }

  /** Settlements are never refused, because they free memory. The unacknowledged deliveries bound their number. */
  #charge(bytes: number): void {
    this.#bufferedBytes += bytes
    this.#scope.host.account.charge('transaction', bytes)
  }

  #hold(message: MessageRef): Buffer | MessageRef {
    if (this.#scope.broker.directory.messageLog.buffers.pin(message.source)) {
      const pinned = new MessageRef()
      pinned.copyFrom(message)
      return pinned
    }
    const record = Buffer.allocUnsafeSlow(message.recordBytes)
    message.write(record, 0)
    return record
  }

  #unpin(publishes: readonly BufferedPublish[]): void {
    const { buffers } = this.#scope.broker.directory.messageLog
    for (const { buffered } of publishes) if (buffered instanceof MessageRef) buffers.unpin(buffered.source)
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
      this.#charge(SETTLEMENT_BYTES)
    }
  }

  /** The annotations are added when the commit settles the delivery. */
  annotate(tag: number, annotations: Buffer): void {
    this.#annotations.push([tag, annotations])
    this.#charge(ENTRY_BYTES + annotations.length)
  }

  /** `done` is called when all parts have settled. A refused publish is an error. */
  commit(done: () => void): void {
    const isLost = ({ isMandatory, targets }: BufferedPublish): boolean =>
      isMandatory && isNoneUp(this.#current(targets))
    if (this.#isRefused || (this.#settlesLast && this.#publishes.some(isLost))) {
      this.rollback()
      throw new Refusal({ kind: 'partialCommit' })
    }
    const publishes = this.#withReplacements()
    const settlements = this.#settlements
    const annotated = this.#annotations
    const pinned = this.#reset()
    const { host, broker, sink } = this.#scope
    this.#scope.begin()
    const parts = new CommitParts(publishes.length)
    const message = new MessageRef()
    publishes.forEach((publish, index) => {
      readBuffered(publish, message)
      if (publish.isReplacement) message.markAsReplacement()
      const targets = this.#current(publish.targets)
      if (publish.isMandatory && isNoneUp(targets)) {
        sink.returned(0, message.source, message.contentStart, message.contentEnd)
      }
      if (targets.length === 0) {
        parts.expect(index, 0)
        return
      }
      const gate = publishDelayed(broker.dispatcher, targets, message, publish.delayMs, parts, index)
      if (gate !== undefined) host.waitAtGate(gate)
    })
    this.#unpin(pinned)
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
  #withReplacements(): readonly BufferedPublish[] {
    const removed = new Set<string>()
    for (const { tag, outcome } of this.#settlements) {
      const delivered = outcome === 'ack' || outcome === 'discard' ? this.#deliveries.idOf(tag) : undefined
      if (delivered !== undefined) removed.add(`${delivered.uid} ${delivered.id}`)
    }
    if (removed.size === 0) return this.#publishes
    const message = new MessageRef()
    return this.#publishes.flatMap((publish): readonly BufferedPublish[] => {
      readBuffered(publish, message)
      const id = contentMessageId(message.source, message.contentStart)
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
    this.#unpin(this.#reset())
  }

  /** Starts the next transaction. Returns the publishes of this one, which the caller must unpin. */
  #reset(): readonly BufferedPublish[] {
    const publishes = this.#publishes
    this.#publishes = []
    this.#settlements = []
    this.#annotations = []
    this.#settledTags.clear()
    this.#isRefused = false
    this.#charge(-this.#bufferedBytes)
    return publishes
  }
}

function readBuffered({ buffered }: BufferedPublish, message: MessageRef): void {
  if (buffered instanceof MessageRef) message.copyFrom(buffered)
  else message.read(buffered, 0, buffered.length)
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

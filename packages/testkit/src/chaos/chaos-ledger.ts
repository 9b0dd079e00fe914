// Records every publish, confirm, delivery and settlement of a chaos run, and collects the violations of its rules.

import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { keyOfBody, NumberedBodies } from '../clients/index.ts'
import { FaultTimes } from './fault-times.ts'

/** A delivery this long after the settlement cannot have been in flight to a live client. */
const IN_FLIGHT_MS = 10_000
const VIOLATIONS_MAX = 20

/** One basic.publish. */
export interface Publish {
  readonly body: Buffer
  readonly copies: readonly LedgerMessage[]
}

interface MessageFacts {
  /** The publishing channel. */
  readonly life: number
  /** Increases by one with each publish on the channel. */
  readonly number: number
  readonly persistent: boolean
  readonly queue: string
  /** On the wall clock, as the times in the nodes' logs. */
  readonly publishedMs: number
  /** When the settlement was known to be on the broker's disk. */
  settledForGoodMs: number | undefined
  deliveries: number
  deliveredMs: number
}

/** A message in one of its queues. It is settled once a client has sent an ack or a reject without requeue. */
export type LedgerMessage = MessageFacts & LedgerState

export interface LedgerTotals {
  readonly published: number
  readonly confirmed: number
  readonly refused: number
  readonly delivered: number
  readonly redelivered: number
  /** Delivered again without the `redelivered` flag. */
  readonly unmarked: number
  readonly settledForGood: number
}

/** One basic.consume. */
export interface ConsumerLife {
  readonly name: string
  readonly queue: string
  readonly sinceMs: number
  /** It is the only consumer of its queue and never requeues, so the order of deliveries is checked. */
  readonly isOrdered: boolean
  readonly highest: Map<number, number>
}

export class ChaosLedger {
  readonly violations: string[] = []
  readonly faults = new FaultTimes()
  readonly #messages = new Ledger<MessageFacts>()
  readonly #bodies = new NumberedBodies()
  readonly #forgetsSettlements: boolean
  readonly #counts = { confirmed: 0, refused: 0, delivered: 0, redelivered: 0, unmarked: 0, settledForGood: 0 }

  /** `forgetsSettlements`: a new leader may redeliver messages that were settled on the previous leader. */
  constructor({ forgetsSettlements = false }: { readonly forgetsSettlements?: boolean } = {}) {
    this.#forgetsSettlements = forgetsSettlements
  }

  get totals(): LedgerTotals {
    return { published: this.#messages.size, ...this.#counts }
  }

  violation(text: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push(`${new Date().toISOString()} ${text}`)
  }

  /** Returns the id of a new publishing channel. */
  beginLife(): number {
    return this.#bodies.openChannel()
  }

  /** Records the next message of the channel `life`, which is routed to all of `queues`. */
  publish(life: number, queues: readonly string[], persistent: boolean, bytes: number): Publish {
    const { key, number, body } = this.#bodies.next(life, bytes)
    const publishedMs = Date.now()
    const facts = { life, number, persistent, publishedMs, settledForGoodMs: undefined, deliveries: 0, deliveredMs: 0 }
    return { body, copies: queues.map((queue) => this.#messages.add(`${queue}/${key}`, { ...facts, queue })) }
  }

  /** `error` is the argument of amqplib's confirm callback. Returns true for a confirm. */
  answered({ copies }: Publish, error: unknown): boolean {
    const isConfirmed = error === null || error === undefined
    for (const message of copies) message.isConfirmed = isConfirmed
    this.#counts[isConfirmed ? 'confirmed' : 'refused'] += copies.length
    return isConfirmed
  }

  /** Returns undefined for a message that is corrupt or was never published. */
  delivered(body: Buffer, redelivered: boolean, consumer: ConsumerLife): LedgerMessage | undefined {
    const key = `${consumer.queue}/${keyOfBody(body) ?? 'corrupt'}`
    const message = this.#messages.find(key)
    if (message === undefined) {
      this.violation(`${consumer.name} received a message that was never published: ${body.length} bytes, ${key}`)
      return undefined
    }
    this.#counts.delivered += 1
    if (redelivered) this.#counts.redelivered += 1
    else if (message.deliveries > 0) this.#countUnmarked(key, message, consumer)
    message.deliveries += 1
    message.deliveredMs = performance.now()
    this.#checkGone(key, message, consumer)
    if (consumer.isOrdered && !redelivered) this.#checkOrder(key, message, consumer)
    return message
  }

  /** Records that the settlements of these messages are on the disk of the queue's node. */
  settledForGood(messages: readonly LedgerMessage[]): void {
    if (this.#forgetsSettlements) return
    for (const message of messages) message.settledForGoodMs ??= performance.now()
    this.#counts.settledForGood += messages.length
  }

  /**
   * Call this after all queues were drained. `restartedMs` has the wall time at which each queue last lost its memory,
   * which excuses the transient messages from before.
   */
  checkLoss(restartedMs: ReadonlyMap<string, number>): void {
    const mustSurvive = ({ persistent, queue, publishedMs }: LedgerMessage): boolean =>
      persistent || publishedMs > (restartedMs.get(queue) ?? 0)
    const lost = [...this.#messages.owed()].filter(([, message]) => mustSurvive(message))
    for (const [key, { deliveries }] of lost.slice(0, 5)) {
      this.violation(`confirmed and lost: ${key}, delivered ${deliveries} times`)
    }
    if (lost.length > 0) this.violation(`${lost.length} confirmed messages are lost`)
  }

  /** A consumer on a partitioned node may read its first delivery after another consumer got the redelivery. A new consumer may not. */
  #countUnmarked(key: string, message: LedgerMessage, consumer: ConsumerLife): void {
    this.#counts.unmarked += 1
    if (consumer.sinceMs > message.deliveredMs) {
      this.violation(`${key} was redelivered to ${consumer.name} without the redelivered flag`)
    }
  }

  #checkGone(key: string, message: LedgerMessage, consumer: ConsumerLife): void {
    const goneMs = message.settledForGoodMs
    if (goneMs === undefined) return
    // An older consumer on a partitioned node may still read a message from its socket that another one has settled.
    const agoMs = performance.now() - goneMs
    if (consumer.sinceMs <= goneMs && agoMs < IN_FLIGHT_MS) return
    this.violation(`${key} was settled on disk and redelivered ${agoMs.toFixed(0)} ms later to ${consumer.name}`)
  }

  #checkOrder(key: string, message: LedgerMessage, consumer: ConsumerLife): void {
    const highest = consumer.highest.get(message.life) ?? 0
    if (message.number > highest) consumer.highest.set(message.life, message.number)
    else this.violation(`${key} was delivered to ${consumer.name} after number ${highest}`)
  }
}

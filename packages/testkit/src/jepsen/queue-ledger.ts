// Records for each message of the queue workload how its publish was answered and how often it was dequeued. It counts
// anomalies instead of failing, because the same workload also measures RabbitMQ.

import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { keyOfBody, keysInText, NumberedBodies } from '../clients/index.ts'

const EXAMPLES_MAX = 24

interface MessageFacts {
  readonly key: string
  readonly queue: string
  /** The publishing channel. */
  readonly life: number
  /** Increases by one with each publish on the channel. */
  readonly number: number
  /** Nacked, or returned as unroutable. */
  isRefused: boolean
  deliveries: number
  /** It was delivered without the `redelivered` flag. */
  wasUnmarked: boolean
  /** The round in which it was first dequeued. */
  dequeuedIn: number
}

/** It is settled once a consumer has sent an acknowledgement. */
export type Enqueued = MessageFacts & LedgerState

/** The highest number that one consumer has received, by queue and publishing channel. */
export type Stream = Map<string, number>

export interface LedgerCounts {
  readonly published: number
  readonly confirmed: number
  readonly refused: number
  readonly unanswered: number
  readonly dequeued: number
  /** Dequeues after the first of a message. */
  readonly duplicates: number
  /** Delivered without the `redelivered` flag more than once. A client can read the first delivery after a later one. */
  readonly unmarked: number
  /** Dequeued again in a later round, although the queues were empty in between. */
  readonly returned: number
  /** Confirmed, and first delivered after a later message of the same publisher. */
  readonly misordered: number
  /** As `misordered`, for messages that were refused or never answered. */
  readonly misorderedUnconfirmed: number
  readonly unexpected: number
  /** Confirmed and never dequeued, although all queues were drained. */
  readonly lost: number
  /** Lost messages that a node has saved for republishing. */
  readonly keptAside: number
  /** Confirmed and missing when its round was drained, but dequeued later. */
  readonly late: number
}

export class QueueLedger {
  /** Descriptions of the first anomalies. */
  readonly examples: string[] = []
  readonly #messages = new Ledger<MessageFacts>()
  readonly #bodies = new NumberedBodies()
  readonly #counts = { duplicates: 0, unmarked: 0, returned: 0, unexpected: 0, late: 0 }
  /** Confirmed, and not dequeued when their round was drained. */
  readonly #missed = new Set<Enqueued>()
  readonly #misordered: Enqueued[] = []
  round = 0
  /** The time at which a message was last dequeued for the first time. */
  progressMs = 0

  get unmarked(): number {
    return this.#counts.unmarked
  }

  /** Returns the id of a new publishing channel. */
  beginLife(): number {
    return this.#bodies.openChannel()
  }

  enqueue(life: number, queue: string, bytes: number): { readonly message: Enqueued; readonly body: Buffer } {
    const { key, number, body } = this.#bodies.next(life, bytes)
    const facts = { key, queue, life, number, isRefused: false, deliveries: 0, wasUnmarked: false, dequeuedIn: 0 }
    return { message: this.#messages.add(key, facts), body }
  }

  /** Returns undefined for a message that is corrupt or was never published to this queue. */
  delivered(queue: string, body: Buffer, isRedelivered: boolean, stream: Stream): Enqueued | undefined {
    const key = keyOfBody(body) ?? 'corrupt'
    const message = this.#messages.find(key)
    if (message === undefined || message.queue !== queue) {
      this.#counts.unexpected += 1
      this.#example(`${queue} delivered ${body.length} bytes that were never published to it: ${key}`)
      return undefined
    }
    const isFirst = message.deliveries === 0
    if (message.wasUnmarked && !isRedelivered) this.#counts.unmarked += 1
    message.wasUnmarked ||= !isRedelivered
    if (isFirst && !isRedelivered) this.#checkOrder(message, stream)
    message.deliveries += 1
    return message
  }

  /** Records that a consumer has sent the acknowledgement. */
  dequeued(message: Enqueued): void {
    if (message.isSettled) this.#counts.duplicates += 1
    else {
      message.dequeuedIn = this.round
      this.progressMs = performance.now()
    }
    message.isSettled = true
    if (message.dequeuedIn < this.round) {
      this.#counts.returned += 1
      this.#example(`${message.key} of ${message.queue} came back after round ${message.dequeuedIn} was drained`)
    }
    if (this.#missed.delete(message)) this.#counts.late += 1
  }

  /** Call this after the queues were drained. Returns how many messages have gone missing in this round. */
  countLost(): number {
    const lost = [...this.#messages.owed().values()].filter((message) => !this.#missed.has(message))
    for (const message of lost) {
      this.#missed.add(message)
      this.#example(`lost: ${message.key} of ${message.queue}, delivered ${message.deliveries} times`)
    }
    return lost.length
  }

  /** `keptAside`: the messages that nodes have saved for republishing, as text. */
  counts(keptAside: string): LedgerCounts {
    const saved = keysInText(keptAside)
    const messages = [...this.#messages.values()]
    const confirmed = messages.filter(({ isConfirmed }) => isConfirmed).length
    const refused = messages.filter(({ isRefused }) => isRefused).length
    const misordered = this.#misordered.filter(({ isConfirmed }) => isConfirmed).length
    return {
      published: messages.length,
      confirmed,
      refused,
      unanswered: messages.length - confirmed - refused,
      dequeued: messages.filter(({ isSettled }) => isSettled).length,
      misordered,
      misorderedUnconfirmed: this.#misordered.length - misordered,
      ...this.#counts,
      lost: this.#missed.size,
      keptAside: [...this.#missed].filter(({ key }) => saved.has(key)).length,
    }
  }

  #checkOrder(message: Enqueued, stream: Stream): void {
    const publisher = `${message.queue} ${message.life}`
    const highest = stream.get(publisher) ?? 0
    if (message.number > highest) {
      stream.set(publisher, message.number)
      return
    }
    this.#misordered.push(message)
    const answer = message.isConfirmed ? 'confirmed' : message.isRefused ? 'refused' : 'not answered yet'
    this.#example(`${message.key} of ${message.queue}, ${answer}, came after number ${highest} of the same publisher`)
  }

  #example(text: string): void {
    if (this.examples.length < EXAMPLES_MAX)
      this.examples.push(`round ${this.round}, ${new Date().toISOString()}: ${text}`)
  }
}

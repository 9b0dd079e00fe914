// The history of messages that must be processed in order by key: the message groups of a queue, or the keys of a
// super stream with a consumer group. Each key has one publisher.
import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { type Anomaly, always, type History, unlessMerged } from './history.ts'

interface Delivery {
  readonly consumer: string
  readonly isRedelivered: boolean
  /** The position in the order of all recorded events. */
  readonly step: number
}

interface GroupFacts {
  readonly id: string
  readonly key: string
  readonly deliveries: Delivery[]
  /** The step at which a consumer first finished processing the message. */
  processedStep: number
}

export class GroupHistory implements History {
  readonly #messages = new Ledger<GroupFacts>()
  readonly #unexpected: Anomaly[] = []
  #step = 0

  get confirmed(): number {
    return [...this.#messages.values()].filter(({ isConfirmed }) => isConfirmed).length
  }

  /** The message's `id` is its body. */
  publish(key: string): GroupFacts & LedgerState {
    const id = `${key}/${this.#messages.size + 1}`
    return this.#messages.add(id, { id, key, deliveries: [], processedStep: Number.POSITIVE_INFINITY })
  }

  /** `consumer` is unique for each subscription. */
  delivered(id: string, consumer: string, isRedelivered: boolean): void {
    this.#step += 1
    const message = this.#messages.find(id)
    if (message === undefined) this.#unexpected.push(always('unexpected', id))
    else message.deliveries.push({ consumer, isRedelivered, step: this.#step })
  }

  /** Call this before the acknowledgement is sent. */
  processed(id: string): void {
    this.#step += 1
    const message = this.#messages.find(id)
    if (message === undefined || message.isSettled) return
    message.isSettled = true
    message.processedStep = this.#step
  }

  anomalies(): Anomaly[] {
    const anomalies = [...this.#unexpected, ...[...this.#messages.owed().keys()].map((id) => always('lost', id))]
    const lastConfirmed = new Map<string, GroupFacts>()
    for (const message of this.#messages.values()) {
      const { id, key, deliveries } = message
      const previous = lastConfirmed.get(key)
      const early = previous && deliveries.find((delivery) => !follows(delivery, previous))
      if (early !== undefined)
        anomalies.push(unlessMerged('misordered', `${early.consumer} received ${id} before ${previous?.id}`))
      // The delivery without the flag need not arrive first: a frozen node sends it late.
      if (deliveries.filter(({ isRedelivered }) => !isRedelivered).length > 1)
        anomalies.push(unlessMerged('unflagged redelivery', id))
      if (message.isConfirmed) lastConfirmed.set(key, message)
    }
    return anomalies
  }
}

/** A consumer may receive a message once its predecessor has been processed, or was delivered to the same consumer. */
function follows({ consumer, step }: Delivery, previous: GroupFacts): boolean {
  if (previous.processedStep < step) return true
  return previous.deliveries.some((earlier) => earlier.consumer === consumer && earlier.step < step)
}

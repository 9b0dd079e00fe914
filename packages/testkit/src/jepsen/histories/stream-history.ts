// The history of a stream with named publishers. A message is its publisher's name and its publishing id.
import { type Anomaly, always, type History, unlessMerged } from './history.ts'

export interface NamedPublisher {
  readonly name: string
  /** After a reconnect it continues at the stream's sequence. Otherwise it resends only its unconfirmed messages. */
  readonly queriesSequence: boolean
  /** The highest publishing id that was sent. */
  sent: number
  /** The highest publishing id that was confirmed. The publisher skips no id, so all lower ones must be stored too. */
  confirmed: number
}

export function streamMessage(publisher: NamedPublisher, id: number): string {
  return `${publisher.name}/${id}`
}

export class StreamHistory implements History {
  /** The stream's messages by offset, according to the latest read from its beginning. */
  stored: readonly string[] = []
  readonly #publishers: NamedPublisher[] = []
  /** The messages that consumers received during the faults, by offset. */
  readonly #delivered = new Map<number, Set<string>>()
  readonly #recorded: Anomaly[] = []

  get confirmed(): number {
    return this.#publishers.reduce((sum, { confirmed }) => sum + confirmed, 0)
  }

  addPublisher(name: string, queriesSequence: boolean): NamedPublisher {
    const publisher = { name, queriesSequence, sent: 0, confirmed: 0 }
    this.#publishers.push(publisher)
    return publisher
  }

  /** An application that numbers new messages from a stale sequence loses them as duplicates. */
  sequenceQueried({ name, confirmed }: NamedPublisher, sequence: number): void {
    if (sequence >= confirmed) return
    const text = `the sequence of ${name} was ${sequence} after ${confirmed} had been confirmed`
    this.#recorded.push(unlessMerged('inconsistent read', text))
  }

  /** A chunk may begin before the offset that its consumer expects, but not after it. */
  chunkReceived(offset: number, expected: number): void {
    if (offset <= expected) return
    this.#recorded.push(always('inconsistent read', `a consumer skipped from offset ${expected} to ${offset}`))
  }

  delivered(offset: number, message: string): void {
    this.#delivered.set(offset, (this.#delivered.get(offset) ?? new Set<string>()).add(message))
  }

  anomalies(): Anomaly[] {
    const anomalies = [...this.#recorded]
    const found = new Set<string>()
    const highest = new Map<NamedPublisher, number>()
    for (const [offset, message] of this.stored.entries()) {
      const [name, digits] = message.split('/')
      const id = Number(digits)
      const publisher = this.#publishers.find((each) => each.name === name)
      const position = `${message} at offset ${offset}`
      if (publisher === undefined || !(id >= 1 && id <= publisher.sent)) anomalies.push(always('unexpected', position))
      else if (found.has(message)) anomalies.push(always('duplicate', position))
      else if (id > (highest.get(publisher) ?? 0)) highest.set(publisher, id)
      else anomalies.push((publisher.queriesSequence ? always : unlessMerged)('misordered', position))
      found.add(message)
    }
    for (const publisher of this.#publishers) {
      for (let id = 1; id <= publisher.confirmed; id += 1)
        if (!found.has(streamMessage(publisher, id))) anomalies.push(always('lost', streamMessage(publisher, id)))
    }
    return [...anomalies, ...this.#deliveryAnomalies(found)]
  }

  /** Consumers receive only committed messages, so each must still be stored, and at the same offset. */
  *#deliveryAnomalies(found: ReadonlySet<string>): Iterable<Anomaly> {
    for (const [offset, messages] of this.#delivered) {
      for (const message of messages) {
        if (message === this.stored[offset]) continue
        const text = `${message}, which a consumer received at offset ${offset}`
        yield found.has(message) ? unlessMerged('inconsistent read', text) : always('lost', text)
      }
    }
  }
}

// Checks that each target delivers every message of its publishers intact, once and in each publisher's order.
import { keyOfBody } from '@warren/testkit/clients'

export class ShapeLedger {
  /** For each target and each of its publishers, the number of the last message that has arrived. */
  readonly #arrived = new Map<string, Map<number, number>>()
  readonly #messagesPerPublisher: number
  #missing = 0
  delivered = 0

  constructor(messagesPerPublisher: number) {
    this.#messagesPerPublisher = messagesPerPublisher
  }

  get isComplete(): boolean {
    return this.#missing === 0
  }

  expect(target: string, publisher: number): void {
    this.#arrived.set(target, (this.#arrived.get(target) ?? new Map<number, number>()).set(publisher, 0))
    this.#missing += this.#messagesPerPublisher
  }

  /** Returns the violation, if the delivery is one. With `mayRepeat`, the message may have arrived before. */
  record(target: string, body: Buffer, mayRepeat: boolean): string | undefined {
    const key = keyOfBody(body)
    if (key === undefined) return 'a body is corrupt'
    const [publisher = 0, number = 0] = key.split('/').map(Number)
    const arrived = this.#arrived.get(target)
    const last = arrived?.get(publisher)
    if (arrived === undefined || last === undefined) return `message ${key} was not published to this target`
    if (mayRepeat && number <= last) return undefined
    if (number !== last + 1) return `message ${key} arrived after ${publisher}/${last}`

    arrived.set(publisher, number)
    this.#missing -= 1
    this.delivered += 1
    return undefined
  }

  describeMissing(): string {
    const isShort = (arrived: Map<number, number>): boolean =>
      [...arrived.values()].some((last) => last < this.#messagesPerPublisher)
    const targets = [...this.#arrived].filter(([, arrived]) => isShort(arrived)).map(([name]) => name)
    return `${this.#missing} messages are missing in ${targets.length} targets, such as ${targets[0] ?? 'none'}`
  }
}

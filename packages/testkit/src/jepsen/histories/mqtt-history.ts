// The history of persistent MQTT sessions that all subscribe to every message.
import { Ledger, type LedgerState } from '@warren/fakes/ledger'
import { type Anomaly, always, type History, unlessMerged } from './history.ts'

interface MqttFacts {
  readonly id: string
  readonly qos: 1 | 2
  /** The client id of the subscriber, for each time that the message was received. */
  readonly receivers: string[]
}

export class MqttHistory implements History {
  readonly #subscribers: readonly string[]
  readonly #messages = new Ledger<MqttFacts>()
  readonly #recorded: Anomaly[] = []

  constructor(subscribers: readonly string[]) {
    this.#subscribers = subscribers
  }

  get confirmed(): number {
    return [...this.#messages.values()].filter(({ isConfirmed }) => isConfirmed).length
  }

  /** The message's `id` is its payload. */
  publish(publisher: string, qos: 1 | 2): MqttFacts & LedgerState {
    const id = `${publisher}/qos${qos}/${this.#messages.size + 1}`
    return this.#messages.add(id, { id, qos, receivers: [] })
  }

  received(id: string, subscriber: string): void {
    const message = this.#messages.find(id)
    if (message === undefined) this.#recorded.push(always('unexpected', id))
    else message.receivers.push(subscriber)
  }

  /** Records the Session Present flag of a client whose session was stored before. */
  reconnected(clientId: string, isSessionPresent: boolean): void {
    if (!isSessionPresent) this.#recorded.push(always('session lost', clientId))
  }

  anomalies(): Anomaly[] {
    const anomalies = [...this.#recorded]
    for (const { id, qos, receivers, isConfirmed } of this.#messages.values()) {
      for (const subscriber of this.#subscribers) {
        const times = receivers.filter((each) => each === subscriber).length
        if (times === 0 && isConfirmed) anomalies.push(always('lost', `${id} for ${subscriber}`))
        if (times > 1 && qos === 2) anomalies.push(unlessMerged('duplicate', `${id} for ${subscriber}`))
      }
    }
    return anomalies
  }
}

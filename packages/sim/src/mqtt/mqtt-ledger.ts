/**
 * Checks what MQTT devices see. A payload is a number that increases over the whole run.
 *
 * Q1 Each persistent subscriber receives every acknowledged message, and some member of the group every shared one.
 * Q2 A persistent subscriber receives a QoS 2 message at most once.
 * Q3 A retained message is the last one that was acknowledged before the SUBSCRIBE, or a later one.
 * Q4 A persistent session is present at every reconnect (device.ts).
 * Q5 A message arrives with the topic and the QoS of its publish, but at QoS 1 in the group. A lower QoS would evade Q2.
 */
import type { World } from '../world/world.ts'
import type { Message } from './mqtt-link.ts'

const GROUP = 'the group'

export class MqttLedger {
  readonly counts = { acknowledged: 0, delivered: 0, duplicates: 0, retainedChecked: 0 }
  /** The last acknowledged retained payload, by topic. */
  readonly retained = new Map<string, number>()
  readonly #world: World
  readonly #subscribers: readonly string[]
  /** Both hold `receiver payload`. */
  readonly #owed = new Set<string>()
  readonly #received = new Set<string>()
  /** By payload. */
  readonly #published = new Map<string, Message>()

  constructor(world: World, subscribers: readonly string[]) {
    this.#world = world
    this.#subscribers = subscribers
  }

  /** Q1 holds if this is empty at the end. */
  get owed(): readonly string[] {
    return [...this.#owed]
  }

  published(message: Message): void {
    this.#published.set(message.payload, message)
  }

  acknowledged({ topic, payload, retain }: Message): void {
    this.counts.acknowledged += 1
    if (retain) this.retained.set(topic, Number(payload))
    for (const receiver of isShared(topic) ? [GROUP] : this.#subscribers) {
      if (!this.#received.has(`${receiver} ${payload}`)) this.#owed.add(`${receiver} ${payload}`)
    }
  }

  delivered(subscriber: string, { topic, payload, qos, retain }: Message): void {
    const key = `${isShared(topic) ? GROUP : subscriber} ${payload}`
    const sent = this.#published.get(payload)
    if (topic !== sent?.topic || qos !== (isShared(topic) ? 1 : sent.qos))
      this.#world.fail(`Q5: ${subscriber} received ${payload} on ${topic} at QoS ${qos}, unlike its publish`)
    if (retain) return
    if (this.#received.has(key) && qos === 2) this.#world.fail(`Q2: ${subscriber} received ${payload} twice`)
    this.counts[this.#received.has(key) ? 'duplicates' : 'delivered'] += 1
    this.#received.add(key)
    this.#owed.delete(key)
  }

  /** `before` is a copy of `retained` from the time of the SUBSCRIBE. */
  retainedDelivered({ topic, payload }: Message, before: ReadonlyMap<string, number>): void {
    this.counts.retainedChecked += 1
    if (Number(payload) < (before.get(topic) ?? 0))
      this.#world.fail(`Q3: ${topic} has retained ${payload}, although ${before.get(topic)} was acknowledged`)
  }
}

function isShared(topic: string): boolean {
  return topic.startsWith('shared/')
}

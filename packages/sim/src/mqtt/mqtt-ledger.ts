/**
 * Checks what MQTT devices see. A payload is a number that increases over the whole run.
 *
 * SIM-MQTT-1 Each persistent subscriber receives every acknowledged message, and some member of the group every shared
 * one.
 * SIM-MQTT-2 A persistent subscriber receives a QoS 2 message at most once, unless clocks were stepped by the lifetime of
 * its deduplication id since it was published (guarantee-limits.md, "Clocks").
 * SIM-MQTT-3 A retained message is the last one that was acknowledged before the SUBSCRIBE, or a later one.
 * SIM-MQTT-4 A persistent session is present at every reconnect after its first SUBACK or PUBREC (device.ts).
 * SIM-MQTT-5 A message arrives with the topic and the QoS of its publish, but at QoS 1 in the group. A lower QoS would
 * evade SIM-MQTT-2.
 * SIM-MQTT-6 A clean session receives every acknowledged message that was published while it was subscribed, unless it
 * ends. The exception is a node behind a rejecting firewall that does not have the subscription's bindings yet
 * (guarantee-limits.md, "Unreachable nodes").
 * SIM-MQTT-7 A message is routed, and delivered, exactly if a filter matches it.
 * SIM-MQTT-8 The will of a connection does not arrive after a message of the same client's next connection. A leader
 * may deliver that message before it is safe, and then fail. The message must then be delivered again, after the will.
 */
import { present } from '@warren/kernel'
import type { Message } from '../clients/mqtt-link.ts'
import type { World } from '../world/world.ts'

const GROUP = 'the group'
/** An hour beyond the default session expiry. */
const ID_LIFETIME_MS = 25 * 3_600_000
/** No filter matches this topic, although one matches its routing key. */
export const UNMATCHED_TOPIC = 'data.dotted.value'
/** The payload is `will N` or `online N`, where N counts the connections. */
export const STATUS_TOPIC = 'status'

export class MqttLedger {
  readonly counts = { acknowledged: 0, delivered: 0, duplicates: 0, retainedChecked: 0, owedToClean: 0, wills: 0 }
  /** The last acknowledged retained payload, by topic. */
  readonly retained = new Map<string, number>()
  readonly #world: World
  readonly #subscribers: readonly string[]
  /** Both hold `receiver payload`. */
  readonly #owed = new Set<string>()
  readonly #received = new Set<string>()
  /** The subscribed clean sessions, each with the metadata index at its SUBACK and the payloads published since. */
  readonly #listeners = new Map<string, { readonly index: number; readonly payloads: Set<string> }>()
  /**
   * The numbers of the connections, in the order in which brokers read their CONNECT. A node that is cut off or frozen
   * can read an abandoned one after the next, and no broker can tell that from a new connection.
   */
  readonly #connections: number[] = []
  /** By the number of the connection. */
  readonly #connectedAtMs = new Map<number, number>()
  /** By subscriber: the number of the latest connection that it has seen online. */
  readonly #online = new Map<string, number>()
  /** By the delivery that has to be repeated. */
  readonly #lateWills = new Map<string, string>()
  /** By payload. */
  readonly #published = new Map<string, Message>()
  readonly #publishedAtMs = new Map<string, number>()
  /** SIM-MQTT-2 applies to the payloads above this one. */
  #lastRepeatable = 0

  constructor(world: World, subscribers: readonly string[]) {
    this.#world = world
    this.#subscribers = subscribers
  }

  /** SIM-MQTT-1 and SIM-MQTT-6 hold if this is empty at the end. */
  get owed(): readonly string[] {
    return [...this.#owed]
  }

  /** Exempts the payloads up to this one from SIM-MQTT-2, because of a partition under `autoheal`. */
  allowDuplicatesUpTo(payload: number): void {
    this.#lastRepeatable = payload
  }

  /** `outdatedIndex` is the applied index of a node that may route the message although it was declared down. */
  published(message: Message, outdatedIndex = Number.POSITIVE_INFINITY): void {
    this.#published.set(message.payload, message)
    if (!this.#publishedAtMs.has(message.payload)) this.#publishedAtMs.set(message.payload, this.#world.nowMs)
    if (isShared(message.topic)) return
    for (const { index, payloads } of this.#listeners.values())
      if (index <= outdatedIndex) payloads.add(message.payload)
  }

  /** The clean session has received its SUBACK. */
  listening(listener: string, index: number): void {
    this.#listeners.set(listener, { index, payloads: new Set() })
  }

  left(listener: string): void {
    for (const payload of this.#listeners.get(listener)?.payloads ?? []) this.#owed.delete(`${listener} ${payload}`)
    this.#listeners.delete(listener)
  }

  /** SIM-MQTT-8 holds if this is empty at the end. */
  get lateWills(): readonly string[] {
    return [...this.#lateWills.values()]
  }

  connectRead(number: number): void {
    this.#connections.push(number)
    this.#connectedAtMs.set(number, this.#world.nowMs)
  }

  statusDelivered(subscriber: string, payload: string, hasFailedSince: (sinceMs: number) => boolean): void {
    const [kind, number] = payload.split(' ')
    const online = this.#online.get(subscriber) ?? 0
    const key = `${subscriber} ${payload}`
    const isLatest = this.#connections.indexOf(Number(number)) >= this.#connections.indexOf(online)
    if (kind === 'online') {
      if (isLatest) this.#online.set(subscriber, Number(number))
      this.#lateWills.delete(key)
      return
    }
    if (this.#received.has(key)) return // A subscriber that reconnects may receive it again.
    this.#received.add(key)
    this.counts.wills += 1
    if (isLatest) return
    const problem = `${subscriber} received ${payload} after online ${online}`
    if (!hasFailedSince(this.#connectedAtMs.get(Number(number)) ?? 0)) this.#world.fail(`SIM-MQTT-8: ${problem}`)
    this.#lateWills.set(`${subscriber} online ${online}`, problem)
  }

  acknowledged({ topic, payload, retain }: Message): void {
    if (topic === UNMATCHED_TOPIC || topic === STATUS_TOPIC) return
    const listeners = [...this.#listeners].filter(([, { payloads }]) => payloads.has(payload)).map(([name]) => name)
    this.counts.owedToClean += listeners.length
    this.counts.acknowledged += 1
    if (retain) this.retained.set(topic, Number(payload))
    for (const receiver of isShared(topic) ? [GROUP] : [...this.#subscribers, ...listeners]) {
      if (!this.#received.has(`${receiver} ${payload}`)) this.#owed.add(`${receiver} ${payload}`)
    }
  }

  delivered(subscriber: string, { topic, payload, qos, retain }: Message): void {
    const key = `${isShared(topic) ? GROUP : subscriber} ${payload}`
    const sent = this.#published.get(payload)
    if (topic === UNMATCHED_TOPIC)
      this.#world.fail(`SIM-MQTT-7: ${subscriber} received ${payload}, which no filter matches`)
    if (topic !== sent?.topic || qos !== (isShared(topic) ? 1 : sent.qos))
      this.#world.fail(`SIM-MQTT-5: ${subscriber} received ${payload} on ${topic} at QoS ${qos}, unlike its publish`)
    if (retain) return
    const isOnce = qos === 2 && Number(payload) > this.#lastRepeatable && this.#subscribers.includes(subscriber)
    const isRemembered = this.#world.clockSteps.since(present(this.#publishedAtMs.get(payload))) < ID_LIFETIME_MS
    if (this.#received.has(key) && isOnce && isRemembered)
      this.#world.fail(`SIM-MQTT-2: ${subscriber} received ${payload} twice`)
    this.counts[this.#received.has(key) ? 'duplicates' : 'delivered'] += 1
    this.#received.add(key)
    this.#owed.delete(key)
  }

  /** `before` is a copy of `retained` from the time of the SUBSCRIBE. */
  retainedDelivered({ topic, payload }: Message, before: ReadonlyMap<string, number>): void {
    this.counts.retainedChecked += 1
    if (Number(payload) < (before.get(topic) ?? 0))
      this.#world.fail(`SIM-MQTT-3: ${topic} has retained ${payload}, although ${before.get(topic)} was acknowledged`)
  }
}

function isShared(topic: string): boolean {
  return topic.startsWith('shared/')
}

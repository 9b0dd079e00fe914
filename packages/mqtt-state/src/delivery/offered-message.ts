/** A message that a queue offers to MQTT subscribers, and the terms on which each of them receives it. */
import { contentRoutingKey, exactTopicOf, fullRoutingKey, MqttContent, readContentHeader } from '@warren/codec'
import { HEAD_HIDDEN_KEYS, headFlags, headHiddenKeys, NO_TTL, type Position } from '@warren/kernel'
import type { FilterIndex } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { MqttSubscription, Qos } from '../rules/contract.ts'
import type { Origin } from './flights.ts'

export interface Waiting {
  readonly position: Position
  readonly bytes: number
  readonly qos: Qos
  readonly retain: boolean
  readonly subscriptionIds: readonly number[]
  /** By `Clock.nowMs`; Infinity for a message that does not expire. */
  readonly expiresAtMs: number
  readonly origin: Origin | undefined
  readonly isDuplicate: boolean
  /** The clients that it waits for. */
  holders: number
}

const NO_CONTENT = Buffer.alloc(0)
const NO_KEYS: readonly string[] = []
const NO_IDS: readonly number[] = []

/** The combined options of a client's matching subscriptions. */
export interface Terms {
  readonly qos: Qos
  readonly retainAsPublished: boolean
  readonly subscriptionIds: readonly number[]
  readonly subscriptions?: readonly MqttSubscription[]
}

/** A client gets one copy, at the highest QoS and with all identifiers (MQTT-3.3.4-2). Undefined without subscriptions. */
export function termsOf(subscriptions: readonly MqttSubscription[]): Terms | undefined {
  if (subscriptions.length === 0) return undefined
  const ids = subscriptions.map(({ id }) => id).filter((id) => id !== 0)
  return {
    qos: subscriptions.reduce<Qos>((highest, { qos }) => Math.max(qos, highest) as Qos, 0),
    retainAsPublished: subscriptions.some(({ retainAsPublished }) => retainAsPublished),
    subscriptionIds: ids.length === 0 ? NO_IDS : ids,
    subscriptions,
  }
}

/** Hot path. One object is reused for all messages of a source, and is valid until the next `take`. */
export class OfferedMessage {
  readonly content: MqttContent
  source: Buffer = NO_CONTENT
  start = 0
  end = 0
  ttlLeftMs = NO_TTL
  /** Undefined unless the content is in this node's message log. */
  position: Position | undefined = undefined
  /** Defined only for a message that was published over MQTT (`exactTopicOf` in codec). */
  exactTopic: string | undefined = undefined
  /** By QoS: the form in which the message last began to wait for a client. */
  readonly waiting: (Waiting | undefined)[] = [undefined, undefined, undefined]
  /** The keys of CC and BCC, by which the message was routed too. */
  #extraKeys = NO_KEYS
  readonly #messageLog: MessageLog

  constructor(isSparkplug: boolean, messageLog: MessageLog) {
    this.#messageLog = messageLog
    this.content = new MqttContent(isSparkplug)
  }

  take(source: Buffer, start: number, end: number, ttlLeftMs = NO_TTL): this {
    this.source = source
    this.start = start
    this.end = end
    this.ttlLeftMs = ttlLeftMs
    this.position = this.#messageLog.positionOfLocated(source, start)
    for (let qos = 0; qos <= 2; qos += 1) this.waiting[qos] = undefined
    this.content.read(source, start, end)
    this.exactTopic = exactTopicOf(source, start, end)
    this.#extraKeys = this.exactTopic === undefined ? this.#readExtraKeys() : NO_KEYS
    return this
  }

  get routingKey(): string {
    return fullRoutingKey(contentRoutingKey(this.source, this.start), this.exactTopic)
  }

  get hasExtraKeys(): boolean {
    return this.#extraKeys.length > 0
  }

  /** The distinct values whose filter matches the message. */
  matchesIn<Value>(filters: FilterIndex<Value>): readonly Value[] {
    const found = filters.matching(this.routingKey, this.exactTopic)
    if (!this.hasExtraKeys) return found
    return [...new Set([...found, ...this.#extraKeys.flatMap((key) => filters.matching(key, undefined))])]
  }

  isFrom(clientId: string): boolean {
    const { publisherIdStart, propertiesStart } = this.content
    return (
      propertiesStart > publisherIdStart && this.source.toString('utf8', publisherIdStart, propertiesStart) === clientId
    )
  }

  /** The keys of BCC are in the head, which only a message in this node's log has. */
  #readExtraKeys(): readonly string[] {
    const { buffer, recordStart } = this.#messageLog.located
    const hasHidden = this.position !== undefined && (headFlags(buffer, recordStart) & HEAD_HIDDEN_KEYS) !== 0
    const hidden = hasHidden ? headHiddenKeys(buffer, recordStart) : NO_KEYS
    const shown = readContentHeader(this.source, this.start, 'CC')
    if (shown?.type !== 'array') return hidden
    return [...shown.value.flatMap((key) => (key.type === 'longstr' ? [key.value] : [])), ...hidden]
  }
}

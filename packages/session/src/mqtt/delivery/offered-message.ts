/** A message that a queue offers to MQTT subscribers, and the terms on which each of them receives it. */
import { MqttContent } from '@warren/codec'
import { NO_TTL, type Position } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'
import type { MqttSubscription, Qos } from '../rules/contract.ts'
import type { Waiting } from './waiting-messages.ts'

const NO_CONTENT = Buffer.alloc(0)
const NO_IDS: readonly number[] = []

/** The combined options of a client's matching subscriptions. */
export interface Terms {
  readonly qos: Qos
  readonly retainAsPublished: boolean
  readonly subscriptionIds: readonly number[]
}

/** A client gets one copy, at the highest QoS and with all identifiers (MQTT-3.3.4-2). Undefined without subscriptions. */
export function termsOf(subscriptions: readonly MqttSubscription[]): Terms | undefined {
  if (subscriptions.length === 0) return undefined
  const ids = subscriptions.map(({ id }) => id).filter((id) => id !== 0)
  return {
    qos: subscriptions.reduce<Qos>((highest, { qos }) => Math.max(qos, highest) as Qos, 0),
    retainAsPublished: subscriptions.some(({ retainAsPublished }) => retainAsPublished),
    subscriptionIds: ids.length === 0 ? NO_IDS : ids,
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
  /** By QoS: the form in which the message last began to wait for a client. */
  readonly waiting: (Waiting | undefined)[] = [undefined, undefined, undefined]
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
    return this
  }

  isFrom(clientId: string): boolean {
    const { publisherIdStart, propertiesStart } = this.content
    return (
      propertiesStart > publisherIdStart && this.source.toString('utf8', publisherIdStart, propertiesStart) === clientId
    )
  }
}

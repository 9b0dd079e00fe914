/** A message that a queue offers to MQTT subscribers, and the terms on which each of them receives it. */
import { MqttContent } from '@warren/codec'
import { NO_TTL } from '@warren/kernel'
import { copyContent } from '../../node/copy-content.ts'
import type { MqttSubscription, Qos } from '../rules/contract.ts'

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
  #copy: Buffer | undefined = undefined

  constructor(isSparkplug: boolean) {
    this.content = new MqttContent(isSparkplug)
  }

  take(source: Buffer, start: number, end: number, ttlLeftMs = NO_TTL): this {
    this.source = source
    this.start = start
    this.end = end
    this.ttlLeftMs = ttlLeftMs
    this.#copy = undefined
    this.content.read(source, start, end)
    return this
  }

  /**
   * A copy that all waiting subscribers share. A pooled one is cheaper, but keeps a whole slab of the pool in memory, so
   * it does not suit a long backlog.
   */
  copy(isPooled: boolean): Buffer {
    const { source, start, end } = this
    this.#copy ??= isPooled ? Buffer.from(source.subarray(start, end)) : copyContent(source, start, end)
    return this.#copy
  }

  isFrom(clientId: string): boolean {
    const { publisherIdStart, propertiesStart } = this.content
    return (
      propertiesStart > publisherIdStart && this.source.toString('utf8', publisherIdStart, propertiesStart) === clientId
    )
  }
}

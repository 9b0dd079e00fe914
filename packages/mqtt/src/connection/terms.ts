/** The negotiated parameters of a connection, from its CONNECT and the configuration. */

import { type FieldTable, longstr } from '@warren/codec'
import type { MqttOptions, MqttWill } from '@warren/mqtt-state'
import type { ConnectPacket, ProtocolLevel } from '../codec/connect-packet.ts'
import type { MessageView } from '../codec/message-view.ts'
import { FIXED_HEADER_BYTES_MAX, VARINT_MAX, type Version } from '../codec/packet-types.ts'
import type { Properties, UserProperty } from '../codec/properties.ts'
import type { MqttConfig } from './mqtt-config.ts'
import type { SharedState } from './shared-state.ts'

/** The Session Expiry Interval of a session that never expires. */
const NEVER = 0xffff_ffff
const RECEIVE_MAXIMUM_DEFAULT = 65_535
export const PACKET_BYTES_MAX: number = FIXED_HEADER_BYTES_MAX + VARINT_MAX

export const PROTOCOL_TITLES: Readonly<Record<Version, string>> = { 3: 'MQTT 3-1', 4: 'MQTT 3-1-1', 5: 'MQTT 5-0' }

/** The terms outlive the packet's buffer, so they hold no view of it. */
export interface Terms extends ProtocolLevel, MqttOptions {
  readonly isClientIdAssigned: boolean
  readonly keepAliveSeconds: number
  readonly hasAskedForExpiry: boolean
  /** The limits of the packets that are sent to the client. */
  readonly packetBytesMax: number
  readonly topicAliasMax: number
  /** Whether PUBACK and PUBREC may have a Reason String (MQTT-3.1.2-29). */
  readonly wantsProblemInformation: boolean
  readonly userProperties: readonly UserProperty[] | undefined
}

export function agreeTerms(shared: SharedState, level: ProtocolLevel, packet: ConnectPacket, clientId: string): Terms {
  const { config } = shared
  const { version, isBridge } = level
  const { cleanStart, properties, will } = packet
  const askedExpiry = version === 5 ? (properties.sessionExpirySeconds ?? 0) : cleanStart ? 0 : NEVER
  // Only a session that outlives the connection can receive its own will.
  const publisherId = askedExpiry > 0 && (isBridge || version === 5) ? clientId : ''
  const prefetch = config.prefetch || RECEIVE_MAXIMUM_DEFAULT
  return {
    version,
    isBridge,
    clientId,
    isClientIdAssigned: packet.clientId === '',
    exchange: config.exchange,
    isSparkplug: config.sparkplug,
    cleanStart,
    keepAliveSeconds: packet.keepAliveSeconds,
    expirySeconds: grantedExpiry(askedExpiry, config),
    hasAskedForExpiry: askedExpiry > 0,
    receiveMaximum: Math.min(prefetch, properties.receiveMaximum ?? RECEIVE_MAXIMUM_DEFAULT),
    backlogBytesMax: config.backlogBytesMax,
    qos0BacklogMax: config.qos0BacklogMax,
    sessionQueueType: config.sessionQueueType,
    // Without Session Present, an MQTT 5 client must discard its unacknowledged messages (MQTT-3.2.2-5).
    defersQueue: version !== 5,
    discardsRetained: config.discardsRetained,
    packetBytesMax: packetBytesMaxOf(packet),
    topicAliasMax: Math.min(config.topicAliasMax, properties.topicAliasMaximum ?? 0),
    wantsProblemInformation: properties.requestProblemInformation !== 0,
    will: will && storedWill(shared, will, publisherId),
    userProperties: properties.userProperties,
  }
}

export function packetBytesMaxOf({ properties }: ConnectPacket): number {
  return Math.min(properties.maximumPacketSize ?? PACKET_BYTES_MAX, PACKET_BYTES_MAX)
}

/** Infinity if the session never expires. */
export function grantedExpiry(askedSeconds: number, config: MqttConfig): number {
  return Math.min(askedSeconds === NEVER ? Number.POSITIVE_INFINITY : askedSeconds, config.sessionExpirySecondsMax)
}

/** The defaults of the omitted properties say that QoS 2, retained messages and all kinds of subscriptions work. */
export function connackProperties(terms: Terms, config: MqttConfig): Properties {
  return {
    sessionExpirySeconds: Math.min(terms.expirySeconds, NEVER),
    maximumPacketSize: Math.min(config.packetBytesMax, PACKET_BYTES_MAX),
    topicAliasMaximum: config.topicAliasMax,
    assignedClientId: terms.isClientIdAssigned ? terms.clientId : undefined,
  }
}

/** As RabbitMQ lists them. */
export function clientProperties({ clientId, userProperties }: Terms): FieldTable {
  const id = { name: 'client_id', value: longstr(clientId) }
  if (userProperties === undefined) return [id]
  const table = userProperties.map(([name, value]) => ({ name, value: longstr(value) }))
  return [id, { name: 'user_property', value: { type: 'table', value: table } }]
}

function storedWill({ contentWriter }: SharedState, will: MessageView, publisherId: string): MqttWill {
  const written = contentWriter.write(will, publisherId)
  // A slice of Node's buffer pool would keep the whole pool alive for as long as the connection.
  const content = Buffer.allocUnsafeSlow(written.length)
  written.buffer.copy(content, 0, 0, written.length)
  return { content, delaySeconds: will.properties.willDelaySeconds ?? 0 }
}

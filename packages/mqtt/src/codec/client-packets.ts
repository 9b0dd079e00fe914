/** Decodes the packets that a client sends after CONNECT, except PUBLISH (`MessageView`). */
import type { MqttSubscription, Qos } from '@warren/mqtt-state'
import type { MqttFieldReader } from './field-reader.ts'
import { MqttError, malformed, protocolError, Reason } from './mqtt-error.ts'
import { PUBACK, PUBREC, type Version } from './packet-types.ts'
import { NO_PROPERTIES, readProperties } from './properties.ts'
import { checkTopicFilter, isSharedFilter } from './topics.ts'

/** Home Assistant puts 500 filters into a packet. */
const FILTERS_PER_PACKET_MAX = 10_000

const OPTION_NO_LOCAL = 0x04
const OPTION_RETAIN_AS_PUBLISHED = 0x08

const PUBLISH_RESPONSE_REASONS: readonly number[] = [0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99]
const RELEASE_REASONS: readonly number[] = [0x00, 0x92]
const DISCONNECT_REASONS: readonly number[] = [
  0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x87, 0x89, 0x8b, 0x8d, 0x8e, 0x8f, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98,
  0x99, 0x9a, 0x9b, 0x9c, 0x9d, 0x9e, 0x9f, 0xa0, 0xa1, 0xa2,
]

interface FilterPacket<Filter> {
  readonly packetId: number
  readonly filters: readonly Filter[]
}

interface DisconnectPacket {
  readonly reason: number
  readonly sessionExpirySeconds: number | undefined
}

/** Hot path. Reads the reason code and the properties of PUBACK, PUBREC, PUBREL or PUBCOMP. */
export function readAckReason(first: number, reader: MqttFieldReader, version: Version): number {
  let reason = 0
  if (version === 5 && reader.hasMore) {
    reason = readReason(reader, first === PUBACK || first === PUBREC ? PUBLISH_RESPONSE_REASONS : RELEASE_REASONS)
    if (reader.hasMore) readProperties(reader, 'ack')
  }
  reader.finish()
  return reason
}

export function readSubscribe(reader: MqttFieldReader, version: Version): FilterPacket<MqttSubscription> {
  const packetId = reader.packetId()
  const { subscriptionId: id = 0 } = version === 5 ? readProperties(reader, 'subscribe') : NO_PROPERTIES
  return { packetId, filters: readFilters(reader, (filter) => withOptions(filter, reader.u8(), id, version)) }
}

export function readUnsubscribe(reader: MqttFieldReader, version: Version): FilterPacket<string> {
  const packetId = reader.packetId()
  if (version === 5) readProperties(reader, 'unsubscribe')
  return { packetId, filters: readFilters(reader, (filter) => filter) }
}

export function readDisconnect(reader: MqttFieldReader, version: Version): DisconnectPacket {
  const reason = version === 5 && reader.hasMore ? readReason(reader, DISCONNECT_REASONS) : 0
  const { sessionExpirySeconds } =
    version === 5 && reader.hasMore ? readProperties(reader, 'disconnect') : NO_PROPERTIES
  reader.finish()
  return { reason, sessionExpirySeconds }
}

function readReason(reader: MqttFieldReader, valid: readonly number[]): number {
  const reason = reader.u8()
  if (!valid.includes(reason)) throw protocolError(`0x${reason.toString(16)} is not a reason code of this packet`)
  return reason
}

function readFilters<Filter>(reader: MqttFieldReader, complete: (filter: string) => Filter): readonly Filter[] {
  if (!reader.hasMore) throw protocolError('the packet has no topic filter')
  const filters: Filter[] = []
  while (reader.hasMore) {
    const filter = reader.text()
    checkTopicFilter(filter)
    if (filters.push(complete(filter)) > FILTERS_PER_PACKET_MAX)
      throw new MqttError(
        Reason.quotaExceeded,
        `the packet has more than ${FILTERS_PER_PACKET_MAX} topic filters`,
        'countLimit',
      )
  }
  return filters
}

function withOptions(filter: string, options: number, id: number, version: Version): MqttSubscription {
  if (options >>> (version === 5 ? 6 : 2) !== 0) throw malformed('reserved subscription options are set')
  const qos = options & 3
  const retainHandling = options >>> 4
  const noLocal = (options & OPTION_NO_LOCAL) !== 0
  if (qos === 3 || retainHandling === 3) throw protocolError('the QoS or the retain handling of a subscription is 3')
  if (noLocal && isSharedFilter(filter)) throw protocolError('a shared subscription has the option No Local')
  return {
    filter,
    qos: qos as Qos,
    noLocal,
    retainAsPublished: (options & OPTION_RETAIN_AS_PUBLISHED) !== 0,
    retainHandling: retainHandling as 0 | 1 | 2,
    id,
  }
}

/** Hot path: an application message as positions in the packet that carries it. One view is reused for all messages. */
import type { Qos } from '@warren/mqtt-state'
import type { MqttFieldReader } from './field-reader.ts'
import { malformed, protocolError } from './mqtt-error.ts'
import { FLAG_DUP, FLAG_RETAIN, type Version } from './packet-types.ts'
import { NO_PROPERTIES, type Properties, readProperties } from './properties.ts'
import { checkTopicName } from './topics.ts'

const NO_BYTES: Buffer = Buffer.alloc(0)

export class MessageView {
  qos: Qos = 0
  retain = false
  /** 0 for QoS 0 and for a will. */
  packetId = 0
  properties: Properties = NO_PROPERTIES
  /** Differs from `payload` when the topic comes from an alias. */
  topic: Buffer = NO_BYTES
  topicStart = 0
  topicEnd = 0
  payload: Buffer = NO_BYTES
  payloadStart = 0
  payloadEnd = 0

  /** Reads a PUBLISH packet. The topic is empty only if the properties have a topic alias. */
  readPublish(first: number, reader: MqttFieldReader, version: Version): void {
    const qos = (first >>> 1) & 3
    if (qos === 3) throw malformed('the QoS is 3')
    if (qos === 0 && (first & FLAG_DUP) !== 0) throw malformed('a message of QoS 0 has the DUP flag')
    this.qos = qos as Qos
    this.retain = (first & FLAG_RETAIN) !== 0
    this.#readTopic(reader)
    this.packetId = qos === 0 ? 0 : reader.packetId()
    this.properties = version === 5 ? readMessageProperties(reader, 'publish') : NO_PROPERTIES
    if (this.topicEnd > this.topicStart || this.properties.topicAlias === undefined)
      checkTopicName(this.topic, this.topicStart, this.topicEnd)
    this.payload = reader.buffer
    this.payloadStart = reader.position
    this.payloadEnd = reader.end
  }

  /** Reads the will of a CONNECT packet, whose flags give the QoS and the retain flag. */
  readWill(qos: Qos, retain: boolean, reader: MqttFieldReader, version: Version): void {
    this.qos = qos
    this.retain = retain
    this.properties = version === 5 ? readMessageProperties(reader, 'will') : NO_PROPERTIES
    this.#readTopic(reader)
    checkTopicName(this.topic, this.topicStart, this.topicEnd)
    this.payload = reader.buffer
    this.payloadStart = reader.take(reader.u16())
    this.payloadEnd = reader.position
  }

  #readTopic(reader: MqttFieldReader): void {
    this.topic = reader.buffer
    this.topicStart = reader.takeText()
    this.topicEnd = reader.position
  }
}

function readMessageProperties(reader: MqttFieldReader, context: 'publish' | 'will'): Properties {
  const properties = readProperties(reader, context)
  const { responseTopic } = properties
  if (responseTopic === '' || responseTopic?.includes('+') || responseTopic?.includes('#'))
    throw protocolError('the response topic is empty or has a wildcard')
  return properties
}

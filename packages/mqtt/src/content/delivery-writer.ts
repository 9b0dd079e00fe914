/** Hot path: writes a PUBLISH packet from the stored content of any protocol. */

import {
  ByteWriter,
  contentBodyBytes,
  contentBodyOffset,
  contentFramesEnd,
  contentHeaderOffset,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  MqttContent,
  readContentProperties,
  readU16,
  readU32,
  writeU16,
} from '@warren/codec'
import { NO_TTL } from '@warren/kernel'
import type { MqttDelivery } from '@warren/mqtt-state'
import { STABLE_CONTENT_BYTES_MIN } from '@warren/session'
import { FLAG_DUP, FLAG_RETAIN, PUBLISH, type Version, varintBytes, writeVarint } from '../codec/packet-types.ts'
import { MESSAGE_EXPIRY_ID, SUBSCRIPTION_ID_ID, TOPIC_ALIAS_ID, writePropertyList } from '../codec/properties.ts'
import type { Output } from '../codec/server-packets.ts'
import { KEY_BYTES_MAX } from '../codec/topics.ts'
import { copyBytes } from './copy-bytes.ts'
import { fromBasicProperties, type TopicExchange } from './property-conversion.ts'

/** In a header frame: the frame's head, the class, the weight and the body size. */
const PROPERTY_FLAGS_OFFSET = FRAME_HEAD_BYTES + 12
/** Content type, headers, correlation id, reply-to and type. */
const CONVERTED_FLAGS = 0xa620
/** The property, and one more byte for each of the two lengths that it may lengthen. */
const ALIAS_BYTES_MAX = 5

/** The state of the receiving connection that a delivery depends on. */
export interface Recipient {
  readonly output: Output
  readonly version: Version
  /** The client's Maximum Packet Size. */
  readonly packetBytesMax: number
  /** The first topics that are sent get an alias each, which they keep. */
  readonly topicAliasMax: number
  sentAliases: Map<string, number> | undefined
}

export class DeliveryWriter {
  readonly #exchange: TopicExchange
  readonly #content: MqttContent
  #properties = new ByteWriter()

  constructor(exchange: TopicExchange) {
    this.#exchange = exchange
    this.#content = new MqttContent(exchange.sparkplug)
  }

  /** Returns false, and writes nothing, if the packet would be larger than the recipient accepts. */
  write(recipient: Recipient, delivery: MqttDelivery, source: Buffer, start: number, end: number): boolean {
    const content = this.#content.read(source, start, end)
    const payloadBytes = contentBodyBytes(source, start)
    // The length of the topic, the packet identifier and the payload.
    const fixedBytes = (delivery.qos === 0 ? 2 : 4) + payloadBytes
    if (recipient.version === 5) this.#collectProperties(delivery, source, start)
    if (recipient.topicAliasMax > 0) this.#useAlias(recipient, fixedBytes)
    const bodyBytes = fixedBytes + this.#variableBytes(recipient.version)
    const packetBytes = 1 + varintBytes(bodyBytes) + bodyBytes
    if (packetBytes > recipient.packetBytesMax) return false
    const { output } = recipient
    const isLarge = payloadBytes >= STABLE_CONTENT_BYTES_MIN
    output.reserve(isLarge ? packetBytes - payloadBytes : packetBytes)
    const { buffer, offset } = output
    const flags = (delivery.isDuplicate && delivery.qos > 0 ? FLAG_DUP : 0) | (delivery.retain ? FLAG_RETAIN : 0)
    buffer[offset] = PUBLISH | (delivery.qos << 1) | flags
    let at = writeVarint(buffer, offset + 1, bodyBytes)
    writeU16(buffer, at, content.topicEnd - content.topicStart)
    at = copyBytes(content.topic, content.topicStart, content.topicEnd, buffer, at + 2)
    if (delivery.qos > 0) {
      writeU16(buffer, at, delivery.packetId)
      at += 2
    }
    if (recipient.version === 5) {
      const properties = this.#properties
      at = copyBytes(properties.buffer, 0, properties.length, buffer, writeVarint(buffer, at, properties.length))
    }
    output.advance(at - offset)
    writePayload(output, source, start, end, isLarge)
    return true
  }

  /** The bytes of the topic and the properties. */
  #variableBytes(version: Version): number {
    const { length } = this.#properties
    return this.#content.topicEnd - this.#content.topicStart + (version === 5 ? varintBytes(length) + length : 0)
  }

  #collectProperties({ subscriptionIds, ttlLeftMs }: MqttDelivery, source: Buffer, start: number): void {
    if (this.#properties.length > STABLE_CONTENT_BYTES_MIN) this.#properties = new ByteWriter()
    const writer = this.#properties
    const { hasExtension, propertiesStart, propertiesEnd } = this.#content
    writer.reset()
    if (hasExtension) writer.range(source, propertiesStart, propertiesEnd)
    else if ((readU16(source, contentHeaderOffset(source, start) + PROPERTY_FLAGS_OFFSET) & CONVERTED_FLAGS) !== 0) {
      // A publish does not decode headers, so they may be malformed. The message is then sent without properties.
      const properties = readContentProperties(source, start)
      if (properties.ok) writePropertyList(fromBasicProperties(properties.value, this.#exchange), writer)
    }
    if (ttlLeftMs !== NO_TTL) {
      writer.u8(MESSAGE_EXPIRY_ID)
      writer.u32(Math.ceil(ttlLeftMs / 1000))
    }
    for (let i = 0; i < subscriptionIds.length; i += 1) {
      const id = subscriptionIds[i] as number // i < length.
      writer.u8(SUBSCRIPTION_ID_ID)
      const at = writer.reserve(varintBytes(id))
      writeVarint(writer.buffer, at, id)
    }
  }

  /** Adds an alias only if the packet is then certain to be sent, because the client must learn of each new one. */
  #useAlias(recipient: Recipient, fixedBytes: number): void {
    const bodyBytes = fixedBytes + this.#variableBytes(5)
    if (1 + varintBytes(bodyBytes) + bodyBytes + ALIAS_BYTES_MAX > recipient.packetBytesMax) return
    const content = this.#content
    if (content.topicEnd - content.topicStart > KEY_BYTES_MAX) return // The connection would have to keep the topic.
    recipient.sentAliases ??= new Map()
    const aliases = recipient.sentAliases
    const topic = content.topicText()
    let alias = aliases.get(topic)
    if (alias !== undefined) content.topicEnd = content.topicStart
    else if (aliases.size === recipient.topicAliasMax) return
    else {
      alias = aliases.size + 1
      aliases.set(topic, alias)
    }
    this.#properties.u8(TOPIC_ALIAS_ID)
    this.#properties.u16(alias)
  }
}

/** A large payload is sent without a copy. For any other, the output has the capacity. */
function writePayload(output: Output, source: Buffer, start: number, end: number, isLarge: boolean): void {
  const framesEnd = contentFramesEnd(source, end)
  let frame = contentBodyOffset(source, contentHeaderOffset(source, start))
  while (frame < framesEnd) {
    const bytes = readU32(source, frame + 3)
    const payload = frame + FRAME_HEAD_BYTES
    if (isLarge) output.appendView(source.subarray(payload, payload + bytes))
    else output.advance(copyBytes(source, payload, payload + bytes, output.buffer, output.offset) - output.offset)
    frame += FRAME_OVERHEAD_BYTES + bytes
  }
}

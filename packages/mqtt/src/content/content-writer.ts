/** Hot path: converts a client's message to stored content (see `MqttContent` in codec), with one copy of the payload. */
import {
  BODY_PAYLOAD_BYTES_MAX,
  ByteWriter,
  beginMqttExtension,
  EXTENSION_MQTT,
  encodeContentHeader,
  endExtension,
  FRAME_BODY,
  FRAME_END,
  FRAME_HEAD_BYTES,
  PUBLISH_FROM_MQTT,
  topicToKey,
  truncateKey,
  writeU32,
} from '@warren/codec'
import { STABLE_CONTENT_BYTES_MIN } from '@warren/session'
import type { MessageView } from '../codec/message-view.ts'
import { NO_PROPERTIES, type Properties, writePropertyList } from '../codec/properties.ts'
import { KEY_BYTES_MAX } from '../codec/topics.ts'
import { copyBytes } from './copy-bytes.ts'
import { toBasicProperties } from './property-conversion.ts'

const TRANSIENT = 1
const PERSISTENT = 2
const DOT = 0x2e
const SLASH = 0x2f
/** In a header frame: the frame's head, the class, the weight, and the upper half of the body size. */
const BODY_BYTES_OFFSET = FRAME_HEAD_BYTES + 8
/** Enough for the address, the framing and the extension of most messages. */
const OVERHEAD_BYTES = 2_048

/** `reversible`: the topic can be restored from the routing key. */
type KeyForm = 'reversible' | 'ambiguous' | 'truncated'

/** The publish bits, the end marker, and a header frame whose only property is the delivery mode. */
function plainHeader(deliveryMode: number): Buffer {
  const writer = new ByteWriter()
  writer.u8(PUBLISH_FROM_MQTT)
  writer.u8(FRAME_END)
  encodeContentHeader({ deliveryMode }, 0, 0, writer)
  return writer.toBuffer()
}

const TRANSIENT_HEADER = plainHeader(TRANSIENT)
const PERSISTENT_HEADER = plainHeader(PERSISTENT)

export class ContentWriter {
  readonly #exchange: Buffer
  readonly #isSparkplug: boolean
  #scratch = new ByteWriter()

  constructor({ exchange, sparkplug }: { readonly exchange: string; readonly sparkplug: boolean }) {
    this.#scratch.shortstr(exchange)
    this.#exchange = this.#scratch.toBuffer()
    this.#isSparkplug = sparkplug
  }

  /**
   * Returns a writer that holds the content. The next call overwrites a content that is smaller than
   * `STABLE_CONTENT_BYTES_MIN`. A `publisherId` that is not empty is recorded, for the option No Local.
   */
  write(message: MessageView, publisherId: string): ByteWriter {
    const payloadBytes = message.payloadEnd - message.payloadStart
    const isLarge = payloadBytes >= STABLE_CONTENT_BYTES_MIN
    // The margin covers the framing of the body, so that a large buffer is not doubled for its last bytes.
    const writer = isLarge ? new ByteWriter(payloadBytes + (payloadBytes >>> 12) + OVERHEAD_BYTES) : this.#scratch
    writer.reset()
    append(this.#exchange, writer)
    const isPlain = !this.#isSparkplug && message.topicEnd - message.topicStart <= KEY_BYTES_MAX
    const key = isPlain ? writePlainKey(message, writer) : writeKey(message, this.#isSparkplug, writer)
    const properties = message.properties === NO_PROPERTIES ? undefined : forwarded(message.properties)
    writeHeader(message, properties !== undefined, this.#isSparkplug, writer)
    writeBody(message, writer)
    if (key !== 'reversible' || message.qos === 2 || message.retain || properties !== undefined || publisherId !== '') {
      const start = writer.length
      beginMqttExtension(message, publisherId, writer, key === 'truncated')
      if (properties !== undefined) writePropertyList(properties, writer)
      endExtension(EXTENSION_MQTT, start, writer)
    }
    if (!isLarge && writer.length >= STABLE_CONTENT_BYTES_MIN) this.#scratch = new ByteWriter()
    return writer
  }
}

/** The properties that subscribers receive unchanged. Undefined if the message has none, and no expiry. */
function forwarded(properties: Properties): Properties | undefined {
  const { payloadFormat, contentType, responseTopic, correlationData, userProperties } = properties
  const any = payloadFormat ?? contentType ?? responseTopic ?? correlationData ?? userProperties
  if (any === undefined && properties.messageExpirySeconds === undefined) return undefined
  return { payloadFormat, contentType, responseTopic, correlationData, userProperties }
}

function writePlainKey({ topic, topicStart, topicEnd }: MessageView, writer: ByteWriter): KeyForm {
  let to = writer.reserve(1 + topicEnd - topicStart)
  const { buffer } = writer
  let hasDot = false
  buffer[to] = topicEnd - topicStart
  for (let at = topicStart; at < topicEnd; at += 1) {
    const byte = topic[at] as number // at < topicEnd.
    if (byte === DOT) hasDot = true
    to += 1
    buffer[to] = byte === SLASH ? DOT : byte
  }
  return hasDot ? 'ambiguous' : 'reversible'
}

function writeKey({ topic, topicStart, topicEnd }: MessageView, isSparkplug: boolean, writer: ByteWriter): KeyForm {
  const text = topic.toString('utf8', topicStart, topicEnd)
  const whole = topicToKey(text, isSparkplug)
  const key = truncateKey(whole)
  writer.shortstr(key)
  if (key.length < whole.length) return 'truncated'
  return text.includes('.') || text.includes('___') ? 'ambiguous' : 'reversible'
}

function writeHeader(message: MessageView, hasProperties: boolean, isSparkplug: boolean, writer: ByteWriter): void {
  const payloadBytes = message.payloadEnd - message.payloadStart
  if (hasProperties) {
    writer.u8(PUBLISH_FROM_MQTT)
    writer.u8(FRAME_END)
    const properties = toBasicProperties(message.properties, message.qos === 0 ? TRANSIENT : PERSISTENT, isSparkplug)
    encodeContentHeader(properties, payloadBytes, 0, writer)
    return
  }
  const header = writer.length + 2
  append(message.qos === 0 ? TRANSIENT_HEADER : PERSISTENT_HEADER, writer)
  writeU32(writer.buffer, header + BODY_BYTES_OFFSET, payloadBytes)
}

function writeBody({ payload, payloadStart, payloadEnd }: MessageView, writer: ByteWriter): void {
  for (let start = payloadStart; start < payloadEnd; start += BODY_PAYLOAD_BYTES_MAX) {
    const bytes = Math.min(BODY_PAYLOAD_BYTES_MAX, payloadEnd - start)
    const at = writer.reserve(FRAME_HEAD_BYTES + bytes + 1)
    const { buffer } = writer
    buffer[at] = FRAME_BODY
    buffer[at + 1] = 0
    buffer[at + 2] = 0
    writeU32(buffer, at + 3, bytes)
    buffer[copyBytes(payload, start, start + bytes, buffer, at + FRAME_HEAD_BYTES)] = FRAME_END
  }
}

function append(bytes: Buffer, writer: ByteWriter): void {
  const at = writer.reserve(bytes.length)
  copyBytes(bytes, 0, bytes.length, writer.buffer, at)
}

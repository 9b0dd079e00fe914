/**
 * A content as MQTT sees it. The routing key is the topic with `.` for `/`, and the delivery mode is 1 for QoS 0 and
 * 2 otherwise. A message has the MQTT extension only if that is not enough to restore it. The extension's payload is
 *
 *   u8 QoS, plus 4 if retained | shortstr topic | shortstr publisher's client id | MQTT 5.0 properties
 *
 * With 8 added to the first byte, the text of a `PublishId` and its length in one byte follow the properties. With
 * 16 added, the routing key is truncated, because the topic is too long for it, and the topic's length has two bytes.
 * With 32 added, the time at which the publisher connected follows the first byte as u48, and a further 64 marks a will.
 * With 128 added, a `RetainedStamp` precedes the topic, as u48 and u32.
 */
import { ByteWriter } from '../bytes/byte-writer.ts'
import { readU16 } from '../bytes/integers.ts'
import { PUBLISH_FROM_MQTT } from '../methods/publish-reader.ts'
import { contentBitsOffset, contentIsPersistent, contentRoutingKeyOffset } from './content.ts'
import {
  contentFramesEnd,
  EXTENSION_MQTT,
  EXTENSION_TRAILER_BYTES,
  endExtension,
  extensionKind,
} from './content-extension.ts'

const RETAIN = 4
const HAS_ID = 8
const LONG_TOPIC = 16
const HAS_CONNECT_TIME = 32
const WILL = 64
const HAS_STAMP = 128
const STAMP_SOURCE_BYTES = 6
const STAMP_BYTES = 10
const CONNECT_TIME_BYTES = 6
const KEY_BYTES_MAX = 255
const DOT = 0x2e
const SLASH = 0x2f
const PLUS = 0x2b
const HASH = 0x23
/** Each byte of a routing key that is not UTF-8 becomes U+FFFD, which takes three. */
const CONVERTED_BYTES_MAX = 765

/** With `isSparkplug`, the dot of a namespace such as `spBv1.0` becomes `___`, as in RabbitMQ. */
export function topicToKey(topic: string, isSparkplug = false): string {
  return (isSparkplug ? topic.replace(/^(sp[AB]v\d+)\.(\d+\/)/, '$1___$2') : topic).replaceAll('/', '.')
}

/** The first 255 bytes of a key, without a partial character. */
export function truncateKey(key: string): string {
  const bytes = Buffer.from(key.slice(0, KEY_BYTES_MAX + 1))
  if (bytes.length <= KEY_BYTES_MAX) return key
  let end = KEY_BYTES_MAX
  while (((bytes[end] as number) & 0xc0) === 0x80) end -= 1 // A character starts at most three bytes earlier.
  return bytes.toString('utf8', 0, end)
}

/** The key that bindings and topic permissions see: for a long topic, more than the content's truncated routing key. */
export function fullRoutingKey(routingKey: string, exactTopic: string | undefined): string {
  return exactTopic !== undefined && exactTopic.length > routingKey.length
    ? exactTopic.replaceAll('/', '.')
    : routingKey
}

/** A topic cannot be empty or contain a wildcard or U+0000, so `_` takes their place. */
export function keyToTopic(key: string, isSparkplug = false): string {
  const topic = key.replaceAll('.', '/').replace(/[+#\0]|^$/g, '_')
  return isSparkplug ? restoreSparkplugDot(topic) : topic
}

export function restoreSparkplugDot(topic: string): string {
  return topic.replace(/^(sp[AB]v\d+)___(\d+\/)/, '$1.$2')
}

interface MqttExtension {
  readonly qos: number
  readonly retain: boolean
  /** The topic is from `topicStart` to `topicEnd`. */
  readonly topic: Buffer
  readonly topicStart: number
  readonly topicEnd: number
}

/** Appends the start of the payload. The caller appends the properties and calls `endExtension`. */
export function beginMqttExtension(
  message: MqttExtension,
  publisherId: string,
  writer: ByteWriter,
  isKeyTruncated = false,
): void {
  writer.u8(message.qos | (message.retain ? RETAIN : 0) | (isKeyTruncated ? LONG_TOPIC : 0))
  if (isKeyTruncated) writer.u16(message.topicEnd - message.topicStart)
  else writer.u8(message.topicEnd - message.topicStart)
  writer.range(message.topic, message.topicStart, message.topicEnd)
  writer.shortstr(publisherId)
}

/** Lets queues discard a QoS 2 message that its publisher sends again after a reconnect. No client sees it. */
export interface PublishId {
  /** `CONNECTION:SERIAL` in ASCII, without spaces. A repeated publish keeps the id of its first connection. */
  readonly id: string
  /** No message of that connection with a lower serial will be sent again. */
  readonly floor: number
  /** How long the message may be sent again. */
  readonly ttlMs: number
}

/** A copy of a content that has the MQTT extension, with the id. */
export function withMqttPublishId(content: Buffer, { id, floor, ttlMs }: PublishId): Buffer {
  const text = Buffer.from(`${id} ${floor} ${ttlMs}`, 'latin1')
  const payloadStart = contentFramesEnd(content, content.length)
  const writer = new ByteWriter(content.length + text.length + 1)
  writer.range(content, 0, content.length - EXTENSION_TRAILER_BYTES)
  writer.buffer[payloadStart] = (content[payloadStart] as number) | HAS_ID
  writer.bytes(text)
  writer.u8(text.length)
  endExtension(EXTENSION_MQTT, payloadStart, writer)
  return writer.view()
}

export function readPublishId(source: Buffer, end: number): PublishId | undefined {
  if (extensionKind(source, end) !== EXTENSION_MQTT) return undefined
  if (((source[contentFramesEnd(source, end)] as number) & HAS_ID) === 0) return undefined
  const textEnd = end - EXTENSION_TRAILER_BYTES - 1
  const [id = '', floor, ttlMs] = source.toString('latin1', textEnd - (source[textEnd] as number), textEnd).split(' ')
  return { id, floor: Number(floor), ttlMs: Number(ttlMs) }
}

/** The connection that published a message. Queues order a will and the client's later messages by it. */
export interface MqttOrigin {
  readonly clientId: string
  /** Increases from one connection of a client to the next. */
  readonly connectedMs: number
  readonly isWill: boolean
}

/** A copy of a content from MQTT that has neither an origin nor a `PublishId`, with the origin. */
export function withMqttOrigin(source: Buffer, start: number, end: number, origin: MqttOrigin): Buffer {
  const content = new MqttContent().read(source, start, end)
  const writer = new ByteWriter(end - start + 2 * KEY_BYTES_MAX + 32)
  writer.range(source, start, contentFramesEnd(source, end))
  const payloadStart = writer.length
  beginMqttExtension(content, origin.clientId, writer, hasLongMqttTopic(source, end))
  writer.range(source, content.propertiesStart, content.propertiesEnd)
  const payloadEnd = writer.reserve(CONNECT_TIME_BYTES)
  writer.buffer.copyWithin(payloadStart + 1 + CONNECT_TIME_BYTES, payloadStart + 1, payloadEnd)
  writer.buffer.writeUIntBE(origin.connectedMs, payloadStart + 1, CONNECT_TIME_BYTES)
  writer.buffer[payloadStart] = (writer.buffer[payloadStart] as number) | HAS_CONNECT_TIME | (origin.isWill ? WILL : 0)
  endExtension(EXTENSION_MQTT, payloadStart, writer)
  return writer.view()
}

/** Hot path; few messages have an origin. */
export function readMqttOrigin(source: Buffer, end: number): MqttOrigin | undefined {
  if (extensionKind(source, end) !== EXTENSION_MQTT) return undefined
  const extension = contentFramesEnd(source, end)
  const flags = source[extension] as number // An extension is never empty.
  if ((flags & HAS_CONNECT_TIME) === 0) return undefined
  const idAt = topicEndOf(source, extension)
  return {
    clientId: source.toString('utf8', idAt + 1, idAt + 1 + (source[idAt] as number)),
    connectedMs: source.readUIntBE(extension + 1, CONNECT_TIME_BYTES),
    isWill: (flags & WILL) !== 0,
  }
}

/** Is the same in the stored and in the routed copy of a retained message. No client sees it. */
export interface RetainedStamp {
  /** Identifies a sequence of one node. */
  readonly source: number
  /** Ascends in the order in which that node stores its messages. */
  readonly serial: number
}

/** A copy of a content that has the MQTT extension and no stamp, with the stamp. */
export function withRetainedStamp(content: Buffer, { source, serial }: RetainedStamp): Buffer {
  const extension = contentFramesEnd(content, content.length)
  const at = stampAt(content, extension)
  const writer = new ByteWriter(content.length + STAMP_BYTES)
  writer.range(content, 0, at)
  writer.reserve(STAMP_SOURCE_BYTES)
  writer.buffer.writeUIntBE(source, at, STAMP_SOURCE_BYTES)
  writer.u32(serial)
  writer.range(content, at, content.length - EXTENSION_TRAILER_BYTES)
  writer.buffer[extension] = (content[extension] as number) | HAS_STAMP
  endExtension(EXTENSION_MQTT, extension, writer)
  return writer.view()
}

/** A copy of the bytes from `start` to `end`, which end with a content that has a stamp, without the stamp. */
export function withoutRetainedStamp(source: Buffer, start: number, end: number): Buffer {
  const extension = contentFramesEnd(source, end)
  const at = stampAt(source, extension)
  const writer = new ByteWriter(end - start)
  writer.range(source, start, at)
  writer.range(source, at + STAMP_BYTES, end - EXTENSION_TRAILER_BYTES)
  writer.buffer[extension - start] = (source[extension] as number) & ~HAS_STAMP
  endExtension(EXTENSION_MQTT, extension - start, writer)
  return writer.view()
}

export function readRetainedStamp(content: Buffer, end: number): RetainedStamp | undefined {
  if (extensionKind(content, end) !== EXTENSION_MQTT) return undefined
  const extension = contentFramesEnd(content, end)
  if (((content[extension] as number) & HAS_STAMP) === 0) return undefined
  const at = stampAt(content, extension)
  return { source: content.readUIntBE(at, STAMP_SOURCE_BYTES), serial: content.readUInt32BE(at + STAMP_SOURCE_BYTES) }
}

/** Hot path: reads a content of any protocol in place. The fields are valid until the next `read`. */
export class MqttContent implements MqttExtension {
  qos: 0 | 1 | 2 = 0
  retain = false
  topic: Buffer
  topicStart = 0
  topicEnd = 0
  /** Without the extension, the ranges below are empty. */
  hasExtension = false
  /** Offsets in the source. The properties follow the publisher's client id, which is empty unless it was recorded. */
  publisherIdStart = 0
  propertiesStart = 0
  propertiesEnd = 0
  readonly #converted = Buffer.allocUnsafe(CONVERTED_BYTES_MAX)
  readonly #isSparkplug: boolean

  constructor(isSparkplug = false) {
    this.#isSparkplug = isSparkplug
    this.topic = this.#converted
  }

  read(source: Buffer, start: number, end: number): this {
    const keyStart = contentRoutingKeyOffset(source, start) + 1
    const keyEnd = keyStart + (source[keyStart - 1] as number) // All offsets here are within a well-formed content.
    this.hasExtension = extensionKind(source, end) === EXTENSION_MQTT
    if (!this.hasExtension) {
      this.qos = contentIsPersistent(source, start) ? 1 : 0
      this.retain = false
      this.publisherIdStart = end
      this.propertiesStart = end
      this.propertiesEnd = end
      this.#convertKey(source, keyStart, keyEnd)
      return this
    }
    const at = contentFramesEnd(source, end)
    this.qos = ((source[at] as number) & 3) as 0 | 1 | 2
    this.retain = ((source[at] as number) & RETAIN) !== 0
    this.topic = source
    this.topicStart = topicStartOf(source, at)
    this.topicEnd = topicEndOf(source, at)
    this.publisherIdStart = this.topicEnd + 1
    this.propertiesStart = this.publisherIdStart + (source[this.topicEnd] as number)
    const payloadEnd = end - EXTENSION_TRAILER_BYTES
    const hasId = ((source[at] as number) & HAS_ID) !== 0
    this.propertiesEnd = hasId ? payloadEnd - 1 - (source[payloadEnd - 1] as number) : payloadEnd
    // Dead-lettering may have given the message another routing key.
    if (!isTopicOfKey(source, at, keyStart, keyEnd)) this.#convertKey(source, keyStart, keyEnd)
    return this
  }

  topicText(): string {
    return this.topic.toString('utf8', this.topicStart, this.topicEnd)
  }

  #convertKey(source: Buffer, keyStart: number, keyEnd: number): void {
    const topic = this.#converted
    let isPlain = keyEnd > keyStart && !this.#isSparkplug
    for (let at = keyStart; at < keyEnd && isPlain; at += 1) {
      const byte = source[at] as number // at < keyEnd.
      topic[at - keyStart] = byte === DOT ? SLASH : byte
      isPlain = byte > 0 && byte < 0x80 && byte !== PLUS && byte !== HASH
    }
    this.topic = topic
    this.topicStart = 0
    this.topicEnd = isPlain
      ? keyEnd - keyStart
      : topic.write(keyToTopic(source.toString('utf8', keyStart, keyEnd), this.#isSparkplug))
  }
}

/**
 * Hot path. What MQTT subscriptions match a content by: undefined for a message of another protocol, the empty text if the
 * words of the routing key are the levels of the topic, and otherwise the topic, with a Sparkplug namespace as in the key.
 */
export function exactTopicOf(source: Buffer, start: number, end: number): string | undefined {
  const keyEnd = contentBitsOffset(source, start)
  const byKey = ((source[keyEnd] as number) & PUBLISH_FROM_MQTT) === 0 ? undefined : ''
  if (extensionKind(source, end) !== EXTENSION_MQTT) return byKey
  const keyStart = contentRoutingKeyOffset(source, start) + 1
  const extension = contentFramesEnd(source, end)
  if (isLongTopic(source, extension)) return longTopicOfKey(source, extension, keyStart, keyEnd)
  if (!isTopicOfKey(source, extension, keyStart, keyEnd)) return undefined
  const topicStart = topicStartOf(source, extension)
  const topicEnd = topicEndOf(source, extension)
  for (let at = topicStart; at < topicEnd; at += 1) {
    if (source[at] !== DOT) continue
    const topic = source.toString('utf8', topicStart, topicEnd)
    return keyEnd - keyStart === topicEnd - topicStart ? topic : topic.replace('.', '___')
  }
  return ''
}

/** Whether the routing key of the content is only the beginning of its MQTT topic. */
export function hasLongMqttTopic(source: Buffer, end: number): boolean {
  return extensionKind(source, end) === EXTENSION_MQTT && isLongTopic(source, contentFramesEnd(source, end))
}

/** Here and below, `extension` is the offset of the extension's payload. */
function isLongTopic(source: Buffer, extension: number): boolean {
  return ((source[extension] as number) & LONG_TOPIC) !== 0
}

function stampAt(source: Buffer, extension: number): number {
  return extension + (((source[extension] as number) & HAS_CONNECT_TIME) === 0 ? 1 : 1 + CONNECT_TIME_BYTES)
}

function topicLengthAt(source: Buffer, extension: number): number {
  return stampAt(source, extension) + (((source[extension] as number) & HAS_STAMP) === 0 ? 0 : STAMP_BYTES)
}

function topicStartOf(source: Buffer, extension: number): number {
  return topicLengthAt(source, extension) + (isLongTopic(source, extension) ? 2 : 1)
}

function topicEndOf(source: Buffer, extension: number): number {
  const at = topicLengthAt(source, extension)
  const bytes = isLongTopic(source, extension) ? readU16(source, at) : (source[at] as number)
  return topicStartOf(source, extension) + bytes
}

/** In the form of `exactTopicOf`. Undefined if the routing key was not derived from the topic. */
function longTopicOfKey(source: Buffer, extension: number, keyStart: number, keyEnd: number): string | undefined {
  const topic = source.toString('utf8', topicStartOf(source, extension), topicEndOf(source, extension))
  const key = source.toString('utf8', keyStart, keyEnd)
  const head = topic.slice(0, KEY_BYTES_MAX + 1)
  if (truncateKey(topicToKey(head)) === key) return topic
  return truncateKey(topicToKey(head, true)) === key ? topic.replace('.', '___') : undefined
}

function isTopicOfKey(source: Buffer, extension: number, keyStart: number, keyEnd: number): boolean {
  if (isLongTopic(source, extension)) return longTopicOfKey(source, extension, keyStart, keyEnd) !== undefined
  const topicStart = topicStartOf(source, extension)
  const topicEnd = topicEndOf(source, extension)
  if (keyEnd - keyStart !== topicEnd - topicStart)
    return topicToKey(source.toString('utf8', topicStart, topicEnd), true) === source.toString('utf8', keyStart, keyEnd)
  for (let at = keyStart, from = topicStart; at < keyEnd; at += 1, from += 1)
    if (source[at] !== (source[from] === SLASH ? DOT : source[from])) return false
  return true
}

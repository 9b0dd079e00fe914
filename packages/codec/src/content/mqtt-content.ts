/**
 * A content as MQTT sees it. The routing key is the topic with `.` for `/`, and the delivery mode is 1 for QoS 0 and
 * 2 otherwise. A message has the MQTT extension only if that is not enough to restore it. The extension's payload is
 *
 *   u8 QoS, plus 4 if retained | shortstr topic | shortstr publisher's client id | MQTT 5.0 properties
 */
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { contentIsPersistent, contentRoutingKeyOffset } from './content.ts'
import { contentFramesEnd, EXTENSION_MQTT, EXTENSION_TRAILER_BYTES, extensionKind } from './content-extension.ts'

const RETAIN = 4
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
  /** The topic, of at most 255 bytes, is from `topicStart` to `topicEnd`. */
  readonly topic: Buffer
  readonly topicStart: number
  readonly topicEnd: number
}

/** Appends the start of the payload. The caller appends the properties and calls `endExtension`. */
export function beginMqttExtension(message: MqttExtension, publisherId: string, writer: ByteWriter): void {
  writer.u8(message.qos | (message.retain ? RETAIN : 0))
  writer.u8(message.topicEnd - message.topicStart)
  writer.range(message.topic, message.topicStart, message.topicEnd)
  writer.shortstr(publisherId)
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
    this.topicStart = at + 2
    this.topicEnd = at + 2 + (source[at + 1] as number)
    this.publisherIdStart = this.topicEnd + 1
    this.propertiesStart = this.publisherIdStart + (source[this.topicEnd] as number)
    this.propertiesEnd = end - EXTENSION_TRAILER_BYTES
    // Dead-lettering may have given the message another routing key.
    if (!this.#isTopicOf(source, keyStart, keyEnd)) this.#convertKey(source, keyStart, keyEnd)
    return this
  }

  topicText(): string {
    return this.topic.toString('utf8', this.topicStart, this.topicEnd)
  }

  #isTopicOf(source: Buffer, keyStart: number, keyEnd: number): boolean {
    if (keyEnd - keyStart !== this.topicEnd - this.topicStart)
      return topicToKey(this.topicText(), true) === source.toString('utf8', keyStart, keyEnd)
    for (let at = keyStart, from = this.topicStart; at < keyEnd; at += 1, from += 1)
      if (source[at] !== (source[from] === SLASH ? DOT : source[from])) return false
    return true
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

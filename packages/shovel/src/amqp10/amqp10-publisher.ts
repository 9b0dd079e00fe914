/**
 * Turns deliveries into the records that `Amqp10Destination` sends:
 *
 *   u32 bytes of the rest | u16 bytes of the address | address | AMQP 1.0 message
 *
 * A record without an address holds the frames of an AMQP 0-9-1 publish instead. An empty record stands for a
 * message above the link's `max-message-size`, which is not sent (SHOVEL-6).
 */
import {
  beginCompound,
  ContentToMessage,
  copyRange,
  Descriptor,
  endMap,
  type MapEntry,
  NULL_VALUE,
  Reader,
  Sections,
  textEquals,
  textOf,
  type Value,
  valueEnd,
  writeDescriptor,
  writeValue,
} from '@warren/amqp10-codec'
import { ByteWriter, FRAME_END, writeU16 } from '@warren/codec'
import type { Source } from '../carrying/ends.ts'
import type { ShovelPublisher } from '../carrying/publisher.ts'
import type { Amqp10Target } from '../parameters/amqp10-fields.ts'
import { emptied } from './deliveries.ts'

type MessageChanges = Omit<Amqp10Target, 'address'>

interface Amqp10Rules {
  /** Either one address for all messages, or the publisher of those that are not AMQP 1.0 messages. */
  readonly target:
    | (Amqp10Target & { stamp(): MapEntry | undefined })
    | {
        readonly basic: ShovelPublisher
        readonly exchange: string | undefined
        readonly routingKey: string | undefined
      }
  readonly source: Pick<Source, 'original'>
}

const NO_CHANGES: MessageChanges = { properties: new Map(), applicationProperties: [], annotations: [] }
/**
 * The first three describe the delivery from the source, and the destination sets its own. The delay has passed at the
 * source, and would begin again at the destination.
 */
const DELIVERY_ANNOTATIONS = ['x-exchange', 'x-routing-key', 'x-delivery-count', 'x-opt-delivery-delay'].map((name) =>
  Buffer.from(name),
)

export class Amqp10Publisher implements Pick<ShovelPublisher, 'publish'> {
  readonly #rules: Amqp10Rules
  readonly #toMessage = new ContentToMessage()
  readonly #sections = new Sections()
  #content = new ByteWriter()
  #message = new ByteWriter()

  constructor(rules: Amqp10Rules) {
    this.#rules = rules
  }

  /** See `ShovelPublisher`. */
  publish(
    writer: ByteWriter,
    frameBytesMax: number,
    buffer: Buffer,
    addressStart: number,
    addressEnd: number,
    header: number,
    end: number,
  ): boolean {
    const { target } = this.#rules
    const { original } = this.#rules.source
    const record = writer.reserve(6)
    writeU16(writer.buffer, record + 4, 0)
    let fits = true
    if ('address' in target) {
      writeAddress(writer, record, target.address)
      const message = original ?? this.#converted(buffer, addressStart, addressEnd, header, end)
      const messageStart = writer.length
      writeMessage(writer, message, target, target.stamp())
      fits = writer.length - messageStart <= frameBytesMax
      if (!fits) {
        writer.length = record + 6
        writeU16(writer.buffer, record + 4, 0)
      }
    } else if (original === undefined) {
      fits = target.basic.publish(writer, frameBytesMax, buffer, addressStart, addressEnd, header, end)
    } else {
      const keyStart = addressStart + 1 + (buffer[addressStart] as number) // Within the address.
      const exchange = target.exchange ?? buffer.toString('utf8', addressStart + 1, keyStart)
      writeAddress(
        writer,
        record,
        addressOf(exchange, target.routingKey ?? buffer.toString('utf8', keyStart + 1, addressEnd)),
      )
      writeMessage(writer, original, NO_CHANGES, undefined)
    }
    writer.patchU32(record, writer.length - record - 4)
    return fits
  }

  #converted(buffer: Buffer, addressStart: number, addressEnd: number, header: number, end: number): Sections {
    const content = emptied(this.#content)
    const message = emptied(this.#message)
    this.#content = content
    this.#message = message
    content.range(buffer, addressStart, addressEnd)
    content.u16(FRAME_END) // No publish bits.
    content.range(buffer, header, end)
    this.#toMessage.convert(content.buffer, 0, content.length, message)
    this.#sections.scan(message.buffer, 0, message.length)
    return this.#sections
  }
}

/** RabbitMQ 4's address of an exchange with a routing key, or of a queue. */
export function addressOf(exchange: string, routingKey: string): string {
  const key = encodeURIComponent(routingKey)
  if (exchange === '') return `/queues/${key}`
  return `/exchanges/${encodeURIComponent(exchange)}${key === '' ? '' : `/${key}`}`
}

function writeAddress(writer: ByteWriter, record: number, address: string): void {
  const bytes = Buffer.byteLength(address)
  const at = writer.reserve(bytes)
  writer.buffer.write(address, at)
  writeU16(writer.buffer, record + 4, bytes)
}

/** Sections without changes keep their bytes. Delivery annotations are meant for one hop, and are omitted. */
function writeMessage(
  writer: ByteWriter,
  message: Sections,
  changes: MessageChanges,
  stamp: MapEntry | undefined,
): void {
  const { buffer, properties, applicationProperties } = message
  if (message.header >= 0) copyRange(writer, buffer, message.header, message.headerEnd)
  writeAnnotations(writer, message, stamp === undefined ? changes.annotations : [...changes.annotations, stamp])
  if (changes.properties.size > 0) {
    const old = sectionValueOf(message, properties)
    const fields = old?.type === 'list' ? old.value : []
    const length = Math.max(fields.length, Math.max(...changes.properties.keys()) + 1)
    const value = Array.from({ length }, (_, at) => changes.properties.get(at) ?? fields[at] ?? NULL_VALUE)
    writeDescriptor(writer, Descriptor.PROPERTIES)
    writeValue(writer, { type: 'list', value })
  } else if (properties >= 0) copyRange(writer, buffer, properties, message.propertiesEnd)
  if (changes.applicationProperties.length > 0) {
    const old = sectionValueOf(message, applicationProperties)
    const names = changes.applicationProperties.map(([name]) => textOf(name))
    const others = old?.type === 'map' ? old.value.filter(([name]) => !names.includes(textOf(name))) : []
    writeDescriptor(writer, Descriptor.APPLICATION_PROPERTIES)
    writeValue(writer, { type: 'map', value: [...others, ...changes.applicationProperties] })
  } else if (applicationProperties >= 0)
    copyRange(writer, buffer, applicationProperties, message.applicationPropertiesEnd)
  if (message.body >= 0) copyRange(writer, buffer, message.body, message.bodyEnd)
  else {
    // RabbitMQ refuses a message without a body.
    writeDescriptor(writer, Descriptor.AMQP_VALUE)
    writeValue(writer, NULL_VALUE)
  }
  if (message.footer >= 0) copyRange(writer, buffer, message.footer, message.footerEnd)
}

function writeAnnotations(writer: ByteWriter, message: Sections, added: readonly MapEntry[]): void {
  const { buffer, messageAnnotations: section, messageAnnotationsEnd: end } = message
  const replaced =
    added.length === 0
      ? DELIVERY_ANNOTATIONS
      : [...DELIVERY_ANNOTATIONS, ...added.map(([name]) => Buffer.from(textOf(name) ?? ''))]
  const start = writer.length
  writeDescriptor(writer, Descriptor.MESSAGE_ANNOTATIONS)
  const map = beginCompound(writer)
  let count = added.length * 2
  for (let key = section < 0 ? end : message.entriesOf(section); key < end;) {
    const next = valueEnd(buffer, valueEnd(buffer, key, end), end)
    if (!isAmong(buffer, key, replaced)) {
      copyRange(writer, buffer, key, next)
      count += 2
    }
    key = next
  }
  for (const [name, value] of added) {
    writeValue(writer, name)
    writeValue(writer, value)
  }
  if (count === 0) writer.length = start
  else endMap(writer, map, count)
}

function isAmong(buffer: Buffer, key: number, names: readonly Buffer[]): boolean {
  for (const name of names) if (textEquals(buffer, key, name)) return true
  return false
}

function sectionValueOf(message: Sections, section: number): Value | undefined {
  return section < 0
    ? undefined
    : new Reader().reset(message.buffer, message.sectionValue(section), message.end).value()
}

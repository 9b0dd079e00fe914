/**
 * Tells from a message that RabbitMQ 4 has delivered over AMQP 1.0 whether it was published with that protocol. RabbitMQ
 * does not say so, but its conversions from the other protocols produce only some fields and types.
 */
import {
  FormatCode,
  MessageToContent,
  Property,
  Reader,
  type Sections,
  textOf,
  type Value,
  valueEnd,
} from '@warren/amqp10-codec'
import {
  type BasicProperties,
  ByteWriter,
  contentBitsOffset,
  contentHeaderOffset,
  type FieldTable,
  type FieldValue,
  FRAME_HEAD_BYTES,
  PropertyEditor,
  readU32,
  tableLookup,
} from '@warren/codec'
import { ANNOTATED_ADDRESS } from './deliveries.ts'

const AMQP10_ONLY = [
  Property.to,
  Property.subject,
  Property.absoluteExpiryTime,
  Property.groupSequence,
  Property.replyToGroupId,
]
const CONVERTED_TYPES: ReadonlySet<Value['type']> = new Set([
  ...(['null', 'boolean', 'string', 'binary', 'float', 'double'] as const),
  ...(['byte', 'ubyte', 'short', 'ushort', 'int', 'uint', 'long'] as const),
])
/** The annotations that a broker adds to a message of any protocol. */
const BROKER_ANNOTATION = /^x-(?:opt-deaths|opt-rabbitmq-received-time|delivery-count|(?:first|last)-death-.*)$/
/** The headers that a broker adds, or converts in a way of its own. */
const BROKER_HEADER = /^(?:x-(?:death|delivery-count|(?:first|last)-death-.*)|timestamp_in_ms|CC)$/
const COMPARED_TEXTS = [
  'messageId',
  'correlationId',
  'replyTo',
  'contentType',
  'contentEncoding',
  'appId',
  'type',
] as const
/** Within a content header's payload, after the class, the weight and the body size. */
const FLAGS_OFFSET = 12
const SHORTSTR_BYTES_MAX = 255
/** RabbitMQ turns a longer string header into a binary without checking whether it is text. */
const CHECKED_TEXT_BYTES_MAX = 4_096
const UUID_URN = /^urn:uuid:[0-9a-f-]{36}$/i

/** True if no conversion produces the message. Otherwise AMQP 0-9-1 can express it, and may show more of it. */
export function isCertainlyAmqp10(sections: Sections): boolean {
  if (sections.footer >= 0 || !hasOneDataSection(sections)) return true
  if (AMQP10_ONLY.some((field) => sections.property(field) >= 0)) return true
  const correlationId = propertyOf(sections, Property.correlationId)
  const replyTo = propertyOf(sections, Property.replyTo)
  const creationTime = propertyOf(sections, Property.creationTime)
  const groupId = propertyOf(sections, Property.groupId)
  const isConverted =
    isConvertedId(propertyOf(sections, Property.messageId)) &&
    // MQTT's Correlation Data becomes a binary, and its Response Topic the address of an exchange.
    (correlationId?.type === 'binary' || isConvertedId(correlationId)) &&
    (replyTo === undefined || /^\/(?:queues|exchanges)\//.test(textOf(replyTo) ?? '')) &&
    (creationTime === undefined || isConvertedValue(creationTime)) &&
    (groupId === undefined || isShortText(textOf(groupId))) &&
    entriesOf(sections, sections.messageAnnotations).every(
      ([name, value]) => BROKER_ANNOTATION.test(name) || isConvertedValue(value),
    ) &&
    entriesOf(sections, sections.applicationProperties).every(
      ([name, value]) =>
        isShortText(name) &&
        !/^(?:x-|B?CC$)/.test(name) &&
        !['list', 'map'].includes(value.type) &&
        isConvertedValue(value),
    )
  return !isConverted
}

/** Decides the remaining cases by the properties with which AMQP 0-9-1 has delivered the same message. */
export function wasAmqp10(sections: Sections, { headers = [], correlationId, replyTo }: BasicProperties): boolean {
  if (tableLookup(headers, 'x-reply-to-topic') !== undefined) return false
  if (propertyOf(sections, Property.correlationId)?.type === 'binary' && correlationId === undefined) return true
  if (replyTo !== undefined && textOf(propertyOf(sections, Property.replyTo))?.startsWith('/exchanges/')) return true
  // A binary becomes a string header, whereas a string header that is text stays a string.
  return [sections.messageAnnotations, sections.applicationProperties]
    .flatMap((section) => entriesOf(sections, section))
    .some(([name, value]) => {
      if (value.type !== 'binary' || value.value.length > CHECKED_TEXT_BYTES_MAX) return false
      const header = tableLookup(headers, name)
      return header?.type === 'longstr' && header.bytes === undefined && !header.value.includes('\0')
    })
}

/** Whether AMQP 0-9-1 delivers the message with this address (exchange and routing key) and these properties. */
export function convertsTo(sections: Sections, address: Buffer, properties: BasicProperties): boolean {
  const content = new ByteWriter()
  new MessageToContent().convert(sections, ANNOTATED_ADDRESS, content)
  const { buffer } = content
  const header = contentHeaderOffset(buffer, 0)
  const payload = header + FRAME_HEAD_BYTES
  const converted = new PropertyEditor(buffer, payload + FLAGS_OFFSET, payload + readU32(buffer, header + 3)).original
  const headersOf = ({ headers = [] }: BasicProperties): string =>
    comparable({ type: 'table', value: headers.filter(({ name }) => !BROKER_HEADER.test(name)) })
  return (
    address.equals(buffer.subarray(0, contentBitsOffset(buffer, 0))) &&
    COMPARED_TEXTS.every((name) => converted[name] === properties[name]) &&
    (converted.timestamp === undefined || converted.timestamp === properties.timestamp) &&
    headersOf(converted) === headersOf(properties)
  )
}

/** Ignores the order of a table, and the types in which the brokers' conversions may differ. */
function comparable(field: FieldValue): string {
  if (field.type === 'table')
    return JSON.stringify(field.value.map(({ name, value }) => `${name}=${comparable(value)}`).sort())
  if (field.type === 'array') return JSON.stringify(field.value.map(comparable))
  if (field.type === 'binary') return Buffer.from(field.value).toString('latin1')
  if (field.type === 'longstr') return Buffer.from(field.bytes ?? Buffer.from(field.value)).toString('latin1')
  return field.type === 'void' ? '' : String(field.value)
}

/** The AMQP 1.0 form keeps the order of the names that begin with `x-`, and the order of the others. */
export function inPublishedOrder(headers: FieldTable, sections: Sections): FieldTable {
  const entries = [sections.applicationProperties, sections.messageAnnotations].flatMap((at) => entriesOf(sections, at))
  const ranks = new Map(entries.map(([name], rank) => [name, rank]))
  return headers.toSorted((one, other) => (ranks.get(one.name) ?? ranks.size) - (ranks.get(other.name) ?? ranks.size))
}

function hasOneDataSection(sections: Sections): boolean {
  if (sections.bodyKind !== 'data') return false
  const value = sections.sectionValue(sections.body)
  return (
    FormatCode.isBinary(sections.buffer[value]) && valueEnd(sections.buffer, value, sections.end) === sections.bodyEnd
  )
}

function isConvertedId(id: Value | undefined): boolean {
  if (id === undefined || id.type === 'uuid') return true
  return id.type === 'string' && isShortText(id.value) && !UUID_URN.test(id.value)
}

function isShortText(text: string | undefined): boolean {
  return text !== undefined && Buffer.byteLength(text) <= SHORTSTR_BYTES_MAX
}

function isConvertedValue(value: Value): boolean {
  if (value.type === 'timestamp') return value.value >= 0 && Number(value.value) % 1000 === 0
  if (value.type === 'list') return value.value.every(isConvertedValue)
  if (value.type === 'map')
    return value.value.every(([key, item]) => isShortText(textOf(key)) && isConvertedValue(item))
  return CONVERTED_TYPES.has(value.type)
}

function propertyOf(sections: Sections, field: number): Value | undefined {
  const at = sections.property(field)
  return at < 0 ? undefined : new Reader().reset(sections.buffer, at, sections.propertiesEnd).value()
}

function entriesOf(sections: Sections, section: number): readonly (readonly [name: string, value: Value])[] {
  if (section < 0) return []
  const map = new Reader().reset(sections.buffer, sections.sectionValue(section), sections.end).value()
  return map.type === 'map' ? map.value.map(([key, value]) => [textOf(key) ?? '', value]) : []
}

/** Builds and decodes AMQP 1.0 messages and stored contents, including malformed ones. */
import {
  type BasicProperties,
  ByteWriter,
  beginMqttExtension,
  EXTENSION_MQTT,
  encodeContent,
  encodeProperties,
  endExtension,
  type FieldTable,
  type FieldValue,
  longstr,
  readContentProperties,
} from '@warren/codec'
import { assert } from '@warren/kernel'
import {
  appendOriginal,
  beginCompound,
  type ContentOptions,
  ContentToMessage,
  Descriptor,
  endList,
  endMap,
  MessageToContent,
  Property,
  Reader,
  Sections,
  stringValue,
  symbolValue,
  textOf,
  type Value,
  writeValue,
} from '../src/index.ts'

/** A buffer is a value that is already encoded. */
type Item = Value | string | Buffer
type Items = Readonly<Record<string, Item>>

export const hex = (digits: string): Buffer => Buffer.from(digits.replaceAll(' ', ''), 'hex')
export const binary = (latin1: string): Value => ({ type: 'binary', value: Buffer.from(latin1, 'latin1') })
export const typed = <Type extends string, Content>(type: Type, value: Content) => ({ type, value })

export const NULL = hex('40')
/** A list of the right size whose only element has an unknown format code. */
export const MALFORMED_LIST = hex('c0 02 01 ff')

export function written(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter()
  write(writer)
  return writer.toBuffer()
}

export function encode(...items: readonly Item[]): Buffer {
  return written((writer) => {
    for (const item of items) {
      if (Buffer.isBuffer(item)) writer.bytes(item)
      else writeValue(writer, typeof item === 'string' ? stringValue(item) : item)
    }
  })
}

function compound(items: readonly Item[], end: typeof endList): Buffer {
  return written((writer) => {
    const at = beginCompound(writer)
    writer.bytes(encode(...items))
    end(writer, at, items.length)
  })
}

export const list = (...items: readonly Item[]): Buffer => compound(items, endList)
export const map = (...keysAndValues: readonly Item[]): Buffer => compound(keysAndValues, endMap)
export const symbolMap = (items: Items): Buffer =>
  map(...Object.entries(items).flatMap(([name, item]) => [symbolValue(name), item]))

export const section = (code: number, item: Item): Buffer => encode(Buffer.of(0x00, 0x53, code), item)
export const header = (...fields: readonly Item[]): Buffer => section(Descriptor.HEADER, list(...fields))
export const annotations = (items: Items): Buffer => section(Descriptor.MESSAGE_ANNOTATIONS, symbolMap(items))
export const properties = (items: Items): Buffer =>
  section(Descriptor.PROPERTIES, list(...Object.keys(Property).map((name) => items[name] ?? NULL)))
export const application = (items: Items): Buffer =>
  section(Descriptor.APPLICATION_PROPERTIES, map(...Object.entries(items).flat()))
export const data = (body = 'body'): Buffer => section(Descriptor.DATA, binary(body))
export const footer = (items: Items): Buffer => section(Descriptor.FOOTER, symbolMap(items))

export function scanned(...parts: readonly Buffer[]): Sections {
  const message = encode(...parts)
  const sections = new Sections()
  assert(sections.scan(message, 0, message.length), sections.error)
  return sections
}

/** Fails if any value is malformed, or if a map repeats a key. */
export function decoded(message: Buffer) {
  const sections = scanned(message)
  assert(sections.checkNestedValues(), sections.error)
  const valueAt = (at: number) => (at < 0 ? undefined : new Reader().reset(message, sections.sectionValue(at)).value())
  const fieldsAt = (at: number) => {
    const value = valueAt(at)
    return value?.type === 'list' ? value.value : undefined
  }
  const entriesAt = (at: number) => {
    const value = valueAt(at)
    return value?.type === 'map' ? byName(value.value.map(([key, item]) => [textOf(key) ?? key.type, item])) : undefined
  }

  const names = Object.keys(Property)
  const fields = fieldsAt(sections.properties)?.map((value, index) => [String(names[index]), value] as const)
  return {
    header: fieldsAt(sections.header),
    annotations: entriesAt(sections.messageAnnotations),
    properties: fields && byName(fields.filter(([, value]) => value.type !== 'null')),
    application: entriesAt(sections.applicationProperties),
    body: message.subarray(sections.body, sections.bodyEnd),
  }
}

function byName<Content>(entries: readonly (readonly [string, Content])[]): Record<string, Content> {
  const named = Object.fromEntries(entries)
  assert(Object.keys(named).length === entries.length, 'no name is repeated')
  return named
}

export function table(fields: Readonly<Record<string, FieldValue | string>>): FieldTable {
  return Object.entries(fields).map(([name, value]) => ({
    name,
    value: typeof value === 'string' ? longstr(value) : value,
  }))
}

/** The annotation that carries these AMQP 0-9-1 properties. */
export function carrying(basic: BasicProperties | Buffer): Items {
  const bytes = Buffer.isBuffer(basic) ? basic : written((writer) => encodeProperties(basic, writer))
  return { 'x-basic-properties': bytes.toString('base64') }
}

/** Replaces Latin-1 text, to produce bytes that no encoder writes. */
export function patched(bytes: Buffer, from: string, to: string): Buffer {
  assert(bytes.includes(from, 0, 'latin1'), 'the bytes to replace are present')
  return Buffer.from(bytes.toString('latin1').replace(from, to), 'latin1')
}

export function amqp091Content(basic: BasicProperties, body: Buffer = Buffer.from('body'), routingKey = 'key'): Buffer {
  return written((writer) => encodeContent({ exchange: 'ex', routingKey, properties: basic, body }, writer))
}

export function mqttContent(basic: BasicProperties): Buffer {
  return written((writer) => {
    writer.bytes(amqp091Content(basic))
    const payload = writer.length
    beginMqttExtension({ qos: 1, retain: false, topic: Buffer.from('key'), topicStart: 0, topicEnd: 3 }, '', writer)
    endExtension(EXTENSION_MQTT, payload, writer)
  })
}

/** A content with the extension that keeps the original message. */
export function amqp10Content(...parts: readonly Buffer[]): Buffer {
  return encode(
    toContent(encode(...parts)),
    written((writer) => appendOriginal(scanned(...parts), writer)),
  )
}

export function toContent(message: Buffer, options: Partial<ContentOptions> = {}, streamOffset?: number): Buffer {
  const all = { exchange: 'ex', routingKey: 'key', usesAnnotatedAddress: false, ...options }
  return written((writer) => new MessageToContent().convert(scanned(message), all, writer, streamOffset))
}

export function toMessage(content: Buffer, delivery?: Parameters<ContentToMessage['convert']>[4]): Buffer {
  return written((writer) => new ContentToMessage().convert(content, 0, content.length, writer, delivery))
}

/** The annotations that `toMessage` adds for the contents of this file. */
export const ADDRESS = { 'x-exchange': stringValue('ex'), 'x-routing-key': stringValue('key') }

export function basicOf(content: Buffer): BasicProperties {
  const basic = readContentProperties(content, 0)
  assert(basic.ok, 'the properties are well-formed')
  return basic.value
}

export function headersOf(content: Buffer): Record<string, FieldValue> {
  return byName((basicOf(content).headers ?? []).map(({ name, value }) => [name, value]))
}

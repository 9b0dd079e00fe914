/** The properties of MQTT 5.0 (§2.2.2), read and written from one table. */
import type { ByteWriter } from '@warren/codec'
import { assertNever } from '@warren/kernel'
import type { MqttFieldReader } from './field-reader.ts'
import { malformed, protocolError } from './mqtt-error.ts'
import { varintBytes, writeVarint } from './packet-types.ts'

export type UserProperty = readonly [name: string, value: string]

interface ValueTypes {
  /** A byte that is 0 or 1. */
  flag: number
  u16: number
  u32: number
  varint: number
  text: string
  /** When read, a view of the packet's buffer. */
  binary: Uint8Array
  /** The only kind that a client may repeat. The order is significant. */
  pairs: readonly UserProperty[]
}

/** The contexts in which a client sends properties. `ack` is PUBACK, PUBREC, PUBREL and PUBCOMP. */
type PropertyContext = 'connect' | 'will' | 'publish' | 'ack' | 'subscribe' | 'unsubscribe' | 'disconnect'

interface PropertySpec {
  readonly id: number
  readonly type: keyof ValueTypes
  readonly contexts: readonly PropertyContext[]
  readonly isZeroInvalid?: true
}

const MESSAGE = ['will', 'publish'] as const
const EVERYWHERE = ['connect', 'will', 'publish', 'ack', 'subscribe', 'unsubscribe', 'disconnect'] as const

const SPECS = {
  payloadFormat: { id: 0x01, type: 'flag', contexts: MESSAGE },
  messageExpirySeconds: { id: 0x02, type: 'u32', contexts: MESSAGE },
  contentType: { id: 0x03, type: 'text', contexts: MESSAGE },
  responseTopic: { id: 0x08, type: 'text', contexts: MESSAGE },
  correlationData: { id: 0x09, type: 'binary', contexts: MESSAGE },
  subscriptionId: { id: 0x0b, type: 'varint', contexts: ['subscribe'], isZeroInvalid: true },
  sessionExpirySeconds: { id: 0x11, type: 'u32', contexts: ['connect', 'disconnect'] },
  assignedClientId: { id: 0x12, type: 'text', contexts: [] },
  authenticationMethod: { id: 0x15, type: 'text', contexts: ['connect'] },
  authenticationData: { id: 0x16, type: 'binary', contexts: ['connect'] },
  requestProblemInformation: { id: 0x17, type: 'flag', contexts: ['connect'] },
  willDelaySeconds: { id: 0x18, type: 'u32', contexts: ['will'] },
  requestResponseInformation: { id: 0x19, type: 'flag', contexts: ['connect'] },
  serverReference: { id: 0x1c, type: 'text', contexts: ['disconnect'] },
  reasonString: { id: 0x1f, type: 'text', contexts: ['ack', 'disconnect'] },
  receiveMaximum: { id: 0x21, type: 'u16', contexts: ['connect'], isZeroInvalid: true },
  topicAliasMaximum: { id: 0x22, type: 'u16', contexts: ['connect'] },
  topicAlias: { id: 0x23, type: 'u16', contexts: ['publish'] },
  userProperties: { id: 0x26, type: 'pairs', contexts: EVERYWHERE },
  maximumPacketSize: { id: 0x27, type: 'u32', contexts: ['connect'], isZeroInvalid: true },
} as const satisfies Record<string, PropertySpec>

type PropertyName = keyof typeof SPECS
type PropertyValue = ValueTypes[keyof ValueTypes]

export type Properties = { readonly [Name in PropertyName]?: ValueTypes[(typeof SPECS)[Name]['type']] | undefined }

export const NO_PROPERTIES: Properties = Object.freeze({})
export const MESSAGE_EXPIRY_ID: number = SPECS.messageExpirySeconds.id
export const SUBSCRIPTION_ID_ID: number = SPECS.subscriptionId.id
export const TOPIC_ALIAS_ID: number = SPECS.topicAlias.id

/** Each property becomes several objects, so the memory of a packet would otherwise be many times its size. */
const USER_PROPERTIES_MAX = 1_000

const BY_ID = new Map<number, readonly [PropertyName, PropertySpec]>(
  Object.entries(SPECS).map(([name, spec]) => [spec.id, [name as PropertyName, spec]]),
)

/** Reads the property length and the properties. */
export function readProperties(reader: MqttFieldReader, context: PropertyContext): Properties {
  const bytes = reader.varint()
  if (bytes === 0) return NO_PROPERTIES
  const { buffer, end } = reader
  const start = reader.take(bytes)
  const properties = readPropertyList(reader.begin(buffer, start, start + bytes), context)
  reader.end = end
  return properties
}

function readPropertyList(reader: MqttFieldReader, context: PropertyContext): Properties {
  const properties: Partial<Record<PropertyName, PropertyValue>> = {}
  const pairs: UserProperty[] = []
  while (reader.hasMore) {
    const id = reader.varint()
    const entry = BY_ID.get(id)
    if (entry === undefined || !entry[1].contexts.includes(context)) {
      // A subscription identifier is valid in a PUBLISH, but only from the server [MQTT-3.3.4-6].
      const error = id === SUBSCRIPTION_ID_ID && context === 'publish' ? protocolError : malformed
      throw error(`the property 0x${id.toString(16)} is not allowed in this packet`)
    }
    const [name, { type, isZeroInvalid }] = entry
    if (type === 'pairs') {
      if (pairs.push([reader.text(), reader.text()]) > USER_PROPERTIES_MAX)
        throw protocolError(`the packet has more than ${USER_PROPERTIES_MAX} user properties`)
      properties[name] = pairs
      continue
    }
    if (properties[name] !== undefined) throw protocolError(`the property ${name} is repeated`)
    const value = type === 'flag' ? reader.u8() : reader[type]()
    if ((value === 0 && isZeroInvalid === true) || (type === 'flag' && value !== 0 && value !== 1))
      throw protocolError(`the property ${name} cannot be ${value}`)
    properties[name] = value
  }
  return properties as Properties // Each value was read with the type of its name.
}

/** Appends the properties that are not undefined, without the property length. */
export function writePropertyList(properties: Properties, writer: ByteWriter): void {
  for (const name of Object.keys(properties) as PropertyName[]) {
    const value = properties[name]
    if (value !== undefined) writeProperty(SPECS[name], value, writer)
  }
}

/** The casts hold because `Properties` gives each name the type of its row. */
function writeProperty({ id, type }: PropertySpec, value: PropertyValue, writer: ByteWriter): void {
  if (type === 'pairs') {
    for (const pair of value as readonly UserProperty[]) {
      writer.u8(id)
      for (const text of pair) writeText(text, writer)
    }
    return
  }
  writer.u8(id)
  switch (type) {
    case 'flag':
      writer.u8(value as number)
      return
    case 'u16':
    case 'u32':
      writer[type](value as number)
      return
    case 'varint': {
      const at = writer.reserve(varintBytes(value as number))
      writeVarint(writer.buffer, at, value as number)
      return
    }
    case 'text':
      writeText(value as string, writer)
      return
    case 'binary':
      writer.u16((value as Uint8Array).length)
      writer.bytes(value as Uint8Array)
      return
    default:
      assertNever(type)
  }
}

/** The caller ensures that the text takes at most 65,535 bytes. */
function writeText(text: string, writer: ByteWriter): void {
  const bytes = Buffer.byteLength(text)
  writer.u16(bytes)
  const at = writer.reserve(bytes)
  writer.buffer.write(text, at, bytes, 'utf8')
}

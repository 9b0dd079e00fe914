/** Converts between the headers of SEND and MESSAGE frames and the properties of a message, as RabbitMQ does. */
import {
  type BasicProperties,
  exactInteger,
  type FieldEntry,
  type FieldValue,
  fieldToPlain,
  longstr,
} from '@warren/codec'
import {
  durabilityHeader,
  escapeValue,
  type Headers,
  headerLine,
  integerHeader,
  invalidHeader,
  quoted,
  StompError,
  type Version,
} from '../frames/frame.ts'
import { NAME_BYTES_MAX, replyDestinationOf } from './destination.ts'

const [TRANSIENT, PERSISTENT] = [1, 2]
const PRIORITY_MAX = 255
const TIMESTAMP_MAX = 2 ** 63

/** The headers that belong to the frame or stand for a property. An application header cannot have these names. */
const RESERVED: ReadonlySet<string> = new Set([
  ...['destination', 'receipt', 'transaction', 'content-length', 'subscription', 'message-id', 'ack', 'redelivered'],
  ...['content-type', 'content-encoding', 'persistent', 'priority', 'correlation-id', 'reply-to', 'expiration'],
  ...['amqp-message-id', 'timestamp', 'type', 'user-id', 'app-id'],
])

/** `replyTo` replaces the header of that name. */
export function propertiesOf(headers: Headers, replyTo: string | undefined): BasicProperties {
  if (headers.has('message-id'))
    throw new StompError('Invalid header', "'message-id' is not allowed on SEND: use 'amqp-message-id'")
  const isPersistent = durabilityHeader(headers, 'persistent')
  return {
    contentType: shortHeader(headers, 'content-type'),
    contentEncoding: shortHeader(headers, 'content-encoding'),
    headers: applicationHeaders(headers),
    deliveryMode: isPersistent === undefined ? undefined : isPersistent ? PERSISTENT : TRANSIENT,
    priority: integerHeader(headers, 'priority', 0, PRIORITY_MAX),
    correlationId: shortHeader(headers, 'correlation-id'),
    replyTo: replyTo ?? shortHeader(headers, 'reply-to'),
    expiration: shortHeader(headers, 'expiration'),
    messageId: shortHeader(headers, 'amqp-message-id'),
    timestamp: timestampHeader(headers),
    type: shortHeader(headers, 'type'),
    userId: shortHeader(headers, 'user-id'),
    appId: shortHeader(headers, 'app-id'),
  }
}

/** A time in nanoseconds exceeds the safe integers. */
function timestampHeader(headers: Headers): number | bigint | undefined {
  const value = integerHeader(headers, 'timestamp', 0, TIMESTAMP_MAX)
  if (value === undefined || Number.isSafeInteger(value)) return value
  return value < TIMESTAMP_MAX ? BigInt(headers.get('timestamp') ?? 0) : BigInt(value)
}

function shortHeader(headers: Headers, name: string): string | undefined {
  const value = headers.get(name)
  if (value === undefined || isShort(value)) return value
  throw invalidHeader(name, value, `at most ${NAME_BYTES_MAX} bytes long`)
}

/** A UTF-16 code unit takes at most three bytes, so most texts need no measuring. */
function isShort(text: string): boolean {
  return text.length * 3 <= NAME_BYTES_MAX || Buffer.byteLength(text) <= NAME_BYTES_MAX
}

function applicationHeaders(headers: Headers): FieldEntry[] | undefined {
  let table: FieldEntry[] | undefined
  for (const name of headers.keys()) {
    if (RESERVED.has(name)) continue
    if (!isShort(name))
      throw new StompError('Invalid header', `the name ${quoted(name)} exceeds ${NAME_BYTES_MAX} bytes`)
    table ??= []
    table.push({ name, value: longstr(headers.get(name) ?? '') })
  }
  return table
}

/** The header lines of a MESSAGE frame that come from the message's properties. */
export function propertyLines(properties: BasicProperties, version: Version): string {
  const { deliveryMode, replyTo, timestamp } = properties
  let lines =
    headerLine('content-type', properties.contentType, version) +
    headerLine('content-encoding', properties.contentEncoding, version) +
    (deliveryMode === undefined ? '' : deliveryMode === PERSISTENT ? 'persistent:true\n' : 'persistent:false\n') +
    headerLine('priority', properties.priority, version) +
    headerLine('correlation-id', properties.correlationId, version) +
    headerLine('reply-to', replyTo && replyDestinationOf(replyTo), version) +
    headerLine('expiration', properties.expiration, version) +
    headerLine('amqp-message-id', properties.messageId, version) +
    headerLine('timestamp', timestamp?.toString(), version) +
    headerLine('type', properties.type, version) +
    headerLine('user-id', properties.userId, version) +
    headerLine('app-id', properties.appId, version)
  if (properties.headers === undefined) return lines
  for (const { name, value } of properties.headers) {
    // A client that sends `CC` back as text would be refused, because that header has to be an array. Some clients
    // trim names or drop CR, so a name with white space could replace `content-length` or `user-id`.
    if (RESERVED.has(name.replace(/\s/g, '')) || name === '' || name === 'CC') continue
    lines += headerLine(escapeValue(name, version).replaceAll(':', '\\c'), headerText(value), version)
  }
  return lines
}

/** Tables and arrays, such as `x-death`, become JSON. Bytes that are not text are left out. */
function headerText(field: FieldValue): string | undefined {
  switch (field.type) {
    case 'void':
    case 'binary':
      return undefined
    case 'longstr':
      return field.bytes === undefined ? field.value : undefined
    case 'array':
    case 'table':
      return JSON.stringify(fieldToPlain(field, exactInteger))
    default:
      return String(fieldToPlain(field, String))
  }
}

import { Descriptor, Property, stringValue, symbolValue } from '@warren/amqp10-codec'
import { ByteWriter, contentBitsOffset, contentHeaderOffset } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  amqp091Content,
  annotations,
  application,
  data,
  decoded,
  encode,
  footer,
  header,
  NULL,
  properties,
  scanned,
  section,
  symbolMap,
  typed,
} from '../../../amqp10-codec/test-support/messages.ts'
import { Amqp10Publisher } from './amqp10-publisher.ts'

const TARGET = {
  address: 'orders',
  properties: new Map(),
  applicationProperties: [],
  annotations: [],
  stamp: () => undefined,
}
const CONTENT = amqp091Content({ messageId: 'id' })
const EARLIER = 'earlier records'
const [OLD, NEW] = [stringValue('old'), stringValue('new')]

/** Publishes a delivery from the exchange `ex` with the routing key `key`. `parts` are its AMQP 1.0 sections. */
function publish(target: object, parts?: readonly Buffer[], bytesMax = 4_096) {
  const writer = new ByteWriter(256)
  writer.buffer.fill(0xff)
  writer.bytes(Buffer.from(EARLIER))
  const publisher = new Amqp10Publisher({ target, source: { original: parts && scanned(...parts) } })
  const fits = publisher.publish(
    writer,
    bytesMax,
    CONTENT,
    0,
    contentBitsOffset(CONTENT, 0),
    contentHeaderOffset(CONTENT, 0),
    CONTENT.length,
  )
  const record = writer.view().subarray(EARLIER.length)
  const start = 6 + record.readUInt16BE(4)
  return { fits, record, address: record.toString('utf8', 6, start), message: record.subarray(start) }
}

const SECTIONS = [
  header(typed('boolean', true)),
  annotations({ 'x-a': 'a', 'x-b': 'b' }),
  properties({ subject: 's' }),
  application({ a: 'a' }),
  data(),
  footer({ sum: '1' }),
]

test('a record has its length, the address and the message', () => {
  const { record } = publish(TARGET, [data()])

  expect(record).toEqual(encode(Buffer.of(0, 0, 0, 8 + data().length, 0, 6), Buffer.from('orders'), data()))
})

test.each([0, 1, 2, 3, 4])('a message without its first %i sections keeps its bytes', (omitted) => {
  const parts = SECTIONS.slice(omitted)

  expect(publish(TARGET, parts).message).toEqual(encode(...parts))
})

test('a message without a body gets a null value, because RabbitMQ would refuse it', () => {
  const last = footer({ sum: '1' })

  expect(publish(TARGET, [last]).message).toEqual(encode(section(Descriptor.AMQP_VALUE, NULL), last))
})

test('delivery annotations are not forwarded', () => {
  expect(
    publish(TARGET, [section(Descriptor.DELIVERY_ANNOTATIONS, symbolMap({ 'x-a': 'a' })), data()]).message,
  ).toEqual(data())
})

test.each(['x-exchange', 'x-routing-key', 'x-delivery-count', 'x-opt-delivery-delay'])(
  'the annotation %s is not forwarded',
  (name) => {
    expect(publish(TARGET, [annotations({ [name]: OLD }), data()]).message).toEqual(data())
  },
)

test("the shovel's annotations and its stamp replace those with the same names", () => {
  const target = { ...TARGET, annotations: [[symbolValue('x-set'), NEW]], stamp: () => [symbolValue('x-stamp'), NEW] }

  const { message } = publish(target, [annotations({ 'x-set': OLD, 'x-own': OLD, 'x-stamp': OLD }), data()])

  expect(decoded(message).annotations).toEqual({ 'x-own': OLD, 'x-set': NEW, 'x-stamp': NEW })
})

test.each([
  ['none', [], {}],
  ['its own', [properties({ to: OLD, subject: OLD, groupId: OLD })], { to: OLD, groupId: OLD }],
])("the shovel's properties are set in a message that has %s", (_, parts, others) => {
  const target = {
    ...TARGET,
    properties: new Map([
      [Property.messageId, NEW],
      [Property.subject, NEW],
    ]),
  }

  const { message } = publish(target, [...parts, data()])

  expect(decoded(message).properties).toEqual({ ...others, messageId: NEW, subject: NEW })
})

test.each([
  ['none', [], {}],
  ['its own', [application({ set: OLD, own: OLD })], { own: OLD }],
])("the shovel's application properties are set in a message that has %s", (_, parts, others) => {
  const { message } = publish({ ...TARGET, applicationProperties: [[stringValue('set'), NEW]] }, [...parts, data()])

  expect(decoded(message).application).toEqual({ ...others, set: NEW })
})

test('an AMQP 0-9-1 message is converted for an AMQP 1.0 address', () => {
  const message = decoded(publish(TARGET).message)

  expect(message.properties).toEqual({ messageId: stringValue('id') })
  expect(message.body).toEqual(data())
})

test("a message of exactly the link's max-message-size fits", () => {
  expect(publish(TARGET, [data()], data().length).fits).toBe(true)
})

test("a message above the link's max-message-size becomes an empty record (SHOVEL-6)", () => {
  const { fits, record } = publish(TARGET, [data()], data().length - 1)

  expect(fits).toBe(false)
  expect(record).toEqual(Buffer.of(0, 0, 0, 2, 0, 0))
})

test.each([true, false])('without a fixed address, an AMQP 0-9-1 message keeps its protocol: fits %s', (fits) => {
  const basic = {
    publish(writer: ByteWriter) {
      writer.bytes(Buffer.from('frames'))
      return fits
    },
  }

  const published = publish({ basic })

  expect(String(published.record)).toBe('\0\0\0\x08\0\0frames')
  expect(published.fits).toBe(fits)
})

test.each([
  [{}, '/exchanges/ex/key'],
  [{ exchange: 'a/b' }, '/exchanges/a%2Fb/key'],
  [{ routingKey: '' }, '/exchanges/ex'],
  [{ exchange: '', routingKey: 'a b' }, '/queues/a%20b'],
])('with the destination %o, an AMQP 1.0 message is sent unchanged to %s', (target, expected) => {
  const { address, message } = publish(target, SECTIONS)

  expect(address).toBe(expected)
  expect(message).toEqual(encode(...SECTIONS))
})

import { appendOriginal, MessageToContent, Sections } from '@warren/amqp10-codec'
import { BODY_PAYLOAD_BYTES_MAX, ByteWriter } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { BufferPool } from '../../../storage/src/index.ts'
import { connect } from '../../test-support/connect.ts'
import { messageOf } from '../../test-support/test-client.ts'
import { IncomingMessage } from './incoming-message.ts'

/** The period of the pattern is a prime, so that a part at a wrong offset differs too. */
const bodyOf = (bytes: number, first = 0) =>
  Buffer.alloc(bytes, Buffer.from(Array.from({ length: 251 }, (_, at) => at + first)))
const BODY = bodyOf(700_000)
const FRONT = { annotations: { 'x-a': 1 }, properties: ['id'], application: { n: 1 } }

/** The stored content, or undefined for a malformed message. */
function contentOf(message: Buffer, body?): Buffer | undefined {
  const [sections, writer] = [new Sections(), new ByteWriter()]
  if (!sections.scan(message, 0, message.length)) return undefined
  new MessageToContent().convert(sections, { exchange: 'x', routingKey: 'k', usesAnnotatedAddress: false }, writer)
  appendOriginal(sections, writer)
  return body?.fill(writer, sections).buffer ?? writer.view()
}

function joined(message: Buffer, frameBytes: number, buffers = new BufferPool()): IncomingMessage {
  const incoming = new IncomingMessage(frameBytes, { buffers, bytesMax: 8_000_000 })
  for (let at = 0; at < message.length; at += frameBytes)
    incoming.append(message, at, Math.min(message.length, at + frameBytes))
  return incoming
}

test.each([
  ['data', true, messageOf({ data: BODY })],
  ['data that fills its last frame', true, messageOf({ data: bodyOf(3 * BODY_PAYLOAD_BYTES_MAX) })],
  ['data between other sections', true, messageOf({ ...FRONT, data: BODY, footer: { f: 1 } })],
  ['data and a large footer', true, messageOf({ data: BODY, footer: { f: 'f'.repeat(50_000) } })],
  ['a binary value', true, messageOf({ ...FRONT, value: BODY })],
  ['a string value and a footer', true, messageOf({ value: 'text '.repeat(140_000), footer: { f: 1 } })],
  ['a list value', true, messageOf({ value: [BODY] })],
  ['a map value and a footer', true, messageOf({ ...FRONT, value: { key: BODY }, footer: { f: 1 } })],
  ['a sequence', true, messageOf({ value: [BODY] }).fill(0x76, 2, 3)],
  ['two data sections', false, Buffer.concat([messageOf({ data: BODY }), messageOf({ data: 'more' })])],
  ['properties after its body', false, Buffer.concat([messageOf({ value: BODY }), messageOf({ properties: ['id'] })])],
  ['a truncated body', false, messageOf({ data: BODY }).subarray(0, 600_000)],
  ['invalid bytes after its body', false, Buffer.concat([messageOf({ data: BODY }), Buffer.of(0xff)])],
  ['no sections', false, BODY],
])('a message with %s is stored alike whether or not its body is separated (%s)', (_, isSeparated, message) => {
  const expected = contentOf(message)
  for (const frameBytes of [4099, 131_072, 1_000_000]) {
    const result = joined(message, frameBytes).finish()
    expect(result.body !== undefined).toBe(isSeparated)
    if (isSeparated) expect(expected?.equals(contentOf(result.message, result.body) as Buffer)).toBe(true)
    else expect(result.message.equals(message)).toBe(true)
  }
})

test('a body gets no memory before a sixteenth of it has arrived, and none if it exceeds the limit', () => {
  const buffers = new BufferPool()
  const take = vi.spyOn(buffers, 'takeAdoptable')
  joined(messageOf({ data: bodyOf(8_000_000) }).subarray(0, 490_000), 10_000, buffers)
  joined(messageOf({ data: bodyOf(8_000_001) }), 1_000_000, buffers)
  expect(take).not.toHaveBeenCalled()
})

test('the log adopts a large body, which no step copies and no later message overwrites', async () => {
  const cluster = await BrokerCluster.open()
  const client = await connect(cluster)
  await client.manage('PUT', '/queues/q', { durable: true })
  const sender = client.sender('/queues/q')
  await client.events()
  const take = vi.spyOn(cluster.node().messageLog.buffers, 'take')
  const bodies = [bodyOf(700_000, 1), bodyOf(700_000, 2)]
  for (const data of bodies) client.send(sender, { data })
  await client.events()
  expect(take.mock.calls.filter(([bytes]) => bytes >= 700_000)).toEqual([])

  const consumer = await cluster.open()
  await consumer.channel(1)
  for (const body of bodies) {
    const got = await consumer.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
    expect(got.body.equals(body)).toBe(true)
  }
})

test('a link that ends within a large message returns its memory', async () => {
  const cluster = await BrokerCluster.open()
  const client = await connect(cluster)
  await client.manage('PUT', '/queues/q', { durable: true })
  const sender = client.sender('/queues/q')
  await client.events()
  const { buffers } = cluster.node().messageLog
  const [take, unpin] = [vi.spyOn(buffers, 'takeAdoptable'), vi.spyOn(buffers, 'unpin')]
  client.send(sender, messageOf({ data: BODY }).subarray(0, 500_000), { 5: true })
  client.detach(sender)
  await client.events()
  expect(unpin.mock.calls.filter(([buffer]) => buffer === take.mock.results[0]?.value).length).toBe(1)
  expect(cluster.node().broker.memory.shares.input.bytes).toBe(0)
})

const LARGE = { data: bodyOf(300_000) }

test.each([
  ['sections in the wrong order', [{ properties: [] }, { header: [] }, LARGE]],
  ['a repeated section', [{ header: [] }, { header: [] }, LARGE]],
  ['a section after its footer', [LARGE, { footer: {} }, { footer: {} }]],
  ['a short body before a large footer', [{ data: bodyOf(300), footer: { f: LARGE.data } }]],
  ['only a large footer', [{ footer: { f: LARGE.data } }]],
  ['a large number as its body', [{ value: 300_000, footer: { f: LARGE.data } }]],
  ['a string in its data section', [messageOf(LARGE).fill(0xb1, 3, 4)]], // The constructor becomes str32-utf8.
])('a large message with %s is joined as it is', (_, sections) => {
  const message = Buffer.concat(sections.map(messageOf))

  expect(joined(message, 100_000).finish().message.equals(message)).toBe(true)
})

test('a body of the maximum size is separated although its header arrives in small frames', () => {
  const message = messageOf({ header: [true], ...LARGE })
  const incoming = new IncomingMessage(2, { buffers: new BufferPool(), bytesMax: LARGE.data.length })

  incoming.append(message, 0, 2)
  incoming.append(message, 2, message.length)

  expect(incoming.finish().body.bytes).toBe(LARGE.data.length)
})

test('a target that takes no large bodies gets the whole message', () => {
  const message = messageOf(LARGE)
  const incoming = new IncomingMessage(message.length, undefined)

  incoming.append(message, 0, message.length)

  expect(incoming.finish().message.equals(message)).toBe(true)
})

test('a message that ends before its body got memory is joined as it is', () => {
  const message = messageOf(LARGE)
  message.writeUInt32BE(8_000_000, 4) // The size of the data section.

  expect(joined(message, 100_000).finish().message.equals(message)).toBe(true)
})

test('each buffer of a body that had to move is returned once', () => {
  const buffers = new BufferPool()
  const take = vi.spyOn(buffers, 'takeAdoptable')
  const unpin = vi.spyOn(buffers, 'unpin')
  const incoming = joined(messageOf({ ...LARGE, footer: { f: bodyOf(100_000) } }), 100_000, buffers)
  const { message, body } = incoming.finish()
  contentOf(message, body)

  incoming.release()
  incoming.release()

  const returnCounts = take.mock.results.map(
    ({ value }) => unpin.mock.calls.filter(([view]) => view.buffer === value.buffer).length,
  )
  expect(returnCounts, 'the first buffer and its replacement').toEqual([1, 1])
  expect(unpin).toHaveBeenCalledTimes(2)
})

test('the size of a large body is known before most of it has arrived', () => {
  expect(joined(messageOf({ data: BODY }).subarray(0, 300_000), 100_000).announcedBytes).toBe(BODY.length)
})

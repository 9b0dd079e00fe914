import { Reader } from '@warren/amqp10-codec'
import { ByteWriter, encodeContent } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { attached, fieldList, singleNode } from '../../test-support/single-node.ts'
import { plainOf, symbolMap, symbols, typed } from '../../test-support/test-client.ts'
import { SettleMode } from '../links/attach.ts'
import { Workspace } from '../links/link-host.ts'
import { consume, STORED_CONTENT, toMessage } from './queue-source.ts'

function contentOf(headers = undefined) {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: 'q', properties: { headers }, body: Buffer.from('m') }, writer)
  return writer.toBuffer()
}

test.each([
  [false, undefined, 0],
  [true, undefined, 1],
  [true, 3, 3],
])(
  'without a count from the queue, redelivered=%s and x-delivery-count=%s give the count %i',
  (redelivered, value, count) => {
    const content = contentOf(value && [{ name: 'x-delivery-count', value: { type: 'long', value } }])

    const message = toMessage(new Workspace(), redelivered, content, 0, content.length)

    expect(plainOf(new Reader().reset(message.view()).value()).header[4] ?? 0).toBe(count)
  },
)

describe('an internal client', () => {
  const CONTENT = contentOf()

  function deliver(properties, redelivered) {
    const sent = []
    const channel = {
      subscribe(_spec, sink, done) {
        done()
        sink.deliver(1, redelivered, CONTENT, 0, CONTENT.length)
      },
    }
    const transfers = { send: (_handle, _isSettled, message) => sent.push(message.toBuffer()) }
    const link = {
      attach: { senderSettleMode: SettleMode.settled, messageBytesMax: 0, properties: symbolMap(properties).value },
      host: { channel, transfers, connection: { session: { user: '' }, workspace: new Workspace() } },
      onRelease() {},
      onEnd() {},
      accept: (_terminus, endpoint) => Object.assign(link, { endpoint }),
    }
    consume(link, { queue: 'q', selection: { arguments: [] } })
    return sent[0]
  }

  test.each([
    [false, 0],
    [true, 1],
  ])('may ask for the stored content, after a byte for redelivered=%s', (redelivered, byte) => {
    expect(deliver({ [STORED_CONTENT]: true }, redelivered)).toEqual(Buffer.concat([Buffer.of(byte), CONTENT]))
  })

  test('otherwise gets an AMQP 1.0 message', () => {
    expect(plainOf(new Reader().reset(deliver({}, false)).value())).toHaveProperty('header')
  })
})

test('a direct reply address is a volatile queue until its link ends', async () => {
  const { client, admin } = await singleNode()
  const source = fieldList({ 4: true, 10: symbols('rabbitmq:volatile-queue') })
  const replies = await attached(client, client.receiver(source, { 3: typed('ubyte', 1) }))
  const [address] = client.attached[replies]

  const [, queue] = await admin.manage('GET', address)
  expect(queue).toMatchObject({ type: 'rabbit_volatile_queue', exclusive: true })
  expect(queue).not.toHaveProperty('leader')

  client.detach(replies)
  expect((await admin.manage('GET', address))[0]).toBe(404)
})

test("a virtual topic's queue keeps the binding that an operator gave it", async () => {
  const { client, admin } = await singleNode()
  const queue = 'Consumer.a.VirtualTopic.t'
  await admin.manage('PUT', `/queues/${queue}`, {})
  await admin.manage('POST', '/bindings', { source: 'amq.topic', destination_queue: queue, binding_key: 'own' })

  client.flow(client.receiver(queue), 5)
  for (const topic of ['VirtualTopic.t', 'own']) client.send(client.sender(`topic://${topic}`), topic)
  await client.read()

  expect(client.messages.map(({ data }) => data)).toEqual(['own'])
})

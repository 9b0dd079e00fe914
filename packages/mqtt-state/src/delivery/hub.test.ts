import { ByteWriter, encodeContent, plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { CountingLog } from '../../test-support/counting-log.ts'
import { subscription } from '../../test-support/fake-connection.ts'
import { FakeNode, mqttContent, SPACE } from '../../test-support/fake-node.ts'
import { Hub } from './hub.ts'

function amqpContent(routingKey: string, headers = {}): Buffer {
  const writer = new ByteWriter()
  const properties = { headers: plainToTable(headers) }
  encodeContent({ exchange: SPACE.exchange, routingKey, properties, body: Buffer.from('x') }, writer)
  return writer.toBuffer()
}

/** Each client has its filter as its id. `deliver` returns the ids of the clients that receive the message. */
function open() {
  const { broker } = new FakeNode()
  broker.directory.messageLog = new CountingLog()
  const hub = new Hub(broker, SPACE)
  const receivers = []
  function subscribe(filter: string, options = {}) {
    const client = { clientId: filter, isOpen: true, end: vi.fn(), outbound: { offer: () => receivers.push(filter) } }
    hub.add(client, subscription(filter, options))
    return client
  }
  function deliver(content: Buffer) {
    hub.deliver(1, false, content, 0, content.length)
    return receivers.splice(0).sort()
  }
  return { broker, hub, subscribe, deliver }
}

test.each([
  ['MQTT', mqttContent],
  ['AMQP', amqpContent],
])('each message from %s reaches the subscribers of that moment', (_, contentOf) => {
  const { hub, subscribe, deliver } = open()
  const first = subscribe('t')
  expect(deliver(contentOf('t'))).toEqual(['t'])

  subscribe('+')
  expect(deliver(contentOf('t'))).toEqual(['+', 't'])

  hub.remove(first, 't')
  expect(deliver(contentOf('t'))).toEqual(['+'])
})

test('unique topics stay in the cache of matches only for a minute', () => {
  const { broker, hub, subscribe, deliver } = open()
  subscribe('#')

  for (let second = 0; second < 600; second += 1) {
    expect(deliver(mqttContent(`t${second}`))).toEqual(['#'])
    broker.clock.advance(1_000)
  }

  expect(hub.cachedCount, 'a topic and a client for each second').toBeLessThanOrEqual(2 * 61)
})

test('topics with the same routing key do not share their subscribers', () => {
  const { subscribe, deliver } = open()
  subscribe('a/b')

  expect(deliver(mqttContent('a.b'))).toEqual([])
  expect(deliver(mqttContent('a/b'))).toEqual(['a/b'])
  expect(deliver(amqpContent('a.b'))).toEqual(['a/b'])
  expect(deliver(amqpContent('a/b'))).toEqual([])
})

test('the keys of CC apply to their own message only, and other values in CC are ignored', () => {
  const { subscribe, deliver } = open()
  for (const filter of ['a', 'b', '7']) subscribe(filter)

  expect(deliver(amqpContent('a', { CC: ['b', 7] }))).toEqual(['a', 'b'])
  expect(deliver(amqpContent('a'))).toEqual(['a'])
})

test("No Local excludes only the client's own messages", () => {
  const { subscribe, deliver } = open()
  const { clientId } = subscribe('t', { noLocal: true })

  expect(deliver(mqttContent('t', { from: clientId }))).toEqual([])
  expect(deliver(mqttContent('t', { from: 'other' }))).toEqual([clientId])
})

test('a closed client receives nothing', () => {
  const { subscribe, deliver } = open()

  subscribe('t').isOpen = false

  expect(deliver(mqttContent('t'))).toEqual([])
})

test('a larger message counts as more work', () => {
  const { broker, subscribe, deliver } = open()
  const charge = vi.spyOn(broker.turn.scheduler, 'charge')
  subscribe('t')

  for (const bytes of [1, 60_000]) deliver(mqttContent('t', { body: 'x'.repeat(bytes) }))

  const [small, large] = charge.mock.calls.flat()
  expect(large).toBeGreaterThan(small)
})

test('a hub closes after its last subscription is removed, even if that was renewed', () => {
  const { hub, subscribe } = open()
  const client = subscribe('t')
  hub.add(client, subscription('t', { qos: 0 }))

  hub.remove(client, 't')
  hub.sweep()

  expect(hub.isOpen).toBe(false)
})

test("the deletion of a hub's queue disconnects its clients", () => {
  const { hub, subscribe } = open()
  const client = subscribe('t')

  hub.cancelled()

  expect(client.end).toHaveBeenCalledWith({ kind: 'sessionDeleted' })
})

test('an MQTT topic does not reach the subscribers of an earlier routing key with the same text', () => {
  const { subscribe, deliver } = open()
  subscribe('a/b')
  deliver(amqpContent('a.b'))

  expect(deliver(mqttContent('a.b'))).toEqual([])
})

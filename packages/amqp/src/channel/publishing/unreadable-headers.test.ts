import { type FieldTable, type FieldValue, longstr, TABLE_DEPTH_MAX, tableLookup } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText, consumeOf, publishFrames, type TestClient } from '../../../test-support/test-client.ts'
import { damageHeader, storeUnchecked } from '../../../test-support/unchecked-message.ts'

function nested(levels: number): FieldValue {
  return { type: 'array', value: levels === 1 ? [] : [nested(levels - 1)] }
}

const HEADERS: FieldTable = [
  { name: 'deep', value: nested(TABLE_DEPTH_MAX) },
  { name: 'nested', value: longstr('not a table') },
  { name: 'shallow', value: nested(2) },
]

async function open(queueArguments: FieldTable) {
  const cluster = await BrokerCluster.open(['a'])
  const client = await cluster.open()
  await client.channel(1)
  await client.declareQueue(1, 'target', { durable: true })
  await client.declareQueue(1, 'q', { durable: true, arguments: queueArguments })
  return { cluster, client }
}

async function expectDelivery(client: TestClient, addedHeader = 'shallow'): Promise<void> {
  const delivery = (await client.all()).find(({ method }) => ['basic.deliver', 'basic.get-ok'].includes(method.kind))
  const headers = delivery?.properties.headers ?? []
  expect(delivery?.body.toString()).toBe('body')
  expect(tableLookup(headers, 'deep')?.type).toBe('binary')
  expect(tableLookup(headers, 'nested')).toEqual({ type: 'binary', value: Buffer.from('not a table') })
  expect(tableLookup(headers, 'shallow')).toEqual(nested(2))
  expect(tableLookup(headers, addedHeader)).toBeDefined()
}

test.each([
  ['deep', 'tables nested deeper than 64'],
  ['nested', 'a field is longer than its frame'],
])('a publish with the malformed header %s is refused', async (name, text) => {
  const { cluster, client } = await open([])
  const headers = HEADERS.filter((header) => header.name === name)
  client.bytes(damageHeader(publishFrames(1, 'q', 'body', { properties: { headers } })))
  expect((await client.all()).map(closeText)).toEqual([expect.stringContaining(text)])
  const other = await cluster.open()
  await other.channel(1)
  expect((await other.call(1, { kind: 'basic.get', queue: 'q', noAck: true })).method.kind).toBe('basic.get-empty')
})

test('basic.get returns the malformed headers of a stored message as byte arrays', async () => {
  const { cluster, client } = await open([])
  await storeUnchecked(cluster, 'q', { properties: { headers: HEADERS } })
  client.send(1, { kind: 'basic.get', queue: 'q', noAck: true })
  await expectDelivery(client)
})

test('a stored message with malformed headers is dead-lettered', async () => {
  const { cluster, client } = await open([
    { name: 'x-dead-letter-exchange', value: longstr('') },
    { name: 'x-dead-letter-routing-key', value: longstr('target') },
  ])
  await client.call(1, consumeOf('target'))
  await storeUnchecked(cluster, 'q', { properties: { headers: HEADERS, expiration: '100' } })
  await cluster.pass(2_000)
  await expectDelivery(client, 'x-death')
})

test('a quorum queue redelivers such a message with its delivery count', async () => {
  const { cluster, client } = await open([{ name: 'x-queue-type', value: longstr('quorum') }])
  await storeUnchecked(cluster, 'q', { properties: { headers: HEADERS } })
  const first = await cluster.open()
  await first.channel(1)
  first.send(1, consumeOf('q'))
  await expectDelivery(first)
  first.vanish()
  await cluster.quiet()
  client.send(1, consumeOf('q'))
  await expectDelivery(client, 'x-delivery-count')
})

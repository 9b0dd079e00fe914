import { type FieldTable, type FieldValue, longstr, TABLE_DEPTH_MAX, tableLookup } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf, type TestClient } from '../../../test-support/test-client.ts'

function nested(levels: number): FieldValue {
  return { type: 'array', value: levels === 1 ? [] : [nested(levels - 1)] }
}

/** A publish checks only the top level of its headers, so the broker stores these. */
const HEADERS: FieldTable = [
  { name: 'deep', value: nested(TABLE_DEPTH_MAX) },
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

async function expectDelivery(client: TestClient, addedHeader: string): Promise<void> {
  const delivery = (await client.all()).find(({ method }) => method.kind === 'basic.deliver')
  const headers = delivery?.properties.headers ?? []
  expect(delivery?.body.toString()).toBe('body')
  expect(tableLookup(headers, 'deep')?.type).toBe('binary')
  expect(tableLookup(headers, 'shallow')).toEqual(nested(2))
  expect(tableLookup(headers, addedHeader)).toBeDefined()
}

test('a message with a header that is nested too deeply is dead-lettered', async () => {
  const { cluster, client } = await open([
    { name: 'x-dead-letter-exchange', value: longstr('') },
    { name: 'x-dead-letter-routing-key', value: longstr('target') },
  ])
  await client.call(1, consumeOf('target'))
  client.publish(1, 'q', 'body', { properties: { headers: HEADERS, expiration: '100' } })
  await cluster.pass(2_000)
  await expectDelivery(client, 'x-death')
})

test('a quorum queue redelivers such a message with its delivery count', async () => {
  const { cluster, client } = await open([{ name: 'x-queue-type', value: longstr('quorum') }])
  client.publish(1, 'q', 'body', { properties: { headers: HEADERS } })
  const first = await cluster.open()
  await first.channel(1)
  first.read = () => {} // The test client could not decode the first delivery either.
  first.send(1, consumeOf('q'))
  await cluster.quiet()
  first.vanish()
  await cluster.quiet()
  client.send(1, consumeOf('q'))
  await expectDelivery(client, 'x-delivery-count')
})

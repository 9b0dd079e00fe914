import { ByteWriter, readContentProperties, tableLookup, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { contentOf } from '../../test-support/scripted-queue.ts'
import { writeTraceFront } from './trace.ts'

const CLIENT = { node: 'rabbit@a', vhost: '/', connection: 'c', channel: 7, user: 'ann' }
const PUBLISH = { kind: 'publish', queues: ['q', 'r'] }

function traceOf(content: object, step: object = PUBLISH) {
  const writer = new ByteWriter()
  const key = writeTraceFront(contentOf(content), 0, CLIENT, step, writer)
  const table = readContentProperties(writer.view(), 0).value.headers
  return { key, table, headers: tableToPlain(table) }
}

test('the trace of a publish names its exchange, its keys, its properties and its queues', () => {
  const { key, headers } = traceOf({
    exchange: 'x',
    headers: { CC: ['r', 1] },
    properties: { appId: 'shop', priority: 3 },
  })

  expect(key).toBe('publish.x')
  expect(headers).toEqual({
    ...CLIENT,
    exchange_name: 'x',
    routing_keys: ['q', 'r'],
    routed_queues: ['q', 'r'],
    properties: { app_id: 'shop', priority: 3, headers: { CC: ['r', 1] } },
  })
})

test.each([
  [false, 0],
  [true, 1],
])('the trace of a delivery shows the redelivered flag %s as %i', (redelivered, shown) => {
  const { key, headers } = traceOf({}, { kind: 'deliver', queue: 'q', redelivered })

  expect(key).toBe('deliver.q')
  expect(headers).toEqual({ ...CLIENT, exchange_name: '', routing_keys: ['q'], properties: {}, redelivered: shown })
})

test.each([
  [2 ** 31 - 1, 'signedint'],
  [2 ** 31, 'long'],
  [2n ** 60n, 'long'],
])('the timestamp %s is traced as a %s', (timestamp, type) => {
  const { table } = traceOf({ properties: { timestamp } })

  const field = tableLookup(tableLookup(table, 'properties').value, 'timestamp')
  expect(field.type).toBe(type)
  expect(BigInt(field.value)).toBe(BigInt(timestamp))
})

test.each([
  ['of 255 bytes is kept', `é${'x'.repeat(245)}`, `é${'x'.repeat(245)}`],
  ['of more bytes is cut to valid text', `${'x'.repeat(246)}é`, `${'x'.repeat(246)}?`],
])('a routing key %s', (_, queue, shown) => {
  expect(traceOf({}, { kind: 'deliver', queue }).key).toBe(`deliver.${shown}`)
})

import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { consumeOf } from '../../../amqp/test-support/test-client.ts'
import { randomName } from './random-name.ts'

test('a name is made of 16 octets of the secret source', () => {
  const secrets = { fill: (bytes: Uint8Array) => void bytes.set(bytes.map((_, i) => 0xf0 + i)) }
  expect(randomName('amq.gen-', secrets)).toBe('amq.gen-8PHy8_T19vf4-fr7_P3-_w')
})

test('queues, consumers and reply addresses each have names of their own', async () => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  const names = [await client.declareQueue(1, ''), await client.declareQueue(1, '')]
  for (let i = 0; i < 2; i += 1) {
    const { method } = await client.call(1, consumeOf(names[i] ?? ''))
    if (method.kind === 'basic.consume-ok') names.push(method.consumerTag)
  }
  expect(names.map((name) => name.length)).toEqual([30, 30, 31, 31])
  expect(new Set(names.map((name) => name.slice(-22))).size).toBe(4)
})

import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { queueDeclare } from '../../../test-support/test-client.ts'

async function open(user = 'guest') {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann', { configure: '^ann-', write: '', read: '' })
  const client = await cluster.open('a', { user })
  await client.channel(1)
  return { cluster, client }
}

const prefixed = (prefix: string | number) => ({ arguments: plainToTable({ 'x-name-prefix': prefix }) })

test.each([
  ['replies', 'replies'],
  ['x'.repeat(64), 'x'.repeat(64)],
  ['a\r\nb', 'ab'],
  ['amq.gen', 'amq.gen'],
  ['', 'amq.gen'],
  [7, 'amq.gen'],
])('the prefix %j gives a name that begins with %s, and is not stored', async (prefix, start) => {
  const { cluster, client } = await open()
  const name = await client.declareQueue(1, '', prefixed(prefix))
  expect(name.slice(0, -22)).toBe(`${start}-`)
  expect(cluster.node('a').broker.services.metadata.current.queue('/', name).arguments).toEqual([])
})

test('a named queue keeps its name', async () => {
  const { client } = await open()
  expect(await client.declareQueue(1, 'q', prefixed('x'.repeat(99)))).toBe('q')
})

test.each([
  ['guest', 'é'.repeat(33), /406.*64-byte limit/],
  ['guest', 'amq.delayed.x', /403.*reserved prefix/],
  ['guest', 'am\nq.mqtt.', /403.*reserved prefix/],
  ['ann', 'bob', /403.*access to queue 'bob-/],
])('%s may not use the prefix %j', async (user, prefix, error) => {
  const { client } = await open(user)
  expect(await client.refusal(1, queueDeclare('', prefixed(prefix)))).toMatch(error)
})

import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { connect } from '../../test-support/connect.ts'
import { attached, lastFields, Q } from '../../test-support/single-node.ts'
import { symbol, symbolMap } from '../../test-support/test-client.ts'
import { withTokenUser } from '../../test-support/token-user.ts'

const start = async () => connect(await BrokerCluster.open())

test.each([
  ['PUT', '/queues/a%0Ab', {}, 'line break'],
  ['PUT', Q, 'text', 'must be a map'],
  ['PUT', Q, { durable: symbol('yes') }, "'durable' must be a boolean"],
  ['PUT', '/exchanges/x', { type: 1 }, "'type' must be a string"],
  ['GET', '/bindings?dstq=q&key=k', null, 'needs src and key'],
  ['GET', '/bindings?src=x&dstq=q', null, 'needs src and key'],
  ['GET', '/bindings?src=x&key=k', null, 'needs a destination'],
  ['PUT', '/auth/tokens', null, 'must be the new token'],
  [null, null, null, 'unknown request'],
])('%s %s with the body %j is a bad request', async (method, path, body, reason) => {
  const [status, text] = await (await start()).manage(method, path, body)

  expect(status).toBe(400)
  expect(text).toContain(reason)
})

test('an exchange can be declared with a symbol and a null, and be bound to another exchange', async () => {
  const client = await start()
  const binding = { source: 'amq.direct', destination_exchange: 'x', binding_key: 'a b' }

  await client.manage('PUT', '/exchanges/x', { type: symbol('fanout'), durable: null })
  await client.manage('POST', '/bindings', binding)

  expect((await client.manage('GET', '/bindings?src=amq.direct&dste=x&key=a%20b'))[1]).toMatchObject([binding])
})

test('a declared queue is reported with its leader and replicas', async () => {
  const [, queue] = await (await start()).manage('PUT', Q, {})

  expect(queue.leader).toEqual(expect.any(String))
  expect(queue.replicas).toEqual([queue.leader])
})

test('a request is accepted only while its link has a receiver for the response', async () => {
  const client = await start()
  const pair = { 0: 'pair', 13: symbolMap({ paired: true }) }
  const request = { properties: ['id', null, Q, 'PUT'] }
  const sender = client.sender('/management', pair)
  const receiver = await attached(client, client.receiver('/management', pair))
  expect(lastFields(client, 'attach')[13]).toEqual({ paired: true })

  client.send(sender, request)
  client.detach(receiver)
  client.send(sender, request)

  expect(await client.events()).toEqual(['accepted 0', 'detached', 'rejected amqp:precondition-failed 1'])
})

test('a management link cannot have two receivers', async () => {
  const client = await start()
  await attached(client, client.receiver('/management', { 0: 'pair' }))

  client.receiver('/management', { 0: 'pair' })

  expect(await client.events()).toEqual(['refused', 'detached amqp:illegal-state'])
})

test("each new token goes to the user's backend, which may refuse it", async () => {
  const { client } = await withTokenUser((secret, renewed) =>
    queueMicrotask(() => renewed(secret === 'valid' ? undefined : 'expired')),
  )
  const renew = async (token) => (await client.manage('PUT', '/auth/tokens', token))[0]

  expect(await renew('valid')).toBe(204)
  expect(await renew(Buffer.from('valid'))).toBe(204)
  expect(await renew('other')).toBe(403)
})

test('a binding without the permission is forbidden, not a bad request', async () => {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann', { configure: '', write: '', read: '' })
  const client = await connect(cluster, 'a', { user: 'ann' })

  const [status] = await client.manage('POST', '/bindings', { source: 'amq.direct', destination_exchange: 'amq.topic' })

  expect(status).toBe(403)
})

// Programs that have HTTP alone publish with confirms, and answer for what they take, at whichever node they get.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

interface Taken {
  readonly token: string
  readonly messages: readonly { readonly tag: number; readonly payload: string; readonly redelivered: boolean }[]
}

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
})
afterAll(() => cluster.close())

const declare = (queue: string, table: object = {}) =>
  cluster.ask(1, `/queues/%2F/${queue}`, 'PUT', { durable: true, node: cluster.node(1).name, arguments: table })

const publish = (queue: string, texts: readonly string[], node = 1) =>
  cluster.ask(node, '/exchanges/%2F/amq.default/messages', 'POST', {
    messages: texts.map((payload) => ({ routing_key: queue, payload })),
  })

async function take(queue: string, options: object = {}, node = 2): Promise<Taken> {
  const { status, value } = await cluster.ask(node, `/queues/%2F/${queue}/messages/take`, 'POST', options)
  expect([status, value]).toEqual([200, expect.anything()])
  return value as Taken
}

const answer = (token: string, body: object, node = 1) =>
  cluster.ask(node, `/taken/${encodeURIComponent(token)}`, 'POST', body)

const payloads = ({ messages }: Taken) => messages.map(({ payload, redelivered }) => payload + (redelivered ? '*' : ''))

test('each message of a batch has its fate', async () => {
  await declare('full', { 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  await declare('roomy')
  const messages = ['roomy', 'nowhere', 'full', 'full', 'nowhere', 'roomy'].map((routing_key) => ({
    routing_key,
    payload: 'x',
  }))
  const { status, value } = await cluster.ask(2, '/exchanges/%2F/amq.default/messages', 'POST', { messages })
  const results = ['confirmed', 'unroutable', 'confirmed', 'refused', 'unroutable', 'confirmed']
  expect([status, value]).toEqual([200, { confirmed: 3, results }])
})

test('what is taken at one node is answered for at another, and the rest comes back', async () => {
  await declare('work')
  await publish('work', ['a', 'b', 'c', 'd'])
  const first = await take('work', { count: 10 })
  expect(payloads(first)).toEqual(['a', 'b', 'c', 'd'])
  const [a, b, c] = first.messages.map(({ tag }) => tag)
  expect((await answer(first.token, { ack: [a], requeue: [b], reject: [c] })).value).toEqual({ left: 1 })
  expect((await answer(first.token, { ack: [a] })).status).toBe(400)
  expect((await cluster.ask(1, `/taken/${encodeURIComponent(first.token)}`, 'DELETE')).value).toEqual({ left: 0 })
  const second = await take('work', { count: 10, return_ms: 1000 })
  expect(payloads(second)).toEqual(['b*', 'd*'])
  await until('they are back', async () => (await answer(second.token, { ack: [] })).status === 404)
  const third = await take('work', { count: 10, wait_ms: 10_000 })
  expect(payloads(third)).toEqual(['b*', 'd*'])
  expect((await answer(third.token, {})).value).toEqual({ left: 0 })
  expect(await take('work')).toEqual({ token: null, messages: [] })
})

test('who waits gets a message when it comes', async () => {
  await declare('quiet')
  const waiting = take('quiet', { count: 5, wait_ms: 50_000 })
  await until('somebody waits', async () => {
    const { value } = await cluster.ask(1, '/queues/%2F/quiet?columns=consumers')
    return (value as { readonly consumers: number }).consumers === 1
  })
  await publish('quiet', ['news'])
  expect(payloads(await waiting)).toEqual(['news'])
})

test.each([
  ['/exchanges/%2F/amq.default/messages', { messages: [] }, 400],
  ['/exchanges/%2F/amq.default/messages', { messages: [{ payload: 'x' }] }, 400],
  ['/exchanges/%2F/absent/messages', { messages: [{ routing_key: '', payload: 'x' }] }, 404],
  ['/queues/%2F/absent/messages/take', {}, 404],
  ['/queues/%2F/absent/messages/take', { count: 1001 }, 400],
  ['/taken/nonsense', {}, 404],
])('%s with %j is refused with %i', async (path, body, status) => {
  const refused = await cluster.ask(1, path, 'POST', body)
  expect([refused.status, refused.value]).toEqual([status, { error: expect.any(String), reason: expect.any(String) }])
})

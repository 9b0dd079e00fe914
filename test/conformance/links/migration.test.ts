// The move from one broker to another over HTTP, with messages that are counted and looked for.

import { type Facts, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const MESSAGES = 500

let old: Broker
let here: Broker
let address: string
beforeAll(async () => {
  old = await startBroker({ http: true })
  here = await startBroker({ http: true })
  address = String(old.httpUrl).replace('//', '//guest:guest@')
})
afterAll(async () => {
  await here.stop()
  await old.stop()
})

async function ask(method: string, path: string, body?: unknown, user = 'guest:guest') {
  const response = await fetch(`${here.httpUrl}/api${path}`, {
    method,
    headers: { authorization: `Basic ${Buffer.from(user).toString('base64')}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, value: (text === '' ? {} : JSON.parse(text)) as Facts }
}

/** A message is counted by its new queue before the shovel has its confirm, and by its old one until that has the acknowledgement. */
function nothingIsLeft(): Promise<void> {
  return until('nothing is left', async () => String((await ask('GET', '/migration')).value['left']) === '')
}

test('only administrators may ask for it, and what is wrong is said', async () => {
  await ask('PUT', '/users/watcher', { password: 'w', tags: 'monitoring' })
  const calls = [
    ['GET', '/migration'],
    ['PUT', '/migration'],
    ['DELETE', '/migration'],
    ['POST', '/migration/plan'],
    ['GET', '/migration/proof'],
  ] as const
  for (const [method, path] of calls)
    expect((await ask(method, path, method === 'GET' ? undefined : {}, 'watcher:w')).status).toBe(401)
  for (const path of ['/migration', '/migration/proof'])
    expect(await ask('GET', path)).toMatchObject({ status: 404, value: { reason: 'no migration is in progress' } })
  expect((await ask('DELETE', '/migration')).status).toBe(404)
  const wrong = address.replace('guest:guest', 'guest:secret')
  const refused = await ask('PUT', '/migration', { address: wrong })
  expect(refused).toMatchObject({ status: 400, value: { reason: expect.stringContaining('password is wrong') } })
  expect(JSON.stringify(refused)).not.toContain('secret')
  for (const body of [{ address: 5 }, { address, goal: 'up' }, { address, amqp: [1] }, { definitions: [] }])
    expect((await ask('PUT', '/migration', body)).status).toBe(400)
})

test('messages are carried, proven to have come, and carried back', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('waiting')
    for (let i = 0; i < MESSAGES; i += 1) channel.sendToQueue('waiting', Buffer.from(`message ${i}`))
    await channel.waitForConfirms()
  })
  expect(await ask('POST', '/migration/plan', { address })).toMatchObject({ status: 200, value: { obstacles: [] } })
  expect((await ask('GET', '/migration')).status).toBe(404)
  expect(await ask('PUT', '/migration', { address })).toMatchObject({ status: 200, value: { queues: 1, goal: 'here' } })
  const has = (broker: Broker) => async (): Promise<boolean> =>
    withChannel(broker, async (channel) => (await channel.checkQueue('waiting')).messageCount === MESSAGES)
  await until('all are here', has(here))
  await nothingIsLeft()
  const proof = await ask('GET', '/migration/proof')
  expect(proof).toMatchObject({
    status: 200,
    value: {
      missing: [],
      unknown: [],
      totals: { carried_here: MESSAGES, under_way: 0, twice: 0, messages_here: MESSAGES },
    },
  })
  const { sought, found } = proof.value['totals'] as { readonly sought: number; readonly found: number }
  expect([sought > 10, found]).toEqual([true, sought])

  await withChannel(here, async (channel) => {
    // One is held, or all might be back before the end is asked for.
    await channel.get('waiting')
    expect(await ask('PUT', '/migration', { goal: 'there' })).toMatchObject({ status: 200, value: { goal: 'there' } })
    const reason = expect.stringContaining('still on Warren')
    expect(await ask('DELETE', '/migration')).toMatchObject({ status: 409, value: { reason } })
  })
  await until('all are back', has(old))
  await nothingIsLeft()
  expect(await ask('GET', '/migration')).toMatchObject({ status: 200, value: { goal: 'there', left: [] } })
  const ended = await ask('DELETE', '/migration')
  expect(ended).toMatchObject({ status: 200, value: { goal: 'there', carried: 2 * MESSAGES, warnings: [] } })
  expect((await ask('GET', '/migration')).status).toBe(404)
})

test('a queue whose last consumer has left the old side comes here, although nobody consumes it here', async () => {
  const wayOf = async (): Promise<unknown> =>
    ((await ask('GET', '/migration')).value['queues'] as readonly Facts[]).find(({ name }) => name === 'left')?.['to']
  await withChannel(old, async (channel) => {
    await channel.assertQueue('left')
    await channel.consume('left', () => undefined)
    await ask('PUT', '/migration', { address })
    expect(await wayOf()).toBe('there')
  })
  await until('its messages come here', async () => (await wayOf()) === 'here')
  expect((await ask('DELETE', '/migration?force=true')).status).toBe(200)
})

test('long backlogs all come home, although they go a few at a time', async () => {
  const [names, messages] = [['1', '2', '3', '4', '5', '6'].map((number) => `long-${number}`), 1_500]
  await withChannel(here, async (channel) => {
    for (const name of names) {
      await channel.assertQueue(name)
      for (let i = 0; i < messages; i += 1) channel.sendToQueue(name, Buffer.from(String(i)))
    }
    await channel.waitForConfirms()
  })
  await ask('PUT', '/migration', { address, goal: 'there' })
  await withChannel(old, async (channel) => {
    for (const name of names)
      await until(`${name} is home`, async () => (await channel.checkQueue(name)).messageCount === messages)
  })
  expect((await ask('DELETE', '/migration?force=true')).status).toBe(200)
})

test('definitions of a file are taken over without their broker', async () => {
  const queue = { name: 'of-a-file', vhost: '/', durable: true, auto_delete: false, arguments: {} }
  const stream = { ...queue, name: 'log', type: 'stream' }
  const unknown = { ...queue, name: 'odd', type: 'x-odd' }
  const definitions = { rabbitmq_version: '4.2.0', queues: [queue, stream], exchanges: [unknown] }
  const planned = await ask('POST', '/migration/plan', { definitions })
  expect(planned).toMatchObject({ value: { version: '4.2.0', differences: [{ name: 'odd', isLeftOut: true }] } })
  const taken = await ask('PUT', '/migration', { definitions })
  expect(taken).toMatchObject({ status: 200, value: { defined: 2 } })
  for (const name of ['of-a-file', 'log']) await withChannel(here, (channel) => channel.checkQueue(name))
  const other = { ...queue, arguments: { 'x-max-length': 5 } }
  const refused = await ask('PUT', '/migration', { definitions: { queues: [other] } })
  expect(refused).toMatchObject({ status: 409, value: { defined: null, plan: { obstacles: [expect.any(String)] } } })
})

test('a plan says that every node needs the TLS files of an AMQP address', async () => {
  await withChannel(old, (channel) => channel.assertQueue('secured'))
  const amqp = `amqps://127.0.0.1:${old.port}?cacertfile=/absent.pem`

  const { value } = await ask('POST', '/migration/plan', { address, amqp })

  expect(value['obstacles']).toEqual([expect.stringMatching(/absent\.pem: cannot be read.*every node needs that file/)])
})

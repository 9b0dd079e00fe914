// The standard names of the HTTP API, and the former names that keep working beside them.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

let warren: Broker
let source: Broker
let ask: ApiClient

beforeAll(async () => {
  warren = await startBroker({ http: true })
  source = await startBroker({ http: true })
  ask = apiClient(warren)
})
afterAll(() => Promise.all([warren.stop(), source.stop()]))

test('retry delays end at both paths, and a member has both names for its in-sync mirrors', async () => {
  await ask('PUT', '/queues/%2F/q', { durable: true })
  for (const path of ['retry-delays', 'pauses']) {
    expect((await ask('DELETE', `/queues/%2F/q/${path}`)).json).toEqual({ messages: 0 })
  }
  expect((await ask('GET', '/cluster')).json).toMatchObject({ members: [{ mirrors_in_sync: 0, mirrors_in_step: 0 }] })
})

test('a migration takes a target or a goal, and responds with both names of each field', async () => {
  await apiClient(source)('PUT', '/queues/%2F/work', { durable: true })
  await apiClient(source)('POST', '/exchanges/%2F/amq.default/messages', {
    messages: [{ routing_key: 'work', payload: '' }],
  })
  const body = { address: source.httpUrl.replace('//', '//guest:guest@'), exclude: '^work$' }
  const contradictory = await ask('PUT', '/migration', { ...body, target: 'warren', goal: 'there' })
  expect([contradictory.status, contradictory.text]).toEqual([400, expect.stringContaining('different brokers')])
  expect((await ask('PUT', '/migration', { definitions: {}, target: 'rabbitmq' })).status).toBe(400)

  const toWarren = { target: 'warren', goal: 'here' }
  expect((await ask('PUT', '/migration', { ...body, target: 'warren' })).json).toMatchObject(toWarren)
  const counts = { messages_on_rabbitmq: 1, messages_there: 1, messages_on_warren: 0, messages_here: 0 }
  const consumers = { consumers_on_warren: 0, consumers_here: 0, consumers_on_rabbitmq: 0, consumers_there: 0 }
  expect((await ask('GET', '/migration')).json).toMatchObject({
    ...toWarren,
    queues: [{ name: 'work', moves_to: null, to: null, ...counts, ...consumers }],
  })
  for (const path of ['verification', 'proof']) {
    const totals = { ...counts, moved_to_warren: 0, carried_here: 0, moved_to_rabbitmq: 0, carried_there: 0 }
    expect((await ask('GET', `/migration/${path}`)).json).toMatchObject({ ...toWarren, totals })
  }

  const back = { target: 'rabbitmq', goal: 'there' }
  expect((await ask('PUT', '/migration', { ...body, target: 'rabbitmq' })).json).toMatchObject(back)
  expect((await ask('DELETE', '/migration?force=true')).json).toMatchObject(back)
})

// The standard names of the HTTP API, and the former names that keep working beside them.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FORMER_PATHS } from '../../../packages/management/src/route-table.ts'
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

test.each(Object.entries(FORMER_PATHS))('%s responds like %s', async (former, standard) => {
  await ask('PUT', '/queues/%2F/named', { durable: true })
  const method = standard.endsWith('retry-delays') ? 'DELETE' : 'GET'
  const name = standard.startsWith('/exchanges') ? 'amq.direct' : 'named'
  const filled = (path: string) => path.replace(':vhost', '%2F').replace(':name', name)
  const [old, now] = [await ask(method, filled(former)), await ask(method, filled(standard))]
  expect([old.status, old.text]).toEqual([now.status, now.text])
  expect(now.text).not.toContain('Object Not Found')
  expect((await apiClient(warren, null)(method, filled(former))).status).toBe(401)
})

test('permissions, routes, previews and views have both names of each field', async () => {
  expect((await ask('GET', '/whoami/permissions')).json).toMatchObject([{ has_access: true, look: true }])
  const route = await ask('POST', '/exchanges/%2F/amq.direct/route', {})
  expect(route.json).toMatchObject({ truncated: false, cut: false })
  const policy = { pattern: '', definition: { 'max-length': 9 } }
  await ask('PUT', '/policies/%2F/first', policy)
  const preview = await ask('POST', '/policy-preview/%2F', { ...policy, name: 'second' })
  expect(preview.json).toMatchObject({ overlapping_policies: ['first'], rivals: ['first'] })
  await ask('DELETE', '/policies/%2F/first')
  const [{ view }] = (await ask('GET', '/cluster')).json.members
  expect(view).toMatchObject({ reachable_nodes: view.reaches, unreachable_since: {}, advice: null, way_out: null })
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

  const [kind] = (await ask('POST', '/migration/plan', body)).json.kinds
  expect([kind.kind, kind.on_warren]).toEqual([kind.what, kind.becomes])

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
    Object.assign(totals, { in_flight: 0, under_way: 0, duplicates: 0, twice: 0, sampled: 0, sought: 0 })
    expect((await ask('GET', `/migration/${path}`)).json).toMatchObject({ ...toWarren, totals })
  }

  const back = { target: 'rabbitmq', goal: 'there' }
  expect((await ask('PUT', '/migration', { ...body, target: 'rabbitmq' })).json).toMatchObject(back)
  expect((await ask('DELETE', '/migration?force=true')).json).toMatchObject(back)
})

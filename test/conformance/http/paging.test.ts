// Every list that documents paging responds with a page.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { RESOURCES } from '../../../packages/management/src/route-table.ts'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const PAGED = Object.keys(RESOURCES).filter((path) => RESOURCES[path].GET?.query?.page !== undefined)

let broker: Broker
let ask: ApiClient

beforeAll(async () => {
  broker = await startBroker({ http: true })
  ask = apiClient(broker)
  await ask('PUT', '/policies/%2F/retain', { pattern: '', definition: { 'max-length': 1, 'retain-dropped': 600_000 } })
  for (const name of ['alpha', 'beta', 'gamma']) {
    await ask('PUT', `/queues/%2F/${name}`, { durable: true })
    const message = { routing_key: name, payload: '' }
    await ask('POST', '/exchanges/%2F/amq.default/messages', { messages: [message, message] })
    await ask('POST', `/queues/%2F/${name}/messages/move`, { select: 'all', to: { nowhere: true } })
  }
  await vi.waitUntil(async () => (await ask('GET', '/dropped')).json.length === 3, 10_000)
})
afterAll(() => broker.stop())

test.each(PAGED)('%s responds with a page, and refuses a page that does not exist', async (route) => {
  const path = route.replace(':vhost', '%2F')
  expect((await ask('GET', `${path}?page=1&page_size=1`)).json).toMatchObject({ page: 1, page_size: 1 })
  expect((await ask('GET', `${path}?page=999`)).json).toMatchObject({ error: 'page_out_of_range' })
})

test.each(['/jobs', '/dropped'])('%s is paged, sorted and filtered by the name of the queue', async (path) => {
  const last = { items: [{ queue: 'gamma' }], page_count: 2, total_count: 3 }
  expect((await ask('GET', `${path}?page=2&page_size=2&sort=queue`)).json).toMatchObject(last)
  const named = { items: [{ queue: 'beta' }], filtered_count: 1, total_count: 3 }
  expect((await ask('GET', `${path}?page=1&name=bet`)).json).toMatchObject(named)
  expect((await ask('GET', path)).json).toHaveLength(3)
})

test('/dropped names the internal queue under both names', async () => {
  const [first] = (await ask('GET', '/dropped')).json
  expect(first).toMatchObject({ internal_queue: 'amq.dropped.alpha', kept_in: 'amq.dropped.alpha' })
})

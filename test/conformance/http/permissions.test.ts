// Every route and method of the HTTP API against users who each lack one tag or permission.

import { type ApiClient, type ApiResponse, apiClient, ROWS, type Row, type Tag } from '@warren/testkit/http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { RESOURCES } from '../../../packages/management/src/route-table.ts'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const ACCESSES = ['configure', 'write', 'read'] as const
const NOTHING = { configure: '', write: '', read: '' }
const EVERYTHING = { configure: '.*', write: '.*', read: '.*' }
/** Each user is named after their tag. They have all permissions, so that only the tag can be the obstacle. */
const TAGGED = ['untagged', 'management', 'monitoring', 'policymaker', 'administrator']
const REFUSED_TAGS: { readonly [tag in Tag]: readonly (string | null)[] } = {
  nobody: [],
  management: [null, 'untagged'],
  monitoring: [null, 'untagged', 'management', 'policymaker'],
  policymaker: [null, 'untagged', 'management', 'monitoring'],
  administrator: [null, 'untagged', 'management', 'monitoring', 'policymaker'],
}

let broker: Broker
let admin: ApiClient
let otherNode: string

beforeAll(async () => {
  broker = await startBroker({ http: true, nodes: 2 })
  admin = apiClient(broker)
  const { node } = (await admin('GET', '/overview')).json as { node: string }
  otherNode = ((await admin('GET', '/nodes')).json as { name: string }[]).find(({ name }) => name !== node)?.name ?? ''
  for (const name of TAGGED) await admin('PUT', `/users/${name}`, { password: name, tags: name })
  await admin('PUT', '/users/outsider', { password: 'outsider', tags: 'monitoring,policymaker' })
  await admin('PUT', '/permissions/%2F/outsider', EVERYTHING)
  // Permissions apply to administrators as to everybody else.
  await admin('PUT', '/users/limited', { password: 'limited', tags: 'administrator' })
  await resetVhost()
})
afterAll(() => broker.stop())

async function resetVhost(): Promise<void> {
  await admin('DELETE', '/vhosts/v')
  const objects = { vhost: 'v', durable: true, auto_delete: false, arguments: {} }
  const { status } = await admin('POST', '/definitions', {
    vhosts: [{ name: 'v' }],
    permissions: TAGGED.map((user) => ({ user, vhost: 'v', ...EVERYTHING })),
    queues: [
      { ...objects, name: 'q' },
      { ...objects, name: 'other' },
      { ...objects, name: 'lettering', arguments: { 'x-dead-letter-exchange': 'x' } },
    ],
    exchanges: [
      { ...objects, name: 'x', type: 'direct' },
      { ...objects, name: 'y', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'direct' } },
      {
        ...objects,
        name: 't',
        type: 'x-transactional',
        arguments: { 'x-transactional-type': 'direct', 'x-check-queue': 'checks' },
      },
    ],
    bindings: [{ ...objects, source: 'x', destination: 'q', destination_type: 'queue', routing_key: 'key' }],
  })
  expect(status).toBe(204)
  await admin('PUT', '/permissions/v/guest', EVERYTHING)
  const prepared = { routing_key: '', payload: '', properties: { headers: { 'x-transaction-id': '1' } } }
  await admin('POST', '/exchanges/v/t/messages', { messages: [prepared] })
  expect((await admin('PUT', '/stream/super-streams/v/s', { partitions: 1 })).status).toBe(204)
}

function send({ route, parameters, body }: Row, user: string | null, query = ''): Promise<ApiResponse> {
  const [method = '', pattern = ''] = route.split(' ')
  const name = pattern.startsWith('/exchanges') ? 'x' : 'q'
  const usual = { vhost: 'v', of: 'v', name, source: 'x', kind: 'q', destination: 'q', props: 'key', index: '1' }
  const values: Readonly<Record<string, string>> = { ...usual, ...parameters }
  const path = pattern.replace(/:(\w+)/g, (_, key: string) => values[key] ?? 'none')
  return apiClient(broker, user)(method, path + query, JSON.stringify(body)?.replace('{other node}', otherNode))
}

/** RabbitMQ reports a refused publish or get with status 400. */
function isRefused({ status, text }: ApiResponse): boolean {
  return status === 401 || (status === 400 && text.includes('ACCESS_REFUSED'))
}

async function grant(permissions: readonly string[]): Promise<void> {
  const patterns = ACCESSES.map((access) => {
    const names = permissions.filter((one) => one.startsWith(access)).map((one) => one.split(' ')[1])
    return [access, `^(${names.join('|')})$`]
  })
  await admin('PUT', '/permissions/v/limited', Object.fromEntries(patterns))
}

test('every route and method has a row, and every row a route', () => {
  const routes = Object.entries(RESOURCES).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method} ${path}`),
  )
  expect([...new Set(ROWS.map(({ route }) => route))].sort()).toEqual(routes.sort())
})

test.each(ROWS.map((row) => [row.route, [row.tag, ...row.permissions].join(', '), row] as const))(
  '%s requires %s',
  async (_route, _needs, row) => {
    for (const user of REFUSED_TAGS[row.tag]) expect((await send(row, user)).status, `as ${user}`).toBe(401)
    if (row.route.includes(':vhost')) expect((await send(row, 'outsider')).status, 'without the vhost').toBe(401)
    if (row.isOwn) expect((await send(row, row.tag, '?misspelt=1')).text).toContain('unknown query parameter')
    for (const lacking of row.permissions) {
      await grant(row.permissions.filter((one) => one !== lacking))
      expect(isRefused(await send(row, 'limited')), `without ${lacking}`).toBe(true)
    }
    if (row.permissions.length > 0) await grant(row.permissions)
    const user = row.permissions.length > 0 ? 'limited' : row.tag
    const response = await send(row, user === 'nobody' ? null : user)
    expect([isRefused(response), response.status === 500], response.text).toEqual([false, false])
    if (row.permissions.length > 0 && !row.route.startsWith('GET')) await resetVhost()
  },
)

test('lists without a vhost in their path show nothing of a vhost that the user has no access to', async () => {
  await admin('PUT', '/permissions/v/limited', NOTHING)
  await admin('PUT', '/policies/v/lettering', { pattern: 'lettering', definition: { 'max-length': 1 } })
  const lists = ROWS.filter(({ route, tag }) => /^GET [^:]*$/.test(route) && tag !== 'administrator')
  for (const row of lists) {
    const query = row.route === 'GET /search' ? '?q=letter' : ''
    expect((await send(row, 'outsider', query)).text, row.route).not.toContain('lettering')
  }
  expect((await apiClient(broker, 'management')('GET', '/search?q=letter')).text).toContain('lettering')
})

// The OpenAPI document and the reference page, compared with what a node really accepts and returns.
import { type ApiClient, apiClient, ROWS } from '@warren/testkit/http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { OpenApiDocument, Operation, Schema } from '../../../packages/management/src/openapi/document.ts'
import { apiReferencePage } from '../../../packages/management/src/pages/api-reference.ts'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'
import { operationsOf, problemsOf } from './openapi/response-schemas.ts'

/** These are served outside the route table. */
const SIGN_IN = [
  'GET /auth',
  'POST /login',
  'GET /session',
  'POST /session',
  'DELETE /session',
  'POST /session/provider',
]

let broker: Broker
let api: ApiClient
let document: OpenApiDocument
let operations: ReadonlyMap<string, Operation>

beforeAll(async () => {
  broker = await startBroker({ http: true })
  api = apiClient(broker)
  document = (await apiClient(broker, null)('GET', '/openapi.json')).json as OpenApiDocument
  operations = operationsOf(document)
})
afterAll(() => broker.stop())

function templated(route: string): string {
  return route.replace(':of', ':vhost').replace(/:(\w+)/g, '{$1}')
}

function bodySchema(route: string): Schema | undefined {
  return operations.get(route)?.requestBody?.content['application/json']?.schema
}

/** A value with all of the fields, nested ones included. */
function sample(schema: Schema): unknown {
  const { anyOf, properties = {}, items, minimum = 1 } = schema
  const given = schema.default ?? schema.const ?? schema.enum?.[0]
  if (given !== undefined && schema.type !== 'object') return given
  if (anyOf !== undefined) return sample(anyOf[0] as Schema)
  const type = [schema.type].flat()[0]
  if (type === 'array') return [sample((items ?? {}) as Schema)]
  if (type === 'integer' || type === 'number') return minimum
  if (type === 'boolean') return false
  if (type !== 'object') return '1'
  return Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, sample(field as Schema)]))
}

async function resetVhost(): Promise<void> {
  await api('DELETE', '/vhosts/v')
  await api('PUT', '/vhosts/v')
  await api('PUT', '/users/u', { password: 'u', tags: '' })
  await api('PUT', '/queues/v/q', { durable: true })
  await api('PUT', '/exchanges/v/x')
  expect((await api('POST', '/bindings/v/e/x/q/q', { routing_key: 'key' })).status).toBe(201)
}

function send(route: string, body?: unknown): ReturnType<ApiClient> {
  const [method = '', pattern = ''] = route.split(' ')
  const name = pattern.startsWith('/exchanges') ? 'x' : pattern.startsWith('/vhosts') ? 'v' : 'q'
  const usual = { vhost: 'v', name, source: 'x', kind: 'q', destination: 'q', props: 'key', user: 'u' }
  const values: Readonly<Record<string, string>> = { ...usual, limit: 'max-connections' }
  return api(
    method,
    pattern.replace(/\{(\w+)\}/g, (_, key: string) => values[key] ?? 'none'),
    body,
  )
}

test('the document has every route and method, and no other', () => {
  expect(document.openapi).toBe('3.1.0')
  const routes = new Set([...ROWS.map(({ route }) => templated(route)), ...SIGN_IN])
  expect([...operations.keys()].sort()).toEqual([...routes].sort())
})

test('each operation has a unique id, a summary, a known tag and its path parameters', () => {
  expect(new Set(Array.from(operations.values(), ({ operationId }) => operationId)).size).toBe(operations.size)
  for (const [route, { summary, tags, parameters }] of operations) {
    expect(summary, route).toMatch(/^[A-Z]\w+ /)
    expect(document.tags, route).toContainEqual({ name: tags[0] })
    const inPath = parameters.flatMap((one) => ('in' in one && one.in === 'path' ? [`{${one.name}}`] : []))
    expect(inPath, route).toEqual(route.match(/\{\w+\}/g) ?? [])
  }
})

test('every reference resolves', () => {
  for (const [, path = ''] of JSON.stringify(document).matchAll(/"\$ref":"([^"]*)"/g))
    expect(document, path).toHaveProperty(path.split('/').slice(1))
})

test('the documented tags and permissions are those that the permission test verifies', () => {
  for (const [route, operation] of operations) {
    const [row] = ROWS.filter((one) => templated(one.route) === route)
    if (row === undefined) continue
    expect(operation['x-user-tag'] ?? 'nobody', route).toBe(row.tag)
    expect(operation.security !== undefined, route).toBe(row.tag === 'nobody')
    expect(operation.description.includes('Specific to Warren'), route).toBe(row.isOwn)
    expect(operation.description.includes('permission to'), route).toBe(row.permissions.length > 0)
  }
})

test('each route accepts its documented body fields, and responds with a documented status and shape', async () => {
  let successes = 0
  for (const [route, operation] of operations) {
    const { responses } = operation
    if (route === 'POST /session/provider') continue // It needs an identity provider.
    const schema = bodySchema(route)
    const full = schema && (sample(schema) as Record<string, unknown>)
    // A migration connects to the addresses in its body.
    if (full !== undefined && 'address' in full) Object.assign(full, { address: broker.httpUrl, amqp: broker.url })
    const minimal = full && Object.fromEntries(Object.entries(full).filter(([name]) => schema.required?.includes(name)))
    for (const body of full === undefined ? [undefined] : [minimal, full]) {
      if (!route.startsWith('GET') || successes === 0) await resetVhost()
      const { status, text, json } = await send(route, body)
      // A sample value may be wrong for other reasons: `"1"` is not a node.
      expect(text, route).not.toMatch(/unknown field|key_missing|not_present|not_boolean|not_int|: expected \w+, rec/)
      if (!SIGN_IN.includes(route)) expect(Object.keys(responses), `${route} ${text}`).toContain(String(status))
      if (status < 300) successes += 1
      if (text !== '' || status < 400) expect(problemsOf(document, operation, status, json), route).toEqual([])
    }
  }
  expect(successes).toBeGreaterThan(150)
})

test('each field that is documented as required is required', async () => {
  for (const route of operations.keys()) {
    const schema = bodySchema(route)
    for (const name of SIGN_IN.includes(route) ? [] : (schema?.required ?? [])) {
      await resetVhost()
      const { status } = await send(route, { ...(sample(schema ?? {}) as object), [name]: undefined })
      expect(status, `${route} without ${name}`).toBe(400)
    }
  }
})

test('the reference page shows every operation and its fields, and has no script', async () => {
  const response = await fetch(`${broker.httpUrl}/api/index.html`)
  const html = await response.text()
  for (const { operationId } of operations.values()) expect(html).toContain(`<details id="${operationId}">`)
  expect(html).toContain('<td><code>to.queue</code></td><td>string</td>')
  expect(html).toContain('<td><code>last_disconnect</code></td><td>MqttDisconnect | null</td>')
  expect(html).not.toContain('<script')
  expect(response.headers.get('content-security-policy')).toContain("default-src 'none'")
  const stylesheet = new URL(/rel="stylesheet" href="([^"]+)"/.exec(html)?.[1] ?? '', response.url)
  expect((await fetch(stylesheet)).headers.get('content-type')).toContain('text/css')
})

test('the reference page escapes every text of the document', () => {
  const marked = JSON.parse(JSON.stringify(document), (key, value) =>
    typeof value === 'string' && key !== 'type' ? `${value}<i>"` : value,
  )
  const page = apiReferencePage(marked)
  const html = page.kind === 'text' ? [...page.parts].join('') : ''
  expect(html).toContain('Declare a queue&#60;i&#62;&#34;')
  expect(html).not.toContain('<i>')
})

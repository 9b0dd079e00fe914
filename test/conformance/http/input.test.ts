// Limits on HTTP input, and validation on Warren's own routes.
import { once } from 'node:events'
import { connect } from 'node:net'
import { type ApiClient, type ApiResponse, apiClient } from '@warren/testkit/http'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

let broker: Broker
let api: ApiClient

beforeAll(async () => {
  broker = await startBroker({ http: true, settings: { max_message_size: 100_000 } })
  api = apiClient(broker)
})
afterAll(() => broker.stop())

function expectRefusal({ status, json }: ApiResponse, reason: string, wanted = 400): void {
  expect({ status, json }).toMatchObject({ status: wanted, json: { reason: expect.stringContaining(reason) } })
}

describe('limits', () => {
  test.each([
    ['PUT', '/queues/%2F/large'],
    ['PUT', '/exchanges/%2F/large'],
    ['POST', '/bindings/%2F/e/amq.direct/e/amq.fanout'],
  ])('%s %s refuses arguments that do not fit an AMQP frame', async (method, path) => {
    const body = { routing_key: 'k', arguments: { note: 'x'.repeat(140_000) } }
    expectRefusal(await api(method, path, body), 'arguments exceed the limit of 131072 bytes')
  })

  test.each(['/session', '/login'])('%s refuses a large body before it has arrived', async (path) => {
    const socket = connect(Number(new URL(broker.httpUrl ?? '').port), '127.0.0.1')
    socket.write(`POST /api${path} HTTP/1.1\r\nhost: test\r\ncontent-length: 9000000\r\n\r\n{`)
    const [response] = await once(socket, 'data')
    socket.destroy()
    expect(String(response)).toMatch(/^HTTP\/1.1 413/)
  })

  test('a chunked body is refused with the limit', async () => {
    const body = new Blob(['x'.repeat(200_000)]).stream()
    const response = await fetch(`${broker.httpUrl}/api/session`, { method: 'POST', body, duplex: 'half' })
    expect([response.status, await response.text()]).toEqual([413, expect.stringContaining('limit of 65536 bytes')])
  })

  test('deep nesting and masses of values are refused with their limits', async () => {
    const put = (value: string) => api('PUT', '/global-parameters/p', `{"value":${value}}`)
    expectRefusal(await put('['.repeat(1_000_000)), 'nesting limit of 128 levels')
    expectRefusal(await put(`[${'"",'.repeat(300_000)}""]`), 'limit of 190001 values')
    expectRefusal(await put(`[${'{},'.repeat(300_000)}{}]`), 'limit of 122500 objects')
  })

  test('search texts, name filters and columns have limits', async () => {
    expectRefusal(await api('GET', `/search?q=${'a'.repeat(256)}`), 'limit of 255 characters')
    expectRefusal(await api('GET', `/exchanges?page=1&name=${'a'.repeat(1025)}`), 'limit of 1024 characters')
    expectRefusal(await api('GET', `/exchanges?columns=${'a.'.repeat(7000)}`), 'nesting limit of 16 levels')
  })
})

describe('values', () => {
  test('a body with a byte order mark or in UTF-16 is read, Latin-1 is refused', async () => {
    const text = '\uFEFF{"value":"grüße"}'
    for (const body of [Buffer.from(text), Buffer.from(text, 'utf16le')]) {
      await api('PUT', '/global-parameters/text', body)
      expect((await api('GET', '/global-parameters/text')).json).toEqual({ name: 'text', value: 'grüße' })
      await api('DELETE', '/global-parameters/text')
    }
    expectRefusal(await api('PUT', '/global-parameters/text', Buffer.from(text.slice(1), 'latin1')), 'invalid UTF-8')
  })

  test.each([
    ['/global-parameters/exact', '{"value":9007199254740993}'],
    ['/queues/%2F/exact', '{"arguments":{"id":9007199254740993}}'],
    ['/exchanges/%2F/exact', '{"arguments":{"id":9007199254740993}}'],
  ])('%s keeps the digits of a 64-bit integer', async (path, body) => {
    expect((await api('PUT', path, body)).status).toBe(201)
    expect((await api('GET', path)).text).toContain(':9007199254740993')
  })

  test('an object in place of a string is refused', async () => {
    const name = { toString: 1 }
    expectRefusal(await api('PUT', '/cluster-name', { name }), '"name" must be a string')
    expectRefusal(await api('PUT', '/vhosts/v', { description: name }), '"description" must be a string')
    expectRefusal(await api('PUT', '/vhosts/v', { tags: [name] }), '"tags" must be a string')
    expectRefusal(await api('PUT', '/users/u', { password: name, tags: '' }), '"password" must be a string')
    expectRefusal(await apiClient(broker, null)('POST', '/session', { username: name }), '"username" must be a string')
  })
})

describe('publishing', () => {
  const good = { routing_key: 'batch', payload: 'good' }
  const publishBatch = (...messages: readonly object[]) =>
    api('POST', '/exchanges/%2F/amq.default/messages', { messages })
  const payloadsOf = async (queue: string) =>
    ((await api('GET', `/queues/%2F/${queue}/messages`)).json as { items: { payload: string }[] }).items.map(
      ({ payload }) => payload,
    )

  beforeAll(async () => {
    await api('PUT', '/queues/%2F/batch', { durable: true })
  })

  test.each([
    [{ properties: { priority: 300 } }, 'priority must be an integer from 0 to 255'],
    [{ properties: { delivery_mode: 258 } }, 'delivery_mode must be an integer from 0 to 255'],
    [{ properties: { expiration: 'soon' } }, 'invalid expiration'],
    [{ properties: { user_id: 'other' } }, 'user_id property'],
    [{ properties: { reply_to: 'amq.rabbitmq.reply-to' } }, 'reply consumer'],
    [{ properties: { message_id: 'ü'.repeat(128) } }, '255 bytes'],
    [{ properties: { headers: { ['h'.repeat(256)]: 1 } } }, '255 bytes'],
    [{ properties: { headers: { CC: 'one' } } }, 'unacceptable_type_in_header'],
    [{ properties: { headers: { big: 'x'.repeat(140_000) } } }, 'limit of 131072 bytes'],
    [{ properties: { headers: JSON.parse(`${'{"a":'.repeat(70)}1${'}'.repeat(70)}`) } }, '64 levels'],
    [{ routing_key: 'k'.repeat(256) }, '255 bytes'],
    [{ payload: 'x'.repeat(100_001) }, 'larger than configured max size'],
  ])('an invalid message is refused, and its batch publishes nothing (%#)', async (fault, reason) => {
    const single = { ...good, payload_encoding: 'string', properties: {}, ...fault }
    expectRefusal(await api('POST', '/exchanges/%2F/amq.default/publish', single), reason)
    expectRefusal(await publishBatch(good, { ...good, ...fault }), reason)
    expect(await payloadsOf('batch')).toEqual([])
  })

  test('a misspelt property refuses the batch', async () => {
    const misspelt = { ...good, properties: { expires: '1' } }
    expectRefusal(await publishBatch(good, misspelt), 'unknown field "messages.1.properties.expires"')
    expect(await payloadsOf('batch')).toEqual([])
  })

  test('a header and a timestamp keep their digits in a batch', async () => {
    await api('PUT', '/queues/%2F/digits', {})
    const properties = '{"timestamp":9007199254740995,"headers":{"id":9007199254740993}}'
    const body = `{"messages":[{"routing_key":"digits","payload":"","properties":${properties}}]}`
    await api('POST', '/exchanges/%2F/amq.default/messages', body)
    expect((await api('POST', '/queues/%2F/digits/messages/take')).text).toContain(properties.slice(1))
  })

  test('a bad x-deliver-at refuses the whole batch if a binding leads to a delayed exchange', async () => {
    await api('PUT', '/exchanges/%2F/front', { type: 'direct' })
    await api('PUT', '/exchanges/%2F/later', { type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } })
    await api('PUT', '/queues/%2F/plain', { durable: true })
    await api('POST', '/bindings/%2F/e/front/e/later', { routing_key: 'later' })
    await api('POST', '/bindings/%2F/e/front/q/plain', { routing_key: 'plain' })
    const properties = { headers: { 'x-deliver-at': 'tomorrow' } }
    const publish = (...keys: string[]) =>
      api('POST', '/exchanges/%2F/front/messages', {
        messages: keys.map((key) => ({ routing_key: key, payload: key, properties })),
      })
    expectRefusal(await publish('plain', 'later'), 'message 1: invalid x-deliver-at')
    expect((await publish('plain')).json).toMatchObject({ confirmed: 1 })
    expect(await payloadsOf('plain')).toEqual(['plain'])
  })

  test('a bad x-deliver-at is refused if the hash of a property leads to a delayed exchange', async () => {
    const delayed = { type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } }
    await api('PUT', '/exchanges/%2F/hashed', {
      type: 'x-consistent-hash',
      arguments: { 'hash-property': 'message_id' },
    })
    await api('PUT', '/exchanges/%2F/hashed.later', delayed)
    await api('PUT', '/queues/%2F/hashed.plain', { durable: true })
    await api('POST', '/bindings/%2F/e/hashed/e/hashed.later', { routing_key: '1' })
    await api('POST', '/bindings/%2F/e/hashed/q/hashed.plain', { routing_key: '1' })
    const outcomes = new Set<string>()
    for (let id = 0; id < 16; id += 1) {
      const properties = { message_id: `id ${id}`, headers: { 'x-deliver-at': 'tomorrow' } }
      const messages = [{ routing_key: '', payload: '', properties }]
      const { text, json } = await api('POST', '/exchanges/%2F/hashed/messages', { messages })
      outcomes.add(text.includes('message 0: invalid x-deliver-at') ? 'refused' : `confirmed ${json.confirmed}`)
    }
    expect([...outcomes].sort()).toEqual(['confirmed 1', 'refused'])
  })

  test('a long poll with a line break in the name leaves the auto-delete queue', async () => {
    await api('PUT', '/queues/%2F/broken', { durable: true, auto_delete: true })
    const take = async (name: string) => (await api('POST', `/queues/%2F/${name}/messages/take`, { wait_ms: 1 })).json
    expect(await take('broken%0A')).toMatchObject({ token: null })
    expect(await take('broken')).toMatchObject({ token: null })
  })

  test('a long poll leaves an auto-delete queue and its other messages', async () => {
    await api('PUT', '/queues/%2F/auto', { durable: true, auto_delete: true })
    expect((await api('POST', '/queues/%2F/auto/messages/take', { wait_ms: 1 })).json).toMatchObject({ token: null })
    const emptyGets = async () => /"get_empty":(\d+)/.exec((await api('GET', '/overview')).text)?.[1]
    const before = await emptyGets()
    const polling = api('POST', '/queues/%2F/auto/messages/take', { wait_ms: 50_000 })
    await expect.poll(emptyGets, { timeout: 30_000 }).not.toBe(before)
    await publishBatch(...['a', 'b', 'c'].map((payload) => ({ routing_key: 'auto', payload })))
    const { token } = (await polling).json as { token: string }
    expect((await api('POST', `/taken/${token}`)).json).toEqual({ left: 0 })
    expect(await payloadsOf('auto')).toEqual(['b', 'c'])
  })
})

describe("Warren's own routes", () => {
  const check = { vhost: '/', action: 'read', object: 'q' }

  test('refuse unknown, mistyped and contradictory fields', async () => {
    expect((await api('POST', '/permission-check', check)).status).toBe(200)
    expectRefusal(await api('POST', '/permission-check', { ...check, usr: 'x' }), 'unknown field "usr"')
    expectRefusal(await api('POST', '/permission-check', { ...check, user: 1 }), 'invalid field "user"')
    expectRefusal(await api('PUT', '/migration', { definitions: {}, address: 'x' }), 'cannot be combined')
  })

  test('refuse unknown, mistyped and repeated query parameters', async () => {
    expectRefusal(await api('DELETE', '/migration?forse=true'), 'unknown query parameter "forse"')
    expectRefusal(await api('DELETE', '/migration?force=yes'), 'invalid query parameter "force"')
    expectRefusal(await api('DELETE', '/migration?force=true&force=false'), 'more than once')
    expectRefusal(await api('GET', '/search?constructor=1'), 'unknown query parameter')
  })

  test("RabbitMQ's routes ignore what they do not know", async () => {
    expect((await api('PUT', '/queues/%2F/lenient?x=1', { name: 'other', unknown: true })).status).toBe(201)
  })
})

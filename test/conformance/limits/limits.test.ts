// Each limit of a vhost or user against each entry point. Clients use the first node, and the second leads their queue.
import { startBroker } from '@warren/server'
import { threadSettings } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ENTRY_POINTS } from './entry-points.ts'

const POLL = { timeout: 20_000, interval: 20 }
const BODY = 'x'.repeat(2_000)
const ALL = { configure: '.*', write: '.*', read: '.*' }
/** With these rates, a second message of `BODY` is due only after a quarter of an hour. */
const RATES = { 'max-messages-per-second': 0.001, 'max-bytes-per-second': 1 }
/** Enough for two messages of `BODY`. */
const STORED_BYTES_MAX = 5_500

let broker: Awaited<ReturnType<typeof startBroker>>
let tenantCount = 0

beforeAll(async () => {
  broker = await startBroker({
    nodes: 2,
    http: true,
    protocols: ['mqtt', 'stomp', 'stream'],
    settings: threadSettings(),
  })
}, 60_000)
afterAll(() => broker?.stop())

async function api(method: string, path: string, body?: object) {
  const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
  const response = await fetch(new URL(`/api/${path}`, broker.httpUrl), { method, headers, body: JSON.stringify(body) })
  const text = await response.text()
  expect(response.ok, text).toBe(true)
  return text === '' ? undefined : JSON.parse(text)
}

/** A vhost and its user, who has declared the queue or stream `k`. */
async function createTenant(kind: string, entry = '') {
  tenantCount += 1
  const name = `team${tenantCount}`
  await api('PUT', `vhosts/${name}`, {})
  await api('PUT', `users/${name}`, { password: name, tags: 'management' })
  for (const user of [name, 'guest']) await api('PUT', `permissions/${name}/${user}`, ALL)

  const urlOf = (user: string) => `amqp://${user}:${user}@127.0.0.1:${broker.nodes[1].port}/${name}`
  const own = await connect(urlOf(name))
  const channel = await own.createChannel()
  await channel.assertQueue('k', { arguments: { 'x-queue-type': entry === 'stream' ? 'stream' : 'classic' } })
  await channel.bindQueue('k', 'amq.topic', 'k')
  await own.close()

  const observer = await connect(urlOf('guest'))
  onTestFinished(() => observer.close())
  const observing = await observer.createChannel()
  return {
    name,
    open: () => ENTRY_POINTS[entry]({ name, node: broker.nodes[0] }),
    limit: (limit: string, value: number) => api('PUT', `${kind}-limits/${name}/${limit}`, { value }),
    lift: (limit: string) => api('DELETE', `${kind}-limits/${name}/${limit}`),
    count: async () => (await observing.checkQueue('k')).messageCount,
    used: async () => (await api('GET', `limits/${kind}s/${name}`))[0].used,
  }
}

async function refusalOf(attempt: Promise<unknown>): Promise<string> {
  return attempt.then(
    () => 'accepted',
    (error) => error.message,
  )
}

describe.each(['vhost', 'user'])('the limits of a %s', (kind) => {
  describe.each(Object.keys(ENTRY_POINTS))('through %s', (entry) => {
    /** The binary responses of MQTT and the stream protocol have a code instead of a text. */
    const expectRefusal = (refusal: string, text: string, streamCode: number): void => {
      if (entry.startsWith('MQTT')) expect(refusal).toMatch(/quota exceeded/i)
      else expect(refusal).toContain(entry === 'stream' ? `response code ${streamCode}` : text)
    }

    test.each(Object.entries(RATES))('%s holds for bursts on several connections (METER-1)', async (limit, rate) => {
      const tenant = await createTenant(kind, entry)
      await tenant.limit(limit, rate)
      const confirms: Promise<unknown>[] = []
      for (let connection = 0; connection < 3; connection += 1) {
        confirms.push(...(await tenant.open()).publish([BODY, BODY, BODY]))
        await expect.poll(tenant.count, POLL).toBeGreaterThan(0)
      }
      await tenant.used() // A round trip through both nodes.
      expect(await tenant.count(), 'messages accepted at the limit').toBe(1)

      await tenant.lift(limit)
      await Promise.all(confirms)
      await expect.poll(tenant.count, POLL).toBe(9)
    })

    test('max-length-bytes refuses a burst, names itself, and keeps every confirmed message', async () => {
      const tenant = await createTenant(kind, entry)
      // A retained message is stored twice, and its store belongs to no user.
      const isStoredTwice = entry === 'MQTT retained' && kind === 'vhost'
      const max = STORED_BYTES_MAX + (isStoredTwice ? 4_500 : 0)
      await tenant.limit('max-length-bytes', max)
      const client = await tenant.open()
      const outcomes = await Promise.all(client.publish(Array(8).fill(BODY)).map(refusalOf))

      await expect.poll(async () => (await tenant.used())['max-length-bytes'], POLL).toBeGreaterThan(BODY.length)
      // The store and the queue are on two nodes, which each admit a burst before they learn of the other's.
      expect((await tenant.used())['max-length-bytes']).toBeLessThanOrEqual(isStoredTwice ? 2 * max : max)
      if (entry.endsWith('without confirms')) return

      const refusals = outcomes.filter((outcome) => outcome !== 'accepted')
      expect(await tenant.count()).toBeGreaterThanOrEqual(outcomes.length - refusals.length)
      const text = `the limit max-length-bytes (${max}) of ${kind} '${tenant.name}' is reached`
      expectRefusal(refusals[0], entry === 'AMQP 0-9-1' ? 'message nacked' : text, 6)
    })

    test('max-connections refuses a connection', async () => {
      const tenant = await createTenant(kind, entry)
      await tenant.limit('max-connections', 0)
      const refusal = await refusalOf(tenant.open().then((client) => client.publish([BODY])[0]))
      // amqplib does not pass on the text with which the broker refuses to open a vhost.
      expectRefusal(refusal, entry.startsWith('AMQP 0-9-1') ? 'got <ConnectionClose' : 'connection limit', 12)
      expect(await tenant.count()).toBe(0)
    })

    if (kind === 'vhost') {
      test('max-queues refuses a queue', async () => {
        const tenant = await createTenant(kind, entry)
        await tenant.limit('max-queues', 1)
        const refusal = await refusalOf((await tenant.open()).declare('second'))
        expectRefusal(refusal, 'queue limit in vhost', 17)
        expect((await tenant.used())['max-queues']).toBe(1)
      })
    } else {
      const hasChannels = /^(AMQP 0-9-1|STOMP|HTTP)/.test(entry) // As in RabbitMQ.
      test(`max-channels ${hasChannels ? 'refuses a channel' : 'does not apply'}`, async () => {
        const tenant = await createTenant(kind, entry)
        await tenant.limit('max-channels', 0)
        const outcome = await refusalOf(tenant.open().then((client) => client.publish([BODY])[0]))
        expect(outcome).toContain(hasChannels ? 'maximum allowed user limit of (0)' : 'accepted')
      })
    }
  })

  describe('through a shovel', () => {
    /** Starts a shovel that moves five messages from another vhost as the tenant's user. */
    async function startShovel(name: string) {
      const source = await createTenant('vhost', 'HTTP')
      await Promise.all((await source.open()).publish(Array(5).fill(BODY)))
      const from = { 'src-uri': `amqp:///${source.name}`, 'src-queue': 'k' }
      const to = {
        'dest-uri': `amqp://${name}:${name}@/${name}`,
        'dest-exchange': 'amq.topic',
        'dest-exchange-key': 'k',
      }
      const path = `parameters/shovel/${source.name}/in`
      await api('PUT', path, { value: { ...from, ...to, 'reconnect-delay': 1 } })
      onTestFinished(() => api('DELETE', path))
      return source
    }

    test.each([...Object.entries(RATES), ['max-length-bytes', 3_000]])('%s holds messages back', async (limit, max) => {
      const tenant = await createTenant(kind)
      await tenant.limit(limit, max)
      await startShovel(tenant.name)
      await expect.poll(tenant.count, POLL).toBeGreaterThan(0)
      await tenant.used()
      expect(await tenant.count()).toBe(1)

      await tenant.lift(limit)
      await expect.poll(tenant.count, POLL).toBeGreaterThanOrEqual(5)
    })

    test('max-connections keeps it from starting', async () => {
      const tenant = await createTenant(kind)
      await tenant.limit('max-connections', 0)
      const source = await startShovel(tenant.name)
      await expect
        .poll(async () => JSON.stringify(await api('GET', `shovels/${source.name}`)), POLL)
        .toContain('connection limit')
      expect([await source.count(), await tenant.count()]).toEqual([5, 0])
    })
  })

  test('the backlog of a clean MQTT session counts, until the client is gone', async () => {
    const tenant = await createTenant(kind)
    await tenant.limit('max-length-bytes', 1_000_000)
    const login = { username: `${tenant.name}:${tenant.name}`, password: tenant.name, protocolVersion: 5 } as const
    const open = (options = {}) => connectAsync(broker.urls.mqtt, { ...login, reconnectPeriod: 0, ...options })
    const subscriber = await open({ properties: { receiveMaximum: 1 }, customHandleAcks() {} })
    subscriber.on('error', () => {})
    await subscriber.subscribeAsync('camera', { qos: 1 })
    const publisher = await open()
    onTestFinished(() => void publisher.end(true))

    const outcomes: string[] = []
    for (let i = 0; i < 8; i += 1)
      outcomes.push(await refusalOf(publisher.publishAsync('camera', Buffer.alloc(300_000), { qos: 1 })))
    expect(outcomes.slice(0, 4), 'one message in flight, and three in the backlog').toEqual(Array(4).fill('accepted'))
    if (kind === 'vhost') expect(outcomes.at(-1)).toMatch(/quota exceeded/i)
    else expect((await tenant.used())['max-length-bytes'], 'the subscriber is closed').toBe(0)

    subscriber.stream.destroy()
    await expect.poll(async () => (await tenant.used())['max-length-bytes'], POLL).toBe(0)
  })
})

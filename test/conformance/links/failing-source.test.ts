// Shovels and federation links whose source connection fails again and again, in front of a queue with a delivery limit.
import { type AddressInfo, connect, createServer } from 'node:net'
import { type Facts, startTwoBrokers, type TwoBrokers, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const MARK = 'cannot-be-delivered'
const HEALTHY = Array.from({ length: 20 }, (_, number) => `healthy ${number}`)

let brokers: TwoBrokers
beforeAll(async () => {
  brokers = await startTwoBrokers()
})
afterAll(() => brokers.close())

/** A relay to `there` that cuts the connection instead of passing on the marked message, until it is repaired. */
async function failingSource() {
  const state = { failures: 0, isRepaired: false }
  const relay = createServer((client) => {
    const server = connect(brokers.there.port, '127.0.0.1')
    client.on('error', () => undefined).on('close', () => server.destroy())
    server.on('error', () => undefined).on('close', () => client.destroy())
    client.pipe(server)
    server.on('data', (data: Buffer) => {
      if (state.isRepaired || !data.includes(MARK)) return client.write(data)
      state.failures += 1
      return server.destroy()
    })
  })
  await new Promise<void>((done) => relay.listen(0, '127.0.0.1', done))
  onTestFinished(() => void relay.close())
  return { state, uri: `amqp://guest:guest@127.0.0.1:${(relay.address() as AddressInfo).port}` }
}

async function fill(queue: string): Promise<void> {
  await withChannel(brokers.there, async (channel) => {
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 2 } })
    for (const body of [...HEALTHY.slice(0, 5), MARK, ...HEALTHY.slice(5)])
      channel.sendToQueue(queue, Buffer.from(body))
    await channel.waitForConfirms()
  })
}

const LINKS: Readonly<Record<string, (queue: string, uri: string) => Promise<unknown>>> = {
  shovel: (queue, uri) => setShovel(queue, { 'src-uri': uri, 'src-queue': queue }),
  'shovel-on-publish': (queue, uri) =>
    setShovel(queue, { 'src-uri': uri, 'src-queue': queue, 'ack-mode': 'on-publish' }),
  'shovel-amqp10': (queue, uri) =>
    setShovel(queue, { 'src-uri': uri, 'src-protocol': 'amqp10', 'src-address': `/queues/${queue}` }),
  async federation(queue, uri) {
    await brokers.ask('PUT', `/parameters/federation-upstream/%2F/${queue}`, {
      value: { uri, 'reconnect-delay': 0.01 },
    })
    const definition = { 'federation-upstream': queue }
    await brokers.ask('PUT', `/policies/%2F/${queue}`, { pattern: `^${queue}$`, definition })
  },
}

function setShovel(queue: string, source: object): Promise<unknown> {
  const value = { ...source, 'dest-uri': 'amqp://', 'dest-queue': queue, 'reconnect-delay': 0.01 }
  return brokers.ask('PUT', `/parameters/shovel/%2F/${queue}`, { value })
}

test.each(Object.keys(LINKS))('a message that ends the connection costs no other its deliveries: %s', async (queue) => {
  const { uri, state } = await failingSource()
  await fill(queue)
  await withChannel(brokers.here, async (channel) => {
    const received = new Set<string>()
    await channel.assertQueue(queue)
    await channel.consume(queue, (message) => received.add(String(message?.content)), { noAck: true })
    await LINKS[queue]?.(queue, uri)
    await until('all healthy messages have arrived', () => received.size === HEALTHY.length)
    expect([...received]).toEqual(HEALTHY)
    expect(state.failures).toBe(3)
  })
})

test('a source that delivers nothing is tried ever less often, and at once after a restart', async () => {
  const { uri, state } = await failingSource()
  await withChannel(brokers.there, async (channel) => {
    await channel.assertQueue('first', { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 20 } })
    channel.sendToQueue('first', Buffer.from(MARK))
    await channel.waitForConfirms()
  })
  await setShovel('first', { 'src-uri': uri, 'src-queue': 'first' })
  const reason = async () => String(((await brokers.ask('GET', '/shovels/vhost/%2F/first')).value as Facts)['reason'])
  await until('it has backed off', async () => /failed [4-9] times.*retries in/.test(await reason()))
  state.isRepaired = true
  await brokers.ask('DELETE', '/shovels/vhost/%2F/first/restart')
  await withChannel(brokers.here, (channel) =>
    until('the message has arrived', async () => (await channel.checkQueue('first')).messageCount === 1),
  )
})

test('a shovel that has reconnected to a stream skips no message', async () => {
  const { uri, state } = await failingSource()
  const status = async () => (await brokers.ask('GET', '/shovels/vhost/%2F/stream')).value as Facts
  await withChannel(brokers.there, async (channel) => {
    await channel.assertQueue('stream', { arguments: { 'x-queue-type': 'stream' } })
    await setShovel('stream', { 'src-uri': uri, 'src-queue': 'stream' })
    await until('the shovel runs', async () => (await status())?.['state'] === 'running')
    channel.sendToQueue('stream', Buffer.from(MARK))
    await until('the source has failed', () => state.failures > 0)
    state.isRepaired = true
    for (const body of HEALTHY) channel.sendToQueue('stream', Buffer.from(body))
    await channel.waitForConfirms()
  })
  await withChannel(brokers.here, async (channel) => {
    const received = new Set<string>()
    await channel.consume('stream', (message) => received.add(String(message?.content)), { noAck: true })
    await until('all messages have arrived', () => received.size === HEALTHY.length + 1)
    expect([...received]).toEqual([MARK, ...HEALTHY])
  })
})

test('messages that have the offset of a stream leave another queue after a failure', async () => {
  const { uri, state } = await failingSource()
  await withChannel(brokers.there, async (channel) => {
    await channel.assertQueue('copied')
    await setShovel('copied', { 'src-uri': uri, 'src-queue': 'copied', 'src-prefetch-count': 2 })
    for (const body of [MARK, ...HEALTHY])
      channel.sendToQueue('copied', Buffer.from(body), { headers: { 'x-stream-offset': 7 } })
    await until('the source has failed', () => state.failures > 0)
  })
  state.isRepaired = true
  await withChannel(brokers.here, async (channel) => {
    const received = new Set<string>()
    await channel.consume('copied', (message) => received.add(String(message?.content)), { noAck: true })
    await until('all messages have arrived', () => received.size === HEALTHY.length + 1)
  })
})

test('repeated failures of an exchange federation link requeue a healthy message once', async () => {
  const { uri, state } = await failingSource()
  const upstream = { uri, 'reconnect-delay': 0.01, 'queue-type': 'quorum' }
  const isRunning = async () =>
    ((await brokers.ask('GET', '/federation-links')).value as readonly Facts[]).some(
      ({ exchange, status }) => exchange === 'events' && status === 'running',
    )
  await withChannel(brokers.here, async (channel) => {
    const counts = new Map<string, number>()
    await channel.assertExchange('events', 'fanout')
    await channel.assertQueue('listener')
    await channel.bindQueue('listener', 'events', '')
    await channel.consume('listener', (message) => {
      counts.set(String(message?.content), message?.properties.headers?.['x-delivery-count'] ?? 0)
    })
    await brokers.ask('PUT', '/parameters/federation-upstream/%2F/events', { value: upstream })
    const definition = { 'federation-upstream': 'events' }
    await brokers.ask('PUT', '/policies/%2F/events', { pattern: '^events$', definition })
    await until('the link runs', isRunning)
    await withChannel(brokers.there, async (remote) => {
      for (const body of [MARK, ...HEALTHY]) remote.publish('events', '', Buffer.from(body))
      await remote.waitForConfirms()
    })
    await until('the source has failed three times', () => state.failures >= 3)
    state.isRepaired = true
    await until('all messages have arrived', () => counts.size === HEALTHY.length + 1)
    expect(counts.get(MARK)).toBeGreaterThanOrEqual(3)
    expect(Math.max(...HEALTHY.map((body) => counts.get(body) ?? 0))).toBeLessThanOrEqual(1)
  })
})

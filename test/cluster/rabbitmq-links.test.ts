// Shovels and federation with a real RabbitMQ 3.10: each side's own, in both directions.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { take, withChannel } from '@warren/testkit/embedded'
import { freePort, until } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../packages/server/src/embedded/start-broker.ts'

const folder = mkdtempSync(join(tmpdir(), 'rabbitmq-links-'))
const compared = test.runIf(rabbitmqInstalled())
let warren: Broker
let rabbitmq: RabbitmqNode
let theirs: Pick<Broker, 'url'>
beforeAll(async () => {
  if (!rabbitmqInstalled()) return
  rabbitmq = new RabbitmqNode({
    name: 'rabbitmq-links@localhost',
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    folder,
    plugins: ['rabbitmq_shovel', 'rabbitmq_federation'],
  })
  await rabbitmq.start()
  theirs = { url: rabbitmq.uri }
  warren = await startBroker({ http: true })
})
afterAll(async () => {
  await rabbitmq?.stop()
  await warren?.stop()
  rmSync(folder, { recursive: true, force: true })
})

async function ask(path: string, body: object): Promise<void> {
  const authorization = `Basic ${Buffer.from('guest:guest').toString('base64')}`
  const request = { method: 'PUT', headers: { authorization }, body: JSON.stringify(body) }
  const response = await fetch(`${warren.httpUrl}/api${path}`, request)
  expect([response.status, await response.text()]).toEqual([201, ''])
}

async function passes(from: Pick<Broker, 'url'>, to: Pick<Broker, 'url'>, source: string, target: string) {
  const body = Buffer.alloc(300_000, source)
  await withChannel(from, async (channel) => {
    await channel.assertQueue(source)
    channel.sendToQueue(source, body, { persistent: true, headers: { deep: { list: [1, 'x'] } }, messageId: 'm' })
    await channel.waitForConfirms()
  })
  await withChannel(to, async (channel) => {
    await channel.assertQueue(target)
    const { content, properties } = await take(channel, target)
    expect(content.equals(body)).toBe(true)
    expect(properties).toMatchObject({ headers: { deep: { list: [1, 'x'] } }, messageId: 'm', deliveryMode: 2 })
  })
}

compared('shovels of either broker carry messages both ways', async () => {
  const value = (from: string, source: string, to: string, target: string) => ({
    'src-uri': from,
    'src-queue': source,
    'dest-uri': to,
    'dest-queue': target,
    'reconnect-delay': 1,
  })
  await ask('/parameters/shovel/%2F/out', { value: value('amqp://', 'w1', theirs.url, 'r1') })
  await ask('/parameters/shovel/%2F/in', { value: value(theirs.url, 'r2', 'amqp://', 'w2') })
  rabbitmq.ctl('set_parameter', 'shovel', 'out', JSON.stringify(value('amqp://', 'r3', warren.url, 'w3')))
  rabbitmq.ctl('set_parameter', 'shovel', 'in', JSON.stringify(value(warren.url, 'w4', 'amqp://', 'r4')))
  await passes(warren, theirs, 'w1', 'r1')
  await passes(theirs, warren, 'r2', 'w2')
  await passes(theirs, warren, 'r3', 'w3')
  await passes(warren, theirs, 'w4', 'r4')
})

compared('an exchange that is federated on both sides gives each message once to each', async () => {
  const upstream = (uri: string) => ({ uri, 'reconnect-delay': 1 })
  const definition = { 'federation-upstream': 'other' }
  await ask('/parameters/federation-upstream/%2F/other', { value: upstream(theirs.url) })
  await ask('/policies/%2F/fed', { pattern: '^fed', definition, 'apply-to': 'exchanges' })
  rabbitmq.ctl('set_parameter', 'federation-upstream', 'other', JSON.stringify(upstream(warren.url)))
  rabbitmq.ctl('set_policy', '--apply-to', 'exchanges', 'fed', '^fed', JSON.stringify(definition))
  const sides = [warren, theirs]
  for (const side of sides)
    await withChannel(side, async (channel) => {
      await channel.assertExchange('fed.x', 'topic')
      await channel.assertQueue('news')
      await channel.bindQueue('news', 'fed.x', 'news.#')
    })
  for (const [at, from] of sides.entries()) {
    const to = sides[1 - at] ?? from
    await until('the link is there', () =>
      withChannel(from, async (channel) => {
        channel.publish('fed.x', 'news.try', Buffer.from('try'))
        await channel.waitForConfirms()
        return withChannel(to, async (other) => (await other.checkQueue('news')).messageCount > 0)
      }),
    )
  }
  for (const side of sides) await withChannel(side, (channel) => channel.purgeQueue('news'))
  for (const [at, from] of sides.entries()) {
    const to = sides[1 - at] ?? from
    await withChannel(from, async (channel) => {
      channel.publish('fed.x', 'news.once', Buffer.from(String(at)))
      await channel.waitForConfirms()
      expect((await take(channel, 'news')).content.toString()).toBe(String(at))
    })
    await withChannel(to, async (channel) => {
      const { content, properties } = await take(channel, 'news')
      expect(content.toString()).toBe(String(at))
      expect(properties.headers?.['x-received-from']).toHaveLength(1)
    })
  }
  for (const side of sides)
    await withChannel(side, async (channel) => expect((await channel.checkQueue('news')).messageCount).toBe(0))
})

compared('a federated queue is fed from the other side while its consumers wait', async () => {
  await ask('/policies/%2F/fed-queues', {
    pattern: '^work$',
    definition: { 'federation-upstream': 'other' },
    'apply-to': 'queues',
  })
  rabbitmq.ctl('set_policy', '--apply-to', 'queues', 'fed-queues', '^work$', '{"federation-upstream":"other"}')
  const sides = [warren, theirs]
  for (const side of sides) await withChannel(side, (channel) => channel.assertQueue('work'))
  for (const [at, from] of sides.entries()) {
    await withChannel(from, async (channel) => {
      channel.sendToQueue('work', Buffer.from(String(at)))
      await channel.waitForConfirms()
    })
    await withChannel(sides[1 - at] ?? from, async (channel) => {
      const got: string[] = []
      await channel.consume('work', (message) => got.push(message?.content.toString() ?? ''), { noAck: true })
      await until('the message comes', () => got.length === 1)
      expect(got).toEqual([String(at)])
    })
  }
})

compared('a shovel continues in a stream of RabbitMQ after its connections are closed (SHOVEL-9)', async () => {
  const ends = { 'src-uri': theirs.url, 'src-queue': 'log', 'dest-uri': 'amqp://', 'dest-queue': 'log' }
  const headers = { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` }
  const is = async (state: string): Promise<boolean> =>
    (await (await fetch(`${warren.httpUrl}/api/shovels/vhost/%2F/log`, { headers })).text()).includes(`"${state}"`)
  await withChannel(theirs, (source) =>
    withChannel(warren, async (destination) => {
      const received = new Set<string>()
      await source.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
      await destination.assertQueue('log')
      await destination.consume('log', (message) => received.add(String(message?.content)), { noAck: true })
      await ask('/parameters/shovel/%2F/log', { value: { ...ends, 'reconnect-delay': 2 } })
      for (const bodies of ['ab', 'cd']) {
        await until('the shovel runs', () => is('running'))
        const listed = rabbitmq.ctl('list_connections', 'pid', 'client_properties').split('\n')
        const [pid = ''] = listed.find((line) => line.includes('Shovel log'))?.split('\t') ?? []
        rabbitmq.ctl('close_connection', pid, 'test')
        await until('the shovel has failed', () => is('terminated'))
        for (const body of bodies) source.sendToQueue('log', Buffer.from(body))
        await source.waitForConfirms()
        await until('the messages have arrived', () => [...bodies].every((body) => received.has(body)))
      }
      expect([...received]).toEqual([...'abcd'])
    }),
  )
})

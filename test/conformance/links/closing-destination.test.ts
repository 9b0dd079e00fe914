// A shovel whose destination closes the channel over a message: here for its user_id, which is another's.
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { pipeline } from 'node:stream'
import { type Facts, startTwoBrokers, type TwoBrokers, take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const BODIES = Array.from({ length: 8 }, (_, number) => String(number))
/** More than the delivery limits here allow. */
const ATTEMPTS = 4

let brokers: TwoBrokers
const listeners: Server[] = []
beforeAll(async () => {
  brokers = await startTwoBrokers()
})
afterAll(async () => {
  await brokers.close()
  for (const listener of listeners) listener.close()
})

/** Resolves once the shovel `name`, from that queue to `name-to`, has failed several times over the first message. */
async function stuckShovel(name: string, { more = {}, deliveryLimit = 1 } = {}): Promise<void> {
  const { here } = brokers
  await withChannel(here, async (channel) => {
    await channel.assertQueue(name, { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': deliveryLimit } })
    for (const body of BODIES) channel.sendToQueue(name, Buffer.from(body), body === '0' ? { userId: 'guest' } : {})
    await channel.waitForConfirms()
  })
  await brokers.ask('PUT', `/users/${name}`, { password: 'p', tags: '' })
  await brokers.ask('PUT', `/permissions/%2F/${name}`, { configure: '.*', write: '.*', read: '.*' })
  let attempts = 0
  const listener = createServer((client) => {
    attempts += 1
    pipeline(client, connect(here.port, '127.0.0.1'), client, () => undefined) // The shovel tells how it has ended.
  })
  listeners.push(listener)
  await new Promise<void>((done) => listener.listen(0, '127.0.0.1', done))
  const value = {
    'src-uri': 'amqp://',
    'src-queue': name,
    'reconnect-delay': 0.05,
    ...more,
    'dest-uri': `amqp://${name}:p@127.0.0.1:${(listener.address() as AddressInfo).port}`,
    'dest-queue': `${name}-to`,
  }
  await brokers.ask('PUT', `/parameters/shovel/%2F/${name}`, { value })
  await until('it has tried several times', () => attempts >= ATTEMPTS)
}

async function fixDestination(name: string): Promise<void> {
  await brokers.ask('PUT', `/users/${name}`, { tags: 'impersonator', password: 'p' })
}

function taken(queue: string, count: number): Promise<readonly string[]> {
  return withChannel(brokers.here, async (channel) => {
    const bodies: string[] = []
    while (bodies.length < count) bodies.push((await take(channel, queue)).content.toString())
    return bodies
  })
}

test('neither it nor those behind it use up a delivery limit, and then many go at a time again (SHOVEL-5)', async () => {
  await stuckShovel('endless')
  const reason = async () => ((await brokers.ask('GET', '/shovels/vhost/%2F/endless')).value as Facts)['reason']
  await until('it says why', async () => /^destination: PRECONDITION_FAILED - user_id/.test(`${await reason()}`))
  await fixDestination('endless')
  expect(await taken('endless-to', BODIES.length)).toEqual(BODIES)
  await withChannel(brokers.here, async (channel) => {
    for (const body of BODIES) channel.sendToQueue('endless', Buffer.from(body))
    await channel.waitForConfirms()
  })
  expect(await taken('endless-to', BODIES.length)).toEqual(BODIES)
  await until('all are acknowledged, and it has one consumer as before', async () => {
    const { messages, consumer_details: consumers } = (await brokers.ask('GET', '/queues/%2F/endless')).value as Facts
    return messages === 0 && (consumers as readonly Facts[]).map((one) => one['prefetch_count']).join() === '1000'
  })
})

test('a shovel with an end counts it once', async () => {
  await stuckShovel('ending', { more: { 'src-delete-after': BODIES.length } })
  await fixDestination('ending')
  expect(await taken('ending-to', BODIES.length)).toEqual(BODIES)
  await until('it is gone', async () => (await brokers.ask('GET', '/parameters/shovel/%2F/ending')).status === 404)
})

test('a shovel that is deleted gives it back', async () => {
  await stuckShovel('deleted', { deliveryLimit: 2 })
  await brokers.ask('DELETE', '/parameters/shovel/%2F/deleted')
  expect((await taken('deleted', BODIES.length)).toSorted()).toEqual(BODIES)
})

// What a shovel carries arrives as it was sent, and nothing is lost when the other side does not take it.

import { type Facts, startTwoBrokers, type TwoBrokers, take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

let brokers: TwoBrokers
beforeAll(async () => {
  brokers = await startTwoBrokers()
})
afterAll(() => brokers.close())

async function define(name: string, value: object): Promise<void> {
  const path = `/parameters/shovel/%2F/${name}`
  expect(await brokers.ask('PUT', path, { value })).toEqual({ status: 201, value: undefined })
}

async function status(name: string): Promise<Facts | undefined> {
  const all = (await brokers.ask('GET', '/shovels')).value as readonly Facts[]
  return all.find((shovel) => shovel['name'] === name)
}

const runs = (name: string): Promise<void> =>
  until(`shovel ${name} runs`, async () => (await status(name))?.['state'] === 'running')

/** As it is first seen: during each next attempt there is none. */
async function reasonOf(name: string): Promise<unknown> {
  let found: Facts | undefined
  await until(`shovel ${name} says why it does not run`, async () => {
    found = await status(name)
    return found?.['state'] === 'terminated'
  })
  return found?.['reason']
}

test('messages of any size arrive as they were sent, in their order', async () => {
  const { here, there } = brokers
  await define('plain', { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': there.url, 'dest-queue': 'to' })
  await runs('plain')
  const bodies = [Buffer.alloc(0), Buffer.from('small'), Buffer.alloc(700_000, 'large'), Buffer.from('last')]
  const properties = { headers: { a: [1, { b: true }] }, messageId: 'm', timestamp: 5, priority: 3, userId: 'guest' }
  await withChannel(here, async (channel) => {
    for (const body of bodies) channel.sendToQueue('from', body, properties)
    await channel.waitForConfirms()
  })
  await withChannel(there, async (channel) => {
    for (const body of bodies) {
      const message = await take(channel, 'to')
      expect(message.content.equals(body)).toBe(true)
      expect(message.properties).toMatchObject(properties)
    }
  })
})

test('a shovel into this cluster keeps the user_id of a message', async () => {
  const { here, there } = brokers
  await define('signed', { 'src-uri': there.url, 'src-queue': 'signed', 'dest-uri': 'amqp://', 'dest-queue': 'signed' })
  await runs('signed')
  await withChannel(there, async (channel) => {
    channel.sendToQueue('signed', Buffer.from('signed'), { userId: 'guest' })
    await channel.waitForConfirms()
  })
  expect((await withChannel(here, (channel) => take(channel, 'signed'))).properties.userId).toBe('guest')
})

test.each(['publish-properties', 'dest-publish-properties'])(
  'a policymaker needs the impersonator tag to name another user in %s',
  async (key) => {
    const setTags = (tags: string) => brokers.ask('PUT', '/users/team', { password: 'team', tags })
    const path = `/parameters/shovel/%2F/${key}`
    const ends = { 'src-uri': 'amqp://', 'src-queue': 'unsigned', 'dest-uri': 'amqp://', 'dest-queue': 'stamped' }
    const stamp = (user_id: string) => brokers.ask('PUT', path, { value: { ...ends, [key]: { user_id } } }, 'team:team')
    await setTags('policymaker')
    await brokers.ask('PUT', '/permissions/%2F/team', { configure: '.*', write: '.*', read: '.*' })
    expect(await stamp('guest')).toMatchObject({
      status: 400,
      value: { reason: expect.stringContaining('impersonator') },
    })
    expect((await stamp('team')).status).toBe(201)
    await setTags('policymaker,impersonator')
    expect((await stamp('guest')).status).toBe(204)
    await brokers.ask('DELETE', path)
  },
)

test.each(['amqp091', 'amqp10'])(
  'a local %s address needs no password, and has the permissions of its user',
  async (protocol) => {
    const [name, uri] = [`as-${protocol}`, `amqp://as-${protocol}@/%2F`]
    const permit = (read: string) =>
      brokers.ask('PUT', `/permissions/%2F/${name}`, { configure: '.*', write: '.*', read })
    await brokers.ask('PUT', `/users/${name}`, { password: 'secret', tags: '' })
    await permit('^$')
    await withChannel(brokers.here, async (channel) => {
      await channel.assertQueue(name)
      channel.sendToQueue(name, Buffer.from('order'))
      await channel.waitForConfirms()
    })
    const source = protocol === 'amqp10' ? { 'src-address': `/queues/${name}` } : { 'src-queue': name }
    const destination = { 'dest-uri': uri, 'dest-queue': `${name}-out` }
    await define(name, { 'src-protocol': protocol, 'src-uri': uri, ...source, ...destination, 'reconnect-delay': 0.2 })
    expect(await reasonOf(name)).toMatch(/access to queue/)

    await permit('.*')
    const moved = await withChannel(brokers.here, (channel) => take(channel, `${name}-out`))
    expect(String(moved.content)).toBe('order')
  },
)

test.each([
  ['wrong-password', 'amqp://guest:wrong@'],
  ['empty-password', 'amqp://guest:@'],
  ['unknown-user', 'amqp://unknown@'],
  ['empty-user', 'amqp://@'],
])('a local address is refused at the login: %s', async (name, uri) => {
  await define(name, { 'src-uri': uri, 'src-queue': name, 'dest-uri': 'amqp://', 'dest-queue': 'unused' })
  expect(await reasonOf(name)).toContain('ACCESS_REFUSED')
})

test('SHOVEL-10: the restart of a shovel from a topic leaves no second subscription', async () => {
  const source = { 'src-protocol': 'amqp10', 'src-uri': 'amqp://?container_id=bridge', 'src-address': 'topic://news' }
  const move = () =>
    withChannel(brokers.here, async (channel) => {
      channel.publish('amq.topic', 'news', Buffer.from('item'))
      await take(channel, 'news')
    })
  await define('news', { ...source, 'dest-uri': 'amqp://', 'dest-queue': 'news' })
  await runs('news')
  await move()
  expect((await brokers.ask('DELETE', '/shovels/vhost/%2F/news/restart')).status).toBe(204)
  await runs('news')
  await move()

  const names = (await brokers.ask('GET', '/queues')).value.map(({ name }) => name)
  expect(names.filter((name) => name.startsWith('jms.'))).toEqual(['jms.subscription.bridge.Shovel news receiver 1'])
})

const EXCHANGE = { 'src-exchange': 'amq.topic', 'src-exchange-key': 'kept' }
const TOPIC = { 'src-protocol': 'amqp10', 'src-address': 'topic://kept' }

test.each([
  ['a local exchange', 'here', EXCHANGE],
  ['a remote exchange', 'there', EXCHANGE],
  ['a local topic', 'here', TOPIC],
  ['a remote topic', 'there', TOPIC],
] as const)(
  'a shovel from %s keeps its messages while it is down, and deletes its queue',
  async (title, side, from) => {
    const name = title.replaceAll(' ', '-')
    const source = { ...from, 'src-uri': side === 'here' ? 'amqp://' : brokers.there.url }
    const publish = (body: string) =>
      withChannel(brokers[side], async (channel) => {
        let isRouted = true
        channel.on('return', () => (isRouted = false))
        channel.publish('amq.topic', 'kept', Buffer.from(body), { mandatory: true })
        await channel.waitForConfirms()
        return isRouted
      })
    const path = `/parameters/shovel/%2F/${name}`
    await define(name, { ...source, 'dest-uri': 'amqp://127.0.0.1:1', 'dest-queue': name })
    expect(await reasonOf(name)).toContain('destination')
    expect(await publish('while down')).toBe(true)

    await brokers.ask('PUT', path, { value: { ...source, 'dest-uri': 'amqp://', 'dest-queue': name } })
    await runs(name)
    const { content } = await withChannel(brokers.here, (channel) => take(channel, name))
    expect(String(content)).toBe('while down')

    await brokers.ask('DELETE', path)
    await until('the queue is deleted', async () => !(await publish('too late')))
  },
)

test.each([
  ['exchange', { ...EXCHANGE, 'src-exchange-key': 'full.exchange' }],
  ['topic', { ...TOPIC, 'src-address': 'topic://full.topic' }],
])("the full queue of a shovel's %s rejects publishes, and has a finding", async (kind, from) => {
  const limited = { 'src-uri': 'amqp://', 'src-queue-args': { 'x-max-length-bytes': 100 } }
  await define(`full-${kind}`, { ...from, ...limited, 'dest-uri': 'amqp://127.0.0.1:1', 'dest-queue': 'q' })
  await reasonOf(`full-${kind}`)

  await withChannel(brokers.here, async (channel) => {
    channel.publish('amq.topic', `full.${kind}`, Buffer.alloc(90))
    await channel.waitForConfirms()
    for (let count = 0; count < 2; count += 1) channel.publish('amq.topic', `full.${kind}`, Buffer.alloc(90))
    await expect(channel.waitForConfirms()).rejects.toThrow('nacked')
  })

  await until('the finding appears', () => hasFinding('shovel_queue_full', `full-${kind}`))
})

test('a user who may only use server-named queues gets a temporary queue, and a finding', async () => {
  const pattern = '^amq\\.(gen|topic)'
  await brokers.ask('PUT', '/users/limited', { password: 'limited', tags: '' })
  await brokers.ask('PUT', '/permissions/%2F/limited', { configure: pattern, write: pattern, read: pattern })
  const source = { ...EXCHANGE, 'src-exchange-key': 'limited', 'src-uri': 'amqp://limited:limited@' }
  await define('limited', { ...source, 'dest-uri': 'amqp://', 'dest-queue': 'limited' })
  await runs('limited')

  await withChannel(brokers.here, async (channel) => {
    channel.publish('amq.topic', 'limited', Buffer.from('moved'))
    expect(String((await take(channel, 'limited')).content)).toBe('moved')
  })

  await until('the finding appears', () => hasFinding('shovel_queue_refused', 'limited'))
})

async function hasFinding(wanted: string, name: string): Promise<boolean> {
  const findings = (await brokers.ask('GET', '/findings')).value
  return findings.some(({ type, object }) => type === wanted && object.name.includes(name))
}

test('what is published to an exchange is carried, with its key, and tells its way if it is asked to', async () => {
  const { here, there } = brokers
  await define('marked', {
    'src-uri': ['amqp://127.0.0.1:1', there.url],
    'src-exchange': 'amq.topic',
    'src-exchange-key': 'way.#',
    'dest-uri': 'amqp://',
    'dest-exchange': 'amq.fanout',
    'dest-add-forward-headers': true,
    'dest-publish-properties': { delivery_mode: 2 },
  })
  await runs('marked')
  await withChannel(here, async (local) => {
    await local.assertQueue('marked')
    await local.bindQueue('marked', 'amq.fanout', '')
    await withChannel(there, async (remote) => {
      remote.publish('amq.topic', 'way.one', Buffer.from('told'), { headers: { mine: 1 } })
      await remote.waitForConfirms()
    })
    const { fields, properties } = await take(local, 'marked')
    expect([fields.routingKey, properties.deliveryMode]).toEqual(['way.one', 2])
    const way = { 'shovel-name': 'marked', 'shovel-vhost': '/', 'src-exchange': 'amq.topic', 'dest-uri': 'amqp://' }
    expect(properties.headers).toMatchObject({ mine: 1, 'x-shovelled': [way] })
  })
})

test('messages that the other side refuses stay, and go when it takes them; a queue that was deleted is made anew', async () => {
  const { here, there } = brokers
  const full = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }
  await withChannel(there, (channel) => channel.assertQueue('full', { arguments: full }))
  await withChannel(here, async (channel) => {
    await channel.assertQueue('source')
    for (const body of ['1', '2', '3']) channel.sendToQueue('source', Buffer.from(body))
    await channel.waitForConfirms()
    const ends = { 'src-uri': 'amqp://', 'src-queue': 'source', 'dest-uri': there.url, 'dest-queue': 'full' }
    await define('refused', { ...ends, 'reconnect-delay': 0.1 })
    await withChannel(there, async (remote) => {
      const seen = new Set<string>()
      for (let count = 0; count < 3; count += 1) seen.add((await take(remote, 'full')).content.toString())
      expect([...seen].sort()).toEqual(['1', '2', '3'])
      await remote.deleteQueue('full')
      channel.sendToQueue('source', Buffer.from('4'))
      await channel.waitForConfirms()
    })
    const isThere = (): Promise<boolean> =>
      withChannel(there, async (remote) => (await remote.checkQueue('full')).messageCount === 1)
    await until('the queue is there again, with the message', isThere)
  })
})

test.each([
  ['without end', {}],
  ['with an end', { 'src-delete-after': 'queue-length' }],
])(
  'what is refused again and again is not used up by the delivery limit of its queue, %s (SHOVEL-4)',
  async (what, more) => {
    const { here, there } = brokers
    const name = `limited-${what.split(' ')[0]}`
    const bodies = Array.from({ length: 8 }, (_, number) => String(number))
    const full = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }
    await withChannel(there, (channel) => channel.assertQueue(name, { arguments: full }))
    await withChannel(here, async (channel) => {
      await channel.assertQueue(name, { arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 1 } })
      for (const body of bodies) channel.sendToQueue(name, Buffer.from(body))
      await channel.waitForConfirms()
    })
    const ends = { 'src-uri': 'amqp://', 'src-queue': name, 'dest-uri': there.url, 'dest-queue': name }
    await define(name, { ...ends, ...more, 'reconnect-delay': 0.1 })
    // One fits at a time, so that the last one is refused seven times.
    const seen: string[] = []
    await withChannel(there, async (remote) => {
      while (seen.length < bodies.length) seen.push((await take(remote, name)).content.toString())
    })
    expect(seen.sort()).toEqual(bodies)
    const left = async () => ((await brokers.ask('GET', `/queues/%2F/${name}`)).value as Facts)['messages']
    await until('all are acknowledged', async () => (await left()) === 0)
  },
)

test('nothing is taken from its queue as long as the exchange that it is for is not there', async () => {
  const { here, there } = brokers
  await withChannel(here, async (channel) => {
    await channel.assertQueue('early')
    channel.sendToQueue('early', Buffer.from('waits'))
    await channel.waitForConfirms()
    await define('early', {
      'src-uri': 'amqp://',
      'src-queue': 'early',
      'dest-uri': there.url,
      'dest-exchange': 'late',
    })
    expect(await reasonOf('early')).toBe("destination: NOT_FOUND - no exchange 'late' in vhost '/'")
    expect((await take(channel, 'early')).fields.redelivered).toBe(false)
  })
})

test('queues that are predeclared are waited for, and not made', async () => {
  const ends = { 'src-uri': 'amqp://', 'src-queue': 'theirs', 'dest-uri': brokers.there.url, 'dest-queue': 'theirs' }
  await define('patient', { ...ends, 'src-predeclared': true, 'dest-predeclared': true, 'reconnect-delay': 0.1 })
  for (const [end, broker] of [['destination', brokers.there] as const, ['source', brokers.here] as const]) {
    const reason = `${end}: NOT_FOUND - no queue 'theirs' in vhost '/'`
    await until(`it misses the ${end}`, async () => (await status('patient'))?.['reason'] === reason)
    await withChannel(broker, (channel) => channel.assertQueue('theirs', { maxLength: 5 }))
  }
  await runs('patient')
  expect(await status('patient')).toMatchObject({ src_queue: 'theirs', dest_queue: 'theirs' })
})

test('a shovel that was to carry what there is carries that and is gone', async () => {
  const { here, there } = brokers
  await withChannel(here, async (channel) => {
    await channel.assertQueue('few')
    for (let i = 0; i < 30; i += 1) channel.sendToQueue('few', Buffer.from(String(i)))
    await channel.waitForConfirms()
    const few = { 'src-uri': 'amqp://', 'src-queue': 'few', 'dest-uri': there.url, 'dest-queue': 'got' }
    const gone = (name: string): Promise<void> =>
      until(`${name} is gone`, async () => (await brokers.ask('GET', `/parameters/shovel/%2F/${name}`)).status === 404)
    await define('first', { ...few, 'src-delete-after': 10 })
    await gone('first')
    await until('the others are back', async () => (await channel.checkQueue('few')).messageCount === 20)
    await define('rest', { ...few, 'src-delete-after': 'queue-length', 'ack-mode': 'on-publish' })
    await gone('rest')
  })
  await withChannel(there, (channel) =>
    until('all are there', async () => (await channel.checkQueue('got')).messageCount === 30),
  )
})

test('what is on its way when a shovel changes is not carried again', async () => {
  const { here, there } = brokers
  const messages = 3000
  await withChannel(here, async (channel) => {
    await channel.assertQueue('turning')
    for (let i = 0; i < messages; i += 1) channel.sendToQueue('turning', Buffer.from(String(i)))
    await channel.waitForConfirms()
  })
  const ends = { 'src-uri': 'amqp://', 'src-queue': 'turning', 'dest-uri': there.url, 'dest-queue': 'turned' }
  await withChannel(there, async (channel) => {
    await channel.assertQueue('turned')
    const count = async (): Promise<number> => (await channel.checkQueue('turned')).messageCount
    // Counted once a round: between two counts the last ones may arrive, and then no more would come to wait for.
    for (let prefetch = 10, before = 0; before < messages; prefetch += 1, before = await count()) {
      await define('turning', { ...ends, 'src-prefetch-count': prefetch }).catch(() => undefined)
      await until('it carries', async () => (await count()) > before)
    }
    const left = await withChannel(here, (local) => local.checkQueue('turning'))
    expect([await count(), left.messageCount]).toEqual([messages, 0])
  })
})

test('one that cannot work says at which end, and why', async () => {
  const ends = { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-queue': 'to' }
  await define('stranger', { ...ends, 'dest-uri': brokers.there.url.replace('guest:guest', 'guest:no') })
  await define('nowhere', { ...ends, 'dest-uri': 'amqp://127.0.0.1:1' })
  expect(await reasonOf('stranger')).toMatch(/^destination: ACCESS_REFUSED - Login was refused/)
  expect(await reasonOf('nowhere')).toBe('destination: amqp://127.0.0.1:1: connection refused')
})

test("a shovel without a password does not share an administrator's routes to the schedule", async () => {
  await withChannel(brokers.here, async (channel) => {
    await channel.assertQueue('admin')
    channel.sendToQueue('admin', Buffer.from('order'))
    await channel.waitForConfirms()
  })
  const destination = { 'dest-uri': 'amqp://guest@', 'dest-exchange': 'warren.scheduled' }
  await define('admin', { 'src-uri': 'amqp://', 'src-queue': 'admin', ...destination, 'reconnect-delay': 0 })
  expect(await reasonOf('admin')).toContain('ACCESS_REFUSED')
})

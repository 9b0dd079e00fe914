// Shovels and federation links during a migration. A second Warren stands in for RabbitMQ, and a third for another site.

import { take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const LINK_QUEUE = 'federation: events -> other'
const FEDERATED = { 'apply-to': 'exchanges', definition: { 'federation-upstream': 'peer' } }

let old: Broker
let warren: Broker
let other: Broker
let address: string
beforeEach(async () => {
  const start = async (name: string): Promise<Broker> => {
    const broker = await startBroker({ http: true })
    await ask(broker, 'PUT', '/cluster-name', { name })
    return broker
  }
  ;[old, warren, other] = [await start('old'), await start('new'), await start('other')]
  address = String(old.httpUrl).replace('//', '//guest:guest@')
  for (const broker of [old, other])
    await withChannel(broker, async (channel) => {
      await channel.assertExchange('events', 'topic')
      await channel.assertQueue('inbox')
    })
})
afterEach(async () => {
  for (const broker of [warren, other, old]) await broker.stop()
})

async function ask(broker: Broker, method: string, path: string, body?: unknown) {
  const response = await fetch(`${broker.httpUrl}/api${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, text, value: JSON.parse(text || '{}') }
}

async function setShovel(name: string, value: object): Promise<void> {
  const whole = { 'src-uri': 'amqp://', 'dest-uri': 'amqp://', 'dest-queue': 'inbox', ...value }
  expect((await ask(old, 'PUT', `/parameters/shovel/%2F/${name}`, { value: whole })).status).toBeLessThan(300)
  await until('the shovel runs', async () => (await ask(old, 'GET', `/shovels/%2F/${name}`)).text.includes('running'))
}

/** `downstream` receives the messages of the exchange `events` of `upstream` in its queue `inbox`. */
async function federate(downstream: Broker, upstream: Broker, key = '#'): Promise<void> {
  await withChannel(downstream, (channel) => channel.bindQueue('inbox', 'events', key))
  await ask(downstream, 'PUT', '/parameters/federation-upstream/%2F/peer', { value: { uri: upstream.url } })
  // A broad pattern also matches the migration's exchanges.
  await ask(downstream, 'PUT', '/policies/%2F/events', { pattern: '^(events|migrate-.*)$', ...FEDERATED })
  await until('the link runs', async () => (await ask(downstream, 'GET', '/federation-links')).text.includes('running'))
}

function publish(broker: Broker, body: string, key = 'key'): Promise<void> {
  return withChannel(broker, async (channel) => {
    channel.publish('events', key, Buffer.from(body))
    await channel.waitForConfirms()
  })
}

async function nextIn(broker: Broker): Promise<string> {
  return String((await withChannel(broker, (channel) => take(channel, 'inbox'))).content)
}

async function start(body: object = {}): Promise<void> {
  const { status, text } = await ask(warren, 'PUT', '/migration', { address, ...body })
  expect(status, text).toBe(200)
}

async function obstacles(body: object = {}): Promise<readonly string[]> {
  return (await ask(warren, 'POST', '/migration/plan', { address, ...body })).value.obstacles
}

async function left(): Promise<string> {
  return (await ask(warren, 'GET', '/migration')).value.left.join('\n')
}

async function unverified(): Promise<readonly string[]> {
  return (await ask(warren, 'GET', '/migration/verification')).value.unknown
}

async function finish(): Promise<readonly string[]> {
  await until('nothing is left', async () => (await left()) === '')
  const { status, text, value } = await ask(warren, 'DELETE', '/migration')
  expect(status, text).toBe(200)
  return value.manual_steps
}

async function namesOn(broker: Broker, path: string): Promise<readonly string[]> {
  return (await ask(broker, 'GET', path)).value.map(({ name }: { name: string }) => name)
}

test('a shovel from an exchange gets the publishes of both brokers, there and back (RELINK-1)', async () => {
  await setShovel('audit', { 'src-uri': old.url, 'src-exchange': 'events', 'src-exchange-key': '#' })
  await start()
  await publish(warren, 'on Warren')
  await publish(old, 'on RabbitMQ')
  expect([await nextIn(warren), await nextIn(warren)].toSorted()).toEqual(['on RabbitMQ', 'on Warren'])

  expect(await finish()).toContainEqual(expect.stringContaining('Stop RabbitMQ'))
  expect(await namesOn(old, '/parameters')).toEqual([])
  expect(await namesOn(warren, '/users'), "the migration's user is not copied").toEqual(['guest'])
  expect(await namesOn(old, '/users')).toEqual(['guest'])
  expect((await ask(warren, 'GET', '/parameters/shovel/%2F/audit')).value.value['src-uri']).toBe('amqp://')

  await start({ target: 'rabbitmq' })
  await publish(old, 'back')
  expect(await nextIn(old)).toBe('back')
  await finish()
  expect(await namesOn(warren, '/parameters')).toEqual([])
  expect(await withChannel(old, (channel) => channel.get('inbox')), 'no duplicate').toBe(false)
})

test('a downstream broker gets the publishes of both brokers, with bindings that it adds later (RELINK-4)', async () => {
  await federate(other, old, 'key')
  expect(await obstacles({ exclude: '^federation' })).toEqual([expect.stringContaining('would miss messages')])
  await start()
  await publish(warren, 'on Warren')
  expect(await nextIn(other)).toBe('on Warren')
  await withChannel(other, (channel) => channel.bindQueue('inbox', 'events', 'later'))
  await until('the binding is copied', async () => (await ask(warren, 'GET', '/bindings')).text.includes('"later"'))
  await publish(warren, 'later', 'later')
  expect(await nextIn(other)).toBe('later')
  await publish(old, 'on RabbitMQ')
  expect(await nextIn(other)).toBe('on RabbitMQ')
  expect((await ask(warren, 'DELETE', '/migration')).text).toContain('do not change its upstream yet')

  await withChannel(old, async () => {
    expect((await ask(warren, 'POST', '/migration/handover')).value.downstream).toContain('these clients have left')
  })
  await until('the clients have left', async () =>
    (await ask(warren, 'POST', '/migration/handover')).text.includes('now wait'),
  )
  await until('the link may move', async () => (await left()).includes('can move now'))
  await publish(warren, 'during the switch')
  // A downstream RabbitMQ deletes its queue when its upstream is changed.
  await ask(other, 'DELETE', '/parameters/federation-upstream/%2F/peer')
  await withChannel(old, (channel) => channel.deleteQueue(LINK_QUEUE))
  await federate(other, warren, 'key')
  expect(await nextIn(other)).toBe('during the switch')
  await ask(warren, 'POST', '/migration/handover')
  expect(await unverified()).toEqual([])
  await finish()
  expect(await namesOn(warren, '/queues')).toEqual([LINK_QUEUE, 'inbox'])
})

test('a downstream broker may not move while RabbitMQ will still dead-letter to its exchange', async () => {
  await federate(other, old, 'key')
  await withChannel(old, async (channel) => {
    await channel.assertQueue('retry', {
      messageTtl: 3_600_000,
      deadLetterExchange: 'events',
      deadLetterRoutingKey: 'key',
    })
    channel.sendToQueue('retry', Buffer.from('later'))
    await channel.waitForConfirms()
  })
  await start()
  const handOver = async () => (await ask(warren, 'POST', '/migration/handover')).value.downstream
  await until('the handover names the queue', async () => (await handOver()).includes('"retry"'))
  expect(await left()).toContain('do not change its upstream yet')

  await withChannel(old, (channel) => channel.purgeQueue('retry'))
  await until('the messages wait on Warren', async () => (await handOver()).includes('now wait'))
})

test('a downstream broker that moves before the publishers gets their messages, but is not verified (RELINK-5)', async () => {
  await federate(other, old)
  await start()
  await ask(other, 'DELETE', '/parameters/federation-upstream/%2F/peer')
  await withChannel(old, async (channel) => {
    await channel.deleteQueue(LINK_QUEUE)
    channel.publish('events', 'key', Buffer.from('on RabbitMQ'))
    await channel.waitForConfirms()
  })
  await federate(other, warren)
  expect(await nextIn(other)).toBe('on RabbitMQ')
  await ask(warren, 'POST', '/migration/handover')
  await until('nothing is left', async () => (await left()) === '')

  const { value } = await ask(warren, 'DELETE', '/migration')

  expect(value.moved, 'finish does not claim that none is missing').toBe(null)
  expect(value.warnings).toEqual([expect.stringContaining('its upstream was changed before')])
})

test('a downstream broker that never left RabbitMQ is verified after back', async () => {
  await federate(other, old)
  await start()
  await start({ target: 'rabbitmq' })
  expect(await unverified()).toEqual([])
})

test('an upstream is handed over only after the old link has delivered its backlog (RELINK-2, RELINK-3)', async () => {
  await federate(old, other)
  await start()
  expect(await namesOn(warren, '/parameters/federation-upstream'), 'no second link runs').toEqual([])
  // The operator deletes the upstream, whose definition the migration has saved.
  await ask(old, 'DELETE', '/parameters/federation-upstream/%2F/peer')
  await publish(other, 'backlog')
  expect((await ask(warren, 'DELETE', '/migration')).text).toContain('is not handed over yet')

  const { value } = await ask(warren, 'POST', '/migration/handover')
  expect(value.handed_over).toEqual(['federation upstream "peer" in vhost "/"'])
  await publish(other, 'afterwards')
  expect([await nextIn(warren), await nextIn(warren)].toSorted()).toEqual(['afterwards', 'backlog'])
  expect(await namesOn(old, '/parameters')).toEqual([])
  expect(await namesOn(other, '/queues')).toEqual(['federation: events -> new', 'inbox'])
  await finish()
  for (const broker of [old, warren]) expect(await namesOn(broker, '/policies')).toEqual(['events'])
})

test('links that were imported with their old addresses are replaced, and a forced finish loses no definition', async () => {
  await setShovel('audit', { 'src-exchange': 'events', 'src-exchange-key': '#', 'dest-uri': old.url })
  await setShovel('pull', { 'src-uri': other.url, 'src-queue': 'inbox' })
  const { parameters } = (await ask(old, 'GET', '/definitions')).value
  await ask(warren, 'POST', '/definitions', { rabbitmq_version: '4.2.5', parameters: parameters.slice(0, 1) })
  await start()
  expect((await ask(warren, 'GET', '/parameters/shovel/%2F/audit')).value.value['dest-uri']).toBe('amqp://')
  await ask(old, 'DELETE', '/parameters/shovel/%2F/pull')

  const { value } = await ask(warren, 'DELETE', '/migration?force=true')

  expect(value.manual_steps).toContainEqual(expect.stringMatching(/shovel "pull".*ctl resume_link/))
  await until('the shovel is listed', async () =>
    (await ask(warren, 'GET', '/shovels/%2F/pull')).text.includes('suspended'),
  )
})

test('a link that is new since start blocks finish, and back restores one that was deleted early', async () => {
  await start()
  await setShovel('pull', { 'src-uri': other.url, 'src-queue': 'inbox' })
  expect(await left()).toContain('shovel "pull" in vhost "/" does not run on Warren: it is new, so run start again')
  await start()
  await ask(old, 'DELETE', '/parameters/shovel/%2F/pull')

  await start({ target: 'rabbitmq' })
  await ask(warren, 'POST', '/migration/handover')

  expect(await namesOn(old, '/parameters')).toEqual(['pull'])
})

test('a link that cannot be handed over is an obstacle', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
    await channel.assertQueue('jobs')
  })
  await setShovel('counted', { 'src-queue': 'jobs', 'src-delete-after': 5 })
  await setShovel('loop', { 'src-queue': 'jobs', 'dest-uri': warren.url, 'dest-queue': 'jobs' })
  await setShovel('remote', { 'src-uri': other.url, 'src-exchange': 'events', 'src-exchange-key': '#' })
  await setShovel('stream', { 'src-queue': 'log' })
  const refused = other.url.replace(/\/\/(?:.*@)?/, '//guest:a-secret@')
  await ask(old, 'PUT', '/parameters/federation-upstream/%2F/refused', { value: { uri: refused } })
  await federate(old, other)
  await ask(warren, 'PUT', '/cluster-name', { name: 'old' })

  const found = await obstacles()

  expect(found.toSorted()).toEqual([
    expect.stringContaining('both brokers have the cluster name "old"'),
    expect.stringMatching(/^federation upstream "refused" .* cannot log in/),
    expect.stringMatching(/^shovel "counted" .* ends after/),
    expect.stringMatching(/^shovel "loop" .* connects RabbitMQ and Warren/),
    expect.stringMatching(/^shovel "remote" .* temporary queue/),
    expect.stringMatching(/^shovel "stream" .* reads a stream/),
    expect.stringMatching(/^stream "log" .* cannot be copied/),
  ])
  expect(found.join()).not.toContain('a-secret')
})

test('an administrator without permissions can migrate every vhost, and its password is not stored', async () => {
  await ask(old, 'PUT', '/users/boss', { password: 'secret', tags: 'administrator' })
  await withChannel(old, (channel) => channel.bindQueue('inbox', 'events', '#'))
  await publish(old, 'waiting')
  await start({ address: address.replace('guest:guest', 'boss:secret') })
  await ask(old, 'DELETE', '/users/boss')
  expect(await nextIn(warren)).toBe('waiting')
  await start({ address: undefined })
  await start()
  expect(await namesOn(old, '/users')).toEqual(['guest', expect.stringMatching(/^warren-migration-/)])
})

test('finish names the user that an interrupted start has left on RabbitMQ', async () => {
  await ask(old, 'PUT', '/users/warren-migration-0', { password: 'secret', tags: 'administrator' })
  await start()
  const steps = (await finish()).filter((step) => step.includes('rabbitmqctl'))
  expect(steps).toEqual([expect.stringMatching(/delete_user warren-migration-0$/)])
  expect(await namesOn(old, '/users')).toEqual(['guest', 'warren-migration-0'])
})

test('a rehearsal changes nothing on RabbitMQ, and starts only the links within the cluster', async () => {
  await setShovel('audit', { 'src-uri': old.url, 'src-exchange': 'events', 'src-exchange-key': '#' })
  await setShovel('pull', { 'src-uri': other.url, 'src-queue': 'inbox' })
  await publish(old, 'production')
  const before = (await ask(old, 'GET', '/definitions')).text

  const { value } = await ask(warren, 'POST', '/migration/rehearsal', { address })

  expect(value.skipped_links).toEqual(['shovel "pull" in vhost "/"'])
  expect(await namesOn(warren, '/parameters')).toEqual(['audit'])
  await publish(warren, 'trial')
  expect(await nextIn(warren)).toBe('trial')
  expect(await nextIn(old)).toBe('production')
  expect((await ask(old, 'GET', '/definitions')).text).toBe(before)
  expect((await ask(warren, 'GET', '/migration')).status).toBe(404)
  await start()
  expect((await ask(warren, 'POST', '/migration/rehearsal', { address })).text).toContain('a migration is in progress')
})

test('start and status name the subscribers with temporary queues, but not a reply queue', async () => {
  await withChannel(old, async (channel) => {
    for (const isBound of [true, false]) {
      const { queue } = await channel.assertQueue('', { exclusive: true })
      if (isBound) await channel.bindQueue(queue, 'events', '#')
      await channel.consume(queue, () => undefined)
    }
    const subscribers = [
      { broker: 'rabbitmq', vhost: '/', exchange: 'events', queues: 1, clients: ['guest from 127.0.0.1'] },
    ]
    expect((await ask(warren, 'PUT', '/migration', { address })).value.plan.temporary_subscribers).toEqual(subscribers)
    expect((await ask(warren, 'GET', '/migration')).value.temporary_subscribers).toEqual(subscribers)
  })
})

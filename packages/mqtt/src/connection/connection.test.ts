/** What the specifications leave to the server: logins, vhosts, permissions, limits and other protocols' messages. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { queueDeclare } from '../../../amqp/test-support/test-client.ts'
import { raw } from '../../test-support/conformance/statements.ts'
import { type ConnectOptions, MqttWorld, PERSISTENT } from '../../test-support/test-client.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
const OWN = '^own\\.{client_id}\\.'
const OWN_TOPICS = {
  kind: 'setTopicPermissions',
  user: 'ann',
  vhost: '/',
  exchange: 'amq.topic',
  write: OWN,
  read: OWN,
}
const login = (username: string, password = username) => ({ username, password: Buffer.from(password) })
const certificate = (peer: object) => ({ facts: { tls: { peer: { subject: 'CN=ann', userName: 'ann', ...peer } } } })

/** The user and vhost of an accepted client, or the reason code. */
async function outcome(world: MqttWorld, options: ConnectOptions) {
  const client = world.attempt(options)
  const { code } = await client.next()
  const facts = world.cluster.node().broker.listConnections().at(-1)
  await client.vanish()
  return code === 0 ? `${facts.user}@${facts.vhost}` : code
}

/** An AMQP 0-9-1 client with the queue `q` on channel 1. */
async function boundQueue({ cluster }: MqttWorld, routingKey: string) {
  const amqp = await cluster.open()
  const binding = { queue: 'q', exchange: 'amq.topic', routingKey, noWait: false, arguments: [] }
  amqp.send(1, { kind: 'channel.open' }, queueDeclare('q', { durable: true }), { kind: 'queue.bind', ...binding })
  await amqp.all()
  return amqp
}

test('with ignore_colons_in_username, the whole name is the user', async () => {
  const world = await MqttWorld.open(5, { ignoresColons: true })
  await world.cluster.addUser('02:00:aa')
  await world.cluster.commit({ kind: 'setPermissions', user: '02:00:aa', vhost: '/', ...ALL })
  expect(await outcome(world, login('02:00:aa', '02:00:aa'))).toBe('02:00:aa@/')
})

test('the vhost comes from the user name, the port or the configuration; with a certificate in the opposite order', async () => {
  const world = await MqttWorld.open(5, { vhost: 'default', sslCertLogin: true })
  const { cluster } = world
  await cluster.addUser('ann')
  for (const vhost of ['default', 'a:b', 'port', 'certificate']) {
    await cluster.commit({ kind: 'addVhost', name: vhost, description: '', tags: [] })
    await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost, ...ALL })
  }
  const map = (name: string, value: unknown) =>
    cluster.commit({ kind: 'setParameter', component: '', vhost: '', name, value: JSON.stringify(value) })
  const named = login('a:b:ann', 'ann')
  const outcomes = async () => [
    await outcome(world, login('ann')),
    await outcome(world, named),
    await outcome(world, certificate({})),
    await outcome(world, { ...named, ...certificate({}) }),
  ]
  await map('mqtt_port_to_vhost_mapping', null)
  expect(await outcomes()).toEqual(['ann@default', 'ann@a:b', 'ann@default', 'ann@a:b'])
  await map('mqtt_port_to_vhost_mapping', { 1883: 'port' })
  expect(await outcomes()).toEqual(['ann@port', 'ann@a:b', 'ann@port', 'ann@port'])
  await map('mqtt_default_vhosts', { ann: 'certificate' })
  expect(await outcomes()).toEqual(['ann@port', 'ann@a:b', 'ann@certificate', 'ann@certificate'])
})

test.each([
  ['no credentials', {}, {}, 'guest@/'],
  ['no credentials from another machine', {}, { facts: { peerHost: '192.0.2.1' } }, 0x86],
  ['no credentials where that is disabled', { allowAnonymous: false }, {}, 0x86],
  ['no credentials and no anonymous user', { anonymousLogin: undefined }, {}, 0x86],
  ['a name without a password', {}, { username: 'guest' }, 0x86],
  [
    'a name without a password, and a certificate',
    { sslCertLogin: true },
    { username: 'guest', ...certificate({}) },
    0x86,
  ],
  ['a certificate where that is disabled', { allowAnonymous: false }, certificate({}), 0x86],
  ['a certificate without a user name', { sslCertLogin: true }, certificate({ userName: undefined }), 0x86],
  [
    "the certificate's client id",
    { sslCertClientId: true },
    { clientId: 'c', ...certificate({ clientId: 'c' }) },
    'guest@/',
  ],
  ['a certificate that has no client id', { sslCertClientId: true }, certificate({}), 0x85],
])('a login with %s', async (_title, config, options, expected) => {
  expect(await outcome(await MqttWorld.open(5, config), options)).toBe(expected)
})

test('a backend learns the client id and the vhost, and internal topic permissions behind it know the client id', async () => {
  const attempts = []
  const logIn = (attempt, done) => {
    attempts.push(attempt)
    done({ kind: 'accepted', name: attempt.user, tags: [] })
  }
  const world = new MqttWorld(await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: ['internal'] }]), 5)
  await world.cluster.addUser('ann', ALL)
  await world.cluster.commit(OWN_TOPICS)
  const client = await world.connect({ clientId: 'a', ...login('/:ann', 'secret') })
  expect(attempts).toMatchObject([{ user: 'ann', password: 'secret', mqtt: { clientId: 'a', vhost: '/' } }])
  expect([await client.subscribe('own/a/#'), await client.subscribe('own/b/#')]).toEqual([0, 0x87])
})

test('after many failed logins from an address, the refusal is delayed', async () => {
  const world = await MqttWorld.open(4)
  let client = world.attempt(login('guest', 'wrong'))
  for (let i = 0; i < 100 && (await client.all()).length > 0; i += 1) client = world.attempt(login('guest', 'wrong'))
  client.connect({ clientId: 'again' })
  await world.cluster.pass(2_500)
  expect(await client.all()).toEqual([])
  await world.cluster.pass(1_000)
  expect([await client.all(), client.isClosed]).toMatchObject([[{ cmd: 'connack', code: 4 }], true])
})

test('before the login, time and packet size are limited', async () => {
  const world = await MqttWorld.open(4)
  const [slow, large, accepted] = [world.dial(), world.dial(), await world.connect()]
  slow.bytes([0x10, 100, 0])
  large.bytes([0x10, 0xfd, 0xff, 0x03])
  await world.cluster.pass(9_500)
  expect([slow.isClosed, large.isClosed]).toEqual([false, true])
  await world.cluster.pass(1_000)
  expect([slow.isClosed, accepted.isClosed]).toEqual([true, false])
})

test('the numbers of user properties and of filters in a packet are limited', async () => {
  const world = await MqttWorld.open(5)
  const [publisher, subscriber] = [await world.connect(), await world.connect()]
  publisher.publish('t', 'm', { properties: { userProperties: { name: Array(1_001).fill('value') } } })
  await publisher.expectClosed(0x82)
  subscriber.send({ cmd: 'unsubscribe', messageId: 1, unsubscriptions: Array(10_001).fill('t') })
  await subscriber.expectClosed(0x97)
})

test.each([true, false])('topic permissions apply, with disconnect_on_unauthorized = %s', async (disconnects) => {
  const world = await MqttWorld.open(5, { disconnectOnUnauthorized: disconnects })
  await world.cluster.addUser('ann', ALL)
  await world.cluster.commit(OWN_TOPICS)
  const subscriber = await world.connect({ clientId: 'a', ...login('ann') })
  expect([await subscriber.subscribe('own/a/#'), await subscriber.subscribe('own/b/#')]).toEqual([0, 0x87])
  const publisher = await world.connect({ clientId: 'b', ...login('ann') })
  publisher.publish('own/b/1', 'm', { qos: 1 })
  expect(await publisher.all()).toMatchObject([{ cmd: 'puback', code: 0x10 }])
  publisher.publish('own/a/1', 'm', { qos: 1 })
  expect(await publisher.all()).toMatchObject([{ cmd: disconnects ? 'disconnect' : 'puback', code: 0x87 }])
  expect(await subscriber.messages()).toEqual(disconnects ? ['disconnect'] : [])
})

test('what a client sent before it closed its socket is processed after a wait (MQTTCONN-3)', async () => {
  const world = await MqttWorld.open(4)
  const subscriber = await world.subscriber('#')
  const client = world.attempt({ ...PERSISTENT, will: { topic: 'will', payload: 'gone' } })
  client.publish('t', 'm')
  client.send({ cmd: 'disconnect' })
  await client.vanish()
  expect(await subscriber.messages()).toEqual(['t m'])
  expect(world.cluster.node().broker.connectionCount).toBe(1)
})

test('an alarm stops the reading of an incomplete message, and suspends the keep-alive (MQTTCONN-5)', async () => {
  const world = await MqttWorld.open(4)
  const [client, subscriber] = [await world.connect({ keepalive: 1 }), await world.subscriber('t')]
  const { broker } = world.cluster.node()
  const packet = raw(0x30, 't', 0x6d)
  broker.setAlarm('memory', true)
  client.bytes(packet.slice(0, 3))
  await world.cluster.pass(5_000)
  expect([client.transport.isPaused, client.isClosed]).toEqual([true, false])
  broker.setAlarm('memory', false)
  client.bytes(packet.slice(3))
  expect(await subscriber.messages()).toEqual(['t m'])
})

test('a subscriber acknowledges and pings while an alarm blocks its publishes (ALARM-1)', async () => {
  const world = await MqttWorld.open(5)
  const client = await world.subscriber('in', 1, { properties: { receiveMaximum: 1 } })
  const reader = await world.subscriber('out')
  const { broker } = world.cluster.node()
  for (const payload of ['1', '2']) await world.publish('in', payload, { qos: 1 })
  const { messageId } = await client.next()

  broker.setAlarm('memory', true)
  for (const payload of ['a', 'b']) client.publish('out', payload)
  client.send({ cmd: 'puback', messageId }, { cmd: 'pingreq' })
  expect((await client.all()).map(({ cmd }) => cmd).toSorted()).toEqual(['pingresp', 'publish'])
  expect(await reader.messages()).toEqual([])
  broker.setAlarm('memory', false)
  expect(await reader.messages()).toEqual(['out a', 'out b'])
})

test('DISCONNECT waits behind the publishes that an alarm blocks (ALARM-1)', async () => {
  const world = await MqttWorld.open(5)
  const client = await world.subscriber('in')
  const reader = await world.subscriber('out')
  const { broker } = world.cluster.node()

  broker.setAlarm('memory', true)
  for (const payload of ['a', 'b']) client.publish('out', payload)
  client.send({ cmd: 'disconnect' })
  expect(await reader.messages()).toEqual([])
  broker.setAlarm('memory', false)
  expect(await reader.messages()).toEqual(['out a', 'out b'])
  expect(client.isClosed).toBe(true)
})

test.each([
  ['a takeover', 0, []],
  ['a lost socket', 0, []],
  ['a takeover', 4, ['out gone']],
])('MQTTCONN-4: %s while DISCONNECT with code %i waits for an alarm', async (ending, reasonCode, wills) => {
  const world = await MqttWorld.open(5)
  const client = await world.subscriber('in', 1, { clientId: 'one', will: { topic: 'out', payload: 'gone' } })
  const reader = await world.subscriber('out')
  const { broker } = world.cluster.node()

  broker.setAlarm('memory', true)
  client.publish('other', 'blocked')
  client.send({ cmd: 'disconnect', reasonCode })
  await world.cluster.quiet()
  if (ending === 'a takeover') world.attempt({ clientId: 'one' })
  else client.transport.destroy()
  await world.cluster.pass(1_000)
  broker.setAlarm('memory', false)
  expect(await reader.messages()).toEqual(wills)
})

test('an operator sees the client, and a close or a shutdown has its reason code', async () => {
  const world = await MqttWorld.open(5)
  const { broker } = world.cluster.node()
  const first = await world.subscriber('t', 1, {
    clientId: 'one',
    keepalive: 30,
    properties: { userProperties: { app: 'x' } },
  })
  await world.publish('t', 'm', { qos: 1 })
  await first.all()
  expect(broker.listConnections()).toMatchObject([
    {
      protocol: 'MQTT 5-0',
      heartbeatSeconds: 30,
      clientProperties: plainToTable({ client_id: 'one', user_property: { app: 'x' } }),
      details: { client_id: 'one', clean_sess: true, will_msg: false, messages_unacknowledged: 1 },
    },
  ])
  broker.closeConnections('maintenance', 'closedByOperator')
  await first.expectClosed(0x98)
  const second = await world.connect()
  broker.stop(() => {})
  await second.expectClosed(0x8b)
})

test.each([3, 4] as const)(
  'a bridge of level %d gets no message of its own, and the retain flag as published',
  async (version) => {
    const world = await MqttWorld.open(version)
    const bridge = await world.subscriber('#', 1, { bridgeMode: true, ...PERSISTENT })
    bridge.publish('own', 'm')
    await world.publish('other', 'm', { retain: true })
    expect(await bridge.all()).toMatchObject([{ topic: 'other', retain: true }])
  },
)

test("properties are converted to and from AMQP 0-9-1 by RabbitMQ's table", async () => {
  const world = await MqttWorld.open(5)
  const amqp = await boundQueue(world, 'a.b.c')
  const common = {
    contentType: 'text/plain',
    correlationData: Buffer.of(0xff),
    responseTopic: 'r/1',
    messageExpiryInterval: 5,
  }
  await world.publish('a/b.c', 'm', { qos: 2, properties: { ...common, userProperties: { n: ['1', '2'], CC: 'x' } } })
  amqp.send(1, { kind: 'basic.get', queue: 'q', noAck: true })
  const [{ properties, body }] = await amqp.all()
  expect([`${body}`, properties]).toMatchObject([
    'm',
    { contentType: 'text/plain', deliveryMode: 2, expiration: '5000' },
  ])
  const headers = properties.headers.filter(({ name }) => name !== 'x-deduplication-header')
  expect(headers.map(({ name }) => name)).toEqual(['x-reply-to-topic', 'x-correlation-id', 'n'])

  const subscriber = await world.subscriber('d/+', 2)
  headers.push(...plainToTable({ on: true, nul: 'a\0', long: 'x'.repeat(65_536), list: [1] }))
  amqp.publish(1, 'd.e', 'back', { exchange: 'amq.topic', properties: { ...properties, headers } })
  const { topic, qos, properties: converted } = await subscriber.next()
  expect([topic, qos, converted]).toEqual(['d/e', 1, { ...common, userProperties: { n: '1', on: 'true' } }])
})

test('user properties that would not fit a frame of AMQP 0-9-1 reach only MQTT subscribers', async () => {
  const world = await MqttWorld.open(5)
  const [amqp, subscriber] = [await boundQueue(world, 't'), await world.subscriber('t')]
  const large = 'x'.repeat(60_000)
  const userProperties = { a: large, b: large, c: large, d: 'small' }
  await world.publish('t', 'm', { properties: { userProperties } })
  amqp.send(1, { kind: 'basic.get', queue: 'q', noAck: true })
  expect((await amqp.all())[0].properties.headers.map(({ name }) => name)).toEqual(['a', 'd'])
  expect((await subscriber.next()).properties).toEqual({ userProperties })
})

test.each([{}, PERSISTENT])(
  'Sparkplug topics have their own routing keys, in both directions (%j)',
  async (session) => {
    const world = await MqttWorld.open(5, { sparkplug: true })
    const [amqp, subscriber] = [
      await boundQueue(world, 'spBv1___0.*.NDATA'),
      await world.subscriber('spBv1.0/+/+', 0, session),
    ]
    await world.publish('spBv1.0/group/NDATA', 'up')
    amqp.send(1, { kind: 'basic.get', queue: 'q', noAck: true })
    expect(`${(await amqp.all())[0].body}`).toBe('up')
    amqp.publish(1, 'spBv1___0.group.NCMD', 'down', { exchange: 'amq.topic' })
    expect(await subscriber.messages()).toEqual(['spBv1.0/group/NDATA up', 'spBv1.0/group/NCMD down'])
  },
)

test('MQTT 3.1 may repeat a SUBSCRIBE with the DUP flag, and has no Session Present flag', async () => {
  const world = await MqttWorld.open(3)
  const device = { clientId: 'device', ...PERSISTENT }
  const client = await world.connect(device)
  client.bytes(raw(0x8a, 0, 1, 't', 1))
  expect(await client.all()).toMatchObject([{ cmd: 'suback', granted: [1] }])
  expect((await world.connect(device)).connack.sessionPresent).toBe(false)
})

test('a client that does not read its responses is not read either, until it catches up', async () => {
  const world = await MqttWorld.open(4, { packetBytesMax: 2 ** 27 })
  const client = await world.subscriber('t')
  client.transport.isStuck = true
  await world.publish('t', Buffer.alloc(65 * 2 ** 20))
  client.send({ cmd: 'pingreq' })
  expect(client.transport.isPaused, 'behind a large delivery').toBe(false)

  const pings = Buffer.alloc(2 * 2 ** 20, Buffer.from([0xc0, 0]))
  client.bytes(pings)
  await world.cluster.quiet()
  expect(client.transport.isPaused, 'behind 2 MiB of responses').toBe(true)
  client.transport.isStuck = false
  client.transport.unstick()
  expect(client.transport.isPaused).toBe(false)
})

test.each([
  ['a DISCONNECT', raw(0xe0)],
  ['a malformed packet', raw(0xf0)],
])('no packet is processed after %s (MQTTCONN-2)', async (_, last) => {
  const world = await MqttWorld.open(4)
  const [subscriber, client] = [await world.subscriber('t'), await world.connect()]
  client.bytes([...raw(0x30, 't', 0x31), ...last, ...raw(0x30, 't', 0x32), ...raw(0xc0)])
  expect([await subscriber.messages(), await client.all()]).toEqual([['t 1'], []])
})

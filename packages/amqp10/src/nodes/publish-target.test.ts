import { describe, expect, test } from 'vitest'
import { connect } from '../../test-support/connect.ts'
import { attached, declareTransaction, fieldList, framesNamed, Q, singleNode } from '../../test-support/single-node.ts'
import { messageOf, symbols, typed } from '../../test-support/test-client.ts'

const TOPIC = fieldList({ 6: symbols('topic') })
const [JMS_QUEUE, JMS_TOPIC, JMS_TEMPORARY_TOPIC] = [0, 1, 3]
const jms = (kind) => ({ 'x-opt-jms-dest': typed('byte', kind) })
const to = (address) => [null, null, address]

/** Sends a message on a new link, and returns the events that follow. */
async function publish(client, target, message, more = {}) {
  client.send(await attached(client, client.sender(target)), message, more)
  return client.events()
}

/** The properties of the next message of `q`, as an AMQP 0-9-1 client sees them. */
async function nextProperties(cluster) {
  const consumer = await cluster.open()
  await consumer.channel()
  return (await consumer.call(1, { kind: 'basic.get', queue: 'q', noAck: true })).properties
}

describe('the anonymous relay', () => {
  test.each([
    ['a bare name', '', 'new', {}, 'released 0', 0],
    ['a JMS queue', null, 'new', jms(JMS_QUEUE), 'accepted 0', 1],
    ['a JMS queue with a path', null, '/queues/new', jms(JMS_QUEUE), 'released 0', 0],
    ['a JMS topic', null, 'new', jms(JMS_TOPIC), 'accepted 0', 0],
    ['a temporary JMS topic', null, 'new', jms(JMS_TEMPORARY_TOPIC), 'accepted 0', 0],
    ['a bare name on a link for topics', TOPIC, 'new', {}, 'accepted 0', 0],
    ['an address that is not a string', null, Buffer.from('q'), {}, 'rejected amqp:precondition-failed 0', 0],
  ])(
    'declares a missing destination only for a bare JMS queue: %s',
    async (_, target, address, annotations, outcome, created) => {
      const { client, queues } = await singleNode()

      expect(await publish(client, target, { annotations, properties: to(address), data: 'm' })).toEqual([outcome])
      expect(queues()).toHaveLength(1 + created)
    },
  )

  test('distinguishes a topic from the queue of the same name', async () => {
    const { client, readyCount } = await singleNode()
    const relay = client.sender(null)

    for (const kind of [JMS_QUEUE, JMS_TOPIC])
      client.send(relay, { annotations: jms(kind), properties: to('q'), data: 'm' })
    await client.read()

    expect(await readyCount()).toBe(1)
  })

  test.each([
    ['its queue', 10, jms(JMS_QUEUE), 'new'],
    ['its queue', 300_000, jms(JMS_QUEUE), 'new'],
    ['the schedule', 10, { 'x-opt-delivery-delay': 100 }, 'topic://t'],
  ])(
    'keeps a message intact while %s is declared and another client publishes (%i bytes)',
    async (_, bytes, annotations, address) => {
      const { cluster, client, admin, queues } = await singleNode()
      const other = await attached(admin, admin.sender(Q))
      const relay = await attached(client, client.sender(null))
      const data = 'a'.repeat(bytes)

      client.send(relay, { annotations, properties: to(address), data })
      admin.send(other, 'b'.repeat(bytes))
      client.flow(client.receiver(address), 1)
      await client.read()
      await cluster.pass(1_000)
      await client.read()

      expect(client.messages).toMatchObject([{ data }])
      expect(queues().map(({ name }) => name)).not.toContain('t')
    },
  )
})

test.each([
  ['the annotation key x-', { annotations: { 'x-': 1 } }, 'accepted 0'],
  ['the annotation key xy', { annotations: { xy: 1 } }, 'rejected amqp:not-implemented 0'],
  ['the annotation key y-', { annotations: { 'y-': 1 } }, 'rejected amqp:not-implemented 0'],
  ['its own user-id as a string', { properties: [null, 'guest'] }, 'accepted 0'],
  ['a number as its user-id', { properties: [null, 1] }, 'rejected amqp:invalid-field 0'],
  ['a large value as its body', { value: 'x'.repeat(140_000) }, 'accepted 0'],
  [
    'a large footer',
    { header: [true], value: 'm', footer: { a: 'x'.repeat(131_072) } },
    'rejected amqp:resource-limit-exceeded 0',
  ],
])('a message with %s gets its outcome', async (_, message, outcome) => {
  const { client } = await singleNode()

  expect(await publish(client, Q, message)).toEqual([outcome])
})

test.each([
  [131_072, 'accepted 0'],
  [131_073, 'rejected amqp:resource-limit-exceeded 0'],
])('a message with %i bytes besides its data is %s', async (bytes, outcome) => {
  const { client } = await singleNode({ config: { frameMax: 200_000 } })
  const withFooter = (length) => messageOf({ data: '', footer: { a: 'x'.repeat(length) } })
  const sender = await attached(client, client.sender(Q))

  client.send(sender, withFooter(1_000 + bytes - withFooter(1_000).length), {}, 200_000)

  expect(await client.events()).toEqual([outcome])
})

describe('a refusal', () => {
  test.each([
    ['unauthorized-access', { properties: [null, Buffer.alloc(255, 'u'), Q], data: 'm' }],
    ['link:message-size-exceeded', { properties: to(Q), data: 'x'.repeat(1_001) }],
  ])('with %s for the message itself ends even the anonymous relay', async (condition, message) => {
    const { client } = await singleNode({ config: { messageBytesMax: 1_000 } })

    expect(await publish(client, null, message)).toEqual([`rejected amqp:${condition} 0`, `detached amqp:${condition}`])
  })

  test.each([
    ['/exchanges/amq.direct', ['detached amqp:unauthorized-access']],
    [null, []],
  ])('of the write permission ends the link to %s only if that is a fixed address', async (target, more) => {
    const { cluster, client } = await singleNode()
    const sender = await attached(client, client.sender(target))
    await cluster.commit({
      kind: 'setPermissions',
      user: 'guest',
      vhost: '/',
      configure: '',
      write: 'default|q$',
      read: '',
    })

    client.send(sender, { properties: to('/exchanges/amq.direct'), data: 'm' })

    expect(await client.events()).toEqual(['rejected amqp:unauthorized-access 0', ...more])
    expect(await publish(client, Q, 'next')).toEqual(['accepted 1'])
  })

  test('for a deleted exchange ends the link and fails the transaction', async () => {
    const { client, admin } = await singleNode()
    await admin.manage('PUT', '/exchanges/x', {})
    const sender = client.sender('/exchanges/x')
    const transaction = await declareTransaction(client)
    await admin.manage('DELETE', '/exchanges/x')

    client.send(sender, 'm', { 7: transaction.state() })
    transaction.commit()

    expect(await client.events()).toEqual([
      'provisionally rejected amqp:resource-deleted 1',
      'detached amqp:resource-deleted',
      'rejected amqp:transaction:rollback 2',
    ])
  })
})

test('a message that an exchange cannot route is released, but does not fail a transaction', async () => {
  const { client } = await singleNode()
  const target = '/exchanges/amq.direct/nowhere'
  expect(await publish(client, target, { annotations: jms(JMS_TOPIC), data: 'm' })).toEqual(['released 0'])

  const transaction = await declareTransaction(client)
  await publish(client, target, 'm', { 7: transaction.state() })
  const discharge = transaction.commit()

  expect(await client.events()).toEqual([`accepted ${discharge}`])
})

test('the deletion of a queue ends only the links that name it', async () => {
  const { cluster, client, admin } = await singleNode()
  for (const target of ['other', '/exchanges/amq.direct/q']) client.sender(target)
  const sender = await attached(client, client.sender(Q))

  await admin.manage('DELETE', Q)
  await cluster.pass(1_000)
  await client.read()

  expect(framesNamed(client, 'detach').map(({ fields }) => fields[0])).toEqual([sender])
})

test.each([
  ['temporary-queue', '/queues/'],
  ['temporary-topic', '/topic/'],
])('a dynamic target with the capability %s gets an address below %s', async (capability, prefix) => {
  const { client } = await singleNode()

  const sender = await attached(client, client.sender(fieldList({ 0: '', 4: true, 6: symbols(capability) })))

  expect(client.attached[sender][0]).toContain(prefix)
})

test.each([
  [{}, false],
  [{ 1: 1 }, true],
  [{ 6: symbols('queue') }, true],
])('a bare name with the terminus fields %j declares a queue with durable=%s', async (fields, durable) => {
  const { client, queues } = await singleNode()

  await attached(client, client.sender(fieldList({ 0: 'new', ...fields })))

  expect(queues().find(({ name }) => name === 'new').durable).toBe(durable)
})

test('two links that declare a queue at once may disagree about its durability', async () => {
  const { client, admin } = await singleNode()

  admin.sender(['new', 1])
  client.sender(['new', 0])

  expect(await client.events()).toEqual(['attached'])
  expect(await admin.events()).toEqual(['attached'])
})

test('a link is refused if its user may not declare the missing queue', async () => {
  const { cluster } = await singleNode()
  await cluster.addUser('ann', { configure: '', write: '.*', read: '.*' })
  const client = await connect(cluster, 'a', { user: 'ann' })

  client.sender('new')

  expect(await client.events()).toEqual(['refused', 'detached amqp:unauthorized-access'])
})

test("a message's delivery time, expiry time and JMS priority do not apply to the next one of its link", async () => {
  const { cluster, fill } = await singleNode()
  const later = typed('timestamp', cluster.time.wallMs() + 60_000)

  await fill(
    { annotations: { 'x-opt-delivery-time': later }, data: 'delayed' },
    { annotations: jms(JMS_QUEUE), properties: fieldList({ 8: later }), data: 'expiring' },
    'plain',
  )

  expect(await nextProperties(cluster)).toMatchObject({ priority: 4, expiration: '60000' })
  const plain = await nextProperties(cluster)
  expect(plain.priority).toBeUndefined()
  expect(plain.expiration).toBeUndefined()
})

test.each([
  ['a timestamp annotation', (ms) => ({ annotations: { 'x-opt-delivery-time': typed('timestamp', ms) } })],
  ['a text annotation', (ms) => ({ annotations: { 'x-opt-delivery-time': String(ms) } })],
  ['an application property', (ms) => ({ application: { 'x-opt-delivery-time': typed('long', ms) } })],
])('a delivery time in %s delays the message of a quorum queue once, and leaves it unchanged', async (_, sections) => {
  const { cluster, client } = await singleNode({ queueArguments: { 'x-queue-type': 'quorum' } })
  client.flow(client.receiver(Q), 9)
  const sent = sections(cluster.time.wallMs() + 5_000)

  expect(await publish(client, Q, { ...sent, data: 'm' })).toEqual(['accepted 0'])
  await cluster.pass(4_900)
  expect(await client.events()).toEqual([])
  await cluster.pass(200)
  expect(await client.events()).toEqual(['message m'])
  expect(client.messages[0].bare).toEqual(messageOf({ ...(sent.annotations ? {} : sent), data: 'm' }))
  expect(client.messages[0].annotations).toMatchObject({ 'x-exchange': '', 'x-routing-key': 'q' })
})

test('a delayed message keeps its queue from expiring, and follows a rename (EXPIRY-11, HELD-1)', async () => {
  const queueArguments = { 'x-expires': 1_000, 'x-expires-strategy': 'when-empty' }
  const { cluster, client } = await singleNode({ queueArguments })
  const annotations = { 'x-opt-delivery-time': typed('timestamp', cluster.time.wallMs() + 4_000) }
  expect(await publish(client, Q, { annotations, data: 'm' })).toEqual(['accepted 0'])

  const { uid, arguments: declared } = cluster.shared.committed.queue('/', 'q')
  await cluster.commit({ kind: 'changeQueue', uid, name: 'renamed', arguments: declared, forgets: true })
  for (let passedMs = 0; passedMs < 4_500; passedMs += 100) await cluster.pass(100)

  expect(await client.events(), "the sender's link to the old name").toEqual(['detached amqp:resource-deleted'])
  client.flow(client.receiver('/queues/renamed'), 1)
  expect(await client.events()).toEqual(['attached', 'message m'])
})

test.each([
  ['has a ttl of its own', 'q', { header: [true, null, 60_000] }],
  ["has an address of RabbitMQ's", Q, {}],
])('a message with a past expiry time reaches a waiting consumer if it %s', async (_, target, sections) => {
  const { client } = await singleNode()
  client.flow(client.receiver(Q), 1)

  const events = await publish(client, target, {
    ...sections,
    properties: fieldList({ 8: typed('timestamp', 1) }),
    data: 'm',
  })

  expect(events).toContain('message m')
})

describe('a message group', () => {
  const GROUP_ID = { properties: fieldList({ 10: 'group' }), data: 'm' }

  test.each([
    ['group-id with a bare name', 'q', GROUP_ID, true],
    ['group-id from JMS', Q, { ...GROUP_ID, annotations: jms(JMS_QUEUE) }, true],
    ['a group-id that is not a string', 'q', { properties: fieldList({ 10: 1 }), data: 'm' }, false],
  ])('is taken only from a string: %s', async (_, target, message, isGrouped) => {
    const { cluster, client } = await singleNode()

    await publish(client, target, message)

    const { headers = [] } = await nextProperties(cluster)
    expect(headers.some(({ name }) => name === 'JMSXGroupID')).toBe(isGrouped)
  })

  test.each([
    { ...GROUP_ID, annotations: jms(JMS_QUEUE) },
    { application: { JMSXGroupID: 'group' }, data: 'm' },
  ])('that is explicit is rejected by a priority queue with a bare name (%#)', async (message) => {
    const { client } = await singleNode({ queueArguments: { 'x-max-priority': 5 } })

    expect(await publish(client, 'q', message)).toEqual([expect.stringContaining('rejected')])
  })
})

test.each([
  ['a topic', 'topic://t', 255, true],
  ['a topic', 'topic://t', 256, false],
  ['an exchange', '/exchanges/amq.topic/t', 4, false],
  ['a queue', fieldList({ 0: Q, 6: symbols('topic') }), 4, false],
])(
  'only a message for a topic carries its container id, if that fits a name: %s (%#)',
  async (_, target, bytes, isCarried) => {
    const containerId = 'c'.repeat(bytes)
    const { cluster, client, admin } = await singleNode({ login: { open: { 0: containerId } } })
    await admin.manage('POST', '/bindings', { source: 'amq.topic', destination_queue: 'q', binding_key: 't' })

    await publish(client, target, 'm')

    const { headers = [] } = await nextProperties(cluster)
    expect(headers.some(({ value }) => value.value === containerId)).toBe(isCarried)
  },
)

test('application properties are rejected if they exceed the limit only as AMQP 0-9-1 headers', async () => {
  const { client } = await singleNode()
  const numbers = Array.from({ length: 500 }, (_, at) => [`k${at}`, typed('long', 1)])
  const application = { ...Object.fromEntries(numbers), text: 'x'.repeat(126_000) }

  expect(await publish(client, Q, { application, data: 'm' })).toEqual(['rejected amqp:resource-limit-exceeded 0'])
})

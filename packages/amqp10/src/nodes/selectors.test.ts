/** The frames that Qpid JMS sends for selectors, noLocal, shared subscriptions, client ids and the default priority. */
import { Sections } from '@warren/amqp10-codec'
import { plainToTable } from '@warren/codec'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { MqttWorld } from '../../../mqtt/test-support/test-client.ts'
import { declareMirrored, failNodeA, TestChannel } from '../../../session/test-support/test-channel.ts'
import { connect } from '../../test-support/connect.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'

const DESIRED = symbols('sole-connection-for-container', 'DELAYED_DELIVERY', 'ANONYMOUS-RELAY', 'SHARED-SUBS')
const DURABLE = { 1: 2, 2: symbol('never'), 6: symbol('copy') }
const BROWSER = { 6: symbol('copy') }
const ALL = { configure: '.*', write: '.*', read: '.*' }

function source(address, { selector, noLocal = false, kinds = ['queue'], ...more } = {}) {
  const filters = {
    ...(selector !== undefined && { 'jms-selector': described(0x468c00000004, selector) }),
    ...(noLocal && { 'no-local': described(0x468c00000003, 'NoLocalFilter{}') }),
  }
  return Object.assign([address, 0, symbol('link-detach')], { 7: symbolMap(filters), 10: symbols(...kinds), ...more })
}

const topic = (options = {}, ...kinds) => source('news', { kinds: ['topic', ...kinds], ...options })

/** The body of a message is its property `n`. */
async function jms(cluster, node, id, login = {}) {
  const client = await connect(cluster, node, { open: { 0: id, 8: DESIRED }, ...login })
  const send = async (to, numbers, { header = [true], annotations = {} } = {}) => {
    const kind = to === 'news' ? 'topic' : 'queue'
    const handle = client.sender(Object.assign([to], { 6: symbols(kind) }))
    const destination = { 'x-opt-jms-dest': typed('byte', kind === 'topic' ? 1 : 0), ...annotations }
    for (const n of numbers)
      client.send(handle, { header, annotations: destination, application: { n }, value: `${n}` })
    expect((await client.events()).filter((event) => event.startsWith('accepted'))).toHaveLength(numbers.length)
  }
  const receive = (terminus, name = undefined, credit = 1_000) => {
    const handle = client.receiver(terminus, name === undefined ? {} : { 0: name })
    client.flow(handle, credit)
    return handle
  }
  const got = async (handle) => {
    await client.events()
    return client.messages
      .filter((message) => message.handle === handle)
      .map(({ value, data }) => Number(value ?? data))
  }
  return Object.assign(client, { publish: send, receive, got })
}

async function start(declared = {}, nodes = ['a', 'b', 'c']) {
  const cluster = await BrokerCluster.open(nodes)
  if (nodes.length > 1) await declareMirrored(cluster, 'q', declared)
  const open = (node, id, login) => jms(cluster, node, id, login)
  const queues = () => [...cluster.node(nodes.at(-1)).metadata.current.queues('/')].map(({ name }) => name)
  const lengths = () =>
    nodes.flatMap((node) =>
      [...cluster.node(node).broker.directory.localHandles()].map((queue) => queue.awake().storedRuns().total),
    )
  return {
    cluster,
    open,
    queues,
    lengths,
    client: await open(nodes.at(-1), 'app'),
    producer: await open(nodes.at(-1), 'producer'),
  }
}

describe('a selector on a queue', () => {
  test.each([{}, { 'x-queue-type': 'quorum' }, { 'x-max-priority': 9 }])(
    'applies through another node and after a failover, and leaves the other messages: %o',
    async (declared) => {
      const { cluster, client, producer } = await start(declared)
      await producer.publish('q', [1, 2, 3, 4])
      const even = client.receive(source('q', { selector: 'n % 2 = 0' }))
      expect(await client.got(even)).toEqual([2, 4])
      client.dispose(0)
      client.dispose(1, 'released')
      expect(await client.got(even)).toEqual([2, 4, 4])
      client.dispose(2)
      await cluster.pass(1_000)
      await failNodeA(cluster)
      await (await TestChannel.open(cluster, 'b')).publish('q', '6', {
        properties: { headers: plainToTable({ n: 6 }) },
      })
      await producer.publish('q', [7])
      expect(await client.got(even)).toEqual([2, 4, 4, 6])
      expect(await client.got(client.receive(source('q')))).toEqual([1, 3, 7])
    },
  )

  test.each([{}, { 'x-queue-type': 'quorum', 'x-delivery-limit': 0 }])(
    'a skipped message has no failed delivery after a failover: %o',
    async (declared) => {
      const { cluster, client, producer } = await start(declared)
      await producer.publish('q', [1, 2, 3, 4])
      expect(await client.got(client.receive(source('q', { selector: 'n % 2 = 0' })))).toEqual([2, 4])
      await cluster.pass(1_000)
      await failNodeA(cluster)
      expect(await client.got(client.receive(source('q')))).toEqual([1, 3])
      expect(client.messages.slice(-2).map(({ header }) => header[4] ?? 0)).toEqual([0, 0])
    },
  )

  test("a browser's search takes several turns for a page that is expensive to examine", async () => {
    const { cluster, client, producer } = await start({}, ['a'])
    const sender = producer.sender(Object.assign(['q'], { 6: symbols('queue') }))
    await producer.events()
    for (let n = 0; n < 20; n += 1)
      producer.send(sender, { application: { n, text: 'x'.repeat(8_000) }, value: `${n}` })
    await producer.events()
    const soon = vi.spyOn(cluster.node('a').broker.services.timers, 'soon')
    const turns = new Set()
    const scan = Sections.prototype.scan
    const spy = vi.spyOn(Sections.prototype, 'scan').mockImplementation(function (...values) {
      turns.add(soon.mock.calls.length)
      return scan.apply(this, values)
    })
    onTestFinished(() => spy.mockRestore())
    const selector = new Array(200).fill('n = 19').join(' OR ')
    expect(await client.got(client.receive(source('q', { selector, ...BROWSER })))).toEqual([19])
    expect(turns.size).toBeGreaterThanOrEqual(20)
  })

  test('what a selector has taken stays settled after a restart', async () => {
    const { cluster, open, client, producer } = await start({}, ['a'])
    await producer.publish('q', [1, 2, 3, 4])
    expect(await client.got(client.receive(source('q', { selector: 'n > 2' })))).toEqual([3, 4])
    client.dispose(1)
    await cluster.pass(1_000)
    for (const each of [client, producer]) each.disconnect()
    await cluster.restart()
    const next = await open('a', 'app')
    expect(await next.got(next.receive(source('q', { selector: 'n > 1' })))).toEqual([2, 3])
  })

  test.each(['a', 'c'])('a drain on node %s ends only after the whole backlog was searched', async (node) => {
    const { open, producer } = await start()
    for (let round = 0; round < 8; round += 1) await producer.publish('q', new Array(1_000).fill(0))
    await producer.publish('q', [1])
    const client = await open(node, 'reader')
    for (const more of [BROWSER, {}]) {
      client.flow(client.receiver(source('q', { selector: 'n = 1', ...more })), 5, { drain: true })
      expect(await client.events()).toEqual(['attached', 'message 1', 'drained count=5 credit=0'])
    }
  })

  test('applies to a stream', async () => {
    const { cluster, client, producer } = await start({ 'x-queue-type': 'stream' })
    await cluster.pass(2_000)
    const handle = client.receive(source('q', { selector: 'n BETWEEN 2 AND 3' }))
    await client.events()
    await producer.publish('q', [1, 2, 3, 4])
    expect(await client.got(handle)).toEqual([2, 3])
  })

  test.each([
    ['is invalid', source('q', { selector: 'n =' }), {}, 'invalid-field'],
    ['is no string', source('q', { selector: 7 }), {}, 'invalid-field'],
    ['is no-local without JMS', source('q', { noLocal: true, kinds: ['other'] }), {}, 'not-implemented'],
    ['is no-local on a shared subscription', topic({ noLocal: true }, 'shared'), {}, 'invalid-field'],
  ])('the link is refused if its filter %s', async (_name, terminus, declared, condition) => {
    const { client, queues } = await start(declared)
    client.receiver(terminus)
    expect([await client.events(), queues()]).toEqual([['refused', `detached amqp:${condition}`], ['q']])
  })

  test('its consumer continues when the queue gets message groups', async () => {
    const { cluster, client, producer } = await start()
    const handle = client.receive(source('q', { selector: 'n = 1' }))
    await client.events()
    const policy = { vhost: '/', name: 'groups', pattern: '^q$', applyTo: 'queues', priority: 0 }
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"message-group-key":"g"}' })
    await producer.publish('q', [2, 1])
    await cluster.pass(1_000)
    expect(await client.got(handle)).toEqual([1])
  })

  test("its memory is charged on the queue's leader, and on the node of a browser", async () => {
    const { cluster, client } = await start()
    const used = () => ['a', 'c'].map((node) => cluster.node(node).broker.memory.shares.subscription.bytes)
    const selector = `n IN (${'1, '.repeat(300)}1)`
    const before = used()
    const handles = [{}, BROWSER].map((more) => client.receive(source('q', { selector, ...more })))
    await client.events()
    expect(used().map((bytes, node) => bytes - before[node] > 100_000)).toEqual([true, true])
    for (const handle of handles) client.detach(handle)
    await client.events()
    expect(used()).toEqual(before)
    for (const node of ['a', 'c']) cluster.node(node).broker.memory.setLimit('subscription', 100_000)
    for (const more of [{}, BROWSER]) client.receiver(source('q', { selector, ...more }))
    expect((await client.events()).filter((event) => event === 'refused')).toHaveLength(2)
  })
})

test.each([
  ['stream', { unknown: described('other:filter', 1), 'sql-filter': described(0x120, 'n =') }],
  ['classic', { offset: described('rabbitmq:stream-offset-spec', 'first') }],
])('a %s queue omits from its answer the filters that it ignores', async (type, ignored) => {
  const { cluster, client } = await start({ 'x-queue-type': type })
  await cluster.pass(2_000)
  const handle = client.receiver(
    source('q', { 7: symbolMap({ ...ignored, kept: described(0x468c00000004, 'n = 1') }) }),
  )
  expect([await client.events(), Object.keys(client.attached[handle][7])]).toEqual([['attached'], ['kept']])
})

describe('a topic subscription', () => {
  test('stores only what its selector and no-local accept, also while it has no consumer', async () => {
    const { cluster, open, client, producer, queues, lengths } = await start()
    const options = { selector: 'n > 1', noLocal: true }
    const temporary = client.receive(topic(options))
    client.detach(client.receive(topic({ ...options, ...DURABLE }), 'sub'), false)
    await client.publish('news', [2])
    await client.publish('news', [3], { annotations: { 'x-opt-delivery-delay': 100 } })
    await producer.publish('news', [1, 4])
    await cluster.pass(1_000)
    expect(await client.got(temporary)).toEqual([4])
    expect(client.messages[0].annotations).not.toHaveProperty('x-opt-container-id')
    client.disconnect()
    const again = await open('b', 'app')
    await again.publish('news', [5])
    // The subscription has 4. No queue accepted 3 when it was due, so it is retained.
    expect(queues()).toContain('amq.dropped.amq.delayed.warren.scheduled')
    expect(lengths().filter((length) => length > 0)).toEqual([1, 1])
    expect(await again.got(again.receive(topic({ ...options, ...DURABLE }), 'sub'))).toEqual([4])
  })

  test.each([
    ['n = 1', []],
    ["text LIKE '%y'", [1]],
  ])('never rejects a message, and stores one that is too large to evaluate: %s', async (term, received) => {
    const { client, producer } = await start()
    const handle = client.receive(topic({ selector: new Array(50).fill(term).join(' OR ') }))
    await client.events()
    producer.send(producer.sender('/topic/news'), { application: { text: 'x'.repeat(50_000) }, value: '1' })
    expect(await producer.events()).toEqual(['attached', expect.stringMatching(/^accepted/)])
    expect(await client.got(handle)).toEqual(received)
  })

  test("no-local ignores a container id that another client's message carries", async () => {
    const { cluster, client } = await start()
    const handle = client.receive(topic({ noLocal: true }))
    await client.events()
    const copied = { 'x-opt-container-id': 'app' }
    const republisher = await TestChannel.open(cluster, 'b')
    await republisher.publish('news', '1', { exchange: 'amq.topic', properties: { headers: plainToTable(copied) } })
    const other = await connect(cluster, 'b')
    other.send(other.sender('/exchanges/amq.topic/news'), { annotations: copied, value: '2' })
    await other.events()
    await client.publish('news', [3])
    expect(await client.got(handle)).toEqual([1, 2])
  })

  test('no-local also works for a client without the capabilities of JMS', async () => {
    const { client, producer } = await start()
    const handle = client.receive(source('/topic/news', { noLocal: true, kinds: ['other'] }))
    client.send(client.sender('/topic/news'), { value: '1' })
    await client.events()
    await producer.publish('news', [2])
    expect(await client.got(handle)).toEqual([2])
  })

  test('keeps its selector after a restart, and is replaced by one with another selector', async () => {
    const { cluster, open, client, producer } = await start({}, ['a'])
    await client.got(client.receive(topic({ selector: 'n > 1', ...DURABLE }), 'sub'))
    for (const each of [client, producer]) each.disconnect()
    await cluster.restart()
    const next = await open('a', 'app')
    await next.publish('news', [1, 2])
    const same = next.receive(topic({ selector: 'n > 1', ...DURABLE }), 'sub')
    expect(await next.got(same)).toEqual([2])
    next.detach(same, false)
    const changed = next.receive(topic({ selector: 'n > 0', ...DURABLE }), 'sub')
    await next.publish('news', [1])
    expect(await next.got(changed)).toEqual([1])
  })

  test('keeps its selector after a failover', async () => {
    const { cluster, client, producer } = await start()
    await declareMirrored(cluster, 'jms.subscription.app.sub', { 'x-jms-selector': 'n > 1' })
    const handle = client.receive(topic({ selector: 'n > 1', ...DURABLE }), 'sub')
    await client.events()
    await producer.publish('news', [1, 2])
    await client.events()
    client.dispose(0)
    await cluster.pass(1_000)
    await failNodeA(cluster)
    await producer.publish('news', [1, 3])
    expect(await client.got(handle)).toEqual([2, 3])
  })
})

test.each([0, 1, 2])('selectors see the user properties of an MQTT message with QoS %i', async (qos) => {
  const { cluster, client } = await start()
  const binding = { vhost: '/', source: 'amq.topic', routingKey: 'news', arguments: [] }
  await cluster.commit({ kind: 'bind', ...binding, destination: { kind: 'queue', name: 'q' } })
  const mode = qos === 0 ? 'NON_PERSISTENT' : 'PERSISTENT'
  const selector = `region = 'eu' AND JMSCorrelationID = 'c' AND JMSDeliveryMode = '${mode}'`
  const handles = [
    client.receive(source('q', { selector })),
    client.receive(topic({ selector, noLocal: true })),
    client.receive(topic({ selector: 'convert_string_expressions:size > 2' })),
    client.receive(topic({ selector: 'region IS NULL' })),
  ]
  await client.events()
  for (const [n, region] of ['us', 'eu', 'us'].entries()) {
    const properties = { userProperties: { region, size: `${n + 1}` }, correlationData: Buffer.from('c') }
    const publisher = await new MqttWorld(cluster, 5).connect({ node: 'b' })
    publisher.publish('news', `${n + 1}`, { qos, messageId: 1, properties })
    await cluster.quiet()
  }
  const older = await new MqttWorld(cluster, 4).connect({ node: 'c', clientId: 'older' })
  older.publish('news', '4', { qos, messageId: 1 })
  const received = []
  for (const handle of handles) received.push(await client.got(handle))
  expect(received).toEqual([[2], [2], [3], [4]])
})

describe('a shared subscription', () => {
  test('gives each message to one consumer on any node, and ends with the last one', async () => {
    const { open, client, producer, queues } = await start()
    const other = await open('b', 'other')
    const terminus = topic({ selector: 'n > 0' }, 'shared', 'global')
    const handles = [client, other].map((each) => each.receive(terminus, 'sub|global-volatile1', 2))
    const own = ['sub|volatile1', 'sub|volatile2'].map((name) => client.receive(topic({}, 'shared'), name, 0))
    await client.events()
    expect(queues().sort()).toEqual(['jms.global-shared.sub', 'jms.shared.app.sub', 'q'])
    await producer.publish('news', [0, 1, 2, 3, 4])
    expect([...(await client.got(handles[0])), ...(await other.got(handles[1]))].sort()).toEqual([1, 2, 3, 4])
    for (const handle of [handles[0], ...own]) client.detach(handle)
    await client.events()
    expect(queues().sort()).toEqual(['jms.global-shared.sub', 'q'])
    other.disconnect()
    await client.events()
    expect(queues()).toEqual(['q'])
  })

  test('a consumer may join while the last one leaves', async () => {
    const { cluster, open, client, producer } = await start()
    const other = await open('b', 'other')
    const join = (each) => each.receive(topic({}, 'shared', 'global'), 'sub|global-volatile1')
    for (let steps = 0; steps < 24; steps += 1) {
      const leaving = join(client)
      await client.events()
      const joining = join(other)
      for (let left = steps; left > 0; left -= 1) await cluster.step()
      client.detach(leaving)
      expect(await other.events()).toEqual(['attached'])
      await producer.publish('news', [steps])
      expect(await other.got(joining)).toEqual([steps])
      other.detach(joining)
      await other.events()
    }
  })

  test('a durable one can be changed or removed only while it has no consumer', async () => {
    const { open, client, producer, queues } = await start()
    const other = await open('b', 'other')
    const terminus = (selector) => topic({ selector, ...DURABLE }, 'shared', 'global')
    client.detach(client.receive(terminus('n > 1'), 'sub|global'), false)
    await client.events()
    await producer.publish('news', [1, 2])
    const unsubscribing = client.receiver(null, { 0: 'sub|global' })
    await client.events()
    const active = other.receive(terminus('n > 1'), 'sub|global2')
    expect(await other.got(active)).toEqual([2])
    client.detach(unsubscribing)
    client.receiver(terminus('n > 2'), { 0: 'sub|global' })
    client.receiver(null, { 0: 'sub|global' })
    const locked = 'detached amqp:resource-locked'
    expect(await client.events()).toEqual([locked, 'refused', locked, 'refused', locked])
    other.detach(active, false)
    await other.events()
    client.detach(client.receiver(null, { 0: 'sub|global' }))
    expect([await client.events(), queues()]).toEqual([['attached', 'detached'], ['q']])
  })
})

describe('permissions', () => {
  const shared = topic(DURABLE, 'shared', 'global')
  const DENIED = 'detached amqp:unauthorized-access'

  async function withUser(permissions) {
    const { cluster, open, client, queues } = await start()
    client.detach(client.receive(shared, 'sub|global'), false)
    await cluster.addUser('limited', { ...ALL, ...permissions })
    return { queues, user: await open('b', 'limited', { user: 'limited' }) }
  }

  test.each([
    ['selecting from a queue', { read: '^$' }, source('q', { selector: 'n = 1' }), 'link'],
    ['browsing with a selector', { read: '^$' }, source('q', { selector: 'n = 1', ...BROWSER }), 'link'],
    ['joining without the topic', { read: '^jms' }, shared, 'sub|global'],
    ['joining without the queue', { read: '^amq' }, shared, 'sub|global'],
    ['creating a subscription', { configure: '^$' }, shared, 'new|global'],
    [
      'replacing a subscription',
      { configure: '^$' },
      topic({ selector: 'n = 1', ...DURABLE }, 'shared', 'global'),
      'sub|global',
    ],
    ['looking up a subscription', { read: '^$' }, null, 'sub|global'],
  ])('%s is refused', async (_name, permissions, terminus, name) => {
    const { user, queues } = await withUser(permissions)
    user.receiver(terminus, { 0: name })
    expect([await user.events(), queues().sort()]).toEqual([
      ['refused', DENIED],
      ['jms.global-subscription.sub', 'q'],
    ])
  })

  test('a refused unsubscribe is reported', async () => {
    const { user, queues } = await withUser({ configure: '^$' })
    user.detach(user.receiver(null, { 0: 'sub|global' }))
    expect([await user.events(), queues().length]).toEqual([['attached', DENIED], 2])
  })
})

describe('a client id', () => {
  const fieldsOf = (client, name) => client.frames.find((frame) => frame.name === name)?.fields

  test('is refused on every node while it is in use in the vhost', async () => {
    const { cluster, open, client } = await start()
    expect(fieldsOf(client, 'open')[7]).toEqual(
      expect.arrayContaining(['sole-connection-for-container', 'SHARED-SUBS']),
    )
    for (const node of ['a', 'c']) {
      const second = await open(node, 'app')
      expect(fieldsOf(second, 'open')[9]).toEqual({ 'amqp:connection-establishment-failed': true })
      const error = ['amqp:invalid-field', expect.stringContaining("'app'"), { 'invalid-field': 'container-id' }]
      expect(fieldsOf(second, 'close')).toEqual([{ error }])
    }
    await cluster.commit({ kind: 'addVhost', name: 'other', description: '', tags: [] })
    await cluster.commit({ kind: 'setPermissions', user: 'guest', vhost: 'other', ...ALL })
    expect(await (await open('a', 'app', { vhost: 'other' })).events()).toEqual([])
    expect(await (await connect(cluster, 'a', { open: { 0: 'app' } })).events()).toEqual([])
    client.frame('close', [])
    await client.events()
    expect(await (await open('a', 'app')).events()).toEqual([])
  })

  test('goes to one of several simultaneous connections, and is free once its node has failed', async () => {
    const { cluster, open } = await start()
    const clients = await Promise.all(['a', 'b', 'c', 'a'].map((node) => open(node, 'wanted')))
    await cluster.pass(2_000)
    for (const client of clients) await client.read()
    expect(clients.filter((client) => fieldsOf(client, 'close') === undefined)).toHaveLength(1)
    await open('a', 'lost')
    await failNodeA(cluster)
    expect(await (await open('b', 'lost')).events()).toEqual([])
  })
})

test('a JMS message without a priority has priority 4', async () => {
  const { client, producer } = await start({ 'x-max-priority': 9 })
  for (const priority of [3, 4, 5])
    await producer.publish('q', [priority], { header: priority === 4 ? [] : [false, typed('ubyte', priority)] })
  expect(await client.got(client.receive(source('q')))).toEqual([5, 4, 3])
})

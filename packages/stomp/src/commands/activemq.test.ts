/** The frames of programs that were written for ActiveMQ. The expected results are those of ActiveMQ 5.17. */
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { type HeaderValues, StompClient } from '../../test-support/stomp-client.ts'

const NAME = 'activemq.subscriptionName'
const PRICES = { id: 1, destination: '/topic/prices', [NAME]: 'all' }

async function start(nodes = ['a']) {
  const cluster = await BrokerCluster.open(nodes)
  const open = (headers: HeaderValues = {}) => StompClient.open(cluster, headers, { node: nodes.at(-1) })
  const sender = await StompClient.open(cluster)
  const queues = () => [...cluster.node().metadata.current.queues('/')].map(({ name }) => name)
  const send = async (destination: string, bodies: readonly string[], headers: HeaderValues = {}) => {
    for (const body of bodies) sender.send('SEND', { destination, n: body, ...headers }, body)
    expect(await sender.summary()).toEqual([])
  }
  const subscribe = async (destination: string, headers: HeaderValues = {}) => {
    const client = (await open()).send('SUBSCRIBE', { id: 1, destination, ...headers })
    await cluster.quiet()
    return client
  }
  const nowMs = () => Math.floor(cluster.node().broker.services.clock.wallMs())
  return { cluster, open, sender, queues, send, subscribe, nowMs }
}

const bodies = async (client: StompClient) =>
  (await client.frames()).map(
    ({ command, headers, body }) => headers.browser ?? (command === 'MESSAGE' ? body : headers.message),
  )

describe('destinations', () => {
  test.each([
    ['/queue/orders', 'queue://orders'],
    ['topic://prices', '/topic/prices'],
    ['/topic/prices.>', '/topic/prices'],
    ['/topic/prices.>', '/topic/prices.eu.gold'],
    ['/topic/prices.>.>', '/topic/prices.eu'],
    ['/topic/a,b', '/topic/a,b'],
    ['/topic/a%2Cb', '/topic/a,b'],
    ['/topic/position.*', '/topic/position.52,13'],
    ['/topic/#', '/topic/search?word=a,b'],
    ['/queue/a,b', '/amq/queue/a,b'],
    ['/queue/a.*', '/amq/queue/a.*'],
  ])('a subscription to %s receives from %s', async (subscribed, sent) => {
    const { send, subscribe } = await start()
    const client = await subscribe(subscribed)
    await send(sent, ['m'])
    expect(await bodies(client)).toEqual(['m'])
  })

  test('a list that names an existing queue is refused as a composite destination', async () => {
    const { sender, queues, send } = await start()
    await send('/queue/b', ['m'])
    const frames = await sender.send('SEND', { destination: '/queue/a,b' }).frames()
    expect(frames).toMatchObject([{ command: 'ERROR', body: expect.stringContaining('composite') }])
    expect(queues()).toEqual(['b'])
  })

  test.each([
    ['prices,audit', 'composite'],
    ['prices, audit', 'composite'],
    ['audit?mode=fast', 'destination options'],
    ['audit ', 'white space'],
  ])('ACTIVEMQ-4: a message to the topic %j is refused once a subscriber would miss it', async (topic, reason) => {
    const { sender, send, subscribe } = await start(['a', 'b'])
    await subscribe('/topic/#')
    await send(`/topic/${topic}`, ['m'])
    await subscribe('/topic/audit')
    const frames = await sender.send('SEND', { destination: `/topic/${topic}`, receipt: 1 }).frames()
    expect(frames).toMatchObject([{ command: 'ERROR', body: expect.stringContaining(reason) }])
  })

  test('ACTIVEMQ-4: a subscription to a list that names a topic with a subscriber is refused', async () => {
    const { subscribe } = await start()
    await subscribe('/topic/b')
    expect(await bodies(await subscribe('/topic/a,b'))).toEqual(['Invalid destination'])
  })

  describe.each([
    ['a,b', ['a,b', 'a', 'b', '*', '#', '>']],
    ['a, b', ['a, b', 'b']],
    ['a,a', ['a,a', 'a']],
    ['a,', ['a,', 'a']],
    ['a.x,b.y', ['a.x,b.y', 'a.*.*', '*.x,b.*', 'a.*,b.*', 'a.x,b.>', 'b.>']],
  ])('ACTIVEMQ-4: a message to the topic list %j', (sent, subscriptions) => {
    test.each(subscriptions)('reaches a subscriber of %j, unless one of the clients is refused', async (subscribed) => {
      const { sender, subscribe } = await start()
      const client = await subscribe(`/topic/${subscribed}`)
      const refusals = await bodies(sender.send('SEND', { destination: `/topic/${sent}` }, 'm'))
      expect([['m'], ['Invalid destination']]).toContainEqual([...refusals, ...(await bodies(client))])
    })
  })

  test('an encoded comma is part of the routing key', async () => {
    const { send, subscribe } = await start()
    const [whole, part] = [await subscribe('/exchange/amq.topic/a,b'), await subscribe('/topic/a')]
    await send('/topic/a%2Cb', ['m'])
    expect(await bodies(whole)).toEqual(['m'])
    expect(await bodies(part)).toEqual([])
  })

  test('the consumers of a virtual topic share a queue for each name, which keeps messages without a consumer', async () => {
    const { send, subscribe } = await start(['a', 'b', 'c'])
    const [a, b] = ['A', 'B'].map((name) => `/queue/Consumer.${name}.VirtualTopic.Orders`)
    const [first, second, offline] = [await subscribe(a), await subscribe(a), await subscribe(b)]
    await offline.send('DISCONNECT').frames()
    await send('/topic/VirtualTopic.Orders', ['1', '2'])
    expect(await first.frames()).toMatchObject([{ body: '1', headers: { destination: a } }])
    expect(await bodies(second)).toEqual(['2'])
    expect(await bodies(await subscribe(b))).toEqual(['1', '2'])
  })
})

test.each<[string, string, HeaderValues]>([
  ['composite', 'SEND', { destination: '/queue/a,/topic/b' }],
  ['composite', 'SEND', { destination: '/topic/a,b', AMQ_SCHEDULED_DELAY: 1000 }],
  ['composite', 'SUBSCRIBE', { destination: '/topic/a.*,b.*' }],
  ['composite', 'SUBSCRIBE', { destination: '/topic/a,b', selector: 'size > 1' }],
  ['composite', 'SUBSCRIBE', { destination: '/topic/a,b', 'activemq.prefetchSize': 1 }],
  ['composite', 'SUBSCRIBE', { destination: '/topic/a.>,b' }],
  ['composite', 'SUBSCRIBE', { destination: '/queue/Consumer.A.VirtualTopic.T,Consumer.A.VirtualTopic.U' }],
  ['destination options', 'SEND', { destination: '/queue/a?producer.windowSize=1024' }],
  ['destination options', 'SEND', { destination: 'topic://a?mode=fast' }],
  ['wildcards', 'SUBSCRIBE', { destination: '/queue/a.>' }],
  ['destination options', 'SUBSCRIBE', { destination: '/queue/a?consumer.exclusive=true' }],
  ['advisory', 'SUBSCRIBE', { destination: '/topic/ActiveMQ.Advisory.Connection' }],
  ['AMQ_SCHEDULED_REPEAT', 'SEND', { AMQ_SCHEDULED_DELAY: 5, AMQ_SCHEDULED_REPEAT: 2 }],
  ['AMQ_SCHEDULED_PERIOD', 'SEND', { AMQ_SCHEDULED_PERIOD: 5 }],
  ['AMQ_SCHEDULED_CRON', 'SEND', { AMQ_SCHEDULED_CRON: '0 * * * *' }],
  ['AMQ_SCHEDULED_DELAY', 'SEND', { AMQ_SCHEDULED_DELAY: 'soon' }],
  ['transformation', 'SEND', { transformation: 'jms-map-json' }],
  ['transformation', 'SUBSCRIBE', { transformation: 'jms-map-json' }],
  ['activemq.retroactive', 'SUBSCRIBE', { destination: '/topic/t', 'activemq.retroactive': true }],
  ['activemq.noLocal', 'SUBSCRIBE', { 'activemq.noLocal': true }],
  ['activemq.noLocal', 'SUBSCRIBE', { destination: '/topic/t', 'activemq.noLocal': true, durable: true }],
  ['activemq.prefetchSize', 'SUBSCRIBE', { 'activemq.prefetchSize': 0 }],
  ['activemq.priority', 'SUBSCRIBE', { 'activemq.priority': 'high' }],
  ['browser', 'SUBSCRIBE', { destination: '/topic/t', browser: true }],
  [NAME, 'SUBSCRIBE', { ...PRICES, [NAME]: 'x'.repeat(250) }],
  [NAME, 'UNSUBSCRIBE', PRICES],
])('ACTIVEMQ-2: the refusal names %s in a %s, which has no effect', async (name, command, headers) => {
  const { open, queues } = await start()
  const client = (await open({ 'client-id': 'app' })).send(command, { id: 1, destination: '/queue/q', ...headers })
  expect(await client.frames()).toMatchObject([{ command: 'ERROR', body: expect.stringContaining(name) }])
  expect(client.isClosed).toBe(false)
  expect(queues()).toEqual([])
})

describe('a durable subscription', () => {
  test('keeps messages across connections and a restart, until UNSUBSCRIBE names it', async () => {
    const { cluster, open, queues, send } = await start()
    await (await open({ 'client-id': 'app' })).send('SUBSCRIBE', PRICES).send('UNSUBSCRIBE', { id: 1 }).frames()
    await send('/topic/prices', ['1'], { persistent: true })
    await cluster.restart()
    const client = (await open({ 'client-id': 'app' })).send('SUBSCRIBE', PRICES)
    expect(await bodies(client)).toEqual(['1'])
    expect(await bodies(client.send('UNSUBSCRIBE', PRICES))).toEqual(['Subscription in use'])
    expect(await bodies(client.send('UNSUBSCRIBE', { id: 1 }).send('UNSUBSCRIBE', PRICES))).toEqual([])
    expect(queues()).toEqual([])
  })

  test('has one consumer, also if two subscribe at once', async () => {
    const { open } = await start(['a', 'b', 'c'])
    const clients = [await open({ 'client-id': 'app' }), await open({ 'client-id': 'app' })]
    for (const client of clients) client.send('SUBSCRIBE', { ...PRICES, receipt: 1 })
    const answers = [...(await clients[0].frames()), ...(await clients[1].frames())]
    expect(answers.map(({ command }) => command).sort()).toEqual(['ERROR', 'RECEIPT'])
  })

  test.each([{ destination: '/topic/other' }, { selector: 'n > 0' }])('is replaced by one with %j', async (change) => {
    const { open, send } = await start()
    const client = await open({ 'client-id': 'app' })
    await client.send('SUBSCRIBE', PRICES).send('UNSUBSCRIBE', { id: 1 }).frames()
    await send('/topic/prices', ['1'])
    const changed = { ...PRICES, ...change }
    await client.send('SUBSCRIBE', changed).frames()
    await send(changed.destination, ['2'])
    expect(await bodies(client)).toEqual(['2'])
  })

  test.each([
    { selector: 'n =' },
    { destination: '/topic/other', 'x-dead-letter-routing-key': 'without an exchange' },
    { destination: '/topic/secret' },
  ])('keeps its messages if its replacement with %j is refused', async (change) => {
    const { cluster, open, send } = await start()
    const topics = { exchange: 'amq.topic', write: '.*', read: '^(prices|other)$' }
    await cluster.commit({ kind: 'setTopicPermissions', user: 'guest', vhost: '/', ...topics })
    const client = await open({ 'client-id': 'app' })
    await client.send('SUBSCRIBE', PRICES).send('UNSUBSCRIBE', { id: 1 }).frames()
    await send('/topic/prices', ['1'])
    expect(await client.send('SUBSCRIBE', { ...PRICES, ...change }).frames()).toMatchObject([{ command: 'ERROR' }])
    expect(await bodies((await open({ 'client-id': 'app' })).send('SUBSCRIBE', PRICES))).toEqual(['1'])
  })

  test("is temporary without a client-id, and keeps the queue that RabbitMQ's headers name", async () => {
    const { open, queues } = await start()
    await (await open()).send('SUBSCRIBE', PRICES).send('DISCONNECT').frames()
    expect(queues()).toEqual([])
    const portable = { ...PRICES, durable: true, 'auto-delete': false }
    const client = await open({ 'client-id': 'app' })
    await client.send('SUBSCRIBE', portable).frames()
    expect(queues()).toEqual([expect.stringMatching(/^stomp-subscription-/)])
    await client.send('UNSUBSCRIBE', portable).frames()
    expect(queues()).toEqual([])
  })
})

describe('a browser', () => {
  test('gets the matching messages of all pages and browser:end, and its ACK removes nothing', async () => {
    const { send, subscribe } = await start(['a', 'b', 'c'])
    const all = Array.from({ length: 600 }, (_, index) => String(index))
    await send('/queue/q', all)
    const browser = await subscribe('/queue/q', { browser: true, selector: 'n < 1 OR n > 598', ack: 'client' })
    const frames = await browser.frames()
    expect(frames.map(({ body, headers }) => headers.browser ?? body)).toEqual(['0', '599', 'end'])
    for (const { headers } of frames) browser.send('ACK', { id: headers.ack })
    await send('/queue/q', ['600'])
    expect(await browser.send('UNSUBSCRIBE', { id: 1, receipt: 1 }).summary()).toEqual(['RECEIPT 1'])
    expect(await bodies(await subscribe('/queue/q'))).toEqual([...all, '600'])
  })

  test('of a new queue ends at once, and one that is abandoned leaves no memory behind', async () => {
    const { cluster, open, subscribe } = await start()
    expect(await bodies(await subscribe('/queue/q', { browser: true }))).toEqual(['end'])
    const used = () => cluster.node().broker.memory.shares.subscription.bytes
    const before = used()
    const client = await open()
    await client.send('SUBSCRIBE', { id: 1, destination: '/queue/q', browser: true }).send('DISCONNECT').frames()
    expect(used()).toBe(before)
  })

  test('needs the read permission and a valid selector', async () => {
    const { cluster, open, send, subscribe } = await start()
    await send('/queue/q', ['1'])
    expect(await bodies(await subscribe('/queue/q', { browser: true, selector: 'n =' }))).toEqual([
      'precondition_failed',
    ])
    await cluster.addUser('ann', { configure: '.*', write: '.*', read: '^$' })
    const ann = await open({ login: 'ann', passcode: 'ann' })
    expect(await bodies(ann.send('SUBSCRIBE', { id: 1, destination: '/queue/q', browser: true }))).toEqual([
      'access_refused',
    ])
  })
})

describe('times', () => {
  test('AMQ_SCHEDULED_DELAY delays only its own message, also in a transaction, and is not delivered', async () => {
    const { cluster, sender, send, subscribe } = await start()
    const client = await subscribe('/queue/q')
    sender.send('BEGIN', { transaction: 't' })
    await send('/queue/q', ['committed'], { AMQ_SCHEDULED_DELAY: 20_000, transaction: 't' })
    await send('/queue/q', ['plain'], { transaction: 't' })
    sender.send('COMMIT', { transaction: 't' })
    await send('/queue/q', ['later'], { AMQ_SCHEDULED_DELAY: 10_000 })
    await send('/queue/q', ['resent'], { AMQ_SCHEDULED_DELAY: 10_000, scheduledJobId: 1 })
    await cluster.pass(8_000)
    expect(await bodies(client)).toEqual(['plain', 'resent'])
    await cluster.pass(15_000)
    const frames = await client.frames()
    expect(frames.map(({ body }) => body)).toEqual(['later', 'committed'])
    expect(frames[0].headers).not.toHaveProperty('AMQ_SCHEDULED_DELAY')
  })

  test('a delayed message follows a rename of its queue, and arrives without internal headers (HELD-1)', async () => {
    const { cluster, send, subscribe } = await start()
    await send('/queue/q', ['m'], { AMQ_SCHEDULED_DELAY: 1_000, 'x-deliver-at.queues': 'own' })
    const { uid, arguments: declared } = cluster.shared.committed.queue('/', 'q')
    await cluster.commit({ kind: 'changeQueue', uid, name: 'renamed', arguments: declared, forgets: true })
    const client = await subscribe('/amq/queue/renamed')

    await cluster.pass(2_000)

    const frames = await client.frames()
    expect(frames.map(({ body }) => body)).toEqual(['m'])
    expect(Object.keys(frames[0].headers)).not.toContain('x-deliver-at.queues')
  })

  test('expires is a time in milliseconds; any other value is an ordinary header', async () => {
    const { cluster, send, subscribe, nowMs } = await start()
    const times = { soon: nowMs() + 1_000, later: nowMs() + 60_000, never: 0, seconds: 1_700_000_000, text: 'May' }
    for (const [body, expires] of Object.entries(times)) await send('/queue/q', [body], { expires })
    await send('/queue/q', ['delayed'], { expires: nowMs() + 1_000, AMQ_SCHEDULED_DELAY: 5_000 })
    await cluster.pass(2_000)
    const client = await subscribe('/queue/q')
    await send('/queue/q', ['past'], { expires: nowMs() - 1 })
    await cluster.pass(5_000)
    expect(await bodies(client)).toEqual(['later', 'never', 'seconds', 'text', 'delayed'])
  })

  test('a message that has expired before it is sent is dead-lettered', async () => {
    const { send, subscribe, nowMs } = await start()
    const dead = await subscribe('/queue/dead')
    await send('/queue/q', ['past'], {
      expires: nowMs() - 1,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'dead',
    })
    expect(await bodies(dead)).toEqual(['past'])
  })
})

describe('the distribution of messages', () => {
  const GROUP = { JMSXGroupID: 'customer-1' }

  test.each([
    ['/queue/q', '/queue/q'],
    ['/queue/Consumer.A.VirtualTopic.T', '/topic/VirtualTopic.T'],
  ])('ACTIVEMQ-3: JMSXGroupID keeps a group of %s at one consumer until it leaves', async (subscribed, sent) => {
    const { send, subscribe } = await start(['a', 'b', 'c'])
    const [first, second] = [await subscribe(subscribed), await subscribe(subscribed)]
    for (const body of ['1', '2', '3']) await send(sent, [body], GROUP)
    expect([await bodies(first), await bodies(second)]).toEqual([['1', '2', '3'], []])
    await first.send('DISCONNECT').frames()
    const third = await subscribe(subscribed, { selector: "JMSXGroupID = 'customer-1'", 'activemq.priority': 1 })
    await send(sent, ['4', '5'], GROUP)
    expect([await bodies(second), await bodies(third)]).toEqual([[], ['4', '5']])
  })

  test('a quorum queue gets message groups too, and accepts its former declaration', async () => {
    const { cluster, send, subscribe } = await start(['a', 'b', 'c'])
    const quorum = { 'x-queue-type': 'quorum' }
    const first = await subscribe('/queue/q', quorum)
    await send('/queue/q', ['1'], GROUP)
    const second = await subscribe('/queue/q', quorum)
    await send('/queue/q', ['2', '3'], GROUP)
    await cluster.pass(1_000)
    expect([await bodies(first), await bodies(second)]).toEqual([['1', '2', '3'], []])
  })

  test('a user without the configure permission cannot end the priorities of a quorum queue', async () => {
    const { cluster, open, subscribe } = await start()
    await subscribe('/queue/classic')
    await subscribe('/queue/quorum', { 'x-queue-type': 'quorum' })
    await cluster.addUser('ann', { configure: '^$', write: '.*', read: '^$' })
    const ann = await open({ login: 'ann', passcode: 'ann' })
    for (const queue of ['classic', 'quorum']) ann.send('SEND', { destination: `/amq/queue/${queue}`, ...GROUP })
    expect(await ann.frames()).toMatchObject([{ command: 'ERROR', body: expect.stringContaining('configure') }])
    const metadata = cluster.node().metadata.current
    expect(metadata.queue('/', 'classic').settings.groupKey).toBe('JMSXGroupID')
    expect(metadata.queue('/', 'quorum').settings.hasStrictPriorities).toBe(true)
  })

  test("a quorum queue's backlog survives the end of its priorities, and a policy spares the permission", async () => {
    const { cluster, open, send, subscribe } = await start(['a', 'b', 'c'])
    for (const priority of [1, 31, 7])
      await send('/queue/q', [String(priority)], { priority, 'x-queue-type': 'quorum' })
    await send('/queue/q', ['grouped'], GROUP)
    const client = await subscribe('/amq/queue/q')
    await cluster.pass(1_000)
    expect(await bodies(client)).toEqual(['1', '31', '7', 'grouped'])

    const policy = { vhost: '/', name: 'groups', pattern: '^other$', applyTo: 'queues', priority: 0 }
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"message-group-key":"JMSXGroupID"}' })
    await subscribe('/queue/other', { 'x-queue-type': 'quorum' })
    await cluster.addUser('ann', { configure: '^$', write: '.*', read: '^$' })
    const ann = await open({ login: 'ann', passcode: 'ann' })
    ann.send('SEND', { destination: '/amq/queue/other', receipt: 1, ...GROUP })
    expect(await ann.summary()).toEqual(['RECEIPT 1'])
  })

  test("one consumer's priority queue does not keep a group's messages from the others of a virtual topic", async () => {
    const { send, subscribe } = await start()
    const ranked = await subscribe('/queue/Consumer.A.VirtualTopic.T', { 'x-max-priority': 5 })
    const plain = await subscribe('/queue/Consumer.B.VirtualTopic.T')
    await send('/topic/VirtualTopic.T', ['1'], GROUP)
    expect(await bodies(ranked)).toEqual(['1'])
    expect(await bodies(plain)).toEqual(['1'])
  })

  test('messages of a group are accepted while the queue cannot be changed, and it is changed later', async () => {
    const { cluster, send, subscribe } = await start()
    const client = await subscribe('/queue/q')
    const service = cluster.node().metadata
    const propose = vi.spyOn(service, 'propose').mockImplementation((_command, done) => {
      cluster
        .node()
        .broker.services.timers.soon(() => done({ ok: false, error: { kind: 'unavailable', text: 'no quorum' } }))
    })
    service.servesAlone = true
    await send('/queue/q', ['1'], GROUP)
    expect(propose, 'a node that knows that it has no quorum').not.toHaveBeenCalled()
    service.servesAlone = false
    await send('/queue/q', ['2', '3'], GROUP)
    expect(await bodies(client)).toEqual(['1', '2', '3'])
    expect(propose, 'only one message waits for the failure').toHaveBeenCalledOnce()

    propose.mockRestore()
    await cluster.pass(31_000)
    await send('/queue/q', ['4'], GROUP)
    expect(service.current.queue('/', 'q').settings.groupKey).toBe('JMSXGroupID')
  })

  test('a transaction may contain the first message of a group', async () => {
    const { sender, send, subscribe } = await start()
    const [first, second] = [await subscribe('/queue/q'), await subscribe('/queue/q')]
    sender.send('BEGIN', { transaction: 't' })
    await send('/queue/q', ['1', '2'], { ...GROUP, transaction: 't' })
    expect(await sender.send('COMMIT', { transaction: 't', receipt: 1 }).summary()).toEqual(['RECEIPT 1'])
    expect([await bodies(first), await bodies(second)]).toEqual([['1', '2'], []])
  })

  test('activemq.exclusive makes the other consumers wait, and is refused after a consumer without it', async () => {
    const { send, subscribe } = await start()
    const exclusive = { 'activemq.exclusive': true }
    const [first, second] = [await subscribe('/queue/q', exclusive), await subscribe('/queue/q', exclusive)]
    await send('/queue/q', ['1', '2'])
    expect(await bodies(first.send('DISCONNECT'))).toEqual(['1', '2'])
    await send('/queue/q', ['3'])
    expect(await bodies(second)).toEqual(['3'])
    await subscribe('/queue/shared')
    expect(await bodies(await subscribe('/queue/shared', exclusive))).toEqual(['Unsupported header'])
  })

  test.each(['classic', 'quorum'])('an exclusive consumer takes a %s queue back from its fallback', async (type) => {
    const { send, subscribe } = await start(['a', 'b', 'c'])
    const exclusive = { 'activemq.exclusive': true }
    await send('/queue/q', ['1'], { 'x-queue-type': type })
    const main = await subscribe('/amq/queue/q', exclusive)
    const fallback = await subscribe('/amq/queue/q', { ack: 'client', 'activemq.priority': 9 })
    await send('/amq/queue/q', ['2'])
    expect(await bodies(main.send('DISCONNECT'))).toEqual(['1', '2'])
    await send('/amq/queue/q', ['3'])
    const [held] = await fallback.frames()

    const [restarted, next] = [await subscribe('/amq/queue/q', exclusive), await subscribe('/amq/queue/q', exclusive)]
    await send('/amq/queue/q', ['4'])
    expect(await bodies(restarted), 'the fallback still holds a message').toEqual([])
    expect(await bodies(fallback.send('ACK', { id: held.headers.ack }))).toEqual([])
    expect(await bodies(restarted.send('DISCONNECT'))).toEqual(['4'])
    await send('/amq/queue/q', ['5'])
    expect(await bodies(next), 'an exclusive consumer precedes an older fallback').toEqual(['5'])
  })

  test('an exclusive consumer with a higher priority takes over from another', async () => {
    const { send, subscribe } = await start()
    await subscribe('/queue/q', { 'activemq.exclusive': true })
    const higher = await subscribe('/queue/q', { 'activemq.exclusive': true, 'activemq.priority': 1 })
    await send('/queue/q', ['m'])
    expect(await bodies(higher)).toEqual(['m'])
  })

  test('activemq.prefetchSize limits only its own subscription', async () => {
    const { send, subscribe } = await start()
    const client = await subscribe('/queue/q', { ack: 'client', 'activemq.prefetchSize': 1 })
    await client.send('SUBSCRIBE', { id: 2, destination: '/queue/other', ack: 'client' }).frames()
    await send('/queue/q', ['1', '2'])
    await send('/queue/other', ['3', '4'])
    expect(await bodies(client)).toEqual(['1', '3', '4'])
  })

  test('activemq.maximumPendingMessageLimit drops the oldest messages of a slow subscriber', async () => {
    const { send, subscribe } = await start()
    const limits = { 'activemq.prefetchSize': 1, 'activemq.maximumPendingMessageLimit': 1 }
    const client = await subscribe('/topic/t', { ack: 'client', ...limits })
    await send('/topic/t', ['1', '2', '3'])
    const [{ headers }] = await client.frames()
    expect(await bodies(client.send('ACK', { id: headers.ack }))).toEqual(['3'])
  })

  test("activemq.noLocal excludes the connection's own messages, for its subscription only", async () => {
    const { send, subscribe } = await start()
    const [own, other] = [await subscribe('/topic/t', { 'activemq.noLocal': true }), await subscribe('/topic/t')]
    expect(await bodies(own.send('SEND', { destination: '/topic/t' }, 'own'))).toEqual([])
    await send('/topic/t', ['foreign'])
    expect([await bodies(own), await bodies(other)]).toEqual([['foreign'], ['own', 'foreign']])
  })
})

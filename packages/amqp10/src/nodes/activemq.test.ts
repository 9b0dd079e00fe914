/** The addresses and message fields of programs that were written for ActiveMQ. */
import { FORWARDER_PROPERTY } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { declareMirrored, failNodeA, TestChannel } from '../../../session/test-support/test-channel.ts'
import { StompClient } from '../../../stomp/test-support/stomp-client.ts'
import { connect } from '../../test-support/connect.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'

const grouped = (value, group = 'customer-1') => ({
  header: [true],
  properties: Object.assign([], { 10: group }),
  value,
})

async function start(nodes = ['a']) {
  const cluster = await BrokerCluster.open(nodes)
  const node = nodes.at(-1)
  const client = await connect(cluster, node, { open: { 0: 'app' } })
  const queue = (name) => cluster.node(node).metadata.current.queue('/', name)
  const queues = () => [...cluster.node(node).metadata.current.queues('/')].map(({ name }) => name)
  const declare = (name, table = []) => {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    return cluster.commit({
      kind: 'declareQueue',
      vhost: '/',
      name,
      arguments: table,
      leader: 'a',
      mirrors: [],
      ...flags,
    })
  }
  const receive = async (source, more = {}) => {
    const handle = client.receiver(source, more)
    client.flow(handle, 100)
    await client.events()
    return handle
  }
  /** Returns the outcomes. */
  const send = async (target, ...messages) => {
    const handle = client.sender(target)
    for (const message of messages)
      client.send(handle, typeof message === 'string' ? { header: [true], value: message } : message)
    const events = await client.events()
    await cluster.pass(100)
    await client.events()
    return events.filter((event) => !/^(?:attached|message)/.test(event)).map((event) => event.replace(/ \d+/, ''))
  }
  const got = (handle) => client.messages.filter((message) => message.handle === handle).map(({ value }) => value)
  return { cluster, client, queue, queues, declare, receive, send, got }
}

describe('prefixes', () => {
  test('every subscriber of topic://NAME gets each message, and > matches any further words', async () => {
    const { receive, send, got } = await start()
    expect(await send('topic://prices', 'unheard')).toEqual(['accepted'])
    const handles = [
      await receive('topic://prices'),
      await receive('topic://prices'),
      await receive('topic://prices.>'),
    ]
    await send('topic://prices', '1')
    await send(null, { properties: [null, null, 'topic://prices.eu.gold'], value: '2' })
    expect(handles.map(got)).toEqual([['1'], ['1'], ['1', '2']])
  })

  test('queue://NAME is the durable queue NAME, also in a relayed message', async () => {
    const { queue, queues, receive, send, got } = await start()
    await send('queue://orders', '1')
    await send(null, { properties: [null, null, 'queue://relayed'], value: '2' })
    expect(queues()).toEqual(['orders', 'relayed'])
    expect(queues().map((name) => queue(name).durable)).toEqual([true, true])
    expect([got(await receive('/queues/orders')), got(await receive('queue://relayed'))]).toEqual([['1'], ['2']])
  })

  test.each(['queue://orders', 'topic://prices', 'orders.>'])(
    'ACTIVEMQ-1: an existing queue %s is used as it is',
    async (name) => {
      const { declare, queues, receive, send, got } = await start()
      await declare(name)
      await send(name, '1')
      expect(got(await receive(name))).toEqual(['1'])
      expect(queues()).toEqual([name])
    },
  )

  test.each([
    'queue://a,b',
    'a,topic://b',
    'queue://a.*',
    'a.>',
    'topic://a.#',
    'temp-queue://ID:1',
    'temp-topic://ID:1',
    'orders?consumer.exclusive=true',
    'topic://ActiveMQ.Advisory.Connection',
    'ActiveMQ.DLQ',
  ])('ACTIVEMQ-2: %s is refused', async (address) => {
    const { client, queues } = await start()
    client.receiver(address)
    client.sender(address)
    const refusal = ['refused', 'detached amqp:not-implemented']
    expect(await client.events()).toEqual([...refusal, ...refusal])
    expect(queues()).toEqual([])
  })

  test('a durable terminus makes a durable subscription, which STOMP can resume', async () => {
    const { cluster, client, receive, send } = await start()
    client.detach(await receive(['topic://prices', 2], { 0: 'all' }), false)
    await send('topic://prices', { header: [true], data: Buffer.from('kept') })
    const stomp = await StompClient.open(cluster, { 'client-id': 'app' })
    stomp.send('SUBSCRIBE', { id: 1, destination: '/topic/prices', 'activemq.subscriptionName': 'all' })
    expect(await stomp.summary()).toEqual(['MESSAGE kept'])
  })

  test('a durable subscription keeps its messages if the user may not read the topic of its replacement', async () => {
    const { cluster, client, receive, send, got } = await start()
    const topics = { exchange: 'amq.topic', write: '.*', read: '^prices$' }
    await cluster.commit({ kind: 'setTopicPermissions', user: 'guest', vhost: '/', ...topics })
    client.detach(await receive(['topic://prices', 2], { 0: 'all' }), false)
    await send('topic://prices', 'kept')
    client.receiver(['topic://secret', 2], { 0: 'all' })
    expect(await client.events()).toEqual(['refused', 'detached amqp:unauthorized-access'])
    expect(got(await receive('/queues/jms.subscription.app.all'))).toEqual(['kept'])
  })

  test('ACTIVEMQ-1: a durable subscription that is bound with the prefix keeps its messages', async () => {
    const { cluster, declare, receive, send, got } = await start()
    const name = 'jms.subscription.app.all'
    await declare(name)
    const binding = {
      source: 'amq.topic',
      destination: { kind: 'queue', name },
      routingKey: 'topic://prices',
      arguments: [],
    }
    await cluster.commit({ kind: 'bind', vhost: '/', ...binding })
    await send(`/queues/${name}`, 'old')
    const handle = await receive(Object.assign(['topic://prices', 2, symbol('never')], { 10: symbols('topic') }), {
      0: 'all',
    })
    await send('topic://prices', 'new')
    expect(got(handle)).toEqual(['old', 'new'])
  })
})

test('each consumer queue of a virtual topic gets its messages, also without a consumer', async () => {
  const { client, queue, receive, send, got } = await start()
  const online = await receive('queue://Consumer.A.VirtualTopic.Orders')
  client.detach(await receive('Consumer.B.VirtualTopic.>'))
  await send('topic://VirtualTopic.Orders', '1')
  expect([got(online), got(await receive('Consumer.B.VirtualTopic.>'))]).toEqual([['1'], ['1']])
  expect(queue('Consumer.B.VirtualTopic.>').durable).toBe(true)
})

describe('scheduled delivery', () => {
  test('AMQ_SCHEDULED_DELAY delays a message, for the subscribers that a topic has when it is due', async () => {
    const { cluster, client, receive, send, got } = await start()
    await send('topic://later', { application: { AMQ_SCHEDULED_DELAY: typed('long', 10_000) }, value: '1' })
    const handle = await receive('topic://later')
    await cluster.pass(8_000)
    await client.events()
    expect(got(handle)).toEqual([])
    await cluster.pass(3_000)
    await client.events()
    expect(got(handle)).toEqual(['1'])
  })

  test.each([
    [{ application: { AMQ_SCHEDULED_REPEAT: 3 } }, 'rejected amqp:not-implemented'],
    [{ application: { AMQ_SCHEDULED_CRON: '0 * * * *' } }, 'rejected amqp:not-implemented'],
    [{ annotations: { 'x-opt-delivery-period': 5 } }, 'rejected amqp:not-implemented'],
    [{ application: { AMQ_SCHEDULED_DELAY: 'soon' } }, 'rejected amqp:invalid-field'],
    [{ application: { AMQ_SCHEDULED_REPEAT: 0, AMQ_SCHEDULED_CRON: '' } }, 'accepted'],
  ])('%j is %s', async (message, outcome) => {
    const { send } = await start()
    expect(await send('queue://q', { ...message, value: 'm' })).toEqual([outcome])
  })
})

test("a shovel's message is not delayed again, and its group-id changes no queue", async () => {
  const { cluster, queue, receive, got } = await start()
  const handle = await receive('q')
  const shovel = await connect(cluster, 'a', { open: { 9: symbolMap({ [FORWARDER_PROPERTY]: true }) } })
  shovel.send(shovel.sender('q'), {
    ...grouped('1'),
    application: { AMQ_SCHEDULED_DELAY: 60_000, AMQ_SCHEDULED_REPEAT: 1 },
  })
  expect(await shovel.events()).toEqual(['attached', 'accepted 0'])
  await receive('other')
  expect(got(handle)).toEqual(['1'])
  expect(queue('q').settings.groupKey).toBeUndefined()
})

test('a message whose expiry time has passed is accepted, and no waiting consumer gets it', async () => {
  const { receive, send, got } = await start()
  const handle = await receive('queue://q')
  const expired = { properties: Object.assign([], { 8: typed('timestamp', 1) }), value: 'expired' }
  expect(await send('queue://q', expired)).toEqual(['accepted'])
  await send('queue://q', 'next')
  expect(got(handle)).toEqual(['next'])
})

describe('message groups', () => {
  const JMS_QUEUE = Object.assign(['q'], { 6: symbols('queue') })
  const counts = (got, handles) => handles.map((handle) => got(handle).length).sort()

  test('the group key JMSXGroupID reads group-id, but not the app_id of AMQP 0-9-1', async () => {
    const { cluster, declare, receive, send, got } = await start()
    await declare('q', [{ name: 'x-message-group-key', value: { type: 'longstr', value: 'JMSXGroupID' } }])
    const handles = [await receive('/queues/q'), await receive('/queues/q')]
    await send('/queues/q', ...['1', '2', '3', '4'].map((value) => grouped(value)))
    expect(counts(got, handles)).toEqual([0, 4])
    const channel = await TestChannel.open(cluster, 'a')
    for (const body of ['5', '6']) await channel.publish('q', body, { properties: { appId: 'shop' } })
    await send('/queues/q')
    expect(counts(got, handles)).toEqual([1, 5])
  })

  test('ACTIVEMQ-3: any queue gets groups, through another node, and keeps them and its selectors in a failover', async () => {
    const { cluster, client, queue, receive, send, got } = await start(['a', 'b', 'c'])
    const policy = { vhost: '/', name: 'mirrored', pattern: '^q$', applyTo: 'queues', priority: 0 }
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
    await declareMirrored(cluster, 'q')
    await cluster.pass(1_000)
    const selective = Object.assign(['q'], { 7: symbolMap({ s: described(0x468c00000004, "JMSXGroupID = 'other'") }) })
    const handles = [await receive('q'), await receive('q')]
    const selecting = await receive(selective, { 13: symbolMap({ 'rabbitmq:priority': typed('int', 5) }) })
    expect(await send(JMS_QUEUE, grouped('1'), grouped('2'), grouped('a', 'other'))).toEqual([
      'accepted',
      'accepted',
      'accepted',
    ])
    expect(queue('q').settings.groupKey).toBe('JMSXGroupID')
    await failNodeA(cluster)
    await client.events()
    await send(JMS_QUEUE, grouped('3'), grouped('4'), grouped('b', 'other'))
    expect(handles.map(got).sort()).toEqual([[], ['1', '2', '3', '4']])
    expect(got(selecting)).toEqual(['a', 'b'])
  })

  test.each([
    ["RabbitMQ's address", '/queues/q', {}],
    ['a message that a broker has converted', 'q', { annotations: { 'x-routing-key': 'q' } }],
  ])('group-id changes no queue with %s', async (_name, address, more) => {
    const { declare, queue, send } = await start()
    await declare('q')
    expect(await send(address, { ...grouped('1'), ...more })).toEqual(['accepted'])
    expect(queue('q').settings.groupKey).toBeUndefined()
  })

  test.each([
    { name: 'x-max-priority', value: { type: 'long', value: 5 } },
    { name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } },
  ])('as in RabbitMQ, a queue with $name keeps its priorities if group-id comes with a bare name', async (argument) => {
    const { declare, queue, send } = await start()
    await declare('q', [argument])
    expect(await send('q', grouped('1'))).toEqual(['accepted'])
    expect(queue('q').settings.groupKey).toBeUndefined()
  })

  test('a priority queue rejects a message of a group, and accepts the next message', async () => {
    const { declare, send } = await start()
    await declare('q', [{ name: 'x-max-priority', value: { type: 'long', value: 5 } }])
    expect((await send('queue://q', grouped('1'), '2')).sort()).toEqual([
      'accepted',
      'rejected amqp:precondition-failed',
    ])
  })
})

// What operators ask before they act: the way of a message, the members of the cluster; through any node, over HTTP and with ctl.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
  for (const [name, table] of Object.entries({ eu: {}, full: { 'x-max-length': 0, 'x-overflow': 'reject-publish' } }))
    await cluster.ask(1, `/queues/%2F/${name}`, 'PUT', { durable: true, arguments: table })
  await cluster.ask(1, '/bindings/%2F/e/amq.topic/q/eu', 'POST', { routing_key: 'order.eu.*' })
  await cluster.ask(1, '/bindings/%2F/e/amq.topic/q/full', 'POST', { routing_key: 'order.#' })
})
afterAll(() => cluster.close())

test('the way of a message is told before it is sent, near misses included', async () => {
  const message = { routing_key: 'order.us.paid', properties: {}, payload: 'x', payload_encoding: 'string' }
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, '/exchanges/%2F/amq.topic/route', 'POST', message)
    expect(value).toMatchObject({
      steps: [
        { exchange: 'amq.topic', binding: { destination: 'full', routing_key: 'order.#' }, matched: true },
        { binding: { destination: 'eu' }, matched: false, why: 'word 2 is "us", "order.eu.*" requires "eu"' },
      ],
      queues: [{ name: 'full', outcome: 'refused' }],
    })
  }
  expect((await cluster.ask(1, '/exchanges/%2F/nowhere/route', 'POST', {})).status).toBe(404)
  expect(await cluster.node(2).mustCtl('route', 'amq.default', 'eu', '-q')).toBe(
    '+ amq.default: the key is the name of the queue\neu: accepts the message\n',
  )
  expect((await cluster.ask(1, '/queues/%2F/eu?columns=messages')).value).toEqual({ messages: 0 })
})

test('members say whom they hear, and which of them may be stopped', async () => {
  const names = [cluster.node(1).name, cluster.node(2).name]
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, '/cluster')
    expect(value).toMatchObject({
      disc_nodes: { total: 2, running: 2, majority: 2 },
      members: names.map((name, at) => ({
        name,
        type: 'disc',
        running: true,
        maintenance: false,
        queues_led: at === 0 ? 2 : 0,
        may_be_stopped: false,
        queues_stopping: at === 0 ? 2 : 0,
        view: { reaches: names, partition: null },
      })),
    })
    expect(names).toContain((value as { readonly metadata_leader: string }).metadata_leader)
  }
  expect(await cluster.node(2).mustCtl('cluster', '-q')).toContain('2 of 2 disc nodes are running, 2 are required')
})

test('whose dead letters come to a queue is told, by argument and by policy', async () => {
  await cluster.ask(1, '/queues/%2F/graves', 'PUT', {})
  await cluster.ask(1, '/bindings/%2F/e/amq.fanout/q/graves', 'POST', {})
  const own = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'graves' }
  await cluster.ask(1, '/queues/%2F/by-argument', 'PUT', { arguments: own })
  await cluster.ask(1, '/queues/%2F/by-policy', 'PUT', {})
  const definition = { 'dead-letter-exchange': 'amq.fanout' }
  await cluster.ask(1, '/policies/%2F/dead', 'PUT', { pattern: '^by-policy$', definition, 'apply-to': 'queues' })
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, '/queues/%2F/graves/dead-letter-sources')
    expect(value).toEqual(['by-argument', 'by-policy'])
  }
})

test('a queue that nobody consumes needs attention, and says who was the last', async () => {
  const publish = { routing_key: 'eu', properties: {}, payload: 'x', payload_encoding: 'string' }
  await cluster.ask(1, '/exchanges/%2F/amq.default/publish', 'POST', publish)
  const finding = { code: 'no_consumers', severity: 'warning', object: { kind: 'queue', vhost: '/', name: 'eu' } }
  for (const via of [1, 2]) {
    expect((await cluster.ask(via, '/queues/%2F/eu/diagnosis')).value).toMatchObject([
      { ...finding, facts: { messages_ready: 1, last_consumer: null } },
    ])
    expect((await cluster.ask(via, '/attention')).value).toMatchObject([finding, { code: 'no_witness' }])
  }
  expect((await cluster.ask(2, '/queues/%2F/full/diagnosis')).value).toMatchObject([{ code: 'steady' }])
  expect(await cluster.node(2).mustCtl('diagnosis', 'eu', '-q')).toContain('no_consumers')
  await cluster.ask(1, '/users/blind', 'PUT', { password: 'blind', tags: 'management' })
  expect(await (await cluster.fetch(1, '/attention', { user: 'blind' })).json()).toEqual([])
})

test('who is connected is told by application, with what goes through the exchanges and when each user came', async () => {
  const begunMs = Date.now()
  await cluster.ask(1, '/queues/%2F/copies', 'PUT', {})
  for (const queue of ['eu', 'copies'])
    await cluster.ask(1, `/bindings/%2F/e/amq.direct/q/${queue}`, 'POST', { routing_key: 'told' })
  await cluster.ask(1, '/bindings/%2F/e/amq.headers/q/eu', 'POST', { arguments: { lang: 'de' } })
  const clients = await Promise.all(
    [1, 2, 2].map((via, index) =>
      connect(cluster.node(via).uri, { clientProperties: { connection_name: `shop-worker-${index}` } }),
    ),
  )
  for (const client of clients) {
    const channel = await client.createConfirmChannel()
    for (const key of ['told', 'told', 'nowhere']) channel.publish('amq.direct', key, Buffer.from('x'))
    for (const lang of ['de', 'fr']) channel.publish('amq.headers', '', Buffer.from('x'), { headers: { lang } })
    await channel.waitForConfirms()
    if (client === clients[0]) await channel.close()
  }
  for (const via of [1, 2]) {
    const counts = { publish_in: 9, publish_out: 12, publish_in_details: {} }
    expect((await cluster.ask(via, '/exchanges/%2F/amq.direct')).value).toMatchObject({ message_stats: counts })
    expect((await cluster.ask(via, '/exchanges/%2F/amq.headers')).value).toMatchObject({
      message_stats: { publish_in: 6, publish_out: 3 },
    })
    const sorted =
      '/exchanges?page=1&sort=message_stats.publish_in&sort_reverse=true&columns=name,message_stats.publish_out'
    expect((await cluster.ask(via, sorted)).value).toMatchObject({
      items: expect.arrayContaining([{ name: 'amq.direct', message_stats: { publish_out: 12 } }]),
    })
    expect((await cluster.ask(via, '/applications')).value).toMatchObject([
      { name: 'shop-worker', user: 'guest', vhosts: ['/'], connections: 3, channels: 2, blocked: 0 },
    ])
    const found = '/connections?page=1&name=WORKER-2&columns=user_provided_name'
    expect((await cluster.ask(via, found)).value).toMatchObject({ items: [{ user_provided_name: 'shop-worker-2' }] })
    const one = '/connections?application=shop-worker&user=guest&columns=user'
    expect((await cluster.ask(via, one)).value).toHaveLength(3)
    expect((await cluster.ask(via, '/connections?user=blind')).value).toEqual([])
    const { last_login: came } = (await cluster.ask(via, '/users/guest')).value as { readonly last_login: number }
    expect(came).toBeGreaterThanOrEqual(begunMs)
  }
  expect(await cluster.node(2).mustCtl('list_applications', 'name', 'connections', '-q')).toContain('shop-worker\t3')
  for (const client of clients) await client.close()
})

test('who holds the messages of a queue is told, with how many', async () => {
  await cluster.ask(1, '/queues/%2F/held', 'PUT', {})
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createConfirmChannel()
  for (let i = 0; i < 3; i += 1) channel.sendToQueue('held', Buffer.from('x'))
  await channel.waitForConfirms()
  const taken: unknown[] = []
  await channel.consume('held', (message) => taken.push(message), { consumerTag: 'slow' })
  await until('all are out', () => taken.length === 3)
  for (const via of [1, 2]) {
    expect((await cluster.ask(via, '/queues/%2F/held/holders')).value).toMatchObject([
      { consumer_tag: 'slow', user: 'guest', messages: 3 },
    ])
    const consumers = (await cluster.ask(via, '/consumers?columns=consumer_tag,messages_unacknowledged')).value
    expect(consumers).toEqual([{ consumer_tag: 'slow', messages_unacknowledged: 3 }])
  }
  expect(await cluster.node(1).mustCtl('holders', 'held', '-q')).toMatch(/slow\tguest\t3/)
  const columns = ['consumer_tag', 'messages_unacknowledged']
  expect(await cluster.node(1).mustCtl('list_consumers', ...columns, '-q')).toContain('slow\t3')
  await client.close()
})

test('how full limits are is told of clients and queues on all nodes', async () => {
  await cluster.ask(1, '/vhosts/small', 'PUT', {})
  const limits = { 'max-connections': 4, 'max-queues': 10, 'max-messages-per-second': 1_000, 'max-length-bytes': 5_000 }
  for (const [name, value] of Object.entries(limits))
    await cluster.ask(1, `/vhost-limits/small/${name}`, 'PUT', { value })
  await cluster.ask(1, '/user-limits/guest/max-channels', 'PUT', { value: 50 })
  const clients = await Promise.all([1, 2, 2].map((via) => connect(`${cluster.node(via).uri}/small`)))
  for (const client of clients) {
    const channel = await client.createConfirmChannel()
    const { queue } = await channel.assertQueue('')
    channel.sendToQueue(queue, Buffer.alloc(1_000))
    await channel.waitForConfirms()
  }
  const used = { 'max-connections': 3, 'max-queues': 3, 'max-length-bytes': expect.closeTo(3_200, -3) }
  for (const via of [1, 2]) {
    expect((await cluster.ask(via, '/limits/vhosts/small')).value).toEqual([
      { vhost: 'small', limits, used: { ...used, 'max-messages-per-second': expect.any(Number) } },
    ])
    expect((await cluster.ask(via, '/limits/vhosts?columns=vhost')).value).toEqual([{ vhost: '/' }, { vhost: 'small' }])
    expect((await cluster.ask(via, '/limits/users/guest')).value).toEqual([
      {
        user: 'guest',
        limits: { 'max-channels': 50 },
        used: { 'max-connections': 3, 'max-channels': 3, 'max-length-bytes': expect.any(Number) },
      },
    ])
  }
  expect((await cluster.ask(1, '/limits/users/nobody')).status).toBe(404)
  const listed = await cluster.node(2).mustCtl('list_limits', '-q')
  expect(listed.split('\n').slice(0, 3)).toEqual([
    'kind\tname\tlimit\tused\tmax',
    'vhost\tsmall\tmax-connections\t3\t4',
    expect.stringMatching(/^vhost\tsmall\tmax-length-bytes\t3\d{3}\t5000$/),
  ])
  for (const client of clients) await client.close()
})

test('the workload names a busy connection and its vhost, through any node', async () => {
  await cluster.ask(1, '/queues/%2F/busy', 'PUT', { arguments: { 'x-max-length': 10 } })
  const client = await connect(cluster.node(1).uri, { clientProperties: { connection_name: 'busy-client' } })
  const channel = await client.createConfirmChannel()
  for (let i = 0; i < 5_000; i += 1) channel.sendToQueue('busy', Buffer.alloc(1_024))
  await channel.waitForConfirms()

  const node = cluster.node(1).name
  expect((await cluster.ask(2, `/workload?node=${node}`)).value).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ node, kind: 'vhost', name: '/' }),
      expect.objectContaining({ node, kind: 'connection', vhost: '/', user: 'guest', client_name: 'busy-client' }),
    ]),
  )
  expect(await cluster.node(2).mustCtl('list_workload', 'user', 'client_name', '-q')).toContain('guest\tbusy-client')
  expect((await cluster.ask(2, '/workload?node=nobody')).status).toBe(404)
  await client.close()
})

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { type ClientOptions, type HeaderValues, StompClient } from '../test-support/stomp-client.ts'

async function answerTo(headers: HeaderValues, options: ClientOptions = {}) {
  const client = new StompClient(await BrokerCluster.open(), options)
  const [frame] = await client.send('CONNECT', headers).frames()
  return { ...frame.headers, command: frame.command, isClosed: client.isClosed }
}

test("CONNECTED has the highest common version, and the client's heartbeats in whole seconds", async () => {
  expect(await answerTo({ 'accept-version': '1.0,1.1,2.0', 'heart-beat': '500,2500' })).toMatchObject({
    version: '1.1',
    'heart-beat': '2000,1000',
    server: 'RabbitMQ/3.13.7',
    session: expect.stringMatching(/^session-[\w-]{22}$/),
  })
  expect(await answerTo({}, { config: { hidesServer: true } })).toSatisfy(
    ({ version, server }) => version === '1.0' && !server,
  )
  expect(await answerTo({ host: '127.0.0.1' })).toMatchObject({ command: 'CONNECTED' })
})

test('a client that ignores the end of its connection is closed soon after its ERROR was sent', async () => {
  const cluster = await BrokerCluster.open()
  const client = new StompClient(cluster, {})
  const { transport } = client
  await client.send('CONNECT', {}).frames()
  transport.end = () => {}
  transport.isStuck = true
  cluster.node().broker.closeConnections('maintenance', 'closedByOperator')
  await cluster.pass(10_000)
  expect(transport.isDestroyed, 'while the output waits').toBe(false)

  transport.isStuck = false
  transport.unstick()
  await cluster.pass(4_500)
  expect(await client.frames()).toMatchObject([{ command: 'ERROR' }])
  expect(transport.isDestroyed).toBe(true)
})

test.each<[string, HeaderValues, ClientOptions?]>([
  ['Version mismatch', { 'accept-version': '2.0' }],
  ['Bad CONNECT', { 'heart-beat': 'often' }],
  ['Bad CONNECT', { host: 'orders.example' }],
  ['Bad CONNECT', { passcode: 'wrong' }],
  ['Bad CONNECT', {}, { peerHost: '192.0.2.1' }],
  ['Bad CONNECT', {}, { config: { defaultLogin: undefined } }],
  ['Frame too large', { login: 'x'.repeat(200) }, { config: { loginFrameBytesMax: 200 } }],
])('%s closes the connection (%#)', async (message, headers, options) => {
  expect(await answerTo(headers, options)).toMatchObject({ command: 'ERROR', message, isClosed: true })
})

test('CONNECT is read literally, and then as RabbitMQ reads it', async () => {
  const connected = { command: 'CONNECTED' }
  expect(await answerTo({ login: ' guest', passcode: ' guest', 'heart-beat': '-1,+0' })).toMatchObject(connected)
  expect(await answerTo({ host: ' /' })).toMatchObject(connected)
  expect(await answerTo({ login: ' guest', passcode: ' wrong' })).toMatchObject({ command: 'ERROR', isClosed: true })
  const cluster = await BrokerCluster.open()
  for (const vhost of ['a:b', 'c\\c']) {
    await cluster.commit({ kind: 'addVhost', name: vhost, description: '', tags: [] })
    await cluster.commit({ kind: 'setPermissions', user: 'guest', vhost, configure: '', write: '', read: '' })
  }
  for (const host of ['a\\cb', 'c\\c']) expect((await StompClient.open(cluster, { host })).isClosed).toBe(false)
})

test('repeated failed logins are answered late', async () => {
  const cluster = await BrokerCluster.open()
  const attempt = () => new StompClient(cluster).send('CONNECT', { passcode: 'wrong' })
  const last = Array.from({ length: 50 }, attempt).at(-1)
  expect(await last.summary()).toEqual([])
  await cluster.pass(3_500)
  expect([await last.summary(), last.isClosed]).toEqual([['ERROR Bad CONNECT'], true])
})

test('a frame before CONNECT is refused, unless implicit_connect is set', async () => {
  const cluster = await BrokerCluster.open()
  const send = (client: StompClient) => client.send('SEND', { destination: 'q', receipt: 1 }, 'm').summary()
  expect(await send(new StompClient(cluster))).toEqual(['ERROR Illegal command'])
  expect(await send(new StompClient(cluster, { config: { implicitConnect: true } }))).toEqual(['RECEIPT 1'])
})

test('an HTTP request does not log in by implicit_connect, so a web page cannot post frames', async () => {
  const client = new StompClient(await BrokerCluster.open(), { config: { implicitConnect: true } })
  client.bytes('POST / HTTP/1.1\r\nHost: localhost\r\n\r\n\0').send('SEND', { destination: 'q', receipt: 1 })
  expect([await client.summary(), client.isClosed]).toEqual([['ERROR Illegal command'], true])
})

test('a client that does not log in, or misses three heartbeats, is closed', async () => {
  const cluster = await BrokerCluster.open()
  const silent = new StompClient(cluster)
  const client = await StompClient.open(cluster, { 'heart-beat': '1000,1000' })
  for (let second = 0; second < 10; second += 1) {
    client.bytes('\n')
    await cluster.pass(1_000)
  }
  await client.frames()
  expect([silent.isClosed, client.isClosed, client.heartbeats >= 10]).toEqual([true, false, true])
  await cluster.pass(3_000)
  expect([client.isClosed, cluster.node().broker.connectionCount]).toEqual([true, 0])
})

test('frames that precede the end of the transport are executed (STOMP-5)', async () => {
  const cluster = await BrokerCluster.open()
  new StompClient(cluster).bytes('CONNECT\n\n\0SEND\ndestination:q\n\n1\0SEND\ndestination:q\n\n2\0SEND\n').vanish()
  await cluster.quiet()
  expect(cluster.node().broker.connectionCount).toBe(0)
  const consumer = await StompClient.open(cluster)
  expect(await consumer.send('SUBSCRIBE', { destination: 'q' }).summary()).toEqual(['MESSAGE 1', 'MESSAGE 2'])
})

test('a client is not read while its backlog is above the limit (STOMP-4)', async () => {
  const cluster = await BrokerCluster.open(['a'], { channelBacklogBytesMax: 100 })
  const client = await StompClient.open(cluster)
  client.send('SEND', { destination: 'q' }).send('SEND', { destination: 'q', receipt: 1 }, 'x'.repeat(200))
  expect(client.transport.isPaused).toBe(true)
  expect([await client.summary(), client.transport.isPaused]).toEqual([['RECEIPT 1'], false])
})

test("the frames of Spring's broker relay work with its defaults", async () => {
  const cluster = await BrokerCluster.open()
  const relayed = 'accept-version:1.1,1.2\nlogin:guest\npasscode:guest\nheart-beat:10000,10000\n\n\0'
  const [system, browser] = [0, 1].map(() => new StompClient(cluster).bytes(`CONNECT\n${relayed}`))
  expect(await system.frames()).toMatchObject([{ headers: { version: '1.2', 'heart-beat': '10000,10000' } }])
  browser.bytes('SUBSCRIBE\nid:sub-0\ndestination:/topic/room/7\n\n\0')
  browser.bytes('SUBSCRIBE\nid:sub-1\nauto-delete:true\ndestination:/queue/errors-userx1\n\n\0')
  await browser.frames()
  const json = 'content-type:application/json\ncontent-length:2\n\n{}\0'
  system.bytes(`SEND\ndestination:/topic/room/7\n${json}`)
  system.bytes(`SEND\ndestination:/queue/errors-userx1\nsimpOrigDestination:/user/queue/errors\n${json}`)
  expect(await browser.frames()).toMatchObject([
    { headers: { subscription: 'sub-0', 'content-type': 'application/json' }, body: '{}' },
    { headers: { subscription: 'sub-1', simpOrigDestination: '/user/queue/errors' }, body: '{}' },
  ])
  expect(await browser.bytes('DISCONNECT\nreceipt:close-2\n\n\0').summary()).toEqual(['RECEIPT close-2'])
  await cluster.pass(10_000)
  expect([await system.summary(), system.heartbeats > 0, browser.isClosed]).toEqual([[], true, true])
  expect([...cluster.node().metadata.current.queues()]).toEqual([])
})

test('random frames get responses or errors, and affect no other client', async () => {
  const cluster = await BrokerCluster.open()
  const bystander = await StompClient.open(cluster)
  const commands = [
    'SEND',
    'SEND',
    'SUBSCRIBE',
    'SUBSCRIBE',
    'UNSUBSCRIBE',
    'ACK',
    'NACK',
    'BEGIN',
    'COMMIT',
    'ABORT',
    'DISCONNECT',
  ]
  const destinations = [
    'q',
    '/queue/%00',
    '/queue/amq.x',
    '/topic/#',
    '/topic/t',
    '/exchange/x',
    '/amq/queue/q',
    '/',
    '',
  ]
  const names = `id ack receipt transaction persistent durable exclusive auto-delete priority expiration reply-to user-id CC
    x-queue-type x-queue-name x-message-ttl x-expires x-max-priority x-stream-offset prefetch-count x-delay x-death`
  const values = [
    '',
    '0',
    '1',
    '-1',
    '9'.repeat(16),
    'true',
    'client',
    'quorum',
    'stream',
    '/temp-queue/',
    'é'.repeat(200),
  ]
  const headers = fc.dictionary(fc.constantFrom(...names.split(/\s+/)), fc.constantFrom(...values), { maxKeys: 3 })
  const frames = fc.array(
    fc.tuple(fc.constantFrom(...commands), fc.constantFrom(...destinations), headers, fc.boolean()),
  )
  await fc.assert(
    fc.property(frames, async (sent) => {
      const client = await StompClient.open(cluster)
      for (const [command, destination, more, waits] of sent) {
        client.send(command, { destination, ...more }, 'm')
        for (const { headers: received } of waits ? await client.frames() : [])
          if (received.ack !== undefined) client.send('ACK', { id: received.ack })
      }
      client.vanish()
    }),
    { numRuns: 200 },
  )
  expect(await bystander.send('SEND', { destination: 'other', receipt: 1 }).summary()).toEqual(['RECEIPT 1'])
  expect(cluster.node().logLines.filter((line) => /crashed|internal_error/.test(line))).toEqual([])
  expect(cluster.node().broker.connectionCount).toBe(1)
})

test('channel_max_per_node counts a client, but does not refuse it', async () => {
  const cluster = await BrokerCluster.open(['a'], { channelsPerNodeMax: 1 })
  for (const client of [new StompClient(cluster, {}), new StompClient(cluster, {})]) {
    client.send('CONNECT', {})
    client.send('SEND', { destination: '/queue/q', receipt: 'sent' })
    expect(await client.frames()).toMatchObject([{ command: 'CONNECTED' }, { command: 'RECEIPT' }])
  }

  const other = await cluster.open()
  expect(await other.refusal(1, { kind: 'channel.open' })).toContain('maximum allowed limit of (1)')
})

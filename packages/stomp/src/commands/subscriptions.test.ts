import { expect, test } from 'vitest'
import { singleNode } from '../../test-support/single-node.ts'
import { StompClient } from '../../test-support/stomp-client.ts'

test.each([
  ['SUBSCRIBE', (bytes) => ({ id: 'i'.repeat(bytes) }), 253],
  ['SEND', (bytes) => ({ 'reply-to': '/temp-queue/'.padEnd(bytes, 't') }), 255],
])('the consumer tag that a %s creates must fit a short string', async (command, headersWith, max) => {
  const { client } = await singleNode()
  const send = (bytes) => client.send(command, { destination: 'q', ...headersWith(bytes) }).frames()

  expect(await send(max)).toEqual([])
  expect((await send(max + 1))[0].body).toContain(`at most ${max} bytes`)
})

test.each([{}, { browser: true }])('the id of a subscription with %j cannot be used twice', async (headers) => {
  const { client } = await singleNode()
  await client.send('SUBSCRIBE', { id: 1, destination: 'q', ...headers }).frames()

  expect(await client.send('SUBSCRIBE', { id: 1, destination: 'other' }).summary()).toEqual([
    'ERROR Duplicated subscription identifier',
  ])
})

test('subscriptions without ids get their own queues, and > is a wildcard only in a topic', async () => {
  const { client } = await singleNode()
  for (const destination of ['/topic/a.>', '/topic/a.*', '/exchange/amq.topic/a.>'])
    client.send('SUBSCRIBE', { destination })

  expect(await client.send('SEND', { destination: '/topic/a.b' }, 'm').summary()).toEqual(['MESSAGE m', 'MESSAGE m'])
})

test('each message has the destination that it was sent to, and an ordinary reply-to is unchanged', async () => {
  const { client } = await singleNode()
  const sent = ['/topic/a', '/topic/b', '/topic/bc'].map((destination) => ({ destination, 'reply-to': '/queue/r' }))
  client.send('SUBSCRIBE', { destination: '/topic/*' })

  for (const headers of sent) client.send('SEND', headers)

  expect((await client.frames()).map(({ headers }) => headers)).toEqual(
    sent.map((headers) => ({ ...headers, 'message-id': expect.any(String), redelivered: 'false' })),
  )
})

test('/amq/queue/ declares no queue', async () => {
  const { client } = await singleNode()

  expect(await client.send('SUBSCRIBE', { destination: '/amq/queue/q' }).summary()).toEqual(['ERROR not_found'])
})

test('a durable UNSUBSCRIBE does not delete a shared queue', async () => {
  const { client, queues } = await singleNode()

  await client.send('SUBSCRIBE', { id: 1, destination: 'q' }).send('UNSUBSCRIBE', { id: 1, durable: true }).frames()

  expect(queues()).toHaveLength(1)
})

test('the deletion of a queue cancels its subscription, whose id is then free', async () => {
  const { cluster, client } = await singleNode()
  const subscribe = () => client.send('SUBSCRIBE', { id: 7, destination: 'q', receipt: 1 }).summary()
  await subscribe()
  const admin = await cluster.open()
  await admin.channel()

  await admin.call(1, { kind: 'queue.delete', queue: 'q' })

  expect(await client.frames()).toMatchObject([{ command: 'ERROR', headers: { subscription: '7' } }])
  expect(await subscribe()).toEqual(['RECEIPT 1'])
})

test('prefetch-count also applies to later subscriptions of the connection', async () => {
  const { client, fill } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'other', 'prefetch-count': 1 })
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })

  expect(await fill('1', '2')).toHaveLength(1)
})

test.each([
  ['client', []],
  ['client-individual', ['3']],
])('the mode %s still applies after earlier acknowledgements and an UNSUBSCRIBE', async (ack, left) => {
  const { client, fill, readyBodies } = await singleNode()
  client.send('SUBSCRIBE', { id: 1, destination: 'q', ack })
  const [first] = await fill('1')
  client.send('ACK', { id: first.headers.ack })
  const [second, , fourth] = await fill('2', '3', '4')

  client.send('UNSUBSCRIBE', { id: 1 })
  for (const { headers } of [second, fourth]) client.send('ACK', { id: headers.ack })
  client.send('DISCONNECT')

  expect(await readyBodies()).toEqual(left)
})

test('a repeated cumulative ACK acknowledges no later message', async () => {
  const { client, fill, readyBodies } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  const [{ headers }] = await fill('1', '2')

  client.send('ACK', { id: headers.ack }).send('ACK', { id: headers.ack }).send('DISCONNECT')

  expect(await readyBodies()).toEqual(['2'])
})

test.each([
  ['a fraction', (id) => `${id}.5`],
  ['only digits', (id) => '1'.padStart(id.length, '0')],
])('a message id with %s is refused', async (_, changed) => {
  const { client, fill } = await singleNode()
  client.send('SUBSCRIBE', { destination: 'q', ack: 'client' })
  const [{ headers }] = await fill('m')

  expect(await client.send('ACK', { id: changed(headers.ack) }).summary()).toEqual(['ERROR Invalid header'])
})

test.each([
  ['1.1', false],
  ['1.2', true],
])('a browser of STOMP %s gets distinct ids, which it may acknowledge', async (version, hasAckHeader) => {
  const { client, fill } = await singleNode({ connect: { 'accept-version': version } })
  client.send('SEND', { destination: 'q', 'x-max-length': 5 }, '1')
  await fill('2')

  const frames = await client.send('SUBSCRIBE', { destination: 'q', browser: true, ack: 'client' }).frames()

  expect(new Set(frames.map(({ headers }) => headers['message-id'])).size, 'two messages and the end marker').toBe(3)
  for (const { headers } of frames) {
    const id = headers['message-id']
    expect(headers.destination).toBe('q')
    expect(headers.ack).toBe(hasAckHeader ? id : undefined)
    expect(await client.send('ACK', { id, 'message-id': id }).summary()).toEqual([])
  }
})

test('a browser that is cancelled before its first page sends nothing', async () => {
  const { client } = await singleNode()

  client.bytes('SUBSCRIBE\nid:1\ndestination:q\nbrowser:true\n\n\0UNSUBSCRIBE\nid:1\n\n\0')

  expect(await client.summary()).toEqual([])
})

test.each([
  [255, []],
  [256, ['MESSAGE other']],
])('activemq.noLocal identifies a client by a client-id of at most 255 bytes (%i)', async (bytes, received) => {
  const connect = { 'client-id': 'c'.repeat(bytes) }
  const { cluster, client } = await singleNode({ connect })
  const other = await StompClient.open(cluster, connect)
  for (const each of [client, other])
    await each.send('SUBSCRIBE', { destination: '/topic/t', 'activemq.noLocal': true }).frames()

  client.send('SEND', { destination: '/topic/t' }, 'own')
  other.send('SEND', { destination: '/topic/t' }, 'other')

  expect(await client.summary()).toEqual(received)
})

test.each([
  ['classic', true],
  ['stream', false],
])('the selector of a topic subscription is a setting of its %s queue: %s', async (type, isOfQueue) => {
  const { client, queues } = await singleNode()
  const queue = { durable: true, 'auto-delete': false, 'x-queue-type': type }

  await client
    .send('SUBSCRIBE', {
      id: 1,
      destination: '/topic/t',
      selector: 'a = 1',
      ack: 'client',
      'prefetch-count': 1,
      ...queue,
    })
    .frames()

  expect(queues()[0].settings.selector !== undefined).toBe(isOfQueue)
})

test('a temporary queue that was deleted is declared again by the next request', async () => {
  const { client, cluster, queues } = await singleNode()
  const request = () => client.send('SEND', { destination: '/topic/t', 'reply-to': '/temp-queue/r' }).frames()
  await request()
  await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: queues()[0].name, id: queues()[0].id })
  expect(queues()).toHaveLength(0)

  await request()

  expect(queues()).toHaveLength(1)
})

test('bodies of any size arrive intact in one turn', async () => {
  const { client, fill } = await singleNode()
  const bodies = [1_000, 5_000, 15_000, 30_000, 60_000, 70_000].map((bytes) => ''.padEnd(bytes, 'abcdefg'))
  await fill(...bodies)

  const frames = await client.send('SUBSCRIBE', { destination: 'q' }).frames()

  expect(frames.map(({ body }) => body)).toEqual(bodies)
})

import { plainToTable, tableToPlain } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { type HeaderValues, StompClient } from '../../test-support/stomp-client.ts'

async function start(config = {}) {
  const cluster = await BrokerCluster.open(['a'], config)
  const open = (headers: HeaderValues = {}) => StompClient.open(cluster, headers)
  const queues = () => [...cluster.node().metadata.current.queues()]
  const declare = (name: string, declared = {}) => {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const queue = { vhost: '/', name, arguments: plainToTable(declared), leader: 'a', mirrors: [] }
    return cluster.commit({ kind: 'declareQueue', ...queue, ...flags })
  }
  const contents = async (queue: string) =>
    (await open()).send('SUBSCRIBE', { destination: `/amq/queue/${queue}` }).summary()
  return { cluster, open, queues, declare, contents, client: await open() }
}

const FULL = { 'x-max-length': 0, 'x-overflow': 'reject-publish' }

describe('destinations', () => {
  test.each([
    ['/queue/a%2Fb', '/amq/queue/a/b', '/queue/a%2Fb'],
    ['größe', '/reply-queue/gr%C3%B6%C3%9Fe', '/queue/gr%C3%B6%C3%9Fe'],
    ['/topic/a.*', '/exchange/amq.topic/a.b', '/topic/a.b'],
    ['/exchange/amq.direct/100%', '/exchange/amq.direct/100%25', '/exchange/amq.direct/100%25'],
    ['/exchange/amq.fanout', '/exchange/amq.fanout', '/exchange/amq.fanout'],
  ])('a subscription to %s receives from %s', async (subscribed, sent, destination) => {
    const { client } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: subscribed }).send('SEND', { destination: sent }, 'm')
    expect(await client.frames()).toMatchObject([{ headers: { destination, subscription: '1' }, body: 'm' }])
  })

  test('a name with escapes finds the queue or exchange that RabbitMQ would, unless its decoded form exists', async () => {
    const { cluster, client, declare, contents } = await start()
    const send = (destination: string, body: string) => client.send('SEND', { destination }, body).frames()
    await send('/amq/queue/a%40b%2Fc', 'unroutable')
    await declare('a%40b/c')
    await send('/amq/queue/a%40b%2Fc', '1')
    await send('/queue/a%40b%2Fc', '2')
    expect(await contents('a%40b%2Fc')).toEqual(['MESSAGE 1', 'MESSAGE 2'])
    await declare('a@b/c')
    await send('/queue/a%40b%2Fc', '3')
    expect(await contents('a@b/c')).toEqual(['MESSAGE 3'])

    const flags = { durable: true, autoDelete: false, internal: false, arguments: [] }
    await cluster.commit({ kind: 'declareExchange', vhost: '/', name: 'x%20y', type: 'fanout', ...flags })
    client.send('SUBSCRIBE', { id: 1, destination: '/exchange/x%20y' })
    expect(await send('/exchange/x%20y', '4')).toMatchObject([{ body: '4' }])
  })

  test.each<[string, string, HeaderValues]>([
    ['Missing destination', 'SEND', {}],
    ['Unknown destination', 'SEND', { destination: '/user/x' }],
    ['Invalid destination', 'SEND', { destination: `/topic/${'é'.repeat(128)}` }],
    ['Invalid destination', 'SUBSCRIBE', { destination: '/temp-queue/x' }],
    ['Invalid header', 'SEND', { destination: '/topic/t', 'message-id': 1 }],
    ['Invalid header', 'SEND', { destination: '/topic/t', priority: 'high' }],
    ['Invalid header', 'SEND', { destination: '/topic/t', 'correlation-id': 'x'.repeat(256) }],
    ['Invalid header', 'SUBSCRIBE', { destination: 'q', ack: 'never' }],
    ['Invalid header', 'ACK', { id: 'T_1@@session-other@@1' }],
    ['No subscription found', 'UNSUBSCRIBE', { id: 1 }],
    ['Bad transaction', 'COMMIT', { transaction: 't' }],
    ['Bad command', 'FETCH', {}],
  ])('%s on %s names the receipt, and the connection continues (%#)', async (message, command, headers) => {
    const { client, queues } = await start()
    client.send(command, { ...headers, receipt: 1 }).send('BEGIN', { transaction: 't', receipt: 2 })
    expect([await client.summary(), queues()]).toEqual([[`ERROR ${message} 1`, 'RECEIPT 2'], []])
  })

  test('headers declare the queue; a SEND without them accepts it as it is, and declares it again if it is gone', async () => {
    const { client, open, queues, contents } = await start()
    const sender = await open()
    await client.send('SUBSCRIBE', { id: 1, destination: 'q', 'auto-delete': true, 'x-max-length': 5 }).frames()
    expect(queues().map((queue) => [queue.autoDelete, tableToPlain(queue.arguments)])).toMatchObject([
      [true, { 'x-max-length': 5 }],
    ])
    expect(await sender.send('SEND', { destination: 'q', receipt: 1 }, '1').summary()).toEqual(['RECEIPT 1'])
    const strict = (await open()).send('SEND', { destination: 'q', 'x-max-length': 6, receipt: 1 })
    expect([await strict.summary(), strict.isClosed]).toEqual([['ERROR precondition_failed 1'], true])
    await client.send('UNSUBSCRIBE', { id: 1 }).frames()
    expect(queues()).toEqual([])
    await sender.send('SEND', { destination: 'q' }, '2').frames()
    expect(await contents('q')).toEqual(['MESSAGE 2'])
  })

  test.each<[HeaderValues, Record<string, string | undefined>]>([
    [{ persistent: 1 }, { persistent: 'true' }],
    [{ persistent: 'TRUE' }, { persistent: 'true' }],
    [{ persistent: '' }, { persistent: undefined }],
    [{ priority: ' +5', 'content-length': ' 1' }, { priority: '5' }],
    [
      { priority: 300, timestamp: -1 },
      { priority: '255', timestamp: '0' },
    ],
    [{ timestamp: '1700000000000000001' }, { timestamp: '1700000000000000001' }],
    [{ timestamp: '9'.repeat(400) }, { timestamp: '9223372036854775808' }],
    [{ name: 'a\0b' }, { name: 'a\uFFFDb' }],
  ])('a SEND with header values that RabbitMQ accepts is delivered (%#)', async (sent, delivered) => {
    const { client } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: '/topic/t', 'prefetch-count': 70_000, 'x-queue-name': '' })
    const [{ headers }] = await client.send('SEND', { destination: '/topic/t', ...sent }, 'm').frames()
    for (const [name, value] of Object.entries(delivered)) expect(headers[name]).toBe(value)
  })

  test('an unusual boolean never deletes a queue or a message', async () => {
    const { client, queues } = await start()
    const flags = { durable: 1, 'auto-delete': 0, 'x-message-ttl': ' 60000', 'x-stream-offset': 5 }
    client.send('SUBSCRIBE', { id: 1, destination: '/topic/t', ack: 'client', ...flags })
    const [{ headers }] = await client.send('SEND', { destination: '/topic/t' }, 'm').frames()
    expect(queues()).toMatchObject([{ durable: true, autoDelete: false, settings: { messageTtlMs: 60_000 } }])
    expect(await client.send('NACK', { id: headers['ack'], requeue: 0 }).summary()).toEqual(['MESSAGE m'])
  })

  test('a header that is not UTF-8 is read as Latin-1, and leaves the other headers intact', async () => {
    const { client } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: 'q' }).bytes('SEND\ndestination:q\nnew:größe\n')
    client.bytes(Buffer.from('old:größe\n\nm\0', 'latin1'))
    expect(await client.frames()).toMatchObject([{ headers: { new: 'größe', old: 'größe' } }])
  })

  test("a durable subscription has RabbitMQ's queue name, and lasts until it is unsubscribed", async () => {
    const { client, open, queues } = await start()
    const subscription = { id: 'sub-0', destination: '/topic/news', durable: true, 'auto-delete': false }
    await client.send('SUBSCRIBE', subscription).send('DISCONNECT').frames()
    expect(queues()).toMatchObject([{ name: 'stomp-subscription-Xb3M7CZSih5oQXnEtbCpTg', durable: true }])
    const next = (await open()).send('SEND', { destination: '/topic/news' }, 'm').send('SUBSCRIBE', subscription)
    expect(await next.summary()).toEqual(['MESSAGE m'])
    expect([await next.send('UNSUBSCRIBE', { ...subscription, receipt: 1 }).summary(), queues()]).toEqual([
      ['RECEIPT 1'],
      [],
    ])
  })

  test('replies reach a temporary queue, which ends with its connection', async () => {
    const { client, open, queues } = await start()
    const server = (await open()).send('SUBSCRIBE', { id: 1, destination: 'rpc' })
    for (const body of ['1', '2']) client.send('SEND', { destination: 'rpc', 'reply-to': '/temp-queue/r' }, body)
    for (const { headers, body } of await server.frames())
      server.send('SEND', { destination: headers['reply-to'] }, body)
    const headers = { subscription: '/temp-queue/r' }
    expect(await client.frames()).toMatchObject([
      { headers, body: '1' },
      { headers, body: '2' },
    ])
    expect(queues()).toHaveLength(2)
    await client.send('DISCONNECT').frames()
    expect(queues()).toHaveLength(1)
  })
})

describe('messages', () => {
  test('properties, headers and a large binary body arrive, without the headers of the SEND frame', async () => {
    const { client } = await start()
    const properties = {
      'content-type': 'a/b',
      'content-encoding': 'gzip',
      persistent: 'false',
      priority: '3',
      'correlation-id': 'c',
      'reply-to': '/topic/r',
      expiration: '9000',
      'amqp-message-id': 'm',
      timestamp: '5',
      type: 't',
      'user-id': 'guest',
      'app-id': 'a',
      'na\\cme': 'ü\\n\\\\',
      'content-length': '300000',
    }
    const body = '\0\xff\n'.repeat(100_000)
    client.send('SUBSCRIBE', { destination: 'q' }).send('SEND', { destination: 'q', receipt: 1, ...properties }, body)
    const message = (await client.frames()).find(({ command }) => command === 'MESSAGE')
    const id = expect.stringMatching(/^Q_q@@session-.{22}@@1$/)
    expect(message.headers).toEqual({ destination: '/queue/q', 'message-id': id, redelivered: 'false', ...properties })
    expect(message.body === body).toBe(true)
  })

  test('headers from AMQP 0-9-1 become text, and cannot forge the headers of the frame', async () => {
    const { cluster, open } = await start()
    const client = (await open({ 'accept-version': '1.0' })).send('SUBSCRIBE', { destination: 'q' })
    const publisher = await cluster.open()
    publisher.send(1, { kind: 'channel.open' })
    const headers = plainToTable({
      url: 'http://a',
      lines: 'a\nb\0',
      n: 1,
      yes: true,
      list: [{ a: 1 }],
      'user-id': 'root',
    })
    publisher.publish(1, 'q', 'm', { properties: { headers, replyTo: 'answers' } })
    const [{ headers: received }] = await client.frames()
    expect(received).toMatchObject({ url: 'http://a', lines: 'a\\nb\uFFFD', n: '1', yes: 'true', list: '[{"a":1}]' })
    expect([received['reply-to'], received['user-id']]).toEqual(['/reply-queue/answers', undefined])
  })

  test('a header cannot pass for a reserved one with a client that trims names or drops CR', async () => {
    const { cluster, open } = await start()
    const client = (await open({ 'accept-version': '1.1' })).send('SUBSCRIBE', { destination: 'q' })
    const publisher = await cluster.open()
    publisher.send(1, { kind: 'channel.open' })
    const headers = plainToTable({ 'content-\rlength': '0', 'user-id ': 'root', 'a b': 'kept' })
    publisher.publish(1, 'q', 'm', { properties: { headers } })
    const [{ headers: received }] = await client.frames()
    expect(Object.keys(received)).toEqual(['destination', 'message-id', 'redelivered', 'a b', 'content-length'])
  })

  test('receipts keep their order, and DISCONNECT waits for the disk (STOMP-1)', async () => {
    const { cluster, client, declare } = await start()
    await declare('q')
    cluster.node().disk.hold()
    client.send('SEND', { destination: '/amq/queue/q', persistent: true, receipt: 1 })
    client.send('SEND', { destination: '/topic/t', receipt: 2 }).send('DISCONNECT', { receipt: 3 })
    expect(await client.summary()).toEqual([])
    cluster.node().disk.proceed()
    expect([await client.summary(), client.isClosed]).toEqual([['RECEIPT 1', 'RECEIPT 2', 'RECEIPT 3'], true])
  })

  test.each([
    [4_096, 1],
    [128, 1_024],
  ])('no frame is executed while %i receipts of at least %i characters wait', async (count, length) => {
    const id = (number) => String(number).padEnd(length, 'x')
    const { cluster, client, declare, queues } = await start()
    await declare('q')
    cluster.node().disk.hold()
    client.send('SEND', { destination: '/amq/queue/q', persistent: true, receipt: id(0) })
    for (let sent = 1; sent < count; sent += 1) client.send('SEND', { destination: '/topic/t', receipt: id(sent) })
    client.send('SEND', { destination: 'later' })
    expect([await client.summary(), queues().length]).toEqual([[], 1])
    cluster.node().disk.proceed()
    expect([(await client.summary()).length, queues().length]).toEqual([count, 2])
  })

  test('no frame is executed while 65,536 confirms wait for an earlier one', async () => {
    const { cluster, client, declare, queues } = await start()
    await declare('q')
    cluster.node().disk.hold()
    client.send('SEND', { destination: '/amq/queue/q', persistent: true })
    await client.bytes('SEND\ndestination:/topic/t\n\n\0'.repeat(65_536)).frames()
    await client.send('SEND', { destination: '/topic/t' }).send('SEND', { destination: 'later' }).frames()
    expect(queues()).toHaveLength(1)
    cluster.node().disk.proceed()
    await client.frames()
    expect(queues()).toHaveLength(2)
  })

  test('a rejected message ends the receipts, or fails the DISCONNECT if it asked for none (STOMP-2)', async () => {
    const { client, open, declare } = await start()
    await Promise.all([declare('q'), declare('full', FULL)])
    for (const [receipt, queue] of ['q', 'full', 'q'].entries())
      client.send('SEND', { destination: `/amq/queue/${queue}`, persistent: true, receipt })
    expect([await client.summary(), client.isClosed]).toEqual([['RECEIPT 0', 'ERROR Message rejected 1'], true])
    const other = (await open()).send('SEND', { destination: '/amq/queue/full' }).send('DISCONNECT', { receipt: 1 })
    expect(await other.summary()).toEqual(['ERROR Message rejected 1'])
  })
})

describe('acknowledgements', () => {
  test.each([
    ['client', ['MESSAGE 3']],
    ['client-individual', ['MESSAGE 1', 'MESSAGE 3']],
  ])('an ACK in the mode %s settles only its own subscription, also after UNSUBSCRIBE', async (ack, left) => {
    const { client, contents } = await start()
    for (const id of ['other', 'q']) client.send('SUBSCRIBE', { id, destination: id, ack })
    await client.send('SEND', { destination: 'other' }, '0').frames()
    for (const body of ['1', '2', '3']) client.send('SEND', { destination: 'q' }, body)
    const [, second] = await client.frames()
    client.send('UNSUBSCRIBE', { id: 'q' }).send('ACK', { id: second.headers.ack }).send('DISCONNECT')
    expect([await client.summary(), await contents('q'), await contents('other')]).toEqual([[], left, ['MESSAGE 0']])
  })

  test("an ACK is cumulative for the delivery's own subscription, whichever one its id names", async () => {
    const { client, contents } = await start()
    client.send('SUBSCRIBE', { id: 'q', destination: 'q', ack: 'client' })
    for (const body of ['1', '2', '3']) client.send('SEND', { destination: 'q' }, body)
    const [, second] = await client.frames()
    await client
      .send('ACK', { id: `other${second.headers.ack}` })
      .send('DISCONNECT')
      .frames()
    expect(await contents('q')).toEqual(['MESSAGE 3'])
  })

  test('RETURNS-3: the 21st NACK moves a message to the back of a quorum queue', async () => {
    const { client } = await start()
    const destination = { destination: '/queue/jobs', 'x-queue-type': 'quorum' }
    client.send('SEND', destination, 'broken').send('SEND', destination, 'good')
    client.send('SUBSCRIBE', { id: 1, ...destination, ack: 'client-individual', 'prefetch-count': 1 })
    const bodies = []
    for (let count = 0; count < 22; count += 1) {
      const [{ headers, body }] = await client.frames()
      bodies.push(body)
      client.send('NACK', { id: headers['ack'] })
    }
    expect(bodies.indexOf('good')).toBe(21)
  })

  test('NACK requeues unless it says otherwise, and STOMP 1.1 names the message by message-id', async () => {
    const { open, contents } = await start()
    const client = (await open({ 'accept-version': '1.1' })).send('SUBSCRIBE', {
      id: 1,
      destination: 'q',
      ack: 'client',
    })
    const [first] = await client.send('SEND', { destination: 'q' }, 'm').frames()
    const [again] = await client.send('NACK', { 'message-id': first.headers['message-id'] }).frames()
    expect(again).toMatchObject({ headers: { redelivered: 'true' }, body: 'm' })
    await client.send('NACK', { 'message-id': again.headers['message-id'], requeue: false }).send('DISCONNECT').frames()
    expect(await contents('q')).toEqual([])
  })
})

describe('transactions', () => {
  test("only committed frames take effect, and COMMIT's receipt comes last", async () => {
    const { client, contents } = await start()
    for (const transaction of ['kept', 'dropped'])
      client
        .send('BEGIN', { transaction })
        .send('SEND', { destination: 'q', transaction, receipt: transaction }, transaction)
    expect(await client.send('BEGIN', { transaction: 'kept' }).summary()).toEqual(['ERROR Bad transaction'])
    client.send('ABORT', { transaction: 'dropped' }).send('COMMIT', { transaction: 'kept', receipt: 'commit' })
    expect([await client.summary(), await contents('q')]).toEqual([
      ['RECEIPT kept', 'RECEIPT commit'],
      ['MESSAGE kept'],
    ])
  })

  test.each([
    ['out', 'RECEIPT 1', []],
    ['full', 'ERROR Message rejected 1', ['MESSAGE m']],
  ])('a COMMIT acknowledges only if its messages were accepted: %s', async (queue, answer, left) => {
    const { client, declare, contents } = await start()
    await Promise.all([declare('out'), declare('full', FULL)])
    client.send('SUBSCRIBE', { id: 1, destination: 'in', ack: 'client' }).send('SEND', { destination: 'in' }, 'm')
    const [{ headers }] = await client.frames()
    client.send('BEGIN', { transaction: 't' }).send('ACK', { id: headers.ack, transaction: 't' })
    client.send('SEND', { destination: `/amq/queue/${queue}`, transaction: 't' })
    client.send('COMMIT', { transaction: 't', receipt: 1 }).send('DISCONNECT')
    expect([await client.summary(), await contents('in')]).toEqual([[answer], left])
  })

  test.each<[string, HeaderValues, string[]]>([
    ['a missing exchange', { destination: '/exchange/missing' }, ['ERROR not_found 1']],
    ["another user's user-id", { destination: 'out', 'user-id': 'ann' }, ['ERROR precondition_failed']],
    ['an invalid header', { destination: 'out', priority: 'x' }, ['ERROR Invalid header', 'ERROR Bad transaction 1']],
    ['an invalid destination', { destination: '/x/y' }, ['ERROR Unknown destination', 'ERROR Bad transaction 1']],
  ])('a COMMIT has no effect if one SEND has %s (STOMP-3)', async (_, refused, answers) => {
    const { client, contents } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: 'in', ack: 'client' }).send('SEND', { destination: 'in' }, 'm')
    const [{ headers }] = await client.frames()
    client.send('BEGIN', { transaction: 't' }).send('ACK', { id: headers.ack, transaction: 't' })
    client.send('SEND', { destination: 'out', transaction: 't' }).send('SEND', { ...refused, transaction: 't' })
    client.send('COMMIT', { transaction: 't', receipt: 1 }).send('DISCONNECT')
    expect([await client.summary(), await contents('in'), await contents('out')]).toEqual([answers, ['MESSAGE m'], []])
  })

  test('a COMMIT that a full queue refuses leaves no message in the others', async () => {
    const { client, declare, contents } = await start()
    await Promise.all([declare('out'), declare('full', FULL)])
    client.send('BEGIN', { transaction: 't' })
    for (const queue of ['out', 'full']) client.send('SEND', { destination: `/amq/queue/${queue}`, transaction: 't' })
    client.send('COMMIT', { transaction: 't', receipt: 1 })
    expect([await client.summary(), await contents('out')]).toEqual([['ERROR Message rejected 1'], []])
  })

  test('a COMMIT publishes nothing if it acknowledges a message twice', async () => {
    const { client, contents } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: 'in', ack: 'client' }).send('SEND', { destination: 'in' }, 'm')
    const [{ headers }] = await client.frames()
    client.send('BEGIN', { transaction: 't' }).send('SEND', { destination: 'out', transaction: 't' })
    client.send('ACK', { id: headers.ack, transaction: 't' }).send('ACK', { id: headers.ack })
    expect([await client.send('COMMIT', { transaction: 't' }).summary(), await contents('out')]).toEqual([
      ['ERROR precondition_failed'],
      [],
    ])
  })

  test('a COMMIT that replaces a message of a deduplicating queue keeps the new one', async () => {
    const { client, declare, contents } = await start()
    await declare('q', { 'x-message-deduplication': true })
    const message = { destination: '/amq/queue/q', 'x-deduplication-header': 'id' }
    client.send('SUBSCRIBE', { id: 1, destination: '/amq/queue/q', ack: 'client' }).send('SEND', message, 'old')
    const [{ headers }] = await client.frames()
    client.send('UNSUBSCRIBE', { id: 1 }).send('BEGIN', { transaction: 't' })
    client.send('ACK', { id: headers.ack, transaction: 't' }).send('SEND', { ...message, transaction: 't' }, 'new')
    await client.send('COMMIT', { transaction: 't' }).frames()
    expect(await contents('q')).toEqual(['MESSAGE new'])
  })

  test('a SEND and an ACK after a COMMIT take effect at once', async () => {
    const { client, contents } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: 'q', ack: 'client' }).send('BEGIN', { transaction: 't' })
    const [{ headers }] = await client.send('COMMIT', { transaction: 't' }).send('SEND', { destination: 'q' }).frames()
    await client.send('ACK', { id: headers.ack }).send('DISCONNECT').frames()
    expect(await contents('q')).toEqual([])
  })

  test('open transactions have a memory limit, which a COMMIT frees', async () => {
    const { client } = await start({ unfinishedBytesMax: 4_000 })
    const send = () => client.send('SEND', { destination: 'q', transaction: 't' }, 'x'.repeat(1_000))
    client.send('BEGIN', { transaction: 't' })
    send().send('COMMIT', { transaction: 't' }).send('BEGIN', { transaction: 't' })
    expect(await send().summary()).toEqual([])
    expect(await send().summary()).toEqual(['ERROR resource_error'])
  })
})

describe('the selector header', () => {
  const send = (client: StompClient, destination: string) => {
    for (const amount of [9, 100]) client.send('SEND', { destination, amount, 'order-type': 'a' }, `${amount}`)
  }
  const selector = `amount > 50 AND "order-type" = 'a'`

  test('compares headers as numbers, and leaves the other messages in a queue', async () => {
    const { client, contents } = await start()
    client.send('SUBSCRIBE', { id: 1, destination: '/queue/q', selector })
    send(client, '/queue/q')
    expect(await client.frames()).toMatchObject([{ body: '100' }])
    expect(await contents('q')).toEqual([expect.stringContaining('9')])
  })

  test('a topic subscription does not store the other messages, and refuses another selector', async () => {
    const { cluster, client, open } = await start()
    const headers = { id: 1, destination: '/topic/t', durable: 'true', 'auto-delete': 'false' }
    client.send('SUBSCRIBE', { ...headers, selector })
    send(client, '/topic/t')
    expect(await client.frames()).toMatchObject([{ body: '100' }])
    expect([...cluster.node().broker.directory.localHandles()].map(({ readyCount }) => readyCount)).toEqual([0])
    const [error] = await (await open()).send('SUBSCRIBE', { ...headers, selector: 'amount > 1' }).frames()
    expect(error.body).toContain("inequivalent arg 'x-jms-selector'")
  })

  test.each(['/queue/q', '/topic/t'])('an invalid selector for %s is an error', async (destination) => {
    const { client } = await start()
    const [error] = await client.send('SUBSCRIBE', { id: 1, destination, selector: 'amount >' }).frames()
    expect(error.body).toContain('expected a value')
  })
})

test.each([
  ['/exchange/amq.direct/news', { kind: 'setPermissions', configure: '.*', write: '.*', read: '^(?!amq.direct)' }],
  ['/topic/news', { kind: 'setTopicPermissions', exchange: 'amq.topic', write: '.*', read: '^other' }],
])('a subscription to %s ends when its user may no longer read it', async (destination, revocation) => {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
  const client = await StompClient.open(cluster, { login: 'ann', passcode: 'ann' })
  client.send('SUBSCRIBE', { id: 's', destination, receipt: 'r' })
  await cluster.pass(6_000)
  expect(await client.summary()).toEqual(['RECEIPT r'])
  await cluster.commit({ ...revocation, user: 'ann', vhost: '/' })
  await cluster.pass(6_000)
  expect(await client.summary()).toEqual(['ERROR access_refused'])
})

test.each([
  ['passes SEND frames with receipts', { receipt: 'r' }, ['MESSAGE 2']],
  ['stays behind a SEND without a receipt', {}, []],
])('during an alarm an ACK %s (ALARM-2)', async (_, headers, delivered) => {
  const { cluster, client, declare, contents } = await start()
  await declare('out')
  for (const body of ['1', '2']) client.send('SEND', { destination: '/queue/in' }, body)
  client.send('SUBSCRIBE', { id: 1, destination: '/queue/in', ack: 'client-individual', 'prefetch-count': 1 })
  const [first] = await client.frames()

  cluster.node().broker.setAlarm('memory', true)
  client.send('SEND', { destination: '/amq/queue/out', receipt: 'r' }, 'a')
  client.send('SEND', { destination: '/amq/queue/out', ...headers }, 'b').send('ACK', { id: first.headers.ack })
  expect(await client.summary()).toEqual(delivered)
  cluster.node().broker.setAlarm('memory', false)
  expect(await contents('out')).toEqual(['MESSAGE a', 'MESSAGE b'])
})

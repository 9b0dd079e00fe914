import { SinglePublish, takeContent } from '@warren/broker'
import { ByteWriter, encodeContent, plainToTable, tableToPlain } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import { DirectorySalvagePort } from '@warren/salvage'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { bindOf, closeText, consumeOf, exchangeDeclare, queueDeclare } from '../../../test-support/test-client.ts'
import { storeUnchecked } from '../../../test-support/unchecked-message.ts'

const PENDING = 'amq.transactions.tx'

function declaration(settings = {}, flags = {}) {
  const table = { 'x-transactional-type': 'topic', 'x-check-queue': 'checks', ...settings }
  return exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: plainToTable(table), ...flags })
}

async function connect(cluster, node = 'a') {
  const client = await cluster.open(node)
  await client.channel(1)
  await client.call(1, { kind: 'confirm.select', noWait: false })
  const send = async (headers, body = '', properties = {}, key = 'orders.new') => {
    client.publish(1, key, body, { exchange: 'tx', properties: { ...properties, headers: plainToTable(headers) } })
    const answer = await client.next()
    return answer.method.kind === 'channel.close' ? closeText(answer) : answer.method.kind.replace('basic.', '')
  }
  const drain = async (queue) => {
    const found = []
    for (;;) {
      const { method, body, properties } = await client.call(1, { kind: 'basic.get', queue, noAck: true })
      if (method.kind !== 'basic.get-ok') return found
      found.push({ body: body.toString(), headers: tableToPlain(properties.headers), exchange: method.exchange })
    }
  }
  return {
    client,
    send,
    drain,
    bodies: async (queue) => (await drain(queue)).map(({ body }) => body),
    prepare: (id, body, properties?, key?) => send({ 'x-transaction-id': id }, body, properties, key),
    decide: (id, outcome) => send({ 'x-transaction-id': id, 'x-transaction-outcome': outcome }),
  }
}

/** The queue `q` is bound to the exchange `tx`. */
async function open(settings = {}, nodes = ['a']) {
  const cluster = await BrokerCluster.open(nodes)
  const user = await connect(cluster, nodes.at(-1))
  await user.client.call(1, declaration(settings))
  for (const name of ['q', 'checks', 'dead']) await user.client.call(1, queueDeclare(name, { durable: true }))
  await user.client.call(1, bindOf('q', 'tx', 'orders.*'))
  return { cluster, ...user }
}

test('an unroutable committed message is retained by default', async () => {
  const { cluster, prepare, decide, bodies } = await open()
  await prepare('t', 'kept', {}, 'unbound')
  await decide('t', 'commit')
  await cluster.pass(2_000)

  expect(await bodies(`amq.dropped.${PENDING}`)).toEqual(['kept'])
})

test('retain-dropped keeps an unroutable committed message for its time', async () => {
  const { cluster, prepare, decide, bodies } = await open()
  const policy = { name: 'keep', pattern: '^tx$', applyTo: 'exchanges', definition: '{"retain-dropped":60000}' }
  await cluster.commit({ kind: 'setPolicy', vhost: '/', priority: 0, ...policy })
  for (const [id, waitMs] of [
    ['kept', 2_000],
    ['expired', 61_000],
  ]) {
    await prepare(id, id, { expiration: '1' }, 'unbound')
    await decide(id, 'commit')
    await cluster.pass(waitMs)
    expect(await bodies(`amq.dropped.${PENDING}`)).toEqual(id === 'kept' ? [id] : [])
  }
})

test('a large message is copied in steps for each target, and stays in order (TARGET-3)', async () => {
  const { cluster, client, prepare, decide, drain } = await open()
  await client.call(1, bindOf('dead', 'tx', 'orders.*'))
  const bodies = ['before', 'eleven byte'.repeat(400_000), 'after']
  for (const body of bodies) await prepare('t', body)
  const take = vi.spyOn(cluster.node().messageLog.buffers, 'take')
  await decide('t', 'commit')

  expect(
    take.mock.calls.filter(([bytes]) => bytes > 4_000_000),
    'copies in one step',
  ).toEqual([])
  for (const queue of ['q', 'dead']) {
    const released = await drain(queue)
    expect(released.map(({ body }) => bodies.indexOf(body))).toEqual([0, 1, 2])
    expect(released[1].headers['x-transaction-sequence']).toMatch(/^\S+ \d+ \d+$/)
  }
})

test('a commit routes the messages of its id in order, and a rollback discards them', async () => {
  const { prepare, decide, bodies } = await open()
  for (const body of ['a1', 'b1', 'a2']) expect(await prepare(body[0], body)).toBe('ack')
  expect(await bodies('q')).toEqual([])
  expect([await decide('b', 'rollback'), await decide('a', 'commit')]).toEqual(['ack', 'ack'])
  expect(await bodies('q')).toEqual(['a1', 'a2'])
})

test('the first decision stands, also after a restart, and a late message follows it', async () => {
  const first = await open()
  for (const id of ['a', 'b', 'c']) await first.prepare(id, id, { expiration: '2000' })
  await first.decide('a', 'commit')
  await first.decide('b', 'rollback')
  expect(await first.bodies('q')).toEqual(['a'])
  await first.cluster.pass(3_000)
  await first.cluster.restart()
  await first.cluster.pass(1_000)
  const { prepare, decide, bodies } = await connect(first.cluster)
  expect([await decide('a', 'commit'), await decide('b', 'rollback')]).toEqual(['ack', 'ack'])
  expect([await decide('a', 'rollback'), await decide('b', 'commit')]).toEqual(['nack', 'nack'])
  expect([await decide('x', 'commit'), await decide('x', 'rollback')]).toEqual(['nack', 'nack'])
  expect([await prepare('a', 'late a'), await prepare('b', 'late b')]).toEqual(['ack', 'nack'])
  expect(await decide('c', 'commit')).toBe('ack')
  expect(await bodies('q')).toEqual(['late a', 'c'])
})

test.each([{ 'x-decision-ttl': 1_000 }, { 'x-decision-limit': 1 }])(
  'a decision is forgotten by %o',
  async (settings) => {
    const { cluster, prepare, decide } = await open(settings)
    for (const id of ['a', 'b']) {
      await prepare(id, id)
      await decide(id, 'commit')
    }
    await cluster.pass(3_000)
    expect(await decide('a', 'commit')).toBe('nack')
    expect(await decide('b', 'commit')).toBe('x-decision-ttl' in settings ? 'nack' : 'ack')
  },
)

test('an undecided transaction is checked up to the limit, and is kept until it can be dead-lettered', async () => {
  const checks = { 'x-check-after': 2_000, 'x-check-interval': 2_000, 'x-check-limit': 2 }
  const { cluster, client, prepare, decide, drain, bodies } = await open({
    ...checks,
    'x-dead-letter-exchange': 'amq.fanout',
  })
  for (const body of ['one', 'two']) await prepare('a', body)
  await cluster.pass(1_500)
  expect(await drain('checks')).toEqual([])
  await cluster.pass(12_000)
  expect(await drain('checks')).toEqual(
    [1, 2].map((count) => ({
      body: 'one',
      exchange: 'tx',
      headers: { 'x-transaction-id': 'a', 'x-check-count': count },
    })),
  )
  await client.call(1, bindOf('dead', 'amq.fanout', ''))
  await cluster.pass(4_000)
  const death = { 'x-transaction-id': 'a', 'x-first-death-queue': PENDING, 'x-first-death-reason': 'expired' }
  expect(await drain('dead')).toMatchObject(['one', 'two'].map((body) => ({ body, headers: death })))
  expect(await decide('a', 'commit')).toBe('nack')
  expect(await bodies('q')).toEqual([])
})

test('without a dead-letter exchange a transaction can be committed after its last check', async () => {
  const { cluster, prepare, decide, bodies } = await open({
    'x-check-after': 1,
    'x-check-interval': 1,
    'x-check-limit': 1,
  })
  await prepare('a', 'kept')
  await cluster.pass(5_000)
  expect(await decide('a', 'commit')).toBe('ack')
  expect([await bodies('checks'), await bodies('q')]).toEqual([['kept'], ['kept']])
})

test('a full queue gets its messages later and once, and delays no other queue', async () => {
  const { cluster, client, prepare, decide, bodies } = await open()
  const limits = plainToTable({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  await client.call(1, queueDeclare('small', { durable: true, arguments: limits }))
  await client.call(1, bindOf('small', 'tx', '#'))
  for (const id of ['a', 'b']) {
    await prepare(id, id)
    await decide(id, 'commit')
  }
  expect([await bodies('q'), await bodies('small')]).toEqual([['a', 'b'], ['a']])
  await cluster.restart()
  await cluster.pass(3_000)
  const again = await connect(cluster)
  expect([await again.bodies('q'), await again.bodies('small')]).toEqual([[], ['b']])
})

test.each([
  ['its leader', 'a', []],
  ['a mirror', 'b', ['b']],
])('a committed message is delivered only once %s has synced it', async (_, slow, mirrors) => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  await cluster.commit({ kind: 'declareQueue', vhost: '/', name: 'q', ...flags, arguments: [], leader: 'a', mirrors })
  await cluster.pass(1_000)
  const { client } = await connect(cluster)
  await client.call(1, consumeOf('q', 'c'))
  const { broker, metadata } = cluster.node()
  const { directory } = broker
  const target = directory.get(metadata.current.queue('/', 'q'))
  cluster.node(slow).disk.hold()
  for (const sequence of [1, 2]) {
    const message = messageOf({ 'x-transaction-sequence': `7.0 ${sequence} 1` })
    message.markAsCommitted()
    directory.dispatcher.publish([target], 1, message, new SinglePublish(() => {}), 0)
    expect(await client.kinds()).toEqual([])
  }
  cluster.node(slow).disk.proceed()
  expect(await client.kinds()).toEqual(['basic.deliver', 'basic.deliver'])
})

test('a committed message that is safe can be consumed on a full disk', async () => {
  const { cluster, client, prepare, decide } = await open()
  await prepare('a', 'one')
  await decide('a', 'commit')
  await cluster.pass(1_000)
  cluster.node().disk.bytesMax = 0
  client.publish(1, 'dead', 'x'.repeat(2 * 1024 ** 2), { properties: { deliveryMode: 2 } })
  await cluster.pass(500)
  const consumer = (await connect(cluster)).client
  await consumer.call(1, consumeOf('q', 'c'))
  await cluster.pass(1_000)
  expect(await consumer.kinds()).toEqual(['basic.deliver'])
})

test('a decision outlasts x-decision-ttl while a full queue refuses its message (TRANSACTION-3, RELEASE-3)', async () => {
  const { cluster, client, prepare, decide } = await open({ 'x-decision-ttl': 1_000 })
  const limits = plainToTable({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  await client.call(1, queueDeclare('small', { durable: true, arguments: limits }))
  await client.call(1, bindOf('small', 'tx', '#'))
  for (const body of ['first', 'second']) await prepare('a', body)
  await decide('a', 'commit')
  await cluster.pass(5_000)
  await cluster.restart()
  const { bodies } = await connect(cluster)
  expect(await bodies('small')).toEqual(['first'])
  await cluster.pass(3_000)
  expect([await bodies('small'), await bodies('q')]).toEqual([['second'], ['first', 'second']])
})

test('a message that fits into its queue does not overtake one that the queue has refused (TARGET-2)', async () => {
  const { cluster, client, prepare, decide, bodies } = await open()
  const limits = plainToTable({ 'x-max-length-bytes': 10, 'x-overflow': 'reject-publish' })
  await client.call(1, queueDeclare('small', { durable: true, arguments: limits }))
  await client.call(1, bindOf('small', 'tx', '#'))
  for (const body of ['first', 'second', '3']) await prepare('a', body)
  await decide('a', 'commit')
  expect(await bodies('small')).toEqual(['first'])
  await cluster.pass(3_000)
  expect(await bodies('small')).toEqual(['second', '3'])
})

test("a leader that lacks its predecessor's last sequence still uses higher ones (RELEASE-4)", async () => {
  const { cluster, prepare, decide } = await open()
  for (const id of ['a', 'b']) {
    await prepare(id, id)
    await decide(id, 'commit')
  }
  await cluster.pass(3_000)
  const { broker, metadata } = cluster.node()
  broker.directory.localQueue(metadata.current.queue('/', PENDING).uid).note('transaction sequence', '')
  await cluster.restart()
  await cluster.pass(1_000)
  const again = await connect(cluster)
  await again.prepare('c', 'c')
  await again.decide('c', 'commit')
  expect(await again.bodies('q')).toEqual(['a', 'b', 'c'])
})

test('a commit reaches a binding that the leader of the exchange has not applied yet', async () => {
  const { cluster, prepare, decide, bodies } = await open()
  await prepare('a', 'kept', {}, 'late')
  cluster.node().metadata.isLagging = true
  const destination = { kind: 'queue', name: 'q' }
  await cluster.commit({ kind: 'bind', vhost: '/', source: 'tx', destination, routingKey: 'late', arguments: [] })
  expect([await decide('a', 'commit'), await bodies('q')]).toEqual(['ack', ['kept']])
})

test('a queue keeps the sequences of only its last batches', async () => {
  const { cluster, prepare, decide, bodies } = await open()
  for (const batch of ['aaaa', 'b', 'c']) {
    for (const id of batch) await prepare(id, id)
    await decide(batch[0], 'commit')
  }
  const { broker, metadata } = cluster.node()
  expect(await bodies('q')).toEqual([...'aaaabc'])
  expect(broker.directory.get(metadata.current.queue('/', 'q')).awake().notes.startingWith('id ')).toHaveLength(1)
})

test('a sequence header of the publisher is replaced', async () => {
  const { send, decide, drain } = await open()
  for (const body of ['one', 'two']) await send({ 'x-transaction-sequence': '1.0 1 9', 'x-transaction-id': 'a' }, body)
  await decide('a', 'commit')
  const sequences = (await drain('q')).map(({ headers }) => headers['x-transaction-sequence'])
  expect(new Set(['1.0 1 9', ...sequences]).size).toBe(3)
})

test.each([{}, { 'x-transaction-sequence': '1.0 1 9' }])(
  'a message with a malformed nested table and %o is checked, committed and dead-lettered',
  async (more) => {
    const checks = { 'x-check-after': 1, 'x-check-interval': 1, 'x-check-limit': 1 }
    const { cluster, client, decide } = await open({ ...checks, 'x-dead-letter-exchange': 'amq.fanout' })
    await client.call(1, bindOf('dead', 'amq.fanout', ''))
    for (const id of ['a', 'b']) {
      const headers = plainToTable({ nested: 'not a table', ...more, 'x-transaction-id': id })
      const parts = { exchange: 'tx', routingKey: 'orders.new', properties: { headers } }
      await storeUnchecked(cluster, 'amq.transactions.tx', parts)
    }
    await client.all()
    expect(await decide('a', 'commit')).toBe('ack')
    await cluster.pass(5_000)
    for (const queue of ['q', 'checks', 'dead']) {
      expect((await client.call(1, queueDeclare(queue, { durable: true }))).method.messageCount, queue).toBe(1)
    }
  },
)

test('a commit routes by the headers and by CC', async () => {
  const { client, send, decide, bodies } = await open()
  await client.call(1, {
    kind: 'exchange.bind',
    source: 'tx',
    destination: 'amq.match',
    routingKey: '#',
    arguments: [],
  })
  await client.call(1, { ...bindOf('dead', 'amq.match', ''), arguments: plainToTable({ colour: 'red' }) })
  await send({ colour: 'red', CC: ['orders.copy'], 'x-transaction-id': 'a' }, 'both', {}, 'other')
  await decide('a', 'commit')
  expect([await bodies('q'), await bodies('dead')]).toEqual([['both'], ['both']])
})

test('a republished message is not mistaken for a repetition', async () => {
  const { client, prepare, decide, drain, bodies } = await open()
  await prepare('a', 'first')
  await decide('a', 'commit')
  const [{ headers }] = await drain('q')
  client.publish(1, 'q', 'copy', { properties: { headers: plainToTable(headers) } })
  await client.next()
  expect(await bodies('q')).toEqual(['copy'])
})

test.each([
  [{}, '', 'missing header x-transaction-id'],
  [{ 'x-transaction-id': 7 }, '', 'invalid header x-transaction-id'],
  [{ 'x-transaction-id': 'a'.repeat(256) }, '', 'invalid header x-transaction-id'],
  [{ 'x-transaction-id': 'a', 'x-transaction-outcome': 'dead-letter' }, '', 'invalid header x-transaction-outcome'],
  [
    { 'x-transaction-id': 'a', 'x-transaction-outcome': 'commit' },
    'body',
    'x-transaction-outcome must have an empty body',
  ],
])('invalid headers close the channel: case %#', async (headers, body, text) => {
  expect(await (await open()).send(headers, body)).toContain(text)
})

test.each([
  [{ 'x-transactional-type': 'x-delayed-message' }, {}, "'x-transactional-type'"],
  [{ 'x-check-queue': '' }, {}, "'x-check-queue'"],
  [{ 'x-check-limit': 0 }, {}, "'x-check-limit'"],
  [{ 'x-dead-letter-exchange': 'tx' }, {}, "'x-dead-letter-exchange'"],
  [{}, { autoDelete: true }, 'durable and not auto-delete'],
])('the declaration %o %o is refused', async (settings, flags, text) => {
  const { client } = await connect(await BrokerCluster.open(['a']))
  expect(await client.refusal(1, declaration(settings, flags))).toContain(text)
})

test('declaring needs the write permission on the check queue', async () => {
  const cluster = await BrokerCluster.open(['a'])
  await cluster.addUser('app', { configure: '.*', write: '^tx$', read: '.*' })
  const client = await cluster.open('a', { user: 'app', password: 'app' })
  await client.channel(1)
  expect(await client.refusal(1, declaration())).toContain("queue 'checks'")
})

test.each([
  consumeOf(PENDING),
  { kind: 'basic.get', queue: PENDING, noAck: true },
  { kind: 'queue.purge', queue: PENDING, noWait: false },
  { kind: 'queue.delete', queue: PENDING, ifUnused: false, ifEmpty: false, noWait: false },
])('$kind cannot take messages from the internal queue', async (method) => {
  expect(await (await open()).client.refusal(1, method)).toContain('ACCESS_REFUSED')
})

test('the internal queue cannot be bound, because a committed message would return to it in an endless loop', async () => {
  expect(await (await open()).client.refusal(1, bindOf(PENDING, 'tx', '#'))).toContain('ACCESS_REFUSED')
})

test('the alternate exchange gets no undecided message while the internal queue is down', async () => {
  const { cluster, client } = await open({ 'alternate-exchange': 'amq.fanout' })
  await client.call(1, bindOf('dead', 'amq.fanout', ''))
  cluster.shared.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  const metadata = cluster.node().metadata.current
  await cluster.shared.step()
  const targets = []
  metadata.router.route('/', 'tx', 'orders.new', () => [], targets)
  expect(targets).toMatchObject([{ name: PENDING, state: 'down' }])
})

test('a dead-lettered transaction does not pass through a transactional exchange', async () => {
  const checks = { 'x-check-after': 1, 'x-check-interval': 1, 'x-check-limit': 1 }
  const { cluster, client, prepare, bodies } = await open({ ...checks, 'x-dead-letter-exchange': 'amq.fanout' })
  const binding = { source: 'amq.fanout', destination: 'tx', routingKey: '', noWait: false, arguments: [] }
  await client.call(1, { kind: 'exchange.bind', ...binding })
  await client.call(1, bindOf('dead', 'amq.fanout', ''))
  await prepare('a', 'undecided')
  await cluster.pass(5_000)
  expect([await bodies('q'), await bodies('dead')]).toEqual([[], ['undecided']])
})

test.each([
  {},
  { 'x-transaction-id': 'rolled back' },
  { 'x-transaction-id': 'rolled back', 'x-transaction-outcome': 'commit' },
  { 'x-transaction-id': 'unknown', 'x-transaction-outcome': 'commit' },
  { 'x-transaction-id': 'a', 'x-transaction-outcome': 'dead-letter' },
])('a dead-lettered message with the headers %o does not block those behind it', async (refused) => {
  const { cluster, client, prepare, decide, bodies } = await open()
  const table = plainToTable({ 'x-message-ttl': 1, 'x-dead-letter-exchange': 'tx' })
  await client.call(1, queueDeclare('orders.wait', { durable: true, arguments: table }))
  await prepare('rolled back', 'never')
  await decide('rolled back', 'rollback')
  await prepare('a', 'first')
  for (const [headers, body] of [
    [refused, ''],
    [{ 'x-transaction-id': 'a' }, 'second'],
  ]) {
    client.publish(1, 'orders.wait', body, { properties: { headers: plainToTable(headers) } })
    await client.next()
  }
  await cluster.pass(3_000)
  expect(await decide('a', 'commit')).toBe('ack')
  expect(await bodies('q')).toEqual(['first', 'second'])
})

test.each([
  ['a binding', 'amq.fanout', {}, 'must be published to the transactional exchange itself'],
  ['an alternate exchange', 'front', {}, 'must be published to the transactional exchange itself'],
  ['a delayed exchange', 'later', { 'x-delay': 1 }, 'basic.ack'],
  ['dead-lettering', '', {}, 'basic.ack'],
])('%s passes on a message, but no decision', async (_name, exchange, more, answered) => {
  const { cluster, client, decide, bodies } = await open()
  const declare = (name, type, table) => client.call(1, exchangeDeclare(name, type, { arguments: plainToTable(table) }))
  await declare('front', 'direct', { 'alternate-exchange': 'tx' })
  await declare('later', 'x-delayed-message', { 'x-delayed-type': 'fanout' })
  for (const source of ['amq.fanout', 'later'])
    await client.call(1, { kind: 'exchange.bind', source, destination: 'tx', routingKey: '', arguments: [] })
  const table = plainToTable({ 'x-message-ttl': 1, 'x-dead-letter-exchange': 'tx' })
  await client.call(1, queueDeclare('orders.wait', { arguments: table }))
  const other = await connect(cluster)
  const send = async (body, headers) => {
    const properties = { headers: plainToTable({ 'x-transaction-id': 'a', ...more, ...headers }) }
    other.client.publish(1, 'orders.wait', body, { exchange, properties })
    const answer = await other.client.next()
    await cluster.pass(1_000)
    return answer.method.kind === 'channel.close' ? closeText(answer) : answer.method.kind
  }
  expect(await send('kept', {})).toBe('basic.ack')
  expect(await send('', { 'x-transaction-outcome': 'rollback' })).toContain(answered)
  expect(await decide('a', 'commit')).toBe('ack')
  expect(await bodies('q')).toEqual(['kept'])
})

test('a committed message that is damaged here is kept while another replica may have it', async () => {
  const { cluster, prepare, decide, bodies } = await open()
  await prepare('a', 'kept')
  const isDamaged = vi.spyOn(cluster.node().messageLog.damage, 'has').mockReturnValue(true)
  await decide('a', 'commit')
  await cluster.pass(2_000)
  isDamaged.mockRestore()
  await cluster.pass(2_000)
  expect(await bodies('q')).toEqual(['kept'])
})

function messageOf(headers, body = '') {
  const content = new ByteWriter()
  const properties = { headers: plainToTable(headers) }
  encodeContent({ exchange: 'tx', routingKey: 'orders.new', properties, body: Buffer.from(body) }, content)
  const message = new MessageRef()
  takeContent(message, content.buffer, 0, content.length)
  return message
}

/** Republishes a record of the losing side of a partition. Resolves to whether it is confirmed. */
async function salvage(cluster, queue, headers, body = '') {
  const { broker, metadata } = cluster.node()
  const message = messageOf(headers, body)
  if (queue !== PENDING) message.markAsCommitted()
  const done = vi.fn()
  const port = new DirectorySalvagePort(broker.directory, () => false)
  port.publish(metadata.current.queue('/', queue), message, new SinglePublish(done), 0)
  await cluster.quiet()
  return done.mock.lastCall[0]
}

test.each([1, 2 ** 50])('the sequence %i of a salvaged message makes no message a repetition', async (sequence) => {
  const { cluster, prepare, decide, bodies } = await open()
  const { uid } = cluster.node().metadata.current.queue('/', PENDING)
  for (const id of ['before', 'after']) await prepare(id, id)
  await decide('before', 'commit')
  await salvage(cluster, 'q', { 'x-transaction-sequence': `${uid}.0 ${sequence} ${sequence}` }, 'salvaged')
  await decide('after', 'commit')
  expect(await bodies('q')).toEqual(['before', 'salvaged', 'after'])
})

test('the sequences of a lost history make no message a repetition', async () => {
  const { cluster, prepare, decide } = await open()
  const { broker, metadata } = cluster.node()
  await prepare('a', 'a')
  await decide('a', 'commit')
  const queue = broker.directory.localQueue(metadata.current.queue('/', 'q').uid)
  const [[key]] = queue.notes.startingWith('floor ')
  queue.note(key, String(2 ** 50)) // As if the exchange had run on elsewhere.
  await cluster.restart()
  await cluster.commit({ kind: 'startLineage', lineage: 7, node: 'a', forgotten: [], takesOver: false })
  await cluster.pass(1_000)
  const again = await connect(cluster)
  await again.prepare('b', 'b')
  await again.decide('b', 'commit')
  expect(await again.bodies('q')).toEqual(['a', 'b'])
})

test.each(['commit', 'dead-letter'])('a salvaged %s of an unknown id does not stop the salvage', async (outcome) => {
  const headers = { 'x-transaction-id': 'gone', 'x-transaction-outcome': outcome }
  expect(await salvage((await open()).cluster, PENDING, headers)).toBe(true)
})

test('an exchange whose last replica is removed is deleted, so that it confirms nothing that it cannot hold', async () => {
  const cluster = await BrokerCluster.open(['a'])
  await (await connect(cluster)).client.call(1, declaration())
  cluster.shared.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  cluster.shared.commit({ kind: 'addMember', id: 'b', name: 'rabbit@b', role: 'disc', host: 'b', clusterPort: 1 })
  cluster.shared.commit({ kind: 'removeMember', id: 'a' })
  await cluster.shared.step()
  const { committed } = cluster.shared
  expect([committed.queue('/', PENDING), committed.exchange('/', 'tx')]).toEqual([undefined, undefined])
})

test('deleting an exchange with pending transactions is logged', async () => {
  const { cluster, client, prepare } = await open()
  await prepare('a', 'lost')
  await client.call(1, { kind: 'exchange.delete', exchange: 'tx', ifUnused: false, noWait: false })
  await cluster.pass(2_000)
  expect(cluster.node().logLines).toContain(
    'warn exchange deleted with its transactions vhost=/ exchange=tx pending=1 backlog=0',
  )
})

test('an AMQP transaction prepares and commits only when it is committed', async () => {
  const { cluster, bodies } = await open({}, ['a', 'b', 'c'])
  const client = await cluster.open('b')
  await client.channel(1)
  await client.call(1, { kind: 'tx.select' })
  for (const [id, kind] of [
    ['a', 'tx.rollback'],
    ['b', 'tx.commit'],
  ]) {
    for (const [body, more] of [
      [id, {}],
      ['', { 'x-transaction-outcome': 'commit' }],
    ]) {
      const headers = plainToTable({ 'x-transaction-id': id, ...more })
      client.publish(1, 'orders.new', body, { exchange: 'tx', properties: { headers } })
    }
    expect((await client.call(1, { kind })).method.kind).toBe(`${kind}-ok`)
  }
  await cluster.pass(1_000)
  expect(await bodies('q')).toEqual(['b'])
})

test.each([
  ['succeeds', {}, true],
  ['is rolled back', { 'x-max-length': 0, 'x-overflow': 'reject-publish' }, false],
])('a contrary decision cannot overtake an AMQP transaction that %s', async (_, limits, succeeds) => {
  const { cluster, prepare, decide, bodies } = await open({}, ['a', 'b', 'c'])
  const [client, rival] = [await cluster.open('b'), await cluster.open('a')]
  for (const each of [client, rival]) {
    await each.channel(1)
    await each.call(1, { kind: 'tx.select' })
  }
  // The client's node would prepare its own queue first, and the contrary decision would then precede the commit.
  const declarer = await cluster.open('c')
  await declarer.channel(1)
  await declarer.call(1, queueDeclare('other', { durable: true, arguments: plainToTable(limits) }))
  await prepare('a', 'order')
  for (const [each, outcome] of [
    [client, 'commit'],
    [rival, 'rollback'],
  ]) {
    const headers = plainToTable({ 'x-transaction-id': 'a', 'x-transaction-outcome': outcome })
    each.publish(1, '', '', { exchange: 'tx', properties: { headers } })
  }
  client.publish(1, 'other', 'result')
  const disks = ['a', 'b', 'c'].map((node) => cluster.node(node).disk)
  for (const disk of disks) disk.hold()
  client.send(1, { kind: 'tx.commit' })
  await cluster.quiet()
  if (succeeds) {
    expect(await decide('a', 'rollback')).toBe('nack')
    rival.send(1, { kind: 'tx.commit' })
    await cluster.quiet()
  }
  for (const disk of disks) disk.proceed()
  await cluster.pass(1_000)
  expect(await client.kinds()).toEqual([succeeds ? 'tx.commit-ok' : 'channel.close'])
  expect(await rival.kinds()).toEqual(succeeds ? ['channel.close'] : [])
  expect(await bodies('q')).toEqual(succeeds ? ['order'] : [])
  expect(await decide('a', 'rollback')).toBe(succeeds ? 'nack' : 'ack')
})

test('a contrary decision that precedes an AMQP transaction rolls all of it back', async () => {
  const { cluster, prepare, decide, bodies } = await open({}, ['a', 'b', 'c'])
  const [client, rival] = [await cluster.open('b'), await cluster.open('a')]
  for (const each of [client, rival]) await each.channel(1)
  await client.call(1, { kind: 'tx.select' })
  await client.call(1, queueDeclare('other', { durable: true }))
  await prepare('a', 'order')
  const decision = (outcome) => {
    const headers = plainToTable({ 'x-transaction-id': 'a', 'x-transaction-outcome': outcome })
    return { exchange: 'tx', properties: { headers } }
  }
  client.publish(1, '', '', decision('commit'))
  client.publish(1, 'other', 'result')

  const { disk } = cluster.node('b')
  disk.hold()
  client.send(1, { kind: 'tx.commit' })
  await cluster.quiet()
  rival.publish(1, '', '', decision('rollback'))
  await cluster.quiet()
  disk.proceed()
  await cluster.pass(1_000)

  expect(await client.kinds()).toEqual(['channel.close'])
  expect(await bodies('q')).toEqual([])
  expect(await bodies('other')).toEqual([])
  expect(await decide('a', 'rollback')).toBe('ack')
})

test('an AMQP transaction that crosses the limit of pending transactions keeps all its messages', async () => {
  const { cluster, decide, bodies } = await open()
  const { broker, metadata } = cluster.node()
  const { pending } = broker.transactions.of(metadata.current.queue('/', PENDING).uid).table
  const full = vi.spyOn(pending, 'size', 'get').mockImplementation(() => (pending.has('a') ? 4_000_000 : 0))
  const client = await cluster.open()
  await client.channel(1)
  await client.call(1, { kind: 'tx.select' })
  for (const id of ['a', 'b']) {
    const properties = { headers: plainToTable({ 'x-transaction-id': id }) }
    client.publish(1, 'orders.new', id, { exchange: 'tx', properties })
  }
  expect((await client.call(1, { kind: 'tx.commit' })).method.kind).toBe('tx.commit-ok')
  full.mockRestore()
  for (const id of ['a', 'b']) await decide(id, 'commit')
  expect(await bodies('q')).toEqual(['a', 'b'])
})

import { type PlainTable, readContentHeaders, tableToPlain } from '@warren/codec'
import type { PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'

type Publish = Parameters<QueueCluster['publish']>[3]

/** One node with a queue `q` and its arguments, and another one `d` that the default exchange takes dead letters to. */
async function open(declared: PlainTable, nodes: readonly string[] = ['a']) {
  const cluster = await QueueCluster.open(...nodes)
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  const deadLetterQueue = await cluster.declare('d', 'a')
  const handleOf = (of: QueueUid) => cluster.handle('a', of)
  return {
    cluster,
    uid,
    deadLetterQueue,
    publish(text: string, options: Publish = {}): void {
      const properties = { deliveryMode: 2, ...options.properties }
      cluster.publish('a', [handleOf(uid)], text, { ...options, properties })
    },
    async after(ms: number): Promise<void> {
      cluster.time.advance(ms)
      await cluster.quiet()
    },
    /** Takes all that is ready. */
    async drain(of: QueueUid = uid): Promise<readonly (string | undefined)[]> {
      const texts: (string | undefined)[] = []
      for (;;) {
        const { text } = await cluster.take(handleOf(of))
        if (text === '') return texts
        texts.push(text)
      }
    },
    /** The deaths of the first dead letter, which is taken. */
    async death(): Promise<unknown> {
      let headers: PlainTable = {}
      handleOf(deadLetterQueue).get(true, (result) => {
        if (!result.ok || result.value === undefined) return
        const read = readContentHeaders(result.value.source, result.value.contentStart)
        if (read.ok) headers = tableToPlain(read.value)
      })
      await cluster.quiet()
      return headers['x-death']
    },
  }
}

const TO_D = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' }

test('messages expire by the time of the queue or their own, whichever is shorter, and not behind one another', async () => {
  const { cluster, uid, publish, after, drain } = await open({ 'x-message-ttl': 100 })
  publish('queue')
  publish('own', { properties: { expiration: '30' } })
  publish('long', { properties: { expiration: '1000' } })
  await after(29)
  expect(cluster.node('a').messageLog.liveMessages).toBe(3)
  await after(1)
  expect(cluster.node('a').messageLog.liveMessages).toBe(2)
  await after(69)
  cluster.handle('a', uid).statistics((result) => expect(result).toMatchObject({ value: { messagesReady: 2 } }))
  await after(1)
  expect([cluster.node('a').messageLog.liveMessages, await drain()]).toEqual([0, []])
})

test('a time to live beyond 2^31 ms is one', async () => {
  const { cluster, publish, after, drain } = await open({ 'x-message-ttl': 134_217_728_000 })
  publish('one')
  await after(5)
  cluster.time.skip(2 ** 31) // The node's maintenance would otherwise run two million times.
  await after(5_000)
  expect(await drain()).toEqual(['one'])
})

test('an expired message is at its dead letter exchange, and only there', async () => {
  const { cluster, publish, after, drain, death, deadLetterQueue } = await open({ 'x-message-ttl': 50, ...TO_D })
  publish('one', { exchange: 'x', routingKey: 'k' })
  await after(50)
  expect(cluster.node('a').messageLog.liveMessages).toBe(1)
  expect(await drain()).toEqual([])
  expect(await death()).toMatchObject([
    { queue: 'q', reason: 'expired', count: 1, exchange: 'x', 'routing-keys': ['k'] },
  ])
  expect(await drain(deadLetterQueue)).toEqual([])
})

test('a rejected message is held until its dead letter is on disk', async () => {
  const { cluster, uid, publish, deadLetterQueue, drain } = await open(TO_D)
  const { disk, messageLog } = cluster.node('a')
  publish('one')
  await cluster.quiet()
  const queue = cluster.handle('a', uid)
  const { index } = await cluster.take(queue)
  disk.hold()
  queue.settle(index, 'discard')
  await cluster.quiet()
  expect([messageLog.liveMessages, cluster.node('a').directory.holds(uid, index)]).toEqual([2, true])
  disk.proceed()
  await cluster.quiet()
  expect([messageLog.liveMessages, cluster.node('a').directory.holds(uid, index)]).toEqual([1, false])
  expect(await drain(deadLetterQueue)).toEqual(['one'])
})

test('a dead letter that its queue refuses is written again until that has room', async () => {
  const { cluster, uid, publish, after, deadLetterQueue } = await open(TO_D)
  const refusing = { 'max-length': 1, overflow: 'reject-publish' }
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'p' as PolicyName,
    pattern: '^d$',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify(refusing),
  })
  await cluster.quiet()
  const queue = cluster.handle('a', uid)
  for (const text of ['one', 'two']) publish(text)
  for (const { index } of [await cluster.take(queue), await cluster.take(queue)]) queue.settle(index, 'discard')
  await after(5000)
  expect(cluster.node('a').messageLog.liveMessages).toBe(2)
  const taken = [(await cluster.take(cluster.handle('a', deadLetterQueue), true)).text]
  await after(1000)
  taken.push((await cluster.take(cluster.handle('a', deadLetterQueue), true)).text)
  expect(taken).toEqual(['one', 'two'])
  await after(1000)
  expect(cluster.node('a').messageLog.liveMessages).toBe(0)
})

test('a full queue drops its first messages, and tells of them', async () => {
  const { publish, cluster, drain, death } = await open({ 'x-max-length': 2, ...TO_D })
  for (const text of ['one', 'two', 'three']) publish(text)
  await cluster.quiet()
  expect(await drain()).toEqual(['two', 'three'])
  expect(await death()).toMatchObject([{ reason: 'maxlen' }])
})

test('a full queue refuses what is published, if it is told to', async () => {
  const { cluster, publish, drain, uid, death } = await open({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  const tracker = new TestTracker()
  publish('one', { tracker })
  publish('two', { tracker })
  publish('three')
  await cluster.quiet()
  expect([tracker.state, await drain(), await death()]).toEqual(['an', ['one'], undefined])
  consume(cluster.handle('a', uid), new TestSink())
  for (const text of ['four', 'five']) publish(text, { tracker })
  await cluster.quiet()
  expect(tracker.state, 'a consumer takes them at once').toBe('anaa')
})

test('what a full queue refuses may have a dead letter all the same', async () => {
  const declared = { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', ...TO_D }
  const { cluster, publish, drain, deadLetterQueue } = await open(declared)
  const tracker = new TestTracker()
  for (const text of ['one', 'two']) publish(text, { tracker })
  await cluster.quiet()
  expect([tracker.state, await drain(), await drain(deadLetterQueue)]).toEqual(['an', ['one'], ['two']])
})

test('a dead letter that a full queue refuses goes on from there, once', async () => {
  for (const leader of ['a', 'b']) {
    const toFull = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'full' }
    const { cluster, publish, after, drain, deadLetterQueue } = await open({ 'x-message-ttl': 10, ...toFull }, [
      'a',
      'b',
    ])
    const refusing = { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', ...TO_D }
    const full = await cluster.declare('full', leader, { arguments: refusing })
    for (const text of ['one', 'two', 'three']) publish(text)
    for (let second = 1; second <= 3; second += 1) await after(1000)
    const there: string[] = []
    cluster.handle(leader, full).get(true, (result) => there.push(result.ok && result.value ? 'one' : 'none'))
    await after(1000)
    expect([there, await drain(deadLetterQueue), await drain()], `the full queue is on ${leader}`).toEqual([
      ['one'],
      ['two', 'three'],
      [],
    ])
  }
})

test('a dead letter for which its queue can never have room is retained, and holds up nothing', async () => {
  const toSmall = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'small' }
  const { cluster, publish, after } = await open({ 'x-message-ttl': 10, ...toSmall })
  const small = await cluster.declare('small', 'a', {
    arguments: { 'x-max-length-bytes': 40, 'x-overflow': 'reject-publish' },
  })
  publish('large', { bytes: 50 })
  publish('one')
  await after(10)
  const retained = cluster.node('a').metadata.current.queue('/', 'amq.dropped.q')
  expect(await cluster.texts(cluster.handle('a', retained.uid), 1)).toEqual(['large'])
  expect(await cluster.texts(cluster.handle('a', small), 1)).toEqual(['one'])
})

test('urgent messages come first', async () => {
  const { publish, drain } = await open({ 'x-max-priority': 5 })
  for (const priority of [0, 1, 9, 5, 3]) publish(String(priority), { properties: { priority } })
  expect(await drain()).toEqual(['9', '5', '3', '1', '0'])
})

test('a message that comes back tells how often, and is dead-lettered once too often', async () => {
  const { cluster, uid, publish, death } = await open({ 'x-delivery-limit': 1, ...TO_D })
  publish('one', { properties: { headers: [{ name: 'own', value: { type: 'byte', value: 1 } }] } })
  const queue = cluster.handle('a', uid)
  const seen: PlainTable[] = []
  for (let delivery = 1; delivery <= 2; delivery += 1) {
    queue.get(false, (result) => {
      if (!result.ok || result.value === undefined) return
      const { source, contentStart, index } = result.value
      const headers = readContentHeaders(source, contentStart)
      if (headers.ok) seen.push(tableToPlain(headers.value))
      queue.settle(index, 'requeue')
    })
  }
  await cluster.quiet()
  expect(seen).toEqual([{ own: 1 }, { own: 1, 'x-delivery-count': 1 }])
  expect([(await cluster.take(queue)).text, await death()]).toMatchObject(['', [{ reason: 'delivery_limit' }]])
})

test('a policy counts at once, and of two numbers the smaller one', async () => {
  const { cluster, publish, drain } = await open({ 'x-max-length': 3 })
  for (const text of ['one', 'two', 'three']) publish(text)
  await cluster.quiet()
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'p' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify({ 'max-length': 1 }),
  })
  await cluster.quiet()
  expect(cluster.node('a').messageLog.liveMessages).toBe(1)
  expect(await drain()).toEqual(['three'])
})

test('the dead letters of a deleted queue still arrive', async () => {
  const { cluster, uid, publish, drain, deadLetterQueue } = await open(TO_D)
  const { disk } = cluster.node('a')
  for (const text of ['one', 'two']) publish(text)
  await cluster.quiet()
  const queue = cluster.handle('a', uid)
  const { index } = await cluster.take(queue)
  disk.hold()
  queue.settle(index, 'discard')
  queue.delete({ ifEmpty: false, ifUnused: false }, () => {})
  await cluster.quiet()
  disk.proceed()
  await cluster.quiet()
  expect(await drain(deadLetterQueue)).toEqual(['one'])
})

/** The node is down for so long; then it has what its log has. */
async function restarted(cluster: QueueCluster, downMs: number): Promise<void> {
  const node = cluster.node('a')
  node.directory.close()
  await node.messageLog.close()
  cluster.time.skip(downMs)
  await cluster.boot(node.id, node.disk)
  await cluster.quiet()
}

test('a time to live goes on after a restart, whatever the policy says by then', async () => {
  const { cluster, publish, after, drain } = await open({ 'x-message-ttl': 1000 })
  publish('queue')
  publish('own', { properties: { expiration: '500' } })
  await cluster.quiet()
  await after(200)
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'p' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify({ 'message-ttl': 10 }),
  })
  await after(0)
  await restarted(cluster, 200)
  await after(99)
  expect(cluster.node('a').messageLog.liveMessages).toBe(2)
  await after(1)
  expect(cluster.node('a').messageLog.liveMessages).toBe(1)
  await after(499)
  expect(cluster.node('a').messageLog.liveMessages).toBe(1)
  await after(1)
  expect([cluster.node('a').messageLog.liveMessages, await drain()]).toEqual([0, []])
})

test('priorities and counts of deliveries outlive a restart', async () => {
  const { cluster, uid, publish, drain, death } = await open({ 'x-max-priority': 5, 'x-delivery-limit': 1, ...TO_D })
  for (const priority of [1, 5, 3]) publish(String(priority), { properties: { priority } })
  const queue = cluster.handle('a', uid)
  queue.settle((await cluster.take(queue)).index, 'requeue')
  await after5(cluster)
  await restarted(cluster, 0)
  const again = cluster.handle('a', uid)
  again.settle((await cluster.take(again)).index, 'requeue')
  await cluster.quiet()
  expect([await death(), await drain()]).toMatchObject([[{ reason: 'delivery_limit' }], ['3', '1']])
})

test('a message past its delivery limit that waits for its dead-letter queue is not delivered after a restart', async () => {
  const { cluster, uid, publish, drain } = await open({
    'x-delivery-limit': 0,
    ...TO_D,
    'x-dead-letter-routing-key': 'full',
  })
  const full = await cluster.declare('full', 'a', { arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } })
  cluster.publish('a', [cluster.handle('a', full)], 'filler', { properties: { deliveryMode: 2 } })
  publish('poison')
  const queue = cluster.handle('a', uid)
  queue.settle((await cluster.take(queue)).index, 'requeue')
  await after5(cluster)
  await restarted(cluster, 0)
  expect(await drain()).toEqual([])
  expect((await cluster.take(cluster.handle('a', full))).text).toBe('filler')
  cluster.time.advance(1_000)
  await cluster.quiet()
  expect(await drain(full)).toEqual(['poison'])
})

test('a dead letter goes by keys that nobody is shown, after a restart too', async () => {
  const { cluster, uid, publish, deadLetterQueue, drain, death } = await open({ 'x-dead-letter-exchange': '' })
  const hiddenKeys = ['d']
  for (const text of ['one', 'two']) publish(text, { routingKey: 'q', hiddenKeys })
  const queue = cluster.handle('a', uid)
  queue.settle((await cluster.take(queue)).index, 'discard')
  await cluster.quiet()
  expect(await death()).toMatchObject([{ reason: 'rejected', 'routing-keys': ['q'] }])
  await restarted(cluster, 0)
  const again = cluster.handle('a', uid)
  again.settle((await cluster.take(again)).index, 'discard')
  await cluster.quiet()
  expect(await drain(deadLetterQueue)).toEqual(['two'])
})

async function after5(cluster: QueueCluster): Promise<void> {
  for (let time = 0; time < 5; time += 1) {
    cluster.time.advance(5)
    await cluster.quiet()
  }
}

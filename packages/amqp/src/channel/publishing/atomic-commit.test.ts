import type { BrowsedPage } from '@warren/broker'
import { plainToTable } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { beginTransaction, COMMIT, drainQueues, PERSISTENT, ROLLED_BACK } from '../../../test-support/commit-clients.ts'
import { closeText, consumeOf, type TestClient } from '../../../test-support/test-client.ts'

const vhost = '/' as VhostName
const ONE_MESSAGE = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }

type Arguments = Parameters<typeof plainToTable>[0]

/** Each place is a leader, followed by its mirrors. Clients connect to node a unless they name another. */
async function open(places: Record<string, string>, declared: Record<string, Arguments> = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  for (const [name, place] of Object.entries(places)) {
    const [leader, ...mirrors] = [...place] as [NodeId, ...NodeId[]]
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const queue = { name: name as QueueName, arguments: plainToTable(declared[name] ?? {}), leader, mirrors }
    await cluster.commit({ kind: 'declareQueue', vhost, ...flags, ...queue })
  }
  await cluster.pass(1_000)
  const connect = async (node = 'a'): Promise<TestClient> => {
    const client = await cluster.open(node)
    await client.channel(1)
    return client
  }
  const other = await connect()
  return {
    cluster,
    connect,
    async put(queue: string, body: string): Promise<void> {
      other.publish(1, queue, body, PERSISTENT)
      await other.all()
    },
    /** A transaction that acknowledges the first message of `source`, if given, and publishes to `targets`. */
    begin: (source: string | undefined, targets: readonly string[], node = 'a') =>
      beginTransaction(
        cluster,
        source,
        targets.map((queue) => [queue, 'result']),
        node,
      ),
    drain: (...queues: string[]) => drainQueues(other, queues),
    uidOf: (name: string) => cluster.node().metadata.current.queue(vhost, name as QueueName)?.uid as never,
  }
}

describe.each([
  ['one node', { in: 'a', first: 'a', second: 'a' }],
  ['another node', { in: 'b', first: 'b', second: 'b' }],
  ['three nodes', { in: 'a', first: 'b', second: 'c' }],
  ['mirrors', { in: 'bc', first: 'ab', second: 'ca' }],
])('with the queues on %s', (_, places) => {
  test('a commit that a full queue refuses has no effect, and can be repeated (COMMIT-1)', async () => {
    const { put, begin, drain } = await open(places, { second: ONE_MESSAGE })
    await put('in', 'order')
    await put('second', 'filler')
    expect(await (await begin('in', ['first', 'second'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
    expect(await drain('first', 'second')).toEqual(['second: filler'])
    const client = await begin('in', ['first', 'second'])
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    client.vanish()
    expect(await drain('in', 'first', 'second')).toEqual(['first: result', 'second: result'])
  })

  test('a queue takes all messages of a commit or none', async () => {
    const { begin, drain } = await open(places, { second: ONE_MESSAGE })
    expect(await (await begin(undefined, ['second', 'second'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
    expect(await drain('second')).toEqual([])
  })

  test('a single message that its queue refuses is reported as rolled back', async () => {
    const { put, begin } = await open(places, { second: ONE_MESSAGE })
    await put('second', 'filler')
    expect(await (await begin(undefined, ['second'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
  })

  test('a refused commit leaves no deduplication id, and a repeated one is discarded', async () => {
    const first = { 'x-message-deduplication': true }
    const { put, begin, drain } = await open(places, { first, second: ONE_MESSAGE })
    const commit = async (): Promise<string> => {
      const client = await begin(undefined, ['second'])
      const headers = plainToTable({ 'x-deduplication-header': 'id' })
      client.publish(1, 'first', 'once', { properties: { headers } })
      return (await client.call(1, COMMIT)).method.kind
    }
    await put('second', 'filler')
    for (const answer of ['channel.close', 'tx.commit-ok', 'tx.commit-ok']) {
      expect(await commit()).toBe(answer)
      await drain('second')
    }
    expect(await drain('first')).toEqual(['first: once'])
  })

  test('a rejection is dead-lettered only if the commit succeeds', async () => {
    const deadLetters = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'first' }
    const { put, begin, drain } = await open(places, { in: deadLetters, second: ONE_MESSAGE })
    const reject = async (): Promise<void> => {
      const client = await begin(undefined, ['second'])
      client.send(1, { kind: 'basic.get', queue: 'in', noAck: false })
      client.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false }, COMMIT)
      await client.all()
      client.vanish()
    }
    await put('in', 'order')
    await put('second', 'filler')
    await reject()
    expect(await drain('first', 'second')).toEqual(['second: filler'])
    await reject()
    expect(await drain('in', 'first', 'second')).toEqual(['first: order', 'second: result'])
  })

  test('a waiting consumer receives a committed message whose TTL is 0', async () => {
    const { connect, begin } = await open(places, { first: { 'x-message-ttl': 0 } })
    const consumer = await connect(places.first[0])
    const flags = { noLocal: false, noAck: true, exclusive: false, noWait: false }
    await consumer.call(1, { kind: 'basic.consume', queue: 'first', consumerTag: 'c', ...flags, arguments: [] })
    await (await begin(undefined, ['first', 'second'])).call(1, COMMIT)
    expect(await consumer.kinds()).toEqual(['basic.deliver'])
  })

  test('a message whose TTL is 0 waits for a slow sync, however often the queue tries to deliver', async () => {
    const { cluster, connect, begin, uidOf } = await open(places, { first: { 'x-message-ttl': 0 } })
    const consumer = await connect(places.first[0])
    await consumer.call(1, consumeOf('first', 'c'))
    const client = await begin(undefined, ['first', 'second'])
    const queue = cluster.node(places.first[0]).directory.localHandle(uidOf('first'))
    client.send(1, COMMIT)
    for (let steps = 0; steps < 1_000 && queue.readyCount === 0; steps += 1) {
      for (const { disk } of cluster.nodes) disk.step()
      for (const { disk } of cluster.nodes) disk.hold()
      await cluster.step()
    }
    expect(queue.readyCount, 'the message waits for the sync').toBe(1)

    for (let pumps = 0; pumps < 3; pumps += 1) {
      queue.deliverNow()
      await cluster.pass(10)
    }
    for (const { disk } of cluster.nodes) disk.proceed()
    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    expect(await consumer.kinds()).toEqual(['basic.deliver'])
  })

  test('a commit of several megabytes arrives whole, and leaves nothing behind', async () => {
    const { cluster, begin, drain } = await open(places)
    const client = await begin(undefined, [])
    const body = 'x'.repeat(3 * 1024 ** 2)
    for (const queue of ['first', 'second']) client.publish(1, queue, body, PERSISTENT)
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    expect((await drain('first', 'second')).map((text) => text.length - body.length)).toEqual([7, 8])
    await cluster.pass(100) // A coordinator on another node gets the forget after this time.
    for (const name of ['a', 'b', 'c']) {
      const { commits, memory, directory } = cluster.node(name).broker
      const notes = [...directory.localQueues()].flatMap((queue) => queue.notes.startingWith('transaction c'))
      expect([commits.size, memory.shares.transaction.bytes, notes.length]).toEqual([0, 0, 0])
    }
  })
})

test('a commit on one node is delivered only once it is synced', async () => {
  const { cluster, connect, begin } = await open({ first: 'a', second: 'a' })
  const consumer = await connect()
  const flags = { noLocal: false, noAck: true, exclusive: false, noWait: false }
  await consumer.call(1, { kind: 'basic.consume', queue: 'first', consumerTag: 'c', ...flags, arguments: [] })
  const client = await begin(undefined, ['first', 'second'])
  cluster.node().disk.hold()
  client.send(1, COMMIT)
  expect([await client.kinds(), await consumer.kinds()]).toEqual([[], []])
  expect(cluster.node().broker.commits.size).toBe(0) // It needs no second phase.
  cluster.node().disk.proceed()
  expect([await client.kinds(), await consumer.kinds()]).toEqual([['tx.commit-ok'], ['basic.deliver']])
})

test('a commit that finds the disk full is not delivered, and does not hold up earlier messages', async () => {
  const { cluster, put, begin, drain, connect } = await open({ in: 'a', first: 'a', second: 'a' })
  await put('first', 'earlier')
  await put('in', 'order')
  const client = await begin(undefined, ['first'])
  client.publish(1, 'second', 'x'.repeat(2 * 1024 ** 2), PERSISTENT)
  cluster.node().disk.bytesMax = 0
  client.send(1, COMMIT)
  await cluster.pass(500)
  const consumer = await connect()
  const flags = { noLocal: false, noAck: true, exclusive: false, noWait: false }
  await consumer.call(1, { kind: 'basic.consume', queue: 'first', consumerTag: 'c', ...flags, arguments: [] })
  await cluster.pass(1_000)
  expect((await consumer.all()).map(({ body }) => String(body))).toEqual(['earlier'])
  expect(await (await begin(undefined, ['in', 'in'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
  expect((await (await begin('in', [])).call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  cluster.node().disk.bytesMax = Number.POSITIVE_INFINITY
  await cluster.pass(1_000)
  expect([await client.kinds(), await consumer.kinds()]).toEqual([['tx.commit-ok'], ['basic.deliver']])
  expect(await drain('in')).toEqual([])
})

test('a prepared commit keeps its space, and its acknowledged message, after its client has gone', async () => {
  const { cluster, put, begin, drain } = await open({ in: 'a', slow: 'b', limited: 'c' }, { limited: ONE_MESSAGE })
  await put('in', 'order')
  const client = await begin('in', ['slow', 'limited'])
  cluster.node('b').disk.hold()
  client.send(1, COMMIT)
  await client.all()
  client.vanish()
  await put('limited', 'too late')
  expect(await drain('in', 'limited')).toEqual([])
  cluster.node('b').disk.proceed()
  await cluster.quiet()
  expect(await drain('in', 'slow', 'limited')).toEqual(['slow: result', 'limited: result'])
})

test('of two consumers that received the same message, only one publishes its result', async () => {
  const { cluster, put, begin, drain } = await open({ in: 'b', out: 'c' })
  await put('in', 'order')
  const first = await begin('in', ['out'])
  cluster.network.break('a' as NodeId, 'b' as NodeId)
  await cluster.pass(1_000)
  cluster.network.connect('a' as NodeId, 'b' as NodeId)
  await cluster.pass(1_000)
  expect((await (await begin('in', ['out'], 'c')).call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  expect(await first.refusal(1, COMMIT)).toBe(ROLLED_BACK)
  expect(await drain('in', 'out')).toEqual(['out: result'])
})

test('a worker that has received a message again does not commit its result twice (COMMIT-4)', async () => {
  const { cluster, put, begin, drain, uidOf } = await open({ in: 'ab', out: 'a' })
  await put('in', 'order')
  const worker = await begin(undefined, [])
  worker.send(1, consumeOf('in', 'c'))
  await cluster.quiet()
  await cluster.commit({ kind: 'transferLeader', uid: uidOf('in'), to: 'b' as NodeId })
  await cluster.pass(1_000)
  expect(await worker.kinds()).toEqual(['basic.consume-ok', 'basic.deliver', 'basic.deliver'])

  for (const deliveryTag of [1, 2]) {
    worker.publish(1, 'out', 'result', PERSISTENT)
    worker.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
  }
  expect(await worker.refusal(1, COMMIT)).toBe(ROLLED_BACK)
  expect(await drain('in', 'out')).toEqual(['in: order'])
})

test('a commit succeeds once, at whichever step the leaders change (COMMIT-5)', async () => {
  for (let steps = 0, isAnswered = false; !isAnswered; steps += 1) {
    const { cluster, put, begin, drain, uidOf } = await open({ in: 'bc', out: 'cb' })
    await put('in', 'order')
    const client = await begin('in', ['out', 'in'])
    client.send(1, COMMIT)
    for (let step = 0; step < steps; step += 1) await cluster.step()
    isAnswered = cluster.node().broker.memory.shares.transaction.bytes === 0
    cluster.shared.commit({ kind: 'transferLeader', uid: uidOf('in'), to: 'c' as NodeId })
    await cluster.commit({ kind: 'transferLeader', uid: uidOf('out'), to: 'b' as NodeId })
    await cluster.pass(3_000)
    expect(await client.kinds(), `after ${steps} steps`).toEqual(['tx.commit-ok'])
    client.vanish()
    expect(await drain('in', 'out'), `after ${steps} steps`).toEqual(['in: result', 'out: result'])
  }
})

test.each([
  ['only acknowledges', 'in', [], []],
  ['publishes to one queue', undefined, ['in', 'in'], ['in: order', 'in: result', 'in: result']],
  ['acknowledges in one queue and publishes to another', 'in', ['out'], ['out: result']],
])('a commit that %s succeeds once, at whichever step its leader is killed', async (_, source, targets, left) => {
  for (let steps = 0, isAnswered = false; !isAnswered; steps += 2) {
    const { cluster, put, begin, drain } = await open({ in: 'bc', out: 'bc' })
    await put('in', 'order')
    const client = await begin(source, targets)
    client.send(1, COMMIT)
    for (let step = 0; step < steps; step += 1) await cluster.step()
    isAnswered = cluster.node().broker.memory.shares.transaction.bytes === 0

    const { id, incarnation } = cluster.node('b')
    cluster.halt('b')
    await cluster.commit({ kind: 'nodeDown', node: id, incarnation })
    await cluster.pass(2_000)
    expect(await client.kinds(), `after ${steps} steps`).toEqual(['tx.commit-ok'])
    client.vanish()
    expect(await drain('in', 'out'), `after ${steps} steps`).toEqual(left)
  }
})

test('a commit succeeds once if its prepared part is aborted before the coordinator has the commit (SERVE-5)', async () => {
  const { cluster, put, begin, drain, uidOf } = await open({ in: 'ac', out: 'bc' })
  await put('in', 'order')
  const client = await begin('in', ['out'])
  cluster.network.port('a').hold('b')
  client.send(1, COMMIT)
  await cluster.quiet()
  await cluster.commit({ kind: 'transferLeader', uid: uidOf('in'), to: 'c' as NodeId })
  await cluster.pass(500)
  expect(cluster.node('c').broker.commits.size, 'the new leader has aborted the part').toBe(0)

  cluster.network.port('a').release('b')
  await cluster.pass(2_000)
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
  client.vanish()
  expect(await drain('in', 'out')).toEqual(['out: result'])
})

test('a commit succeeds once, at whichever step the connection to its coordinator breaks', async () => {
  for (let steps = 1, isAnswered = false; !isAnswered; steps += 1) {
    const { cluster, begin, drain } = await open({ out: 'b' })
    const client = await begin(undefined, ['out', 'out'])
    client.send(1, COMMIT)
    for (let step = 0; step < steps; step += 1) await cluster.step()
    isAnswered = cluster.node().broker.memory.shares.transaction.bytes === 0
    cluster.network.break('a' as NodeId, 'b' as NodeId)
    await cluster.quiet()
    cluster.network.connect('a' as NodeId, 'b' as NodeId)
    await cluster.pass(2_000)
    expect(await client.kinds(), `after ${steps} steps`).toEqual(['tx.commit-ok'])
    expect(await drain('out'), `after ${steps} steps`).toEqual(['out: result', 'out: result'])
  }
})

test('a commit on one node stays in one segment of the log, even beyond its end, and is recovered', async () => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel(1)
  await client.declareQueue(1, 'q', { durable: true })
  client.send(1, { kind: 'tx.select' })
  for (const mark of ['first mark', 'second mark']) client.publish(1, 'q', mark.padEnd(700_000), PERSISTENT)
  await client.call(1, COMMIT)
  const files = [...cluster.node().disk.files.values()].filter((file) => file.includes('first mark'))
  expect(files.map((file) => file.includes('second mark'))).toEqual([true])
  client.vanish()
  await cluster.restart()
  const reader = await cluster.open()
  await reader.channel(1)
  const { method } = await reader.call(1, { kind: 'queue.purge', queue: 'q', noWait: false })
  expect(method).toMatchObject({ messageCount: 2 })
})

test('a commit whose coordinator does not respond closes the connection, and still takes effect as a whole (COMMIT-2)', async () => {
  const { cluster, begin, drain } = await open({ first: 'b', second: 'c' })
  const client = await begin(undefined, ['first', 'second'])
  cluster.node('b').disk.hold()
  client.send(1, COMMIT)
  await cluster.pass(31_000)
  expect(closeText(await client.next())).toContain('541 INTERNAL_ERROR - the transaction may or may not have been')
  expect(await drain('second')).toEqual([])
  cluster.node('b').disk.proceed()
  await cluster.quiet()
  expect(await drain('first', 'second')).toEqual(['first: result', 'second: result'])
})

test('a queue that is deleted during a commit does not stop the others', async () => {
  for (const name of ['first', 'second'] as QueueName[]) {
    const { cluster, begin, drain, uidOf } = await open({ first: 'a', second: 'b', third: 'c' })
    const client = await begin(undefined, ['first', 'second', 'third'])
    cluster.node('c').disk.hold()
    client.send(1, COMMIT)
    await client.all()
    await cluster.commit({ kind: 'deleteQueue', vhost, name, uid: uidOf(name), force: false })
    cluster.node('c').disk.proceed()
    await cluster.pass(1_000)
    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    expect(await drain('third')).toEqual(['third: result'])
  }
})

test('a commit is not reported as successful if a queue rolled back because the decision was deleted', async () => {
  const { cluster, begin, drain, uidOf } = await open({ first: 'a', second: 'b', third: 'c' })
  const client = await begin(undefined, ['first', 'second', 'third'])
  cluster.node().disk.hold()
  client.send(1, COMMIT)
  await client.all()
  cluster.network.break('a' as NodeId, 'c' as NodeId)
  cluster.node().disk.proceed()
  await cluster.quiet()
  await cluster.commit({ kind: 'deleteQueue', vhost, name: 'first' as QueueName, uid: uidOf('first'), force: false })
  await cluster.pass(3_000)
  cluster.network.connect('a' as NodeId, 'c' as NodeId)
  await cluster.pass(3_000)
  expect([await drain('second', 'third'), await client.kinds()]).toEqual([['second: result'], ['connection.close']])
  expect(['a', 'b', 'c'].map((name) => cluster.node(name).broker.commits.size)).toEqual([0, 0, 0])
})

test('a commit that only acknowledges succeeds if the disk becomes full while it waits', async () => {
  const { cluster, put, begin } = await open({ in: 'a', other: 'a' })
  await put('in', 'order')
  const [client, publisher] = [await begin('in', []), await begin(undefined, [])]
  publisher.publish(1, 'other', 'x'.repeat(4_000_000), PERSISTENT)
  cluster.node().disk.hold()
  publisher.send(1, COMMIT)
  await publisher.all()
  client.send(1, COMMIT)
  await client.all()
  cluster.node().disk.bytesMax = 0
  cluster.node().disk.proceed()
  await cluster.pass(2_000)
  expect([cluster.node().messageLog.isDiskFull, await client.kinds()]).toEqual([true, ['tx.commit-ok']])
})

test('a single message above the limit of its vhost is reported as rolled back by another node', async () => {
  const { cluster, put, begin } = await open({ out: 'b' })
  const limit = { vhost, component: 'vhost-limits', name: 'limits', value: '{"max-length-bytes":10}' }
  await cluster.commit({ kind: 'setParameter', ...limit })
  await put('out', 'filler')
  await cluster.pass(2_000)
  expect(await (await begin(undefined, ['out'])).refusal(1, COMMIT)).toBe(
    `${ROLLED_BACK}: the limit max-length-bytes (10) of vhost '/' is reached`,
  )
})

test('a coordinator reports that it has no decision only once its mirror agrees (SERVE-2)', async () => {
  const { cluster, uidOf } = await open({ q: 'ab' })
  const answers: string[] = []
  cluster.network.port('a').hold('b')
  const { directory } = cluster.node().broker
  const inquiry = JSON.stringify({ kind: 'inquire', id: 'id', attempt: 1 })
  directory.commits.answer(directory.localQueue(uidOf('q')).handle.commits, inquiry, (text) =>
    answers.push(JSON.parse(text).kind),
  )
  await cluster.quiet()
  expect(answers).toEqual([])
  cluster.network.port('a').release('b')
  await cluster.quiet()
  expect(answers).toEqual(['refused'])
})

test('an attempt that was sent to an earlier epoch of the coordinator does not begin (SERVE-3)', async () => {
  const { cluster, begin, uidOf } = await open({ first: 'bc', second: 'bc' })
  const client = await begin(undefined, ['first', 'second'])
  const delayed = vi.spyOn(cluster.node('b').broker.directory.commits, 'answer').mockReturnValue()
  client.send(1, COMMIT)
  await cluster.quiet()
  const [{ uid }, request] = delayed.mock.calls[0]
  for (const name of ['first', 'second']) await cluster.commit({ kind: 'transferLeader', uid: uidOf(name), to: 'c' })
  const { directory } = cluster.node('c').broker
  const answers: string[] = []
  directory.commits.answer(directory.localQueue(uid).handle.commits, request, (text) =>
    answers.push(JSON.parse(text).kind),
  )
  expect([JSON.parse(request).kind, answers]).toEqual(['commit', ['unsent']])
})

test('the messages of a part are not delivered before their mirror has them (PART-3)', async () => {
  const { cluster, connect, begin, uidOf } = await open({ first: 'a', second: 'bc' })
  const consumer = await connect('b')
  await consumer.call(1, consumeOf('second', 'c'))
  const client = await begin(undefined, ['first', 'second'])
  cluster.node('c').disk.hold()
  client.send(1, COMMIT)
  expect(await consumer.kinds(), 'before the mirror has synced').toEqual([])
  expect(cluster.node('b').directory.localQueue(uidOf('second')).readyCount, 'written with the decision').toBe(1)

  cluster.node('c').disk.proceed()
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
  expect(await consumer.kinds()).toEqual(['basic.deliver'])
})

test.each(['durable', 'transient'])(
  'an acknowledgement survives a crash just after a commit that a %s queue decides (DECIDE-5)',
  async (kind) => {
    const { cluster, begin, put, drain } = await open({})
    const declared = { kind: 'declareQueue', vhost, exclusive: false, serverNamed: false, arguments: [], mirrors: [] }
    await cluster.commit({ ...declared, leader: 'b', name: 'in', durable: true, autoDelete: true })
    await cluster.commit({ ...declared, leader: 'c', name: 'out', durable: kind === 'durable', autoDelete: false })
    await cluster.pass(1_000)
    await put('in', 'order')
    const client = await begin('in', ['out'], 'b')
    client.send(1, COMMIT)
    await cluster.quiet()
    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    for (const name of ['b', 'c']) await cluster.restart(name, true)
    await cluster.pass(5_000)
    expect(await drain('in')).toEqual([])
  },
)

test('a message whose commit is not safe yet is neither browsed nor moved (PART-3)', async () => {
  const { cluster, begin, drain, uidOf } = await open({ out: 'bc', other: 'b' })
  const queue = cluster.node('b').directory.localQueue(uidOf('out'))
  const browsed = (): number => {
    const pages: BrowsedPage[] = []
    queue.browse(0, 10, (page) => pages.push(page.value))
    return pages[0].messages.length
  }
  const client = await begin(undefined, ['out', 'out'])
  cluster.node('c').disk.hold()
  client.send(1, COMMIT)
  await cluster.quiet()
  expect.soft(browsed(), 'before the decision is safe').toBe(0)

  const [index] = queue.peek().near(0, false, 1)
  const target = { exchange: '', routingKey: 'other', extraKeys: [], headers: [] }
  queue.operator.mover.move({ index, isCopy: false, targetOf: () => target, done: () => {} })
  await cluster.quiet()
  expect(await drain('other')).toEqual([])

  cluster.node('c').disk.proceed()
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
  expect(browsed(), 'after the commit').toBe(2)
})

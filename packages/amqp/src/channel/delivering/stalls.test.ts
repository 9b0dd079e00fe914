/** Consumers and exclusive queues during a stall of their node, or of their queue's node. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../../test-support/stalling-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const DELETE = { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false } as const
const QUEUES = {
  durable: {},
  transient: { durable: false },
  'auto-delete': { autoDelete: true },
  expiring: { table: { 'x-expires': 2000 } },
}

describe.each(Object.entries(QUEUES))('a consumer of a remote %s queue (RESUME-1, SUSPENDED-1)', (_, facts) => {
  test.each(['a', 'c'])('resumes after a long stall of node %s', async (node) => {
    const { cluster, consumer, stall, resume, publish } = await openStalling(facts)
    const worker = await consumer('a')

    await stall(node)
    await passSlowly(cluster, node === 'c' ? 90_000 : 40_000)
    await resume(node)
    await publish('job')

    expect(await eventsOf(worker)).toEqual(['job'])
  })

  test('continues after an absence that breaks no lane', async () => {
    const { cluster, consumer, declare, publish } = await openStalling(facts)
    const worker = await consumer('a')

    cluster.node('c').metadata.isLagging = true
    await declare('nodeUnreachable', 'c')
    await declare('nodeReturned', 'c')
    cluster.node('c').metadata.isLagging = false
    await publish('job')

    expect(await eventsOf(worker)).toEqual(['job'])
  })
})

describe('a suspended consumer', () => {
  test('is not cancelled by x-cancel-on-ha-failover while the leader stays', async () => {
    const { consumer, stall, resume, publish } = await openStalling()
    const worker = await consumer('a', { arguments: plainToTable({ 'x-cancel-on-ha-failover': true }) })

    await stall('c')
    await resume('c')
    await publish('job')

    expect(await eventsOf(worker)).toEqual(['job'])
  })

  test.each([true, false])("is cancelled when its queue's node is gone (durable: %s)", async (durable) => {
    const { cluster, consumer, stall, declare } = await openStalling({ durable })
    const worker = await consumer('a')

    await stall('c')
    await declare('nodeDown', 'c')
    await cluster.pass(500)

    expect(await eventsOf(worker)).toEqual(['basic.cancel'])
  })

  test('loses its connection, and then its queue, if the lane stays broken (RESUME-3, SUSPENDED-3)', async () => {
    const { cluster, consumer, hasQueue } = await openStalling({ autoDelete: true })
    const worker = await consumer('a')

    cluster.network.break('a', 'c')
    await passSlowly(cluster, 59_000)
    expect(await eventsOf(worker)).toEqual([])
    await passSlowly(cluster, 2000)
    expect(await eventsOf(worker)).toEqual(['connection.close'])
    expect(hasQueue()).toBe(true)
    await passSlowly(cluster, 10_000)
    expect(hasQueue()).toBe(false)
  })

  test.each(['a', 'c'])('on node %s loses its connection if its auto-delete queue is replaced', async (node) => {
    const { cluster, consumer, client, stall } = await openStalling({ durable: false, autoDelete: true })
    const worker = await consumer(node)

    await stall('c')
    await (await client('b')).declareQueue(1, 'q')
    await cluster.pass(500)

    expect(await eventsOf(worker)).toEqual(['connection.close'])
  })

  test('keeps its queue when the last other consumer leaves, and from if-unused', async () => {
    const { cluster, consumer, hasQueue } = await openStalling({ autoDelete: true })
    await consumer('a')
    const other = await consumer('b')

    cluster.network.break('a', 'c')
    await other.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })

    expect(hasQueue()).toBe(true)
    expect(await other.refusal(1, { ...DELETE, ifUnused: true })).toContain('in use')
  })

  test('that has resumed deletes its auto-delete queue as soon as it cancels', async () => {
    const { consumer, stall, resume, hasQueue } = await openStalling({ autoDelete: true })
    const worker = await consumer('a')
    await stall('c')
    await resume('c')

    await worker.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })

    expect(hasQueue()).toBe(false)
  })
})

describe.each(['auto-delete', 'expiring'])('an %s queue is deleted (SUSPENDED-3)', (kind) => {
  test('if its suspended consumer has left', async () => {
    const { cluster, consumer, stall, resume, hasQueue } = await openStalling(QUEUES[kind])
    const worker = await consumer('a')

    await stall('c')
    worker.vanish()
    await resume('c')
    await passSlowly(cluster, 13_000)

    expect(hasQueue()).toBe(false)
  })

  test("if its consumer's node is gone", async () => {
    const { cluster, consumer, stall, declare, hasQueue } = await openStalling(QUEUES[kind])
    await consumer('a')

    await stall('a')
    await declare('nodeDown', 'a')
    await cluster.pass(3000)

    expect(hasQueue()).toBe(false)
  })
})

test('an auto-delete queue waits for a client that its absent node has closed', async () => {
  const { cluster, consumer, publish, declare } = await openStalling({ autoDelete: true })
  await consumer('a')
  await publish('job')

  await declare('nodeUnreachable', 'a')
  await declare('nodeReturned', 'a')
  await passSlowly(cluster, 6000)

  expect(await eventsOf(await consumer('a'))).toEqual(['job'])
})

describe('an exclusive consumer (SUSPENDED-2)', () => {
  test('keeps others out while only its lane is broken', async () => {
    const { cluster, consumer, client, publish } = await openStalling()
    const holder = await consumer('a', { exclusive: true })

    cluster.network.break('a', 'c')
    expect(await (await client('b')).refusal(1, consumeOf('q'))).toContain('in exclusive use')
    cluster.network.connect('a', 'c')
    await cluster.pass(1000)
    await publish('job')

    expect(await eventsOf(holder)).toEqual(['job'])
  })

  test('is closed and succeeded when its node is unreachable', async () => {
    const { cluster, consumer, stall, publish } = await openStalling()
    await consumer('a', { exclusive: true })

    await stall('a')
    const successor = await consumer('b', { exclusive: true })
    await publish('job')

    expect(cluster.node('a').broker.connectionCount).toBe(0)
    expect(await eventsOf(successor)).toEqual(['job'])
  })
})

test.each([
  ['replaced', 'lock', 0],
  ['left alone', 'other', 1],
])('the owner of an exclusive queue is closed only if the queue is lost: %s (ABSENCE-6)', async (_, name, count) => {
  const { cluster, client, stall } = await openStalling()
  await (await client('c')).declareQueue(1, 'lock', { exclusive: true })

  await stall('c')
  await (await client('a')).declareQueue(1, name, { exclusive: true })

  expect(cluster.node('c').broker.connectionCount).toBe(count)
})

describe('a user whose permission is revoked receives nothing', () => {
  const REVOKE = { kind: 'setPermissions', user: 'u', vhost: '/', configure: '', write: '', read: '' } as const

  async function openWithUser(node: string) {
    const opened = await openStalling()
    await opened.cluster.addUser('u', { configure: '', write: '', read: '.*' })
    return { ...opened, worker: await opened.consumer(node, {}, { user: 'u' }) }
  }

  test('although its node learns of that after the lane has reopened (RESUME-2)', async () => {
    const { cluster, worker, publish } = await openWithUser('a')
    const { metadata } = cluster.node('a')
    Object.assign(metadata, { isLagging: true, hasLease: false })
    cluster.network.break('a', 'c')
    await cluster.commit(REVOKE)
    await publish('secret')

    cluster.network.connect('a', 'c')
    await cluster.quiet()
    await cluster.pass(50)
    Object.assign(metadata, { isLagging: false, hasLease: true })
    await cluster.quiet()
    await cluster.pass(50)

    expect(await eventsOf(worker)).toEqual(['channel.close'])
  })

  test('from a queue of the returning node (ABSENCE-9)', async () => {
    const { cluster, worker, publish, declare } = await openWithUser('c')

    await declare('nodeUnreachable', 'c')
    await cluster.commit(REVOKE)
    await declare('nodeReturned', 'c')
    await publish('secret')

    expect(await eventsOf(worker)).toEqual(['channel.close'])
  })
})

test('a mirrored auto-delete queue lets the client of a failed node recover elsewhere (SUSPENDED-3)', async () => {
  const { cluster, consumer, stall, declare, hasQueue } = await openStalling({ autoDelete: true })
  const policy = { vhost: '/', name: 'ha', pattern: '^q$', applyTo: 'queues', priority: 0 }
  await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
  await consumer('a')

  await stall('a')
  await declare('nodeDown', 'a')
  await passSlowly(cluster, 3000)
  expect(hasQueue()).toBe(true)

  await passSlowly(cluster, 10_000)
  expect(hasQueue()).toBe(false)
})

describe('a consumer that has left during a stall (SUSPENDED-4)', () => {
  async function afterDeparture(facts, leave = (holder) => holder.vanish()) {
    const opened = await openStalling(facts)
    const holder = await opened.consumer('a', { exclusive: true })
    await opened.stall('c')
    await leave(holder)
    await opened.resume('c')
    return opened
  }

  test.each([
    ['a', {}],
    ['b', { autoDelete: true }],
    ['c', { autoDelete: true }],
  ])('makes way for a successor on node %s, with the backlog of a queue with %j', async (node, facts) => {
    const { consumer, publish } = await afterDeparture(facts)
    await publish('job')

    expect(await eventsOf(await consumer(node, { exclusive: true }))).toEqual(['job'])
  })

  test('by cancelling does not keep its queue from if-unused', async () => {
    const cancel = (holder) => holder.call(1, { kind: 'basic.cancel', consumerTag: 't', noWait: false })
    const { client, hasQueue } = await afterDeparture({}, cancel)

    await (await client('b')).call(1, { ...DELETE, ifUnused: true })

    expect(hasQueue()).toBe(false)
  })
})

describe('a transient queue of an unreachable node (ABSENCE-4, REQUEST-5)', () => {
  const flags = { passive: false, durable: false, exclusive: false, autoDelete: false, noWait: false }
  const DECLARE = { kind: 'queue.declare', queue: 'q', ...flags, arguments: [] } as const

  async function stalledWithMessage() {
    const stalling = await openStalling({ durable: false })
    await stalling.publish('job')
    await stalling.stall('c')
    return { ...stalling, worker: await stalling.client('b') }
  }

  test.each([
    ['returns', 1],
    ['is gone', 0],
  ])('makes a declaration wait until the node %s', async (end, messageCount) => {
    const { cluster, worker, resume, declare } = await stalledWithMessage()

    worker.send(1, DECLARE)
    await passSlowly(cluster, 50_000)
    expect(await eventsOf(worker), 'no response during the stall').toEqual([])
    await (end === 'returns' ? resume('c') : declare('nodeDown', 'c'))
    await passSlowly(cluster, 500)

    expect(await worker.all()).toMatchObject([{ method: { kind: 'queue.declare-ok', messageCount } }])
  })

  test('makes a declaration fail once this node has lost the quorum', async () => {
    const { cluster, worker } = await stalledWithMessage()
    worker.send(1, DECLARE)
    await passSlowly(cluster, 5000)

    cluster.node('b').metadata.servesAlone = true
    await passSlowly(cluster, 4000)

    expect(await eventsOf(worker)).toEqual(['channel.close'])
  })

  test('is reported as down to a passive declaration', async () => {
    const { worker } = await stalledWithMessage()

    expect(await worker.refusal(1, { ...DECLARE, passive: true })).toContain('is down or inaccessible')
  })

  test('can be deleted', async () => {
    const { worker, hasQueue } = await stalledWithMessage()

    await worker.call(1, DELETE)

    expect(hasQueue()).toBe(false)
  })

  test('is unlike a durable queue, whose declaration is refused at once', async () => {
    const { client, stall } = await openStalling()
    await stall('c')

    expect(await (await client('b')).refusal(1, { ...DECLARE, durable: true })).toContain('is down or inaccessible')
  })
})

/** Node `A` leads a queue, and learns from one metadata snapshot that `B` has led it and that `A` leads it again. */

import { type PlainTable, plainToTable } from '@warren/codec'
import { type LogIndex, type PolicyName, present } from '@warren/kernel'
import { afterEach, expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'
import { A, B, C } from '../../../../test-support/queue-fakes.ts'
import { QueueRoles } from '../../directory/roles/queue-roles.ts'

const HOLDER = { connectionId: 'other', channelName: 'other', consumerTag: 'other' }
const POLICY = { 'ha-mode': 'nodes', 'ha-sync-mode': 'automatic', 'ha-promote-on-failure': 'always' }
const DORMANT_AFTER_MS = 1_000

afterEach(() => {
  vi.restoreAllMocks()
})

async function open(declared: PlainTable = {}, dormantAfterMs = Number.POSITIVE_INFINITY) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, [A, B, C])
  const node = cluster.node(A)
  const names = [A, B].map((id) => present(node.metadata.current.member(id)).name)
  const definition = JSON.stringify({ ...POLICY, 'ha-params': names })
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '^q$', applyTo: 'queues', priority: 0 } as const
  await cluster.commit({ kind: 'setPolicy', ...policy, definition })
  const uid = await cluster.declare('q', A, { arguments: declared })
  const tracker = new TestTracker()
  const handle = () => cluster.handle(A, uid)
  const publish = (text: string, group = 'one') =>
    cluster.publish(A, [handle()], text, { tracker, properties: { headers: plainToTable({ group }) } })
  publish('first')
  publish('second')
  await cluster.quiet()

  async function promoteInterimLeader(): Promise<void> {
    node.metadata.isLagging = true
    await cluster.commit({ kind: 'nodeUnreachable', node: A, incarnation: node.incarnation })
    expect(cluster.record(C, uid).leader).toBe(B)
  }

  /** A client of `C` takes the first message, and claims it from the next leader. */
  async function holdFirstMessage(): Promise<LogIndex> {
    const { index, text } = await cluster.take(cluster.handle(C, uid))
    expect(text).toBe('first')
    cluster.node(C).directory.claims.holders.add({
      claim: (_queue, claims) => claims.push({ ...HOLDER, indexes: [index] }),
      unackedSources: () => [],
      groupsLost() {},
    })
    return index
  }

  async function returnBySnapshot(beforeRestore?: () => void): Promise<void> {
    await cluster.commit({ kind: 'nodeReturned', node: A, incarnation: node.incarnation })
    await cluster.commit({ kind: 'nodeDown', node: B, incarnation: cluster.node(B).incarnation })
    expect(cluster.record(C, uid)).toMatchObject({ leader: A, epoch: 3 })

    // As with a snapshot, the roles get no events, and are then reconciled with the latest records.
    const onEvents = vi.spyOn(QueueRoles.prototype, 'onEvents').mockImplementation(() => {})
    node.metadata.isLagging = false
    await cluster.shared.step()
    const roles = present(onEvents.mock.contexts[0]) as QueueRoles
    onEvents.mockRestore()
    beforeRestore?.()
    roles.reconcile()
  }
  return { cluster, node, uid, tracker, handle, publish, promoteInterimLeader, holdFirstMessage, returnBySnapshot }
}

test('CLAIM-1: a message group stays with the client of another node that holds it', async () => {
  const led = await open({ 'x-message-group-key': 'group' })
  const { cluster, uid } = led
  led.publish('free', 'two')
  await cluster.quiet()
  await led.promoteInterimLeader()
  const index = await led.holdFirstMessage()

  await led.returnBySnapshot()
  const sink = new TestSink()
  consume(led.handle(), sink)
  await cluster.pass(500)
  expect(sink.seen).toEqual(['free*'])

  cluster.handle(C, uid).settle(index, 'ack')
  await cluster.pass(500)
  expect(sink.seen).toEqual(['free*', 'second*'])
})

test('CLAIM-1: a dormant queue collects the claims too', async () => {
  const led = await open({ 'x-single-active-consumer': true }, DORMANT_AFTER_MS)
  await led.cluster.pass(3 * DORMANT_AFTER_MS)
  await led.promoteInterimLeader()
  await led.holdFirstMessage()
  expect(led.node.directory.dormant.size).toBe(1)

  await led.returnBySnapshot()
  await led.cluster.quiet()

  expect(led.node.directory.localQueue(led.uid)?.numbers()).toMatchObject({
    messagesReady: 1,
    messagesUnacknowledged: 1,
  })
})

test('a message that was published during a load is redelivered', async () => {
  const led = await open({ 'x-max-priority': 3 })
  await led.promoteInterimLeader()

  await led.returnBySnapshot(() => {
    const queue = present(led.node.directory.localQueue(led.uid))
    Object.assign(led.node.turn, { sliceMessages: 1 })
    queue.pump.reorder()
    expect(queue.machine.stored.unloaded).toBeDefined()
    led.publish('third')
  })

  expect(await led.cluster.texts(led.handle(), 3)).toEqual(['first*', 'second*', 'third*'])
})

test.each([{}, { 'x-max-priority': 3 }])('with the arguments %j, only the backlog is redelivered', async (declared) => {
  const led = await open(declared)

  await led.promoteInterimLeader()
  await led.returnBySnapshot()
  led.publish('new')

  expect(await led.cluster.texts(led.handle(), 4)).toEqual(['first*', 'second*', 'new', ''])
})

test('a pending publish is nacked, and the confirmed messages stay, also those that a consumer holds', async () => {
  const led = await open()
  const sink = new TestSink(1)
  consume(led.handle(), sink)
  await led.promoteInterimLeader()
  led.publish('pending')
  await led.cluster.quiet()
  expect(led.tracker.state).toBe('aaw')

  await led.returnBySnapshot()
  await led.cluster.quiet()

  expect(led.tracker.state).toBe('aan')
  expect(sink.cancellation).toBe('leaderDown')
  expect(await led.cluster.texts(led.handle(), 2)).toEqual(['first*', 'second*'])
})

test('RATE-3: a limited queue has no tokens', async () => {
  const led = await open({ 'x-max-delivery-rate': 1 })
  await led.cluster.pass(2_000)
  await led.promoteInterimLeader()
  await led.returnBySnapshot()

  const sink = new TestSink()
  consume(led.handle(), sink)
  await led.cluster.quiet()
  expect(sink.seen).toEqual([])

  await led.cluster.pass(1_000)
  expect(sink.seen).toEqual(['first*'])
})

test('an unused queue still expires', async () => {
  const led = await open({ 'x-expires': 2_000 })
  await led.promoteInterimLeader()
  await led.returnBySnapshot()

  await led.cluster.pass(3_000)

  expect(led.node.directory.isKnown(led.uid)).toBe(false)
})

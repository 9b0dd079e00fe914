/** Pausing a queue and moving it to another node, on virtual time. */
import { plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { answer, consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { REQUEST_TIMEOUT_MS } from '../remote/peers/client/queue-requests.ts'

const QUORUM = { 'x-queue-type': 'quorum' }

async function open(table = {}, texts = ['1', '2', '3'], cluster?: QueueCluster) {
  cluster ??= await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a', { arguments: table })
  const publish = async (text: string, options = {}, node = 'a') => {
    cluster.publish(node, [cluster.handle(node, uid)], text, options)
    await cluster.quiet()
  }
  const commit = async (command: object) => {
    cluster.shared.commit(command)
    await pass(cluster, 1)
  }
  const setPaused = (isPaused: boolean) =>
    commit({ kind: 'setQueuePaused', vhost: VHOST, name: 'q', pausedAtMs: isPaused ? 1 : undefined })
  for (const text of texts) await publish(text)
  return { cluster, uid, publish, commit, setPaused }
}

async function pass(cluster: QueueCluster, seconds: number): Promise<void> {
  for (let step = 0; step < seconds * 10; step += 1) {
    cluster.time.advance(100)
    await cluster.quiet()
  }
}

test.each(['a', 'b'])('a consumer on node %s gets nothing during a pause, and then the rest in order', async (node) => {
  const { cluster, uid, publish, setPaused } = await open()
  const sink = new TestSink(1)
  const queue = cluster.handle(node, uid)
  consume(queue, sink) // Another node has received the other messages ahead of the consumer's credit.
  await cluster.quiet()
  await setPaused(true)
  queue.settle(sink.indexes[0], 'ack')
  sink.give(10)
  await publish('4')
  expect(await cluster.texts(queue, 1)).toEqual([''])
  expect(sink.seen).toEqual(['1'])
  expect(cluster.node('a').directory.localQueue(uid).machine.counts.acknowledged).toBe(1)
  await setPaused(false)
  expect(sink.seen).toEqual(['1', '2', '3', '4'])
})

test.each(['a', 'b'])('a paused queue answers the drain of a consumer with a selector on node %s', async (node) => {
  const { cluster, uid, setPaused } = await open()
  await setPaused(true)
  const sink = new TestSink(2)
  consume(cluster.handle(node, uid), sink, { arguments: plainToTable({ 'x-jms-selector': 'TRUE' }) })
  await cluster.quiet()
  const [drained, done] = answer()
  sink.handle.afterDeliveries(() => done({ ok: true, value: true }))
  await cluster.quiet()
  expect([drained.count, sink.seen]).toEqual([1, []])
  await setPaused(false)
  expect(sink.seen).toEqual(['1', '2'])
})

test('a paused queue stays paused when its leader fails', async () => {
  const { cluster, uid, commit, setPaused } = await open(QUORUM)
  await setPaused(true)
  await commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  const queue = cluster.handle(cluster.record('b', uid).leader, uid)
  expect(await cluster.texts(queue, 1)).toEqual([''])
  await setPaused(false)
  expect(await cluster.texts(queue, 3)).toEqual(['1', '2', '3'])
})

test.each(['b', 'c'])('a consumer that waited for publishes avoids the leader that %s replaced', async (to) => {
  const { cluster, uid, commit } = await open(QUORUM)
  const outdated = cluster.handle('c', uid)
  const afterPublishes = vi.spyOn(outdated.resendBuffer, 'afterPublishes').mockImplementation(() => {})
  const subscribed = consume(outdated, new TestSink())
  cluster.node('a').metadata.isLagging = true
  await commit({ kind: 'transferLeader', uid, to })
  afterPublishes.mock.calls[0][0]()
  expect(subscribed.refused).toEqual({ kind: 'leaderDown' })
})

test.each(['b', 'c'])('a replaced leader activates no consumer for one that has left it for %s', async (to) => {
  const { cluster, uid, commit } = await open({ ...QUORUM, 'x-single-active-consumer': true })
  const [active, waiting] = [new TestSink(1), new TestSink()]
  consume(cluster.handle('c', uid), active)
  await cluster.quiet()
  consume(cluster.handle('a', uid), waiting)
  cluster.node('a').metadata.isLagging = true
  await commit({ kind: 'transferLeader', uid, to })
  expect([active.seen, waiting.seen]).toEqual([['1'], []])
  // The wait ends, because a leader that lags behind the metadata keeps the queue open.
  const { machine } = cluster.node('a').directory.localQueue(uid)
  const activity = () => machine.consumers().map(({ isActive }) => isActive)
  expect(activity()).toEqual([false])
  cluster.time.advance(REQUEST_TIMEOUT_MS)
  await cluster.quiet()
  expect(activity()).toEqual([true])
})

test('a move waits for the publishes that were sent before the queue had a mirror (MIRROR-9)', async () => {
  const { cluster, uid, publish, commit } = await open({}, [])
  const tracker = new TestTracker()
  cluster.network.port('c').hold('a')
  await publish('early', { tracker }, 'c')
  await commit({ kind: 'moveQueue', uid, node: 'b' })
  await pass(cluster, 2)
  await publish('later', { tracker }, 'c')
  expect(cluster.record('a', uid).leader).toBe('a')

  cluster.network.port('c').release('a')
  await pass(cluster, 1)

  expect(cluster.record('a', uid).leader).toBe('b')
  expect(tracker.state).toBe('aa')
  expect(await cluster.texts(cluster.handle('b', uid), 3)).toEqual(['early', 'later*', ''])
})

test('a publish waits for a new leader that has not applied its move yet', async () => {
  const { cluster, uid, publish, commit } = await open({}, [])
  const tracker = new TestTracker()
  cluster.network.port('c').hold('a')
  await commit({ kind: 'moveQueue', uid, node: 'b' })
  cluster.node('b').metadata.isLagging = true
  cluster.network.port('c').release('a')
  await cluster.quiet()
  expect(cluster.record('c', uid)).toMatchObject({ leader: 'b', mirrors: [] })
  await publish('first', { tracker }, 'c')

  cluster.node('b').metadata.isLagging = false
  await pass(cluster, 1)

  expect(tracker.state).toBe('a')
})

test('a publish that a stalled lane has delayed while its queue moved away and back is refused (PEERSERVER-6)', async () => {
  const { cluster, uid, publish, commit } = await open({}, [])
  const tracker = new TestTracker()
  cluster.network.port('c').hold('a')
  await publish('early', { tracker }, 'c')
  await commit({ kind: 'moveQueue', uid, node: 'b' })
  await pass(cluster, 6) // The deadline of MIRROR-9.
  await publish('later', { tracker }, 'c')
  await commit({ kind: 'moveQueue', uid, node: 'a' })
  await pass(cluster, 1)
  expect(cluster.record('a', uid)).toMatchObject({ leader: 'a', mirrors: [] })
  cluster.network.port('c').release('a')
  await pass(cluster, 1)
  expect([tracker.state, await cluster.texts(cluster.handle('a', uid), 2)]).toEqual(['na', ['later', '']])
})

test.each([
  ['b', 'untracked'],
  ['b', 'tracked'],
  ['b a', 'untracked'],
  ['b a', 'tracked'],
])(
  'a publish without a confirm that a stalled lane has delayed follows its queue to %s, %s (PEERSERVER-7)',
  async (path, kind) => {
    const { cluster, uid, publish, commit } = await open({}, [])
    const stays = await cluster.declare('stays', 'a')
    const tracker = kind === 'tracked' ? new TestTracker() : undefined
    cluster.network.port('c').hold('a')
    cluster.publish('c', [cluster.handle('c', uid), cluster.handle('c', stays)], 'early', { tracker, mayWait: true })
    await publish('second', { mayWait: true }, 'c')
    for (const node of path.split(' ')) {
      await commit({ kind: 'moveQueue', uid, node })
      await pass(cluster, 6) // The deadline of MIRROR-9.
      expect(cluster.record('a', uid)).toMatchObject({ leader: node, mirrors: [] })
    }
    cluster.network.port('c').release('a')
    await pass(cluster, 1)

    expect(await cluster.texts(cluster.handle('b', uid), 3)).toEqual(['early', 'second', ''])
    expect(await cluster.texts(cluster.handle('a', stays), 2)).toEqual(['early', ''])
    expect(tracker?.state).toBe(kind === 'tracked' ? 'a' : undefined)
  },
)

test.each(['a', 'c'])('a new queue that moves before its first session confirms a publish of node %s', async (node) => {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const tracker = new TestTracker()
  for (const mirror of ['b', 'c']) cluster.network.port('a').hold(mirror)
  const uid = await cluster.declare('q', 'a', { arguments: QUORUM })
  cluster.publish(node, [cluster.handle(node, uid)], 'first', { tracker })
  await cluster.quiet()
  cluster.shared.commit({ kind: 'moveQueue', uid, node: 'b' })
  await pass(cluster, 0.1)
  expect(cluster.record('b', uid).leader).toBe('b')
  for (const mirror of ['b', 'c']) cluster.network.port('a').release(mirror)
  await pass(cluster, 1)

  expect(tracker.state).toBe('a')
  // Only the former leader itself knows that it has not delivered the message.
  expect(await cluster.texts(cluster.handle('b', uid), 2)).toEqual([node === 'a' ? 'first' : 'first*', ''])
})

test('messages expire and overflow during a pause, although a consumer has credit', async () => {
  const { cluster, uid, publish, setPaused } = await open({ 'x-max-length': 2, 'x-message-ttl': 5000 }, [])
  const sink = new TestSink()
  consume(cluster.handle('a', uid), sink)
  await setPaused(true)
  for (const text of ['1', '2', '3']) await publish(text)
  expect(cluster.node('a').directory.localQueue(uid).readyCount).toBe(2)
  await pass(cluster, 6)
  await publish('4')
  await setPaused(false)
  expect(sink.seen).toEqual(['4'])
})

test('a paused queue with paged-out messages moves, stays paused, and has marked none as redelivered', async () => {
  const { cluster, uid, publish, commit, setPaused } = await open({}, [], await QueueCluster.paging('a', 'b'))
  const texts = Array.from({ length: 200 }, (_, number) => `m${number}`)
  for (const text of texts) await publish(text, { bytes: 10_000 })
  await setPaused(true)
  expect(await cluster.texts(cluster.handle('a', uid), 1)).toEqual([''])
  await commit({ kind: 'moveQueue', uid, node: 'b' })
  await pass(cluster, 10)
  expect(cluster.record('a', uid)).toMatchObject({ leader: 'b', mirrors: [], parted: [], move: undefined })
  expect(await cluster.texts(cluster.handle('b', uid), 1)).toEqual([''])
  await setPaused(false)
  expect(await cluster.texts(cluster.handle('a', uid), texts.length)).toEqual(texts)
})

test('a quorum queue with two replicas delays its confirms during a move, and refuses publishes after a failure (MIRROR-6)', async () => {
  const { cluster, uid, publish, commit } = await open({ ...QUORUM, 'x-quorum-initial-group-size': 2 })
  const tracker = new TestTracker()
  cluster.network.port('a').hold('b')
  await commit({ kind: 'moveQueue', uid, node: 'b' })
  expect(cluster.record('b', uid)).toMatchObject({ leader: 'b', syncSet: ['b'] })
  await publish('4', { tracker }, 'b')
  expect(tracker.state).toBe('w')
  cluster.network.port('a').release('b')
  await pass(cluster, 2)
  expect(tracker.state).toBe('a')

  cluster.network.port('b').hold('a')
  await commit({ kind: 'moveQueue', uid, node: 'a' })
  await commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
  await publish('5', { tracker })
  expect(tracker.state).toBe('an')
})

import { expect, test } from 'vitest'
import { countSlices, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { membersOf } from '../registry/run-action.ts'
import {
  contentPlaces,
  isMirrored,
  isQueueDown,
  isQuorumCritical,
  isUnreplicatedSession,
  movingTo,
  queueMemoryBytes,
  queueNumbers,
  queueState,
  queueStatistics,
} from './queue-view.ts'

const NUMBERS = { messagesReady: 10, messageBytesReady: 100, messagesUnacknowledged: 3, messageBytesUnacknowledged: 30 }

test.each([
  ['its state says so', 'down', true],
  ['its leader has stopped', 'running', false],
])('a queue is down if %s', (_, state, running) => {
  expect(isQueueDown({ state, leader: 'a' }, new Map([['a', { running }]]))).toBe(true)
})

test('a queue whose only lagging replica is down is not synchronising', () => {
  const cluster = new OperatorCluster()
  cluster.declare('q', QUORUM)
  cluster.stop('c')

  expect(queueState({ record: cluster.queue('q'), members: membersOf(cluster), statistics: { syncing: 5 } })).toBe(
    'running',
  )
})

test('paged-out messages count as ready and of average size', () => {
  expect(contentPlaces({ ...NUMBERS, messagesPagedOut: 4 })).toMatchObject({
    message_bytes_paged_out: 40,
    message_bytes_ram: 90,
    messages_ram: 9,
    messages_ready_ram: 6,
  })
})

test('paged-out messages take some memory in a queue, and none in a stream', () => {
  const longer = { ...NUMBERS, messagesReady: 20, messageBytesReady: 200, messagesPagedOut: 10 }

  expect(queueMemoryBytes(longer)).toBeGreaterThan(queueMemoryBytes(NUMBERS))
  expect(queueMemoryBytes({ ...longer, stream: {} })).toBe(queueMemoryBytes({ ...NUMBERS, stream: {} }))
  expect(contentPlaces({ ...NUMBERS, stream: {} }).messages_ready_ram).toBe(0)
})

test('only a classic queue with a mirroring policy or a mirror is mirrored', () => {
  const cluster = new OperatorCluster()
  cluster.mirror('policy', 1)

  expect(isMirrored(cluster.declare('policy'))).toBe(true)
  expect(isMirrored(cluster.declare('mirror', {}, { mirrors: ['b'] }))).toBe(true)
  expect(isMirrored(cluster.declare('quorum', QUORUM))).toBe(false)
})

test.each([
  [QUORUM, {}],
  [{}, { connection: 'a:1:1' }],
])('an MQTT session with %j and %j need not be moved', (table, options) => {
  expect(isUnreplicatedSession(new OperatorCluster().declare('mqtt-subscription-s', table, options))).toBe(false)
})

test.each([
  ['', 'a', false],
  ['c', 'a', true],
  ['bc', 'd', false],
  ['bca', 'a', false],
])('with the nodes "%s" down, node %s is critical for a quorum queue: %s', (down, node, isCritical) => {
  const cluster = new OperatorCluster()
  cluster.declare('q', QUORUM)
  for (const id of down) cluster.stop(id)

  expect(isQuorumCritical(cluster.queue('q'), node)).toBe(isCritical)
})

test('the last known size of a queue includes messages in every state', async () => {
  const cluster = new OperatorCluster()
  const queue = cluster.declare('q', {}, { leader: 'b' })
  cluster.statistics.set('q', { ...NUMBERS, messagesDelayed: 2, messagesDeadLettered: 1 })

  await queueNumbers(cluster, [queue], { contents: false, warnings: [] })

  expect(cluster.app.lastSizes.get(queue.uid)).toMatchObject({ messages: 16, bytes: 130 })
})

test('the statistics of many queues are read over several turns, and those of one queue at once', async () => {
  const cluster = new OperatorCluster('a')
  const queue = cluster.declare('q')

  expect(await countSlices(() => cluster.run(queueStatistics, { uids: Array(1000).fill(queue.uid) }))).toBeGreaterThan(
    0,
  )
  expect(await countSlices(() => queueNumbers(cluster, [queue], { contents: false, warnings: [] }))).toBe(0)
})

test.each([
  [{ to: 'b', isRequested: true }, 'rabbit@b'],
  [{ to: 'b' }, undefined],
])('the move %j shows the target %s', (move, name) => {
  expect(movingTo({ record: { move }, members: membersOf(new OperatorCluster()) })).toBe(name)
})

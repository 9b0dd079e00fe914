import { NO_TTL } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { Committer } from '@warren/transactions'
import { describe, expect, test } from 'vitest'
import { withCommitQueue } from '../../../../../transactions/src/commits/staged-commit.ts'
import {
  decisionEntry,
  entryMessage,
  stagedEntry,
} from '../../../../../transactions/src/transactional-exchange/staged-message.ts'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'
import { messageOf } from '../../../../test-support/queue-fakes.ts'

const WAITING = { 'x-expires': 1000, 'x-expires-strategy': 'when-empty' }
const NO_EXCHANGE = { 'x-expires': 1000, 'x-expires-strategy': 'dead-letter' }
const TO_DEAD = { ...NO_EXCHANGE, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
const EXPIRY_POLICY = { expires: 1000, 'expires-strategy': 'dead-letter', 'dead-letter-exchange': 'missing' }

/** `a` leads the queue `q`, and `c` the queue `dead`. */
async function open(table, { kind = 'classic', dormantAfterMs = Number.POSITIVE_INFINITY, hasTarget = true } = {}) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, ['a', 'b', 'c'])
  const policy = { kind: 'setPolicy', vhost: VHOST, name: 'p', pattern: '^q$', applyTo: 'queues', priority: 0 }
  const setPolicy = (definition) => cluster.commit({ ...policy, definition: JSON.stringify(definition) })
  if (kind === 'mirrored') await setPolicy({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  if (hasTarget) await cluster.declare('dead', 'c')
  const uid = await cluster.declare('q', 'a', {
    arguments: { ...table, ...(kind === 'quorum' && { 'x-queue-type': kind }) },
  })

  const tracker = new TestTracker()
  const handle = (node = 'a', name = 'q') =>
    cluster.handle(node, cluster.node(node).metadata.current.queue(VHOST, name).uid)
  const send = (text, node = 'a') => cluster.publish(node, [handle(node)], text, { tracker })
  return {
    cluster,
    uid,
    tracker,
    handle,
    send,
    setPolicy,
    exists: () => cluster.shared.committed.queueByUid(uid) !== undefined,
    async publish(...texts) {
      for (const text of texts) send(text)
      await cluster.quiet()
    },
    async pass(ms) {
      for (let passed = 0; passed < ms; passed += 100) await cluster.pass(100)
    },
    async drain(name) {
      const sink = new TestSink()
      consume(handle('c', name), sink, { noAck: true })
      await cluster.quiet()
      sink.handle.cancel(() => {})
      await cluster.quiet()
      return sink.seen.map((text) => text.replace('*', ''))
    },
  }
}

describe.each(['classic', 'mirrored', 'quorum'])('a %s queue', (kind) => {
  describe.each([
    ['open', Number.POSITIVE_INFINITY],
    ['dormant', 100],
  ])('that is %s', (state, dormantAfterMs) => {
    test('dead-letters its backlog in order, and then expires', async () => {
      const { cluster, uid, publish, pass, exists, drain } = await open(TO_DEAD, { kind, dormantAfterMs })
      await publish('one', 'two')
      await pass(900)
      expect(cluster.node('a').directory.dormant.find(uid) !== undefined).toBe(state === 'dormant')
      expect(await drain('dead')).toEqual([])

      await pass(300)

      expect(exists()).toBe(false)
      expect(await drain('dead')).toEqual(['one', 'two'])
    })

    test('EXPIRY-1: waits until it is empty, without waking', async () => {
      const { cluster, publish, pass, exists, drain } = await open(WAITING, { kind, dormantAfterMs })
      await publish('one')
      const { counts } = cluster.node('a').directory.dormant
      const { wakes } = counts

      await pass(2500)
      expect(counts.wakes).toBe(wakes)
      expect(await drain('q')).toEqual(['one'])

      await pass(1200)
      expect(exists()).toBe(false)
    })
  })

  test.each(['a', 'b'])('EXPIRY-2: nacks a publish through %s while its deletion is undecided', async (node) => {
    const { cluster, send, pass, tracker, exists } = await open(WAITING, { kind })
    cluster.shared.isUnavailable = true
    await pass(1100)

    send('late', node)
    await cluster.quiet()
    cluster.shared.isUnavailable = false
    await pass(1100)

    expect(tracker.state).toBe('n')
    expect(exists()).toBe(false)
  })

  test.each([
    ['when-empty', 'n'],
    ['drop', 'a'],
  ])('EXPIRY-3: with %s, answers a lagging node with %s', async (strategy, state) => {
    const { cluster, send, pass, tracker } = await open({ ...WAITING, 'x-expires-strategy': strategy }, { kind })
    cluster.node('b').metadata.isLagging = true
    await pass(1100)

    send('late', 'b')
    await cluster.quiet()

    expect(tracker.state).toBe(state)
  })

  test('EXPIRY-5: keeps unroutable messages across a restart or a leader change, until they have a target', async () => {
    const { cluster, uid, publish, pass, exists, drain } = await open(TO_DEAD, { kind, hasTarget: false })
    await publish('one', 'two')
    await pass(1500)

    if (kind === 'classic') await restart(cluster)
    else await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
    await pass(2500)
    expect(exists()).toBe(true)

    await cluster.declare('dead', 'c')
    await pass(2500)
    expect(exists()).toBe(false)
    expect(await drain('dead')).toEqual(['one', 'two'])
  })
})

describe.each(['classic', 'quorum'])('EXPIRY-8: the unroutable backlog of a %s queue is ready again', (kind) => {
  test.each([
    ['without the policy', { 'max-length': 9 }],
    ['with when-empty', { ...EXPIRY_POLICY, 'expires-strategy': 'when-empty' }],
    ['without the period', { ...EXPIRY_POLICY, expires: undefined }],
    ['without the exchange', { ...EXPIRY_POLICY, 'dead-letter-exchange': undefined }],
    ['with retain-dropped instead', { 'retain-dropped': 60_000 }],
  ])('%s', async (_, definition) => {
    const { handle, setPolicy, publish, pass, drain } = await open({}, { kind })
    await setPolicy(EXPIRY_POLICY)
    await publish('one', 'two')
    await pass(1500)
    expect(handle().readyCount).toBe(0)

    await setPolicy(definition)
    await publish('three')
    await pass(1500)

    expect(await drain('q')).toEqual(['one', 'two', 'three'])
  })

  test('after a restart or a leader change', async () => {
    const { cluster, uid, setPolicy, publish, pass, drain } = await open({}, { kind })
    await setPolicy(EXPIRY_POLICY)
    await publish('one', 'two')
    await pass(1500)

    if (kind === 'classic') await restart(cluster)
    else await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
    await pass(200)
    await setPolicy({ 'dead-letter-exchange': 'missing' })
    await pass(1500)

    expect(await drain('q')).toEqual(['one', 'two'])
  })
})

test.each([{}, { 'x-max-priority': 5 }, { 'x-message-group-key': 'g' }])(
  'EXPIRY-8: a whole batch returns to its place in a queue with %j',
  async (table) => {
    const { setPolicy, publish, pass, drain } = await open(table)
    const texts = Array.from({ length: 1030 }, (_, at) => `m${at}`)
    await setPolicy(EXPIRY_POLICY)
    await publish(...texts)
    await pass(1500)

    await setPolicy({ 'max-length': 2000 })
    await pass(1500)

    expect(await drain('q')).toEqual(texts)
  },
)

test('EXPIRY-8: a message that is ready again keeps its TTL', async () => {
  const { handle, setPolicy, publish, pass } = await open({ 'x-message-ttl': 4000 })
  await setPolicy(EXPIRY_POLICY)
  await publish('one')
  await pass(1500)
  await setPolicy({ 'dead-letter-exchange': 'missing' })

  await pass(2300)
  expect(handle().readyCount).toBe(1)
  await pass(400)
  expect(handle().readyCount).toBe(0)
})

async function restart(cluster) {
  const { directory, messageLog, disk } = cluster.node('a')
  directory.close()
  await messageLog.close()
  await cluster.boot('a', disk)
  await cluster.quiet()
}

test.each([false, true])(
  'EXPIRY-3: a buffered publish is nacked (resent to the restarted leader: %s)',
  async (isResent) => {
    const { cluster, send, pass, tracker } = await open(WAITING, { kind: 'quorum' })
    cluster.node('b').metadata.isLagging = isResent
    await pass(900)
    cluster.network.break('a', 'b')
    await cluster.quiet()

    send('late', 'b')
    await pass(200)
    if (isResent) {
      await restart(cluster)
      cluster.network.connect('a', 'b')
      await pass(200)
    }

    expect(tracker.state).toBe('n')
  },
)

test.each([
  ['as the coordinator', ['q', 'dead']],
  ['behind another queue', ['dead', 'q']],
])('EXPIRY-3: a commit is rolled back if it has the expired queue %s', async (_, names) => {
  const { cluster, handle, pass, drain } = await open(WAITING)
  const publishes = [{ buffered: messageOf(), targets: names.map((name) => handle('b', name)), delayMs: NO_TTL }]
  const outcomes = []
  cluster.node('b').metadata.isLagging = true
  await pass(1100)

  const { directory, metadata, broker } = cluster.node('b')
  const dependencies = { directory, metadata, timers: cluster.time, clock: cluster.time }
  const committer = new Committer(dependencies, { of() {} }, broker.commits.ask, 'b')
  committer.commit({ publishes, removals: new Map(), client: {} }, (end) => outcomes.push(end))
  await pass(200)
  cluster.node('b').metadata.isLagging = false
  await pass(1000)

  expect(outcomes).toEqual([
    { kind: 'rolledBack', reason: "queue 'q' has expired or was deleted", cause: 'queueDeleted' },
  ])
  expect(await drain('dead')).toEqual([])
})

test('EXPIRY-1: a prepared commit delays the expiry', async () => {
  const { handle, pass, exists } = await open(WAITING)
  const reservation = handle().commits.reserve({ count: 1, bodyBytes: 1 })
  await pass(2000)
  expect(exists()).toBe(true)

  reservation.release()
  await pass(1100)
  expect(exists()).toBe(false)
})

test('EXPIRY-1: an unacknowledged message delays the expiry, and is dead-lettered during its retry delay', async () => {
  const retry = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 60_000 }
  const { cluster, handle, publish, pass, exists, drain } = await open({ ...TO_DEAD, ...retry })
  await publish('one')
  const { index } = await cluster.take(handle())
  await pass(2000)
  expect(exists()).toBe(true)

  handle().settle(index, 'requeue')
  await pass(1200)

  expect(exists()).toBe(false)
  expect(await drain('dead')).toEqual(['one'])
})

test('EXPIRY-2: a steady publisher does not keep the queue alive, and each confirmed message is dead-lettered', async () => {
  const { cluster, publish, pass, exists, tracker, drain } = await open(TO_DEAD)
  await pass(900)

  for (let step = 0; step < 30 && exists(); step += 1) {
    await publish(`m${step}`)
    await cluster.pass(5)
  }

  expect(exists()).toBe(false)
  expect(tracker.state).toMatch(/^a+n+$/)
  expect(await drain('dead')).toHaveLength(tracker.state.indexOf('n'))
})

test.each([
  ['a declaration', (queue) => queue.declared(() => {})],
  ['a consumer', (queue) => consume(queue, new TestSink())],
])('EXPIRY-2: %s during the last batch keeps the queue, which accepts publishes again', async (_, use) => {
  const { handle, publish, pass, exists, tracker } = await open(TO_DEAD)
  await publish('one')
  await pass(1000)
  await publish('sealed')

  use(handle())
  await publish('two')
  await pass(500)

  expect(tracker.state).toBe('ana')
  expect(exists()).toBe(true)
})

test.each([{}, { 'x-max-priority': 5 }, { 'x-message-group-key': 'g' }])(
  'a long backlog with %j leaves in batches',
  async (table) => {
    const { cluster, handle, publish, pass, exists } = await open({ ...TO_DEAD, ...table }, { hasTarget: false })
    await publish(...Array.from({ length: 1030 }, (_, at) => `m${at}`))
    await pass(1500)
    expect(handle().readyCount, 'the rest stays ready while the batch is blocked').toBe(6)

    await cluster.declare('dead', 'c')
    await pass(3000)

    expect(exists()).toBe(false)
    expect(handle('c', 'dead').readyCount).toBe(1030)
  },
)

test.each([{}, { 'x-retain-dropped': 60_000 }])(
  'without a dead-letter exchange, a queue with %j waits until it is empty',
  async (table) => {
    const { publish, pass, drain } = await open({ ...NO_EXCHANGE, ...table })
    await publish('one')

    await pass(2500)

    expect(await drain('q')).toEqual(['one'])
  },
)

test.each([{}, { 'x-retain-dropped': 60_000 }])(
  'EXPIRY-5: with %j, a message outlasts the removal of its exchange',
  async (table) => {
    const { setPolicy, publish, pass, exists, drain } = await open({ ...NO_EXCHANGE, ...table })
    await setPolicy({ 'dead-letter-exchange': 'missing' })
    await publish('one')
    await pass(1500)
    await setPolicy({ 'max-length': 9 })
    await pass(2500)

    await setPolicy({ 'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead' })
    await pass(2500)

    expect(exists()).toBe(false)
    expect(await drain('dead')).toEqual(['one'])
  },
)

test('EXPIRY-4: a policy protects the backlog from a leader that does not know it yet', async () => {
  const { cluster, setPolicy, publish, pass, drain } = await open({ 'x-expires': 1000 })
  await publish('one')
  cluster.node('a').metadata.isLagging = true
  await setPolicy({ 'expires-strategy': 'when-empty' })

  await pass(1100)
  cluster.node('a').metadata.isLagging = false
  await pass(1100)

  expect(await drain('q')).toEqual(['one'])
})

test('EXPIRY-2: publishes that wait for their confirms do not keep a replicated queue alive', async () => {
  const { cluster, send, pass, exists, drain, tracker } = await open(TO_DEAD, { kind: 'quorum' })
  await pass(900)
  cluster.node('b').disk.hold()
  send('one', 'b')
  await cluster.quiet()
  expect(tracker.state).toBe('w')

  await pass(400)

  expect(exists()).toBe(false)
  expect(await drain('dead')).toEqual(['one'])
})

test('EXPIRY-2: overlapping commits do not keep the queue alive', async () => {
  const { cluster, handle, pass, exists } = await open(TO_DEAD)
  const { commits } = handle()
  const demand = { count: 1, bodyBytes: 1 }
  await pass(900)

  let earlier = commits.reserve(demand)
  for (let step = 0; step < 30 && exists(); step += 1) {
    const later = commits.admitAll(demand) === 'expired' ? undefined : commits.reserve(demand)
    earlier?.release()
    earlier = later
    await cluster.pass(10)
  }

  expect(exists()).toBe(false)
})

test('EXPIRY-2: an undecided commit seals the queue only briefly', async () => {
  const { cluster, handle, pass, publish, tracker } = await open(TO_DEAD)
  handle().commits.reserve({ count: 1, bodyBytes: 1 })
  await pass(1000)
  for (let step = 0; step < 110; step += 1) await cluster.pass(10)

  await publish('one')

  expect(tracker.state).toBe('a')
})

test('EXPIRY-7: a staged message that outlasts the period, undecided and then refused, is dead-lettered', async () => {
  const { cluster, handle, pass, exists, drain, setPolicy } = await open(TO_DEAD, { dormantAfterMs: 50 })
  const { directory, metadata } = cluster.node('b')
  await setPolicy({ 'max-length': 0, overflow: 'reject-publish' })
  withCommitQueue(
    { directory, metadata },
    VHOST,
    () => {},
    () => {},
  )
  await pass(100)
  const toCommitQueue = (entry) =>
    directory.dispatcher.publish([handle('b', COMMIT_QUEUE)], 1, entryMessage(entry), undefined, 0)

  toCommitQueue(stagedEntry(directory, { id: 'large', isFirst: true, targets: [handle().record] }, messageOf()))
  await pass(2000)
  expect(exists(), 'before the decision').toBe(true)
  toCommitQueue(decisionEntry('large', 'commit'))
  await pass(4000)
  expect(exists(), 'while the release is blocked').toBe(true)
  await setPolicy({ 'max-length': 9 })
  await pass(6000)

  expect(exists()).toBe(false)
  expect(await drain('dead')).toHaveLength(1)
})

describe('EXPIRY-9: a consumer that returns gets the backlog in order', () => {
  const TEXTS = Array.from({ length: 1030 }, (_, at) => `m${at}`)

  test.each([
    ['missing', 'dead', undefined],
    ['the queue itself', 'q', undefined],
    ['full', 'dead', { 'x-max-length': 1, 'x-overflow': 'reject-publish' }],
  ])('if the target is %s', async (_, key, table) => {
    const { cluster, handle, publish, pass, drain } = await open(
      { ...TO_DEAD, 'x-dead-letter-routing-key': key },
      { hasTarget: false },
    )
    if (table !== undefined) {
      await cluster.declare('dead', 'c', { arguments: table })
      cluster.publish('c', [handle('c', 'dead')], 'filler')
    }
    await publish(...TEXTS)
    await pass(2500)

    expect(await drain('q')).toEqual(TEXTS)
    expect(handle().awake().pump.blockedDeadLetterCount).toBe(0)
  })

  test.each([
    [100, ['one*', 'later']],
    [1500, ['later', 'one*']],
  ])('except behind an attempt that takes over a second (%i ms)', async (ms, seen) => {
    const { cluster, handle, publish, pass } = await open(TO_DEAD)
    const sink = new TestSink()
    await publish('one')
    cluster.network.port('a').hold('c')
    await pass(1100)

    consume(handle(), sink, { noAck: true })
    await publish('later')
    await pass(ms)
    cluster.network.break('a', 'c')
    await pass(300)

    expect(sink.seen).toEqual(seen)
  })
})

test.each([
  ['back', 'q', true],
  ['back through a second one', 'second', true],
  ['elsewhere', 'parked', false],
])('EXPIRY-10: the backlog survives a retry queue that leads %s', async (_, key, staysInQueue) => {
  const { cluster, publish, pass, exists, drain } = await open(TO_DEAD, { hasTarget: false })
  const retryTo = (to) => ({
    arguments: { 'x-message-ttl': 300, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': to },
  })
  await cluster.declare('dead', 'c', retryTo(key))
  await cluster.declare('second', 'c', retryTo('q'))
  await cluster.declare('parked', 'c')
  await publish('one', 'two')

  await pass(2500)

  expect(exists()).toBe(staysInQueue)
  expect(await drain(staysInQueue ? 'q' : 'parked')).toEqual(['one', 'two'])
})

test('DEADLETTER-3: a backlog without a target is deleted with its queue', async () => {
  const { handle, publish, pass } = await open(TO_DEAD, { hasTarget: false })
  await publish('one')
  await pass(1500)
  const { endings } = handle().awake().machine

  handle().delete({ ifUnused: false, ifEmpty: false }, () => {})
  await pass(1500)

  expect(endings.table.size).toBe(0)
})

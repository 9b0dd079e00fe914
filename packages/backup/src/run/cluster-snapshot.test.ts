import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { answered, FakeCluster, unavailable } from '../../test-support/fake-cluster.ts'
import { UnavailableError } from '../backup-error.ts'
import { SNAPSHOT_LEASE_MS } from '../node/backup-service.ts'
import { ClusterAccess, Setback } from './cluster-access.ts'
import { ClusterSnapshot, SKIP_ADVICE, STREAM_TIMED_OUT } from './cluster-snapshot.ts'

const STREAM = { stream: {} }
const SEALED = { isEmpty: false, received: {} }
const STATE = { offsets: [], states: [] }
const RECEIVED = { sender: { floor: 3, above: [] } }
const SKIP_ALL = () => true
const NO_LEADER = 'it has no leader, or waits for a commit'
const NO_STREAM_LEADER = 'it has no leader, or too few replicas are in sync'

function setUp(timedOutStreams = new Set()) {
  const cluster = new FakeCluster()
  cluster.answers.seal = ({ queues }) => answered(queues.map(() => SEALED))
  cluster.answers.sealStream = () => answered({ state: STATE, endIndex: 5, received: {} })
  const snapshot = new ClusterSnapshot(new ClusterAccess(cluster.service), 'id', timedOutStreams)
  return {
    cluster,
    snapshot,
    take: (maySkip?: (queue) => boolean) => snapshot.take(({ name }) => name !== 'unselected', maySkip),
    steps: () => cluster.asked.splice(0).map(({ node, kind }) => `${kind} ${node}`),
    reasons: () => Array.from(snapshot.unavailable, ([{ name }, reason]) => [name, reason]),
  }
}

function refusal(name: string, reason: string): string {
  return `these queues are unavailable:\n  queue '${name}' in vhost '/': ${reason}\n${SKIP_ADVICE}`
}

test('all running nodes are opened before any queue is sealed, and streams first and last (SNAPSHOT-1, SNAPSHOT-5)', async () => {
  const { cluster, snapshot, take, steps } = setUp()
  cluster.declare('stream', STREAM)
  cluster.declare('q', {}, 'b')
  cluster.declare('unselected')
  expect(await take()).toBeUndefined()
  expect([cluster.questions('open')[0], cluster.questions('seal')]).toEqual([
    { backup: 'id' },
    [{ backup: 'id', queues: [[2, 1]] }],
  ])
  expect(steps()).toEqual(['open a', 'open b', 'sealStream a', 'seal b', 'keep a', 'keep b', 'sealStream a'])
  expect([[...snapshot.streams.keys()], [...snapshot.queues.keys()]]).toEqual([[1], [2]])
  expect(snapshot.received).toEqual({})
})

test('the lease is renewed six times per period until the snapshot is closed', async () => {
  const { cluster, snapshot, take, steps } = setUp()
  await take()
  steps()
  cluster.time.advance(SNAPSHOT_LEASE_MS)
  expect(steps()).toEqual(Array(6).fill(['keep a', 'keep b']).flat())
  snapshot.close()
  expect([steps(), cluster.time.pendingTimers]).toEqual([['close a', 'close b'], 0])
})

test('nothing is sealed without a metadata quorum', async () => {
  const { cluster, take, steps } = setUp()
  cluster.declare('q')
  cluster.onBarrier = () => ({ text: 'timeout' })
  expect([await take(SKIP_ALL), steps()]).toEqual([new Setback('no metadata quorum: timeout'), ['open a', 'open b']])
})

test.each([
  ['b', 'node warren@b: no connection'],
  ['c', 'node warren@c: the node is down'],
])('nothing is sealed if the leader %s of a queue cannot be opened', async (leader, reason) => {
  const { cluster, take, steps } = setUp()
  cluster.declare('reachable')
  cluster.declare('q', {}, leader)
  cluster.answers.open = (_, node) => (node === 'b' ? unavailable('no connection') : answered(true))
  expect([await take(), steps()]).toEqual([new Setback(refusal('q', reason)), ['open a', 'open b']])
})

test('the queues of a node are sealed 512 at a time', async () => {
  const { cluster, snapshot, take } = setUp()
  for (let i = 0; i < 1024; i += 1) cluster.declare(`q${i}`)
  await take()
  expect([cluster.questions('seal').map(({ queues }) => queues.length), snapshot.queues.size]).toEqual([
    [512, 512],
    1024,
  ])
})

test('if a node fails during the sealing, only its remaining queues are unavailable', async () => {
  const { cluster, snapshot, take, reasons } = setUp()
  for (let i = 0; i < 513; i += 1) cluster.declare(`q${i}`)
  const { seal } = cluster.answers
  cluster.answers.seal = (question, node) => (question.queues.length === 1 ? unavailable('gone') : seal(question, node))
  expect(await take(SKIP_ALL)).toBeUndefined()
  expect([reasons(), snapshot.queues.size]).toEqual([[['q512', 'node warren@a: gone']], 512])
})

test.each([
  ['still exists is a setback', {}, false, new Setback(refusal('q', NO_LEADER))],
  ['was deleted is ignored', {}, true, undefined],
  [
    'was deleted is a setback if it dead-letters',
    { deadLetterExchange: 'x' },
    true,
    new Setback(refusal('q', NO_LEADER)),
  ],
])('a queue that its node cannot seal and that %s', async (_, settings, isDeleted, outcome) => {
  const { cluster, take } = setUp()
  const { uid } = cluster.declare('q', settings)
  cluster.answers.seal = () => {
    // The deletion reaches this node with the next read barrier.
    if (isDeleted) cluster.onBarrier = () => void cluster.queues.delete(uid)
    return answered([null])
  }
  expect(await take()).toEqual(outcome)
})

test('an empty queue has no content, but the sequences that it or a stream has received are kept', async () => {
  const { cluster, snapshot, take } = setUp()
  cluster.declare('q')
  cluster.declare('stream', STREAM)
  cluster.answers.seal = () => answered([{ isEmpty: true, received: RECEIVED }])
  cluster.answers.sealStream = () => answered({ state: STATE, endIndex: 1, received: RECEIVED })
  await take()
  expect([snapshot.queues.size, snapshot.received]).toEqual([0, { 1: RECEIVED, 2: RECEIVED }])
})

test('a stream that was never written to, or was deleted, has no content', async () => {
  const { cluster, snapshot } = setUp()
  const [unused, deleted] = ['unused', 'deleted'].map((name) => cluster.declare(name, STREAM))
  cluster.queues.delete(deleted.uid)
  cluster.answers.sealStream = () => answered({ state: STATE, endIndex: 0, received: {} })
  expect([await snapshot.sealStream(unused), await snapshot.sealStream(deleted), snapshot.streams.size]).toEqual([
    undefined,
    undefined,
    0,
  ])
})

/** The stream does not answer within the 30 s that a question may take. */
function withUnavailableStream(timedOutStreams = new Set()) {
  const all = setUp(timedOutStreams)
  all.cluster.declare('stream', STREAM)
  all.cluster.answers.sealStream = () => {
    all.cluster.time.skip(30_000)
    return unavailable('no leader')
  }
  return all
}

test('an unavailable stream ends the backup without another attempt', async () => {
  const { cluster, take } = withUnavailableStream()
  await expect(cluster.time.until(take())).rejects.toEqual(new UnavailableError(refusal('stream', NO_STREAM_LEADER)))
})

test('an unavailable stream is skipped on request, by a second snapshot that does not wait for it', async () => {
  const timedOutStreams = new Set()
  const first = withUnavailableStream(timedOutStreams)
  expect(await first.cluster.time.until(first.take(SKIP_ALL))).toBe(STREAM_TIMED_OUT)
  const { cluster, take, reasons } = withUnavailableStream(timedOutStreams)
  expect([await take(SKIP_ALL), reasons()]).toEqual([undefined, [['stream', NO_STREAM_LEADER]]])
  expect(cluster.questions('sealStream')).toEqual([])
})

test('the lease is renewed without ending the sealing while a stream delays the queues', async () => {
  const { cluster, take, steps } = setUp()
  cluster.declare('stream', STREAM)
  cluster.declare('q')
  const { sealStream } = cluster.answers
  cluster.answers.sealStream = () => {
    cluster.answers.sealStream = sealStream
    cluster.time.skip(20_000)
    return unavailable('no leader')
  }
  await cluster.time.until(take())
  expect(cluster.questions('seal')[0]).toEqual({ backup: 'id', queues: [] })
  expect(steps().slice(-5)).toEqual(['sealStream a', 'seal a', 'keep a', 'keep b', 'sealStream a'])
})

test('a stream that refuses the seal is never skipped', async () => {
  const { cluster, take } = setUp()
  cluster.declare('stream', STREAM)
  cluster.answers.sealStream = () => ({ kind: 'refused', text: 'damaged' })
  await expect(take(SKIP_ALL)).rejects.toThrow("queue 'stream' in vhost '/' on node warren@a: damaged")
})

test.each([
  ['answers', 'a', answered(true), []],
  ['does not know the request', 'a', unavailable('failed'), [COMMIT_QUEUE]],
  ['is down', 'c', answered(true), [COMMIT_QUEUE]],
])(
  'queues are sealed if the leader of the unselected commit queue %s (SNAPSHOT-4)',
  async (_, leader, answer, names) => {
    const { cluster, snapshot } = setUp()
    cluster.declare('q')
    cluster.declare(COMMIT_QUEUE, {}, leader)
    cluster.answers.awaitReleases = () => answer
    expect(await snapshot.take(({ name }) => name === 'q', undefined)).toBeUndefined()
    expect([snapshot.queues.size, snapshot.unreleased.map(({ name }) => name)]).toEqual([1, names])
  },
)

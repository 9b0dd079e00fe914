import { type FieldTable, longstr, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { beforeEach, describe, expect, test } from 'vitest'
import { changeQueue, clusterAfter, exchangeWith, guest, QUORUM_TYPE, queueWith } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  bootstrapped,
  currentCluster,
  declareQueue,
  hare,
  mirroredCluster,
  mole,
  queueName,
  type Replica,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { retainedFrom } from '../schema/names.ts'
import type { QueueRecord } from '../schema/record.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'
import { declareDroppedQueue, isRetaining } from './dropped-queue.ts'
import { expiryStrategyOf } from './expiry-strategy.ts'

let replica: Replica

beforeEach(() => {
  replica = mirroredCluster(hare, mole, vole)
})

function queue(name: string): QueueRecord | undefined {
  return replica.metadata.queue(vhost, queueName(name))
}

/** The queue `q`, with these arguments, and the one that has what it keeps. */
function declareBoth(declared: FieldTable = []): void {
  replica.do(declareDroppedQueue(replica.declareQueue('q', { arguments: declared })))
}

test('what is dropped is kept where a durable queue says so, and no dead letter tells of it', () => {
  const isKept = (declared: object, facts = {}) =>
    isRetaining(replica.declareQueue(`q${replica.index}`, { arguments: plainToTable({ ...declared }), ...facts }))
  expect([isKept({}), isKept({ 'x-retain-dropped': 5 }), isKept({ 'x-retain-dropped-bytes': 5 })]).toEqual([
    ...[false, true, true],
  ])
  expect(isKept({ 'x-retain-dropped': 5, 'x-dead-letter-exchange': '' })).toBe(false)
  expect(isKept({ 'x-retain-dropped': 5 }, { durable: false })).toBe(false)
  const wrong = declareQueue('q', { arguments: plainToTable({ 'x-retain-dropped': 0 }) })
  expect(replica.refuse(wrong)).toMatchObject({ kind: 'invalidArgument', argument: 'x-retain-dropped' })
})

test('of argument and policy the smaller number holds', () => {
  replica.declareQueue('q', { arguments: plainToTable({ 'x-retain-dropped': 5, 'x-retain-dropped-bytes': 70 }) })
  replica.do(setPolicy('p', '', { 'retain-dropped': 6, 'retain-dropped-bytes': 60 }))
  expect(queue('q')?.settings.keepDropped).toEqual({ ms: 5, bytesMax: 60 })
})

test('it is replicated as its queue is, and obeys no other rule', () => {
  declareBoth(plainToTable({ 'x-retain-dropped-bytes': 70, 'x-message-ttl': 1 }))
  const definition = { 'ha-mode': 'all', 'message-ttl': 1, 'max-length': 1, 'retain-dropped-bytes': 60 }
  replica.do(setPolicy('p', '^q$', definition))
  expect(queue('amq.dropped.q')).toMatchObject({ durable: true, leader: hare, mirrors: [mole, vole] })
  expect(queue('amq.dropped.q')?.settings).toMatchObject({
    messageTtlMs: undefined,
    messagesMax: undefined,
    messageBytesMax: 60,
    keepDropped: undefined,
  })
  replica.do(setPolicy('p', '^amq', { 'message-ttl': 1 }))
  expect(queue('amq.dropped.q')).toMatchObject({ mirrors: [], policy: undefined, settings: { messageBytesMax: 70 } })
})

test('that of a quorum queue is one, too', () => {
  declareBoth([{ name: 'x-queue-type', value: longstr('quorum') }])
  expect(queue('amq.dropped.q')?.settings).toEqual(queue('q')?.settings)
})

test('it goes with its queue, and is not made without one', () => {
  const record = replica.declareQueue('q')
  replica.do(declareDroppedQueue(record))
  expect(retainedFrom('amq.dropped.q')).toBe('q')
  replica.do({ kind: 'deleteQueue', vhost, name: queueName('q'), force: false })
  expect(queue('amq.dropped.q')).toBeUndefined()
  expect(replica.refuse(declareDroppedQueue(record))).toMatchObject({ kind: 'reservedPrefix' })
})

test('no limit of a vhost stands in its way', () => {
  const limits = { kind: 'setParameter', component: 'vhost-limits', vhost, name: 'limits' } as const
  replica.do({ ...limits, value: '{"max-queues":1}' })
  declareBoth()
  expect(queue('amq.dropped.q')?.state).toBe('running')
})

test('a cluster with older members has no such policy', () => {
  const policy = setPolicy('p', '', { 'retain-dropped': 5 })
  expect(bootstrapped().refuse(policy)).toEqual({ kind: 'featureFlagDisabled', flag: 'dropped_retention' })
})

test('the internal queue has the group size and the user of its source', () => {
  const replica = clusterAfter([
    queueWith('other', QUORUM_TYPE),
    { ...queueWith('q', QUORUM_TYPE), user: guest, quorumDefaults: { groupSize: 1 } },
  ])

  replica.do(declareDroppedQueue(present(replica.queue('q'))))

  expect(replica.queue('amq.dropped.q')).toMatchObject({ declaredBy: guest, mirrors: [] })
})

test.each([
  [{ groupSize: 2 }, 2],
  [undefined, 3],
])('the internal queue follows a conversion with the defaults %j', (quorumDefaults, groupSize) => {
  const replica = clusterAfter()
  const source = replica.declareQueue('q')
  replica.do(declareDroppedQueue(source))

  replica.do({ ...changeQueue(source, 'q', QUORUM_TYPE), quorumDefaults })

  expect(replica.queue('amq.dropped.q')?.quorumDefaults?.groupSize).toBe(groupSize)
})

test('an internal queue retains no dropped messages of its own', () => {
  const replica = clusterAfter([setPolicy('p', '', { 'retain-dropped': 5 }), exchangeWith('x', 'x-recent-history')])

  expect(isRetaining(present(replica.queue('amq.recent-history.x')))).toBe(false)
})

describe('the messages of a source that is deleted automatically (DROPPED-1)', () => {
  const EXPIRING = { 'x-dead-letter-exchange': 'x', 'x-expires': 5 }
  const EXPIRED = { kind: 'deleteQueue', vhost, name: 'q', force: false, epoch: 1, unusedMs: 5 }
  const withRetained = (declared, cluster = currentCluster([hare]), name = 'q') => {
    cluster.do(queueWith(name, declared))
    cluster.do(declareDroppedQueue(cluster.queue(name)))
    return cluster
  }

  test('stay in a queue that expires without loss, also after a snapshot', () => {
    const cluster = withRetained(EXPIRING)

    cluster.do(EXPIRED)

    const restored = Metadata.restore(cluster.metadata.snapshot())
    expect(expiryStrategyOf(cluster.queue('amq.dropped.q'))).toBe('when-empty')
    expect(restored.queue(vhost, 'amq.dropped.q').settings).toEqual(cluster.queue('amq.dropped.q').settings)
    expect(restored.hash()).toBe(cluster.metadata.hash())
  })

  test.each([
    ['on request', EXPIRING, { unusedMs: undefined }, FEATURE_FLAG_NAMES],
    ['that has only retain-dropped', { 'x-retain-dropped': 5, 'x-expires': 5 }, {}, FEATURE_FLAG_NAMES],
    ['before the feature flag', EXPIRING, {}, allFlagsExcept(oldFlag('warren_0.8.0'))],
  ])('are deleted with a source %s', (_, declared, facts, flags) => {
    const cluster = withRetained(declared, currentCluster([hare], flags))

    cluster.do({ ...EXPIRED, ...facts })

    expect(cluster.queue('amq.dropped.q')).toBeUndefined()
  })

  test('stay when another queue with retained messages gets its name', () => {
    const cluster = withRetained({}, withRetained(EXPIRING), 'other')
    const uids = () => ['amq.dropped.q', 'amq.dropped.other'].map((name) => cluster.queue(name)?.uid)
    const before = uids()
    cluster.do(EXPIRED)

    cluster.do({ kind: 'changeQueue', uid: cluster.queue('other').uid, name: 'q', arguments: [], forgets: false })

    expect(uids()).toEqual(before)
  })
})

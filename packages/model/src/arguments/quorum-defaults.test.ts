import { plainToTable, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, currentCluster, declareQueue } from '../metadata.arbitrary.ts'
import { replicasWanted } from '../schema/replica-count.ts'
import { declareDroppedQueue } from './dropped-queue.ts'
import { quorumPrioritiesOf } from './quorum-defaults.ts'

const NODES = ['a', 'b', 'c', 'd', 'e']
const quorum = (more = {}) => ({
  leader: 'a',
  durable: true,
  arguments: plainToTable({ 'x-queue-type': 'quorum', ...more }),
})
const change = ({ uid, name }, more = {}) => ({
  kind: 'changeQueue',
  uid,
  name,
  arguments: quorum(more).arguments,
  forgets: false,
})

test('a queue from before the flag keeps two priorities until an operator changes the argument', () => {
  const cluster = currentCluster(NODES, allFlagsExcept(oldFlag('warren_0.4.0')))
  const old = cluster.declareQueue('old', quorum())
  expect(old.quorumDefaults, 'an older node has the same record').toBeUndefined()

  cluster.do({ kind: 'enableFeatureFlag', name: 'warren_0.4.0' })
  cluster.declareQueue('old', quorum())
  cluster.do(change(old, { 'x-max-length': 5 }))
  expect(quorumPrioritiesOf(cluster.queue('old'))).toBe(2)
  expect(cluster.queue('old').former.reorderedAt).toBe(0)
  expect(quorumPrioritiesOf(cluster.declareQueue('new', quorum()))).toBe(32)

  cluster.do(change(old, { 'x-quorum-priorities': 32 }))
  expect(quorumPrioritiesOf(cluster.queue('old'))).toBe(32)
  expect(cluster.queue('old').former.reorderedAt).toBe(cluster.index)
})

test('in a replay, the argument has no effect before its flag', () => {
  const cluster = currentCluster(NODES, allFlagsExcept(oldFlag('warren_0.4.0')))
  const declared = quorum({ 'x-quorum-priorities': 32 })
  expect(quorumPrioritiesOf(cluster.declareQueue('q', declared))).toBe(2)
})

test.each([
  [quorum({ 'x-quorum-priorities': 10 }), 'invalidArgument'],
  [quorum({ 'x-quorum-priorities': '32' }), 'invalidArgument'],
  [quorum({ 'x-queue-type': 'classic', 'x-quorum-priorities': 32 }), 'argumentOfOtherQueueType'],
  [quorum({ 'x-queue-type': 'stream', 'x-quorum-priorities': 32 }), 'argumentOfOtherQueueType'],
])('an invalid x-quorum-priorities is refused (%#)', (facts, kind) => {
  expect(currentCluster(NODES).refuse(declareQueue('q', facts))).toMatchObject({
    kind,
    argument: 'x-quorum-priorities',
  })
})

test('the default group size applies without the argument, and outlasts a policy and a change', () => {
  const cluster = currentCluster(NODES)
  const quorumDefaults = { groupSize: 5 }
  const sized = cluster.declareQueue('sized', { ...quorum({ 'x-quorum-initial-group-size': 1 }), quorumDefaults })
  expect(sized.mirrors).toEqual([])

  const queue = cluster.declareQueue('q', { ...quorum(), quorumDefaults })
  expect(queue.mirrors).toHaveLength(4)
  expect(queue.arguments).toEqual(quorum().arguments)

  const policy = { vhost: '/', name: 'p', pattern: '', applyTo: 'queues', priority: 0, definition: '{"max-length":1}' }
  cluster.do({ kind: 'setPolicy', ...policy })
  cluster.do({ ...change(queue, { 'x-expires': 9000 }), quorumDefaults: { groupSize: 1 } })
  expect(replicasWanted({ ...cluster.queue('q'), mirrors: [] }, 5)).toBe(5)
  expect(quorumPrioritiesOf(cluster.queue('q'))).toBe(32)
})

test('a classic queue that becomes a quorum queue gets the defaults of a new one', () => {
  const cluster = currentCluster(NODES)
  const queue = cluster.declareQueue('q', { leader: 'a', durable: true })
  cluster.do({ ...change(queue), quorumDefaults: { groupSize: 5 } })
  expect(cluster.queue('q').mirrors).toHaveLength(4)
  expect(quorumPrioritiesOf(cluster.queue('q'))).toBe(32)
})

test('without the flag, commands with the argument give the same records as on an older node', () => {
  const cluster = currentCluster(NODES, allFlagsExcept(oldFlag('warren_0.4.0')))
  const retaining = { 'x-retain-dropped': 1000 }
  const queue = cluster.declareQueue('q', quorum(retaining))
  cluster.do(declareDroppedQueue(queue))

  cluster.do(change(queue, { ...retaining, 'x-quorum-priorities': 32 }))
  expect.soft(cluster.queue('q').former.declarations, 'the argument is not compared').toEqual([])
  expect.soft(tableToPlain(cluster.queue('amq.dropped.q').arguments)).toHaveProperty('x-quorum-priorities')

  cluster.do(change(queue, { 'x-queue-type': 'classic', 'x-quorum-priorities': 32 }))
  expect(cluster.queue('q').settings.type).toBe('classic')
})

test('the queue of dropped messages does not take the priorities of its source', () => {
  const cluster = currentCluster(NODES)
  const declared = { 'x-retain-dropped': 1000, 'x-quorum-priorities': 32 }
  const queue = cluster.declareQueue('q', quorum(declared))
  cluster.do(declareDroppedQueue(queue))
  expect(cluster.queue('amq.dropped.q').settings.hasStrictPriorities).toBeUndefined()

  cluster.do(change(queue, { ...declared, 'x-max-length': 5 }))
  expect(cluster.queue('amq.dropped.q').settings.hasStrictPriorities).toBeUndefined()
})

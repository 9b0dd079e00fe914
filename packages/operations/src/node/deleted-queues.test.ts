import { MQTT_NODE_PREFIX, MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { hasOnlyReplicaOn, logDeletedQueues, logDeletionEvents, watchRemoval } from './deleted-queues.ts'

test('every deleted queue is logged once, in a few lines that log_tail does not truncate', () => {
  const { log, logged } = new OperatorCluster('a')
  const deleted = Array.from({ length: 2000 }, (_, at) => ({ vhost: '/', name: `q${at}` }))

  logDeletedQueues(log, 'test', deleted)

  expect(logged.flatMap(({ queues }) => queues)).toEqual(namesOf(deleted))
  expect(logged.length).toBeLessThan(20)
  for (const line of logged) expect(JSON.stringify(line).length).toBeLessThan(4096)
})

test.each([
  [{ kind: 'deleteVhost', name: '/' }, true, 'vhost deleted'],
  [{ kind: 'removeMember', id: 'b' }, true, 'their node was removed from the cluster'],
  [{ kind: 'nodeDown', node: 'b', incarnation: 1 }, false, 'they were not durable, and their node stopped'],
])('the queues that %j deletes are logged with the cause', (command, durable, cause) => {
  const cluster = new OperatorCluster()
  cluster.declare('q', {}, { leader: 'b', durable })

  logDeletionEvents(cluster.log, cluster.apply(command))

  expect(cluster.logged).toMatchObject([{ cause, queues: ['q'] }])
})

test('deleting a queue logs only its internal queue', () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.declare('amq.dropped.q')

  logDeletionEvents(cluster.log, cluster.delete('q'))

  expect(cluster.logged).toMatchObject([{ queues: ['amq.dropped.q'] }])
})

test.each([
  [{ name: 'q', exclusiveOwner: 'a:1:1' }, 'nodeDown'],
  [{ name: `${MQTT_NODE_PREFIX}a` }, 'nodeDown'],
  [{ name: MQTT_RETAINED_QUEUE }, 'deleted'],
])('the deletion of %j is not logged', (queue, reason) => {
  const { log, logged } = new OperatorCluster('a')

  logDeletionEvents(log, [{ kind: 'queueDeleted', queue, reason }])

  expect(logged).toEqual([])
})

test.each([
  [{}, true],
  [{ durable: false }, false],
  [{ leader: 'b' }, false],
  [{ mirrors: ['b'], parted: ['b'] }, false],
])('a queue with %j has its only durable replica on the node: %s', (fields, isOnly) => {
  expect(hasOnlyReplicaOn({ durable: true, leader: 'a', mirrors: [], parted: [], ...fields }, 'a')).toBe(isOnly)
})

test("a node's removal reports the queues that it deletes, and those that continue on a lagging replica", () => {
  const cluster = new OperatorCluster('ab')
  cluster.mirror('lagging|safe', 2, { 'ha-promote-on-shutdown': 'always' })
  for (const name of ['single', 'lagging', 'safe']) cluster.declare(name, {}, { leader: 'b' })
  cluster.fallBehind('lagging', 'a')
  cluster.declare('exclusive', {}, { leader: 'b', connection: 'b:1:1' })
  cluster.declare('unrelated')
  const lossesIn = watchRemoval(cluster.metadata, 'b')

  cluster.delete('unrelated')
  cluster.apply({ kind: 'removeMember', id: 'b' })

  const { deleted, incomplete } = lossesIn(cluster.metadata)
  expect(namesOf(deleted)).toEqual(['single'])
  expect(namesOf(incomplete)).toEqual(['lagging'])
})

test('the internal queue of an exchange that disappears during a removal is reported, on whichever node it was', () => {
  const cluster = new OperatorCluster('a')
  cluster.declareExchange('x', 'x-delayed-message', { 'x-delayed-type': 'direct' })
  cluster.join('b')
  const lossesIn = watchRemoval(cluster.metadata, 'b')

  cluster.apply({ kind: 'deleteExchange', vhost: '/', name: 'x', ifUnused: false })

  expect(namesOf(lossesIn(cluster.metadata).deleted)).toEqual(['amq.delayed.x'])
})

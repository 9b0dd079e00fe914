import { MQTT_NODE_PREFIX, MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { logDeletedQueues, logDeletionEvents } from './deleted-queues.ts'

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

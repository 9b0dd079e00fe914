/** RETURNS-3, together with paging, dormancy and the broker's own queues. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const QUORUM = { 'x-queue-type': 'quorum' }

async function requeue(cluster, queue, times) {
  for (let left = times; left > 0; left -= 1) {
    queue.settle((await cluster.take(queue)).index, 'explicitRequeue')
    await cluster.quiet()
  }
}

async function idle(cluster) {
  for (let seconds = 0; seconds < 5; seconds += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
}

test.each([2, 32])('a paged-out message goes to the back of its priority (%i priorities)', async (priorities) => {
  const cluster = await QueueCluster.paging('a')
  const uid = await cluster.declare('q', 'a', { arguments: { ...QUORUM, 'x-quorum-priorities': priorities } })
  const queue = cluster.handle('a', uid)
  const names = Array.from({ length: 100 }, (_, at) => `m${at}`)
  for (const name of names) cluster.publish('a', [queue], name, { properties: { priority: 9 } })
  await cluster.quiet()
  await requeue(cluster, queue, 20)

  const { index } = await cluster.take(queue)
  await idle(cluster)
  const local = cluster.node('a').directory.localQueue(uid)
  expect(cluster.node('a').messageLog.isInMemory(local.positionOf(index))).toBe(false)
  queue.settle(index, 'explicitRequeue')
  cluster.publish('a', [queue], 'later', { properties: { priority: 9 } })

  expect(await cluster.texts(queue, 101, true)).toEqual([...names.slice(1), 'm0*', 'later'])
})

test('an idle queue keeps the new place, and one that starts dormant moves the message at its next requeue', async () => {
  const cluster = await QueueCluster.sleeping(1_000, ['a'])
  const uid = await cluster.declare('q', 'a', { arguments: QUORUM })
  for (const text of ['broken', 'first', 'second']) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()
  await requeue(cluster, cluster.handle('a', uid), 21)
  await idle(cluster)
  expect(await cluster.texts(cluster.handle('a', uid), 1, true)).toEqual(['first'])
  await idle(cluster)

  const node = cluster.node('a')
  node.directory.close()
  await node.messageLog.close()
  await cluster.boot(node.id, node.disk)
  await idle(cluster)
  await requeue(cluster, cluster.handle('a', uid), 1)
  expect(await cluster.texts(cluster.handle('a', uid), 2, true)).toEqual(['second', 'broken*'])
})

test.each([
  ['q', ['good', 'broken*']],
  ['amq.mqtt.retained', ['broken*', 'good']],
  ['mqtt-subscription-deviceqos1', ['broken*', 'good']],
])('internal queues and MQTT sessions keep their order, whichever client requeues: %s', async (name, expected) => {
  const cluster = await QueueCluster.open('a')
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: name.startsWith('amq.') }
  const declared = { vhost: VHOST, name, arguments: plainToTable(QUORUM), leader: 'a', mirrors: [], ...flags }
  await cluster.commit({ kind: 'declareQueue', ...declared })
  const queue = cluster.handle('a', cluster.shared.committed.queue(VHOST, name).uid)
  for (const text of ['broken', 'good']) cluster.publish('a', [queue], text)
  await cluster.quiet()
  await requeue(cluster, queue, 21)
  expect(await cluster.texts(queue, 2, true)).toEqual(expected)
})

/** A retry must be stored whenever its first attempt is not in the queue. */
import { plainToTable } from '@warren/codec'
import { type NodeId, present, type QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker } from '../../../test-support/queue-cluster.ts'

const CACHED = { 'x-message-deduplication': true, 'x-cache-ttl': 600_000 }

async function publish(cluster: QueueCluster, uid: QueueUid, id: string, persistent = true): Promise<string> {
  const tracker = new TestTracker()
  const properties = { headers: plainToTable({ 'x-deduplication-header': id }) }
  cluster.publish('a', [cluster.handle('a', uid)], id, { tracker, persistent, properties })
  await cluster.quiet()
  return tracker.state
}

test('a publish that a full queue refused is stored when it is retried', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', {
    arguments: { ...CACHED, 'x-max-length': 1, 'x-overflow': 'reject-publish' },
  })
  expect([await publish(cluster, uid, 'm1'), await publish(cluster, uid, 'm2')]).toEqual(['a', 'n'])
  expect(await cluster.texts(cluster.handle('a', uid), 1, true)).toEqual(['m1'])
  expect(await publish(cluster, uid, 'm2')).toBe('a')
  expect(await cluster.texts(cluster.handle('a', uid), 1, true)).toEqual(['m2'])
})

test('a transient message that a restart lost is stored when it is published again', async () => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', { arguments: CACHED })
  await publish(cluster, uid, 'transient', false)
  // The later message makes the transient one's index lie within the recovered log.
  await publish(cluster, uid, 'persistent')
  const { directory, messageLog, disk } = cluster.node('a')
  directory.close()
  await messageLog.close()
  const restarted = await cluster.boot('a' as NodeId, disk)
  await publish(cluster, uid, 'transient', false)
  await publish(cluster, uid, 'persistent')
  expect(present(restarted.directory.localQueue(uid)).readyCount).toBe(2)
})

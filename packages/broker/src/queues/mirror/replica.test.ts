import type { NodeId } from '@warren/kernel'
import { present } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import { expect, test, vi } from 'vitest'
import { QueueCluster } from '../../../test-support/queue-cluster.ts'

// The new leader may store the same publish under another index. If only that copy survived a crash next to the old one,
// the message would be in the queue twice.
test('a replica logs the removal of a message that its leader lacks before it reads the next record', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  cluster.publish('a', [cluster.handle('a', uid)], 'm1')
  await cluster.quiet()
  const { directory, messageLog } = cluster.node('b')
  const replica = present(directory.replica(uid))
  expect(replica.size).toBe(1)
  const appendSettle = vi.spyOn(messageLog, 'appendSettle')
  const wallMs = cluster.time.wallMs()
  replica.open(
    'a' as NodeId,
    replica.epoch,
    { session: 9, wallMs, alive: IndexRuns.of([]), producersSince: 0, notes: [] },
    wallMs,
  )
  expect(replica.size).toBe(0)
  expect(appendSettle).toHaveBeenCalledOnce()
})

test('an MQTT note is safe only when the mirror has synced it', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  const { directory } = cluster.node('a')
  const done = vi.fn()
  cluster.node('b').disk.hold()
  directory.noteSafely(present(directory.localQueue(uid)), ['mqtt owner', '1 0 c'], done)
  await cluster.quiet()
  expect(done).not.toHaveBeenCalled()
  cluster.node('b').disk.proceed()
  await cluster.quiet()
  expect(done).toHaveBeenCalledExactlyOnceWith(true)
})

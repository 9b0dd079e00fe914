/** A queue may fall asleep between its seal and the reading of its messages. */
import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { QueueCluster } from '../../../broker/test-support/queue-cluster.ts'
import { NodeSnapshot } from './node-snapshot.ts'

const IDLE_MS = 2_000

test.each([
  ['gets another leader', (uid) => ({ kind: 'transferLeader', uid, to: 'b' })],
  ['is deleted', (uid, { vhost, name }) => ({ kind: 'deleteQueue', vhost, name, uid, force: false })],
])('a snapshot keeps the messages of a dormant queue that %s (SNAPSHOT-2)', async (_, commandFor) => {
  const cluster = await QueueCluster.sleeping(IDLE_MS, ['a', 'b', 'c'])
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  for (const text of ['one', 'two']) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()

  const { directory } = cluster.node('a')
  const record = cluster.record('a', uid)
  const snapshot = new NodeSnapshot(directory, new ManualTime())
  expect(snapshot.seal(record, record.epoch).messages).toBe(2)
  snapshot.endSealing()
  await cluster.pass(3 * IDLE_MS)
  expect(directory.dormant.find(uid)?.size).toBe(2)

  await cluster.commit(commandFor(uid, record))
  await cluster.quiet()
  expect(directory.localHandle(uid)).toBeUndefined()
  const page = await snapshot.queue(uid).read(0, {}, cluster.shared.committed)
  expect(page.value.messages).toBe(2)
})

import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../../test-support/queue-cluster.ts'

const EXPIRING = {
  'x-queue-type': 'quorum',
  'x-single-active-consumer': true,
  'x-expires': 100,
  'x-expires-strategy': 'dead-letter',
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': 'dead',
}

test('EXPIRY-1: a new leader expires nothing while a consumer may still claim its messages', async () => {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const dead = await cluster.declare('dead', 'b')
  const uid = await cluster.declare('q', 'a', { arguments: EXPIRING })
  consume(cluster.handle('c', uid), new TestSink())
  cluster.publish('a', [cluster.handle('a', uid)], 'held')
  await cluster.quiet()

  const { metadata } = cluster.node('c')
  metadata.isLagging = true
  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
  for (let step = 0; step < 20; step += 1) await cluster.pass(10)
  metadata.isLagging = false
  await cluster.pass(100)

  const { directory } = cluster.node('b')
  expect(directory.localQueue(dead).machine.readyCount, 'dead-lettered messages').toBe(0)
  expect(directory.localQueue(uid).storedRuns().total, 'stored messages').toBe(1)
})

import { expect, test } from 'vitest'
import { StreamCluster } from '../../test-support/stream-cluster.ts'

test('a stream with one replica is copied only once two nodes have capacity (AUTOCOPY-2, AUTOCOPY-3)', async () => {
  const cluster = await StreamCluster.open('a')
  const { queues, uid } = cluster
  await cluster.publish('a', 'one')
  await queues.form(['b'])
  await queues.setNearAlarms('b', 'disk')

  await queues.form(['c'])
  await cluster.publish('a', 'two')
  await cluster.seconds(5)
  expect(queues.record('a', uid)).toMatchObject({ mirrors: ['b', 'c'], syncSet: ['a'] })
  expect(await cluster.read('a'), 'the stream serves meanwhile').toBe('0:one 1:two')

  await queues.setNearAlarms('b')
  await cluster.seconds(5)
  expect(queues.record('a', uid).syncSet.toSorted()).toEqual(['a', 'b', 'c'])
})

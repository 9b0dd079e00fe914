import { present } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { get, QueueCluster } from '../../../test-support/queue-cluster.ts'

test('a basic.get that waited for a paged-out message is not answered while the queue changes its order', async () => {
  const cluster = await QueueCluster.open('a')
  const queue = present(cluster.node('a').directory.localQueue(await cluster.declare('q', 'a')))
  const { pump } = queue
  cluster.publish('a', [queue], 'm1')
  queue.settle((await cluster.take(queue)).index, 'requeue')
  await cluster.quiet()

  vi.spyOn(queue.machine, 'get').mockReturnValueOnce(false)
  vi.spyOn(queue.machine, 'isFirstPagedOut', 'get').mockReturnValue(true)
  const whenInMemory = vi.spyOn(pump.contents, 'whenInMemory').mockImplementation(() => {})
  const got = get(queue)
  const [finishRead] = present(whenInMemory.mock.lastCall)
  vi.restoreAllMocks()

  pump.sliced.block()
  finishRead()
  await cluster.quiet()
  expect(got.text).toBeUndefined()
  pump.sliced.unblock()
  pump.scheduleFlush()
  await cluster.quiet()
  expect(got.text).toBe('m1*')
})

import { present } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { QueueCluster } from '../../../../test-support/queue-cluster.ts'
import { ClaimsView } from '../views/cluster-views.ts'

test.each([
  ['during', 100],
  ['after', 5],
])('a blocked queue does not poll, and a message whose TTL ends %s the block expires', async (_when, blockedMs) => {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-message-ttl': 10 } })
  const queue = present(cluster.node('a').directory.localQueue(uid))
  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 1) {
      cluster.time.advance(1)
      await cluster.quiet()
    }
  }
  cluster.publish('a', [queue], 'm')
  await cluster.quiet()
  const hold = new ClaimsView(queue).holdQueue()
  const deadlineCame = queue.pump.deadlineCame.bind(queue.pump)
  let wakes = 0
  vi.spyOn(queue.pump, 'deadlineCame').mockImplementation(() => {
    wakes += 1
    if (wakes < 10) deadlineCame() // Polling would never let virtual time advance.
  })
  await pass(blockedMs)
  expect(wakes).toBeLessThanOrEqual(1)
  expect(queue.machine.readyCount).toBe(1)

  hold.release()
  await pass(10)
  expect(queue.machine.readyCount).toBe(0)
})

import { expect, test } from 'vitest'
import { TestCluster } from '../../../cluster/test-support/test-cluster.ts'
import { ClusterTimeExchange } from './cluster-time-exchange.ts'
import { WillFences } from './will-fences.ts'

test.each([0, 1])('a node learns the time of a clock that was ahead, if node %i asks', (asker) => {
  const cluster = new TestCluster()
  const { time } = cluster
  const nodes = cluster.running('a', 'b').map(({ id, service }) => {
    const fences = new WillFences({ lease() {} }, time)
    return { fences, exchange: new ClusterTimeExchange({ nodeId: id, metadata: service, timers: time }, fences) }
  })
  const aheadMs = time.wallMs() + 7_200_000
  nodes[0].fences.advanceTo(aheadMs)

  nodes[asker].exchange.tick()
  cluster.run(100)

  expect(nodes[1].fences.clusterMs()).toBeGreaterThan(aheadMs)
})

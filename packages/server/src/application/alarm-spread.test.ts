/** The vhost alarms that a node takes from the heartbeats of the others, in a cluster on virtual time. */
import { SeededRandom } from '@warren/kernel'
import { expect, test } from 'vitest'
import { TestCluster } from '../../../cluster/test-support/test-cluster.ts'
import { otherNodes } from './resource-monitor.ts'

/** Longer than failure detection takes. */
const SETTLE_MS = 6_000
const STEPS = 20

test.each([1, 2, 3])('a node has exactly the vhost alarms of the nodes that it reaches (seed %i)', (seed) => {
  const random = new SeededRandom(seed)
  const cluster = new TestCluster({ seed })
  cluster.restarts = true
  const nodes = cluster.running('a', 'b', 'c')

  for (let step = 0; step < STEPS; step += 1) {
    const isolated = nodes[random.below(2 * nodes.length)]
    cluster.network.heal()
    if (isolated !== undefined) cluster.network.isolate(isolated.id)
    for (const node of nodes) node.vhostAlarms = random.below(2) === 0 ? [] : [{ vhost: node.name, resource: 'memory' }]
    cluster.run(SETTLE_MS)

    const connected = nodes.filter((node) => node !== isolated)
    for (const node of nodes) {
      const reached = node === isolated ? [] : connected.filter((other) => other !== node)
      const expected = reached.flatMap(({ vhostAlarms }) => vhostAlarms)
      expect(otherNodes(node.service, node.id).vhostAlarms(), `${node.name} in step ${step}`).toEqual(expected)
    }
  }
})

// Members come back at other inter-node ports than those that the cluster's records have.

import { clusterStatus, freePort, LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { expect, test } from 'vitest'

test('a member that was given another inter-node port starts, and is found there', async () => {
  const cluster = await startCluster(2, { joined: true })
  const [first, second] = [cluster.node(1), cluster.node(2)]
  await second.stop()
  const moved = new LocalNode({ ...second.options, clusterPort: await freePort() })
  try {
    moved.start()
    await moved.ready(20_000)
    expect((await clusterStatus(first)).running).toHaveLength(2)
  } finally {
    await moved.kill()
    await cluster.close()
  }
})

test('members that were all given other ports find each other', async () => {
  const cluster = await startCluster(3, { joined: true })
  for (const node of cluster.nodes) await node.stop()
  const moved: LocalNode[] = []
  for (const { options } of cluster.nodes) moved.push(new LocalNode({ ...options, clusterPort: await freePort() }))
  try {
    for (const node of moved) node.start()
    await Promise.all(moved.map((node) => node.ready(30_000)))
    for (const node of moved) {
      await until('all hear each other', async () => (await clusterStatus(node)).running.length === 3)
    }
  } finally {
    await Promise.all(moved.map((node) => node.kill()))
    await cluster.close()
  }
})

/** A node's own measurements do not show a slow link, so these runs depend on the leaders alone. */
import { expect, test } from 'vitest'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { DegradedProbe } from './degraded-probe.ts'
import { ProbeVhost } from './probe-vhost.ts'

test.each(['slowLink', 'limitedLink'])(
  'a follower with a %s delays no confirms, and replaces a failed one',
  async (kind) => {
    const world = new World(2, 1)
    const cluster = new SimCluster(world)
    await cluster.form({ onServing() {} }, 3)
    const vhost = await ProbeVhost.create(world, cluster, 'probe')
    const follower = vhost.nodes.find(({ service }) => !service.isLeader)

    await new DegradedProbe(vhost, kind, follower).run()
    expect(world.nowMs, 'the virtual time, in which no probation has ended').toBeLessThan(30_000)
  },
  60_000,
)

/** Runs the probe on a chosen node. The planted faults show that it fails without each remedy for a degraded node. */
import { expect, test } from 'vitest'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { DegradedProbe } from './degraded-probe.ts'
import { ProbeVhost } from './probe-vhost.ts'

const TIMEOUT_MS = 60_000

async function probe(kind, raftRole) {
  const world = new World(2, 1)
  const cluster = new SimCluster(world)
  await cluster.form({ onServing() {} }, 3)
  const vhost = await ProbeVhost.create(world, cluster, 'probe')
  const victim = vhost.nodes.find(({ service }) => service.status().raftRole === raftRole)
  await new DegradedProbe(vhost, kind, victim).run()
  return { world, vhost, victim }
}

test.each([
  ['follower', 'hungDisk'],
  ['follower', 'slowSyncs'],
  ['leader', 'hungDisk'],
])(
  'a Raft %s with %s delays no confirms, and none is lost when another node fails',
  async (raftRole, kind) => {
    const { vhost, victim } = await probe(kind, raftRole)
    expect(vhost.queue(`quorum-${victim.id}`).epoch, 'its queue has had another leader').toBeGreaterThan(1)
  },
  TIMEOUT_MS,
)

// A node's own measurements do not show a slow link, so these runs depend on the leaders alone.
test.each(['slowLink', 'limitedLink'])(
  'a follower with a %s delays no confirms, and replaces a failed one',
  async (kind) => {
    const { world } = await probe(kind, 'follower')
    expect(world.nowMs, 'the virtual time, in which no probation has ended').toBeLessThan(30_000)
  },
  TIMEOUT_MS,
)

/** Each probe of a wait, with enough seeds for the combinations of its second events. */
import { expect, test } from 'vitest'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { ProbeVhost } from './probe-vhost.ts'
import { checkQueueWait } from './waits/queue-wait-probe.ts'
import { WAIT_CAUSES } from './waits/wait-causes.ts'
import { RECOVERY_MS_MAX } from './waits/wait-vhost.ts'

const SEEDS = 16
/** Neighbouring seeds begin with similar draws. */
const SEED_STEP = 7_919

test.each(Object.keys(WAIT_CAUSES))(
  'a wait for the cause %s releases what it holds',
  { timeout: 300_000 },
  async (name) => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const world = new World(seed * SEED_STEP)
      const cluster = new SimCluster(world)
      await cluster.form({ onServing: () => {} }, 3)
      await checkQueueWait(await ProbeVhost.create(world, cluster, name), WAIT_CAUSES[name])
    }
  },
)

test('a probe waits for a member that has crashed, but not for one that is permanently broken', async () => {
  const world = new World(SEED_STEP)
  const cluster = new SimCluster(world)
  await cluster.form({ onServing: () => {} }, 5)
  const [broken, crashed, ...running] = cluster.nodes.values()
  broken.break()
  crashed.crash()

  const vhost = await ProbeVhost.create(world, cluster, 'alarm')
  expect(vhost.members.map(({ id }) => id)).toEqual([crashed, ...running].map(({ id }) => id))

  crashed.start()
  await cluster.poll('the crashed member serves', RECOVERY_MS_MAX, () => cluster.areServing(vhost.members))
  await checkQueueWait(vhost, WAIT_CAUSES.alarm)
})

/** Overlapping moves on a healthy cluster. The `maintenance` workload ends with the same probe. */
import { test } from 'vitest'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { CauseCheck } from './causes/cause-rules.ts'
import { ProbeVhost } from './probe-vhost.ts'
import { checkLeaderMoves } from './shapes/shape-rules.ts'

const TIMEOUT_MS = 60_000
const SEEDS = Array.from({ length: 16 }, (_, index) => index + 1)

test.each(SEEDS)(
  'planned moves only delay the publishes of all protocols (seed %i)',
  async (seed) => {
    const world = new World(seed)
    const cluster = new SimCluster(world)
    new CauseCheck(world, cluster)
    await cluster.form({ onServing() {} }, seed % 4 === 0 ? 5 : 3)
    await checkLeaderMoves(await ProbeVhost.create(world, cluster, 'moves'))
  },
  TIMEOUT_MS,
)

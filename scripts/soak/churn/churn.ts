// Creates and deletes connections, queues, sessions and streams on three nodes. Afterwards the heap and the buffers
// of all nodes must return to their size after a short warm-up, which compiles the code and fills the pools.
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { ChurnCluster, type Sizes } from './churn-cluster.ts'

const PARTS = ['heap', 'buffers'] as const

interface ChurnOptions {
  readonly rounds: number
  readonly seed: number
  readonly log: (text: string) => void
}

const WARM_UP_ROUNDS = 20
/** Optimised code and the entries of the Raft log keep growing for a while. Neither depends on the number of rounds. */
const GROWTH_MIB_MAX = { heap: 12, buffers: 8 }
/** A node frees its unused pages and pools after 30 s. */
const IDLE_MS = 40_000

export async function churn({ rounds, seed, log }: ChurnOptions): Promise<{ readonly violations: readonly string[] }> {
  const cluster = await ChurnCluster.start(seed)
  const sizesAfter = async (count: number): Promise<readonly Sizes[]> => {
    for (let left = count; left > 0; left -= 1) await cluster.runRound()
    await until('no queue is left', async () => (await cluster.nodes[0]?.control('list_queues', []))?.rows.length === 0)
    log(`${cluster.rounds} rounds, MiB at once: ${JSON.stringify(await cluster.sizes())}`)
    await sleep(IDLE_MS)
    const sizes = await cluster.sizes()
    log(`${cluster.rounds} rounds, MiB when idle: ${JSON.stringify(sizes)}`)
    return sizes
  }

  try {
    const before = await sizesAfter(WARM_UP_ROUNDS)
    const after = await sizesAfter(rounds)
    const violations = cluster.nodes.flatMap(({ name }, index) =>
      PARTS.flatMap((part) => {
        const growthMib = Number(after[index]?.[part]) - Number(before[index]?.[part])
        return growthMib <= GROWTH_MIB_MAX[part]
          ? []
          : [`${name}: ${growthMib.toFixed(1)} MiB of ${part} have not returned`]
      }),
    )
    return { violations }
  } finally {
    await cluster.close()
  }
}

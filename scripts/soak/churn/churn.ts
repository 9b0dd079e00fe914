// Creates and deletes connections, queues, sessions and streams on two nodes. Afterwards the heap and the buffers of
// both nodes must return to their size after a short warm-up, which compiles the code and fills the pools.
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, SeededRandom } from '@warren/kernel'
import { type LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { MIB } from '../greedy-clients.ts'
import { CHURN_CLIENTS } from './churn-clients.ts'

const PARTS = ['heap', 'buffers'] as const
type Sizes = Readonly<Record<(typeof PARTS)[number], number>>
type Pair = readonly [LocalNode, LocalNode]

interface ChurnOptions {
  readonly rounds: number
  readonly seed: number
  readonly log: (text: string) => void
}

const WARM_UP_ROUNDS = 20
/** Optimised code and the entries of the Raft log keep growing for a while. Neither depends on the number of rounds. */
const GROWTH_MIB_MAX: Sizes = { heap: 12, buffers: 8 }
/** A node frees its unused pages and pools after 30 s. */
const IDLE_MS = 40_000
/** This detects a client that hangs, and is no measure of latency. */
const ROUND_MS_MAX = 120_000

export async function churn({ rounds, seed, log }: ChurnOptions): Promise<{ readonly violations: readonly string[] }> {
  const cluster = await startCluster(2, { joined: true, protocols: ['mqtt', 'stomp', 'stream'] })
  const nodes: Pair = [cluster.node(1), cluster.node(2)]
  const random = new SeededRandom(seed)
  const sizesAfter = async (first: number, count: number): Promise<readonly Sizes[]> => {
    for (let round = first; round < first + count; round += 1) await runRound(nodes, round, random)
    await until('no queue is left', async () => (await nodes[0].control('list_queues', []))?.rows.length === 0)
    log(`${first + count} rounds, MiB at once: ${JSON.stringify(await Promise.all(nodes.map(sizesOf)))}`)
    await sleep(IDLE_MS)
    const sizes = await Promise.all(nodes.map(sizesOf))
    log(`${first + count} rounds, MiB when idle: ${JSON.stringify(sizes)}`)
    return sizes
  }

  try {
    const before = await sizesAfter(0, WARM_UP_ROUNDS)
    const after = await sizesAfter(WARM_UP_ROUNDS, rounds)
    const violations = nodes.flatMap(({ name }, index) =>
      PARTS.flatMap((part) => {
        const growthMib = Number(after[index]?.[part]) - Number(before[index]?.[part])
        return growthMib <= GROWTH_MIB_MAX[part] ? [] : [`${name}: ${growthMib} MiB of ${part} have not returned`]
      }),
    )
    return { violations }
  } finally {
    await cluster.close()
  }
}

/** Runs one client of each kind, and then drops their connections. */
async function runRound([one, two]: Pair, round: number, random: SeededRandom): Promise<void> {
  const clients = Object.entries(CHURN_CLIENTS).map(async ([kind, run]) => {
    const [node, peer] = random.next() < 0.5 ? [one, two] : [two, one]
    const name = `${kind}-${round}`
    const end = new AbortController()
    const { signal } = end
    const late = sleep(ROUND_MS_MAX, undefined, { signal }).then(() => {
      throw new Error(`no result within ${ROUND_MS_MAX} ms`)
    })

    try {
      await Promise.race([run({ node, peer, random, signal, name }), late])
    } catch (cause) {
      throw new Error(`the client ${name} has failed: ${errorMessage(cause)}\n${node.logTail()}`, { cause })
    } finally {
      end.abort()
    }
  })
  await Promise.all(clients)
}

async function sizesOf(node: LocalNode): Promise<Sizes> {
  // V8 frees the buffers that a collection finds in the background, at the latest before the next collection.
  await node.control('force_gc', [])
  await node.control('force_gc', [])
  const status = (await node.control('status', []))?.value as { readonly memory: Sizes } // The command's schema.
  return { heap: Math.round(status.memory.heap / MIB), buffers: Math.round(status.memory.buffers / MIB) }
}

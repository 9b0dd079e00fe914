// The soak runs that set up their own clusters: kill -9 under load, and dropped connections.
import { SeededRandom } from '@warren/kernel'
import { residentMib, startCluster, until } from '@warren/testkit/nodes'
import { bystander, killRounds, openAndDrop } from '@warren/testkit/workloads'

const DROP_PORTIONS = 5
/** Resident memory may grow by 40 MiB or 30 %, whichever is more, from before the storm to after the idle time. */
const DROP_KEPT_MIB_MAX = 40
const DROP_KEPT_SHARE_MAX = 0.3
/** A node collects garbage after 10 to 15 s of idling, and V8 keeps the pages for 8 s more. The remainder is margin. */
const DROP_QUIET_MS = 45_000

/** Runs two thirds of the rounds on one node, and one third on a queue's leader that another node forwards to. */
export async function killNodes({ count, seed }: { readonly count: number; readonly seed: number }): Promise<void> {
  const random = new SeededRandom(seed)
  const forwarded = Math.floor(count / 3)
  const single = await startCluster(1, { joined: false })
  try {
    const node = single.node(1)
    const totals = await killRounds({
      queue: 'soak',
      kills: count - forwarded,
      victim: node,
      publishTo: node,
      random: () => random.next(),
      onRound: (round) => round % 10 === 0 && console.log(`one node: ${round} kills`),
    })
    console.log(`one node: ${JSON.stringify(totals)}`)
  } finally {
    await single.close()
  }
  if (forwarded === 0) return
  const three = await startCluster(3, { joined: true })
  try {
    const totals = await killRounds({
      queue: 'soak.forwarded',
      kills: forwarded,
      victim: three.node(3),
      publishTo: three.node(2),
      random: () => random.next(),
      onRound: (round) => round % 10 === 0 && console.log(`forwarded: ${round} kills`),
    })
    console.log(`forwarded: ${JSON.stringify(totals)}`)
  } finally {
    await three.close()
  }
}

/** Drops the connections in five portions to show the growth of memory. The idle node must then release the memory. */
export async function dropConnections({ count }: { readonly count: number }): Promise<void> {
  const cluster = await startCluster(1, { joined: false })
  try {
    const node = cluster.node(1)
    const processId = node.processId ?? 0
    const memoryMib = [residentMib(processId)]
    const witness = await bystander(node.uri)
    for (let portion = 0; portion < DROP_PORTIONS; portion += 1) {
      await openAndDrop(node.options.amqpPort, Math.ceil(count / DROP_PORTIONS))
      memoryMib.push(residentMib(processId))
    }
    const seen = await witness.stop()
    await until('no connection is left', async () => (await node.control('list_connections', []))?.rows.length === 0)
    const [beforeMib = 0] = memoryMib
    const boundMib = beforeMib + Math.max(DROP_KEPT_MIB_MAX, beforeMib * DROP_KEPT_SHARE_MAX)
    const { afterMib, quietMs } = await quietMemory(processId, boundMib)
    console.log(
      `${count} connections opened and dropped; resident memory in MiB before and after each fifth: ` +
        `${memoryMib.map((mib) => mib.toFixed(0)).join(' ')}; ${(quietMs / 1000).toFixed(0)} s later ` +
        `${afterMib.toFixed(0)} (at most ${boundMib.toFixed(0)}); no connection left; ` +
        `bystander: ${seen.roundTrips} round trips, slowest ${seen.slowestMs.toFixed(0)} ms`,
    )
    if (afterMib > boundMib)
      throw new Error(`memory does not return: ${beforeMib.toFixed(0)} MiB before, ${afterMib.toFixed(0)} after`)
  } finally {
    await cluster.close()
  }
}

/** Samples the node's memory from outside until it is within the bound or the idle time is over. */
async function quietMemory(processId: number, boundMib: number): Promise<{ afterMib: number; quietMs: number }> {
  const startedMs = performance.now()
  for (;;) {
    await new Promise((wake) => setTimeout(wake, 500))
    const afterMib = residentMib(processId)
    const quietMs = performance.now() - startedMs
    if (afterMib <= boundMib || quietMs > DROP_QUIET_MS) return { afterMib, quietMs }
  }
}

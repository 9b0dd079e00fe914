// Six nodes in three zones under load. Each zone is cut off in turn: every mirrored queue, quorum queue and stream must
// keep serving through the other zones, and no confirmed message may be lost.
import { open } from '../clients/index.ts'
import { split } from '../network/cut.ts'
import { NetworkCluster } from '../network/network-cluster.ts'
import { logViolations } from '../network/partition-rounds.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { type LoadedQueue, ZoneLoad } from './zone-load.ts'

/** Neighbouring nodes share a zone, so that placement by name alone would put two replicas in one zone. */
const ZONES = { a: [1, 2], b: [3, 4], c: [5, 6] } as const
const NODES = 6
const SERVING_MS = 30_000
const RECOVERED_MS = 45_000
/** One queue of each kind is declared through each node. */
const KINDS = {
  mirrored2: {},
  mirrored3: {},
  quorum: { 'x-queue-type': 'quorum' },
  stream3: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 3 },
  stream6: { 'x-queue-type': 'stream' },
} as const

interface ZoneCutsResult {
  readonly queues: number
  readonly confirmed: number
  /** The confirmed messages that no consumer had acknowledged, and that had to be read at the end. */
  readonly readAtEnd: number
  readonly violations: readonly string[]
}

/** Starts and closes its own cluster. Throws if a queue does not serve, or the cluster does not recover, in time. */
export async function cutZones(log: (line: string) => void): Promise<ZoneCutsResult> {
  const zoneOf = (number: number) => Object.entries(ZONES).find(([, nodes]) => nodes.some((one) => one === number))
  const flagsOf = (number: number) => ['--zone', zoneOf(number)?.[0] ?? '']
  const cluster = await NetworkCluster.start({ count: NODES, flags: ['--log-format', 'json'], flagsOf })
  let load: ZoneLoad | undefined
  try {
    const queues = await declareQueues(cluster.nodes)
    load = new ZoneLoad(cluster.nodes, queues)
    await recovered(cluster, load)
    for (const [zone, numbers] of Object.entries(ZONES)) log(`zone ${zone}: ${await cutOff(cluster, load, numbers)}`)
    load.stop()
    const readAtEnd = load.ledger.owed().size
    const lost = await load.drain(cluster.node(1))
    const losses = lost.length === 0 ? [] : [`${lost.length} confirmed messages are lost: ${lost.slice(0, 10)}`]
    const confirmed = [...load.ledger.values()].filter(({ isConfirmed }) => isConfirmed).length
    return { queues: queues.length, confirmed, readAtEnd, violations: [...losses, ...logViolations(cluster)] }
  } finally {
    load?.stop()
    await cluster.close()
  }
}

async function declareQueues(nodes: readonly LocalNode[]): Promise<readonly LoadedQueue[]> {
  for (const count of [2, 3]) {
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': count, 'ha-sync-mode': 'automatic' })
    const answer = await nodes[0]?.control('set_policy', [`mirrored${count}`, `^mirrored${count}`, definition])
    if (answer === undefined) throw new Error('set_policy failed')
  }
  const queues: LoadedQueue[] = []
  for (const [index, node] of nodes.entries()) {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    for (const [kind, declared] of Object.entries(KINDS)) {
      const name = `${kind}.${index + 1}`
      await channel.assertQueue(name, { durable: true, arguments: declared })
      queues.push({ name, isStream: kind.startsWith('stream') })
    }
    await connection.close()
  }
  return queues
}

async function cutOff(cluster: NetworkCluster, load: ZoneLoad, numbers: readonly number[]): Promise<string> {
  const others = cluster.nodes.map((_, index) => index + 1).filter((number) => !numbers.includes(number))
  const cut = split('split', [numbers, others])
  await cluster.cut(cut)
  const cutMs = performance.now()
  const survivors = others.map((number) => cluster.node(number))
  await serving(load, survivors, cutMs)
  const servingMs = performance.now() - cutMs
  // Service must continue after the whole zone has been declared down and its mirrors have been replaced.
  await until('the zone is declared down', async () => (await runningNodes(survivors[0])) === others.length)
  await serving(load, survivors, performance.now())
  await cluster.heal(cut)
  const healedMs = performance.now()
  await recovered(cluster, load)
  const recoveredMs = performance.now() - healedMs
  return `all queues served ${seconds(servingMs)} after the cut; no zone was critical ${seconds(recoveredMs)} after healing`
}

async function recovered(cluster: NetworkCluster, load: ZoneLoad): Promise<void> {
  await cluster.allRunning(RECOVERED_MS)
  const isSafe = async () => (await cluster.node(1).control('check_if_any_zone_is_critical', [])) !== undefined
  await until('no zone is critical', isSafe, RECOVERED_MS)
  await serving(load, cluster.nodes, performance.now())
}

async function serving(load: ZoneLoad, nodes: readonly LocalNode[], sinceMs: number): Promise<void> {
  const isServing = (): boolean => {
    const names = load.notServing(nodes, sinceMs)
    if (names.length > 0) throw new Error(`not serving: ${names.join(', ')}`) // The cause of a timeout.
    return true
  }
  await until('every queue confirms and delivers', isServing, SERVING_MS)
}

async function runningNodes(node: LocalNode | undefined): Promise<number | undefined> {
  const status = (await node?.control('cluster_status', []))?.value as { running_nodes?: readonly string[] } | undefined
  return status?.running_nodes?.length
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}

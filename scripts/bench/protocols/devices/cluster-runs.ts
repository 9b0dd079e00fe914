// Many devices on three nodes: a mass reconnect, and the failure of a node.
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, type ProcessCluster, processorMs, residentMib, startCluster } from '@warren/testkit/nodes'
import { Fleet, publishRound, topicsOf } from './fleet.ts'

/** The node is killed this long after a round of publishes has begun. */
const KILL_AFTER_MS = 500

interface Run {
  readonly cluster: ProcessCluster
  readonly fleet: Fleet
  /** Prints the time and the nodes' CPU time that `work` takes, and their memory afterwards. Returns the seconds. */
  step(title: string, work: () => Promise<unknown>): Promise<number>
}

async function withCluster(count: number, connectedMax: number, use: (run: Run) => Promise<void>): Promise<void> {
  const cluster = await startCluster(3, { joined: true, protocols: ['mqtt'] })
  const fleet = new Fleet(connectedMax)
  const memoryMib = ({ processId }: LocalNode): number => (processId === undefined ? 0 : residentMib(processId))
  const cpuMs = ({ processId }: LocalNode): number => processorMs([processId])
  const emptyMib = cluster.nodes.map(memoryMib)
  const step = async (title: string, work: () => Promise<unknown>): Promise<number> => {
    const before = { atMs: performance.now(), cpuMs: cluster.nodes.map(cpuMs), retries: fleet.retries }
    await work()
    const seconds = (performance.now() - before.atMs) / 1000
    const total = (read: (node: LocalNode) => number, earlier: readonly number[]): number =>
      cluster.nodes.reduce((sum, node, i) => sum + (node.isRunning ? read(node) - (earlier[i] ?? 0) : 0), 0)
    const nodes = cluster.nodes.filter(({ isRunning }) => isRunning).map((node) => memoryMib(node).toFixed(0))
    console.log(
      `  ${title}: ${seconds.toFixed(1)} s, ${(total(cpuMs, before.cpuMs) / 1000).toFixed(1)} s of broker CPU, ` +
        `${fleet.retries - before.retries} retries; the nodes hold ${nodes.join(', ')} MiB, ` +
        `${((total(memoryMib, emptyMib) * 1024) / count).toFixed(1)} KiB per device; ` +
        `load average ${loadavg()[0]?.toFixed(1)}`,
    )
    return seconds
  }
  try {
    await use({ cluster, fleet, step })
  } catch (error) {
    for (const node of cluster.nodes) console.error(`The log of ${node.name} ends with:\n${node.logTail()}`)
    throw error
  } finally {
    fleet.close()
    await cluster.close()
  }
}

/** `idleSeconds` lets the nodes collect the garbage of the closed connections, and return its memory. */
export function runReconnect(count: number, isPersistent: boolean, idleSeconds: number): Promise<void> {
  return withCluster(count, count, async ({ cluster, fleet, step }) => {
    const portsFrom = (first: number): number[] =>
      [0, 1, 2].map((i) => cluster.node(((first + i) % 3) + 1).port('mqtt'))
    const devices = { first: 0, count, isPersistent, filter: 'own' } as const
    console.log(`${count} ${isPersistent ? 'persistent' : 'clean'} sessions on three nodes, each with its own filter`)
    await step('connect', () => fleet.connect({ ...devices, ports: portsFrom(0), isNew: true }))
    await step('reconnect to the next node', () => fleet.connect({ ...devices, ports: portsFrom(1), isNew: false }))
    await step('deliver a message to each device', async () => {
      await publishRound(cluster.node(1).port('mqtt'), 0, topicsOf(0, count))
      await fleet.order({ action: 'receive', rounds: 1 })
    })
    await step('each device publishes at QoS 1', () => fleet.order({ action: 'report' }))
    await step('no traffic', () => sleep(idleSeconds * 1000))
    if (fleet.lostSessions > 0) throw new Error(`${fleet.lostSessions} sessions were not present`)
  })
}

/**
 * At most `connectedMax` devices are connected at a time. The others are offline when the node fails. Only the devices
 * of the failed node connect all at once.
 */
export function runFailover(count: number, connectedMax: number): Promise<void> {
  const groupCount = Math.ceil(count / connectedMax)
  const boundary = (i: number): number => Math.floor((count * i) / groupCount)
  const groups = Array.from({ length: groupCount }, (_, i) => ({
    first: boundary(i),
    count: boundary(i + 1) - boundary(i),
    isPersistent: true,
    isPaced: true,
  }))
  const online = groups.at(-1) ?? { first: 0, count: 0 }
  return withCluster(count, online.count, async ({ cluster, fleet, step }) => {
    const ports = cluster.nodes.map((node) => node.port('mqtt'))
    const publisherPort = cluster.node(2).port('mqtt')
    console.log(`${count} persistent sessions on three nodes, ${online.count} of them connected at a time`)
    await step('create the sessions', async () => {
      for (const group of groups) await fleet.connect({ ...group, ports, filter: 'own', isNew: true })
    })
    await step('publish to each session', async () => {
      await publishRound(publisherPort, 0, topicsOf(0, count))
      await fleet.order({ action: 'receive', rounds: 1 })
    })
    const published = publishRound(publisherPort, 1, topicsOf(online.first, online.count))
    await sleep(KILL_AFTER_MS)
    // The first node formed the cluster, and so leads the metadata too.
    const recoverySeconds = await step('kill -9 during publishes; the connected devices have them all', async () => {
      await cluster.node(1).kill()
      await published
      await fleet.order({ action: 'receive', rounds: 2 })
    })
    // The devices may have used all connections of the publisher's node.
    await fleet.order({ action: 'disconnect' })
    await step('publish to each offline session', () => publishRound(publisherPort, 1, topicsOf(0, online.first)))
    await step('resume the offline sessions, and receive both messages', async () => {
      for (const group of groups.slice(0, -1)) {
        await fleet.connect({ ...group, ports: ports.slice(1), filter: 'none', isNew: false })
        await fleet.order({ action: 'receive', rounds: 2 })
      }
    })
    if (fleet.lostSessions > 0) throw new Error(`${fleet.lostSessions} sessions were not present`)
    console.log(`ok: no session and no acknowledged message is missing; recovery took ${recoverySeconds.toFixed(1)} s`)
  })
}

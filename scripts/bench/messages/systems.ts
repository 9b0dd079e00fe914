// The brokers that are compared. Each starts empty on this machine.

import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import {
  freePort,
  type LocalNode,
  nodeNumber,
  type ProcessCluster,
  queueFacts,
  startCluster,
} from '@warren/testkit/nodes'
import { type RabbitmqCluster, startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { Replicas } from './scenarios.ts'

const SCRAPE_MS = 5_000
/** The heap limit that a node gives itself for the default watermark. The nodes of tests have a lower one. */
export const HEAP_MIB: number = Math.max(4096, Math.ceil((0.6 * totalmem()) / 2 ** 20))

/** Nodes A, B and C (the same one where there is only one), and their processes. */
export interface System {
  readonly name: string
  readonly uris: readonly string[]
  /** If `uris` are `amqps`: the address for declaring queues, and the CA file for the load tool. */
  readonly plainUri?: string
  readonly authority?: string
  readonly hasMirroredQueues: boolean
  /** Additional arguments of the measured queue. */
  readonly queueArguments?: Readonly<Record<string, number>>
  processIds(): readonly (number | undefined)[]
  /** URLs to poll during each sample, as a monitoring system does. */
  readonly watchedUrls?: readonly string[]
  readonly members?: Members
  stop(): Promise<void>
}

/** What the failover rows need. A node is named by its index in `uris`, and -1 means none. */
interface Members {
  metadataLeader(): Promise<number>
  /** The leader of a quorum queue, and the number of its replicas that are online. */
  queueState(queue: string): Promise<{ readonly leader: number; readonly online: number }>
  /** Sends SIGKILL. */
  kill(node: number): Promise<void>
  restart(node: number): Promise<void>
}

/** `row` is the queue's row in `list_queues`, and `nodes` are in the order of `uris`. */
function stateOf(row: { leader?: unknown; online?: unknown } | undefined, nodes: readonly { readonly name: string }[]) {
  const online = Array.isArray(row?.online) ? row.online.length : 0
  return { leader: nodes.findIndex(({ name }) => name === row?.leader), online }
}

export const IDLE_QUEUE_SUFFIX = '-idle'

/** The queue's name selects its mirroring policy. */
export function queueOf(replicas: Replicas): string {
  return replicas === 1 ? 'bench' : `bench-on-${replicas}`
}

function policies(): readonly (readonly string[])[] {
  const automatic = { 'ha-sync-mode': 'automatic' }
  const patternOf = (replicas: Replicas): string => `^${queueOf(replicas)}(${IDLE_QUEUE_SUFFIX})?$`
  return [
    ['mirrored', patternOf('all'), JSON.stringify({ 'ha-mode': 'all', ...automatic })],
    ['on-two', patternOf(2), JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, ...automatic })],
  ]
}

export async function startWarren(nodes: 1 | 3): Promise<System> {
  return warrenOf('Warren', await startCluster(nodes, { joined: true, heapMib: HEAP_MIB }), nodes)
}

/** Adds the mirroring policies to a running cluster. */
export async function warrenOf(name: string, cluster: ProcessCluster, nodes: 1 | 3): Promise<System> {
  if (nodes === 3) for (const policy of policies()) await cluster.node(1).mustCtl('set_policy', ...policy)
  return {
    name,
    uris: [0, 1, 2].map((i) => (cluster.nodes[i] ?? cluster.node(1)).uri),
    hasMirroredQueues: true,
    processIds: () => cluster.nodes.map((node) => node.processId),
    members: {
      metadataLeader: async () => cluster.nodes.findIndex(leadsMetadata),
      queueState: async (queue) => stateOf(await queueFacts(cluster.node(1), queue, 'leader', 'online'), cluster.nodes),
      kill: (node) => cluster.node(node + 1).kill(),
      restart(node) {
        cluster.node(node + 1).start()
        return cluster.node(node + 1).ready()
      },
    },
    stop: () => cluster.close(),
  }
}

export function leadsMetadata({ logFile }: LocalNode): boolean {
  return (
    readFileSync(logFile, 'utf8')
      .match(/(?<= role=)\w+(?= term=)/g)
      ?.at(-1) === 'leader'
  )
}

/** One node with its HTTP and metrics ports open. */
export async function startWatchedWarren(): Promise<System> {
  const [http, metrics] = [await freePort(), await freePort()]
  const api = ['--http-host', '127.0.0.1', '--http-port', String(http)]
  const flags = [...api, '--metrics-host', '127.0.0.1', '--metrics-port', String(metrics)]
  const cluster = await startCluster(1, { joined: false, flags, heapMib: HEAP_MIB })
  const { uri } = cluster.node(1)
  return {
    name: 'Warren, watched',
    uris: [uri, uri, uri],
    hasMirroredQueues: true,
    watchedUrls: [`http://127.0.0.1:${metrics}/metrics`, `http://127.0.0.1:${http}/api/overview`],
    processIds: () => [cluster.node(1).processId],
    stop: () => cluster.close(),
  }
}

/** Polls the system's URLs, as Prometheus and a console do, until the returned function is called. */
export function watch({ watchedUrls = [] }: System): () => void {
  const headers = { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` }
  const ask = async (url: string): Promise<void> => {
    await (await fetch(url, { headers })).arrayBuffer()
  }
  const askAll = (): void => {
    for (const url of watchedUrls) ask(url).catch((error: unknown) => console.error(`${url} does not answer`, error))
  }
  askAll()
  const timer = setInterval(askAll, SCRAPE_MS)
  return () => clearInterval(timer)
}

/** Brokers that run at the same time need different prefixes for their node names. */
export async function startRabbitmq(nodes: 1 | 3, prefix = 'bench'): Promise<System> {
  return rabbitmqOf(await startRabbitmqCluster(prefix, nodes), nodes)
}

/** Adds the mirroring policies to a running cluster, if its release has mirrored queues. */
export function rabbitmqOf(members: RabbitmqCluster, nodes: 1 | 3): System {
  const { first } = members
  if (nodes === 3 && first.hasMirroredQueues) for (const policy of policies()) first.ctl('set_policy', ...policy)
  return {
    name: `RabbitMQ ${first.release}`,
    hasMirroredQueues: first.hasMirroredQueues,
    members: {
      async metadataLeader() {
        if (first.hasMirroredQueues) return 0 // Mnesia has no leader.
        const leader = await first.call('ra_leaderboard', 'lookup_leader', '[rabbitmq_metadata]')
        return members.nodes.findIndex(({ name }) => leader?.includes(name))
      },
      async queueState(queue) {
        const listed = first.ctl('list_queues', 'name', 'leader', 'online', '--formatter', 'json')
        const row = (JSON.parse(listed) as Record<string, unknown>[]).find(({ name }) => name === queue)
        return stateOf(row, members.nodes)
      },
      kill: (node) => nodeNumber(members.nodes, node + 1).kill(),
      restart(node) {
        const killed = nodeNumber(members.nodes, node + 1)
        killed.launch()
        return killed.ready()
      },
    },
    uris: [0, 1, 2].map((i) => (members.nodes[i] ?? members.first).uri),
    processIds: () => members.nodes.map((node) => node.processId),
    async stop() {
      await Promise.all(members.nodes.map((node) => node.kill())) // An orderly stop takes seconds for each node.
      await members.stop()
    },
  }
}

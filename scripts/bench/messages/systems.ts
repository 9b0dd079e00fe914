// The brokers that are compared. Each starts empty on this machine.
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { Replicas } from './scenarios.ts'

const SCRAPE_MS = 5_000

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
  /** Kills node A with SIGKILL. The returned function starts it again. */
  killFirst?(): Promise<() => Promise<void>>
  stop(): Promise<void>
}

/** The queue's name selects its mirroring policy. */
export function queueOf(replicas: Replicas): string {
  return replicas === 1 ? 'bench' : `bench-on-${replicas}`
}

function policies(): readonly (readonly string[])[] {
  const automatic = { 'ha-sync-mode': 'automatic' }
  return [
    ['mirrored', `^${queueOf('all')}$`, JSON.stringify({ 'ha-mode': 'all', ...automatic })],
    ['on-two', `^${queueOf(2)}$`, JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, ...automatic })],
  ]
}

export async function startWarren(nodes: 1 | 3): Promise<System> {
  return warrenOf('Warren', await startCluster(nodes, { joined: true }), nodes)
}

/** Adds the mirroring policies to a running cluster. */
export async function warrenOf(name: string, cluster: ProcessCluster, nodes: 1 | 3): Promise<System> {
  if (nodes === 3) for (const policy of policies()) await cluster.node(1).mustCtl('set_policy', ...policy)
  return {
    name,
    uris: [0, 1, 2].map((i) => (cluster.nodes[i] ?? cluster.node(1)).uri),
    hasMirroredQueues: true,
    processIds: () => cluster.nodes.map((node) => node.processId),
    async killFirst() {
      await cluster.node(1).kill()
      return async () => {
        cluster.node(1).start()
        await cluster.node(1).ready()
      }
    },
    stop: () => cluster.close(),
  }
}

/** One node with its HTTP and metrics ports open. */
export async function startWatchedWarren(): Promise<System> {
  const [http, metrics] = [await freePort(), await freePort()]
  const api = ['--http-host', '127.0.0.1', '--http-port', String(http)]
  const flags = [...api, '--metrics-host', '127.0.0.1', '--metrics-port', String(metrics)]
  const cluster = await startCluster(1, { joined: false, flags })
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

export async function startRabbitmq(nodes: 1 | 3): Promise<System> {
  const members = await startRabbitmqCluster('bench', nodes)
  const { first } = members
  if (nodes === 3 && first.hasMirroredQueues) for (const policy of policies()) first.ctl('set_policy', ...policy)
  return {
    name: `RabbitMQ ${first.release}`,
    hasMirroredQueues: first.hasMirroredQueues,
    async killFirst() {
      await first.kill()
      return () => {
        first.launch()
        return first.ready()
      }
    },
    uris: [0, 1, 2].map((i) => (members.nodes[i] ?? members.first).uri),
    processIds: () => members.nodes.map((node) => node.processId),
    stop: () => members.stop(),
  }
}

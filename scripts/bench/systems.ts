// The two that are compared, each started from nothing on this machine.
import { freePort, type ProcessCluster, processorMs, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { Replicas } from './scenarios.ts'

const SCRAPE_MS = 5_000

/** Nodes A, B and C (the same one where there is only one), and their processes. */
export interface System {
  readonly name: string
  readonly uris: readonly string[]
  /** Where its queues are declared, and whom the load tool trusts, when those are `amqps`. */
  readonly plainUri?: string
  readonly authority?: string
  /** Of the queue that is measured. */
  readonly queueArguments?: Readonly<Record<string, number>>
  processIds(): readonly (number | undefined)[]
  /** Where its first node answers Prometheus and HTTP, if it is to be watched. */
  readonly watchedUrls?: readonly string[]
  stop(): Promise<void>
}

/** A policy says where the queue of this name is. */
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

/** A cluster that runs, with the policies that the scenarios of three nodes need. */
export async function warrenOf(name: string, cluster: ProcessCluster, nodes: 1 | 3): Promise<System> {
  if (nodes === 3) for (const policy of policies()) await cluster.node(1).mustCtl('set_policy', ...policy)
  return {
    name,
    uris: [0, 1, 2].map((i) => (cluster.nodes[i] ?? cluster.node(1)).uri),
    processIds: () => cluster.nodes.map((node) => node.processId),
    stop: () => cluster.close(),
  }
}

/** One node, for `watch`. */
export async function startWatchedWarren(): Promise<System> {
  const [http, metrics] = [await freePort(), await freePort()]
  const api = ['--http-host', '127.0.0.1', '--http-port', String(http)]
  const flags = [...api, '--metrics-host', '127.0.0.1', '--metrics-port', String(metrics)]
  const cluster = await startCluster(1, { joined: false, flags })
  const { uri } = cluster.node(1)
  return {
    name: 'Warren, watched',
    uris: [uri, uri, uri],
    watchedUrls: [`http://127.0.0.1:${metrics}/metrics`, `http://127.0.0.1:${http}/api/overview`],
    processIds: () => [cluster.node(1).processId],
    stop: () => cluster.close(),
  }
}

/** Asks every five seconds, as Prometheus and a console do, from now until the function that is returned is called. */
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
  if (nodes === 3) for (const policy of policies()) members.first.ctl('set_policy', ...policy)
  return {
    name: 'RabbitMQ 3.10',
    uris: [0, 1, 2].map((i) => (members.nodes[i] ?? members.first).uri),
    processIds: () => members.nodes.map((node) => node.processId),
    stop: () => members.stop(),
  }
}

/** Of all nodes together, since they began. */
export function processorSeconds(system: System): number {
  return processorMs(system.processIds()) / 1000
}

// The clusters of the standby benchmark: three primary nodes, with or without a standby site at a distance.
import { NetworkCluster } from '@warren/testkit/network'
import { type LocalNode, processorMs } from '@warren/testkit/nodes'
import { standbyCatchesUp } from '@warren/testkit/standby'

export const ROUND_TRIP_MS = 80
export const BODY_BYTES = 1024
export const WAIT_MS = 900_000
const PRIMARY_NODES = 3

export interface SitesOptions {
  readonly standbyNodes: number
  readonly hasTls: boolean
}

export interface Sites extends AsyncDisposable {
  readonly primary: readonly [LocalNode, ...LocalNode[]]
  readonly standby: readonly LocalNode[]
}

export async function startSites({ standbyNodes, hasTls }: SitesOptions): Promise<Sites> {
  const cluster = await NetworkCluster.start({
    count: PRIMARY_NODES + standbyNodes,
    siteOf: (number) => (number <= PRIMARY_NODES ? 'east' : 'west'),
    siteRoundTripMs: ROUND_TRIP_MS,
    hasTls,
  })
  if (standbyNodes > 0) await standbyCatchesUp(cluster.node(1), WAIT_MS)
  return {
    primary: [cluster.node(1), ...cluster.nodes.slice(1, PRIMARY_NODES)],
    standby: cluster.nodes.slice(PRIMARY_NODES),
    [Symbol.asyncDispose]: () => cluster.close(),
  }
}

/** The flags of warren-perf for confirmed, persistent messages. */
export function confirmedLoad(node: LocalNode, queueType: 'classic' | 'quorum'): readonly string[] {
  const queue = ['--durable', `--queue-args=x-queue-type=${queueType}`, '--no-delete']
  return ['--uri', node.uri, ...queue, '--persistent', `--size=${BODY_BYTES}`, '--confirm=1000']
}

/** Returns a function that gives the CPU time of `nodes` since this call. */
export function cpuMeter(nodes: readonly LocalNode[]): () => number {
  const usedMs = (): number => processorMs(nodes.map(({ processId }) => processId))
  const beforeMs = usedMs()
  return () => usedMs() - beforeMs
}

export function verdict(isReached: boolean, target: string): string {
  return `(target ${target}: ${isReached ? 'reached' : 'MISSED'})`
}

// Warren compared with itself: another checkout, or a queue with arguments beside a plain queue.
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as ProcessCluster from '@warren/testkit/nodes'
import { type System, startWarren, warrenOf } from './systems.ts'

/** The choices of `--arguments`. No message expires or is dropped, so only the cost of checking is measured. */
export const ARGUMENTS = {
  ttl: { 'x-message-ttl': 3_600_000 },
  limit: { 'x-max-length': 10_000_000 },
  priorities: { 'x-max-priority': 10 },
  traces: { 'x-trace-sampling-rate': 0.001 },
} as const

/** The module of a checkout that starts its nodes: its current location, and its location in 2bea9aa6. */
const CLUSTER_MODULES = ['packages/testkit/src/nodes/process-cluster.ts', 'test/support/process-cluster.ts']

/** Starts nodes of the checkout in `folder`, whose packages must be installed. */
export async function startOther(folder: string, nodes: 1 | 3): Promise<System> {
  const file = CLUSTER_MODULES.map((each) => resolve(folder, each)).find(existsSync)
  if (file === undefined) throw new Error(`${folder} is not a checkout of Warren`)
  const { startCluster } = (await import(pathToFileURL(file).href)) as typeof ProcessCluster
  return warrenOf('other checkout', await startCluster(nodes, { joined: true }), nodes)
}

/** Returns one node twice: with the arguments, and without. */
export async function startWithArguments(name: keyof typeof ARGUMENTS): Promise<System[]> {
  const plain = await startWarren(1)
  const stop = async (): Promise<void> => {} // The plain one stops the node.
  return [
    { ...plain, name: `with ${name}`, queueArguments: ARGUMENTS[name], stop },
    { ...plain, name: 'plain queue' },
  ]
}

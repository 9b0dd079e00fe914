// Warren beside itself: another checkout of it, or a queue with arguments beside one without.
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as ProcessCluster from '@warren/testkit/nodes'
import { type System, startWarren, warrenOf } from './systems.ts'

/** What `--arguments` puts beside a plain queue. Nothing expires or is dropped: what is measured is the watch over it. */
export const ARGUMENTS = {
  ttl: { 'x-message-ttl': 3_600_000 },
  limit: { 'x-max-length': 10_000_000 },
  priorities: { 'x-max-priority': 10 },
  traces: { 'x-trace-sampling-rate': 0.001 },
} as const

/** Nodes of the checkout in `folder`, which has its packages installed; it brings its own way to start them. */
export async function startOther(folder: string, nodes: 1 | 3): Promise<System> {
  const module = pathToFileURL(join(resolve(folder), 'test/support/process-cluster.ts')).href
  const { startCluster } = (await import(module)) as typeof ProcessCluster
  return warrenOf('Warren there', await startCluster(nodes, { joined: true }), nodes)
}

/** One node: first as a queue with these arguments finds it, then as a plain one does. */
export async function startWithArguments(name: keyof typeof ARGUMENTS): Promise<System[]> {
  const plain = await startWarren(1)
  const stop = async (): Promise<void> => {} // The plain one stops the node.
  return [
    { ...plain, name: `with ${name}`, queueArguments: ARGUMENTS[name], stop },
    { ...plain, name: 'plain queue' },
  ]
}

// A cluster of real processes in a temporary folder, for tests. Every start and every wait has a deadline.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, type LocalNodeOptions, localNodes, nodeNumber, type ProtocolName } from './local-node.ts'

export interface ProcessCluster {
  readonly nodes: readonly LocalNode[]
  node(number: number): LocalNode
  /** Kills the nodes and removes their folder. */
  close(): Promise<void>
}

interface ProcessClusterOptions extends Pick<LocalNodeOptions, 'launcher' | 'programs'> {
  readonly joined: boolean
  readonly flags?: readonly string[]
  readonly protocols?: readonly ProtocolName[]
  readonly heapMib?: number
  /** The site of each node. A node that joins with another site than the first node's becomes a standby member. */
  readonly siteOf?: (number: number) => string | undefined
  /** Replaces `launcher` if each node needs its own. `folder` is the node's data directory. */
  readonly launcherOf?: (number: number, folder: string) => readonly string[]
}

/** `count` standalone nodes, started and serving; `joined` makes them one cluster. */
export async function startCluster(count: number, options: ProcessClusterOptions): Promise<ProcessCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const { flags, protocols, heapMib, siteOf, launcher = [], launcherOf = () => launcher, programs } = options
  const nodes = (await localNodes(count, folder, flags, protocols, heapMib, siteOf)).map(
    (plain, index) =>
      new LocalNode({ ...plain.options, launcher: launcherOf(index + 1, plain.options.folder), programs }),
  )
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  }
  const node = (number: number): LocalNode => nodeNumber(nodes, number)
  try {
    for (const each of nodes) each.start()
    await Promise.all(nodes.map((each) => each.ready()))
    if (options.joined) for (const each of nodes.slice(1)) await each.join(node(1))
  } catch (error) {
    await close()
    throw error
  }
  return { nodes, node, close }
}

/**
 * Polls until `condition` holds, and fails with `what` after `timeoutMs`. A condition that throws is retried, because a
 * restarting node refuses commands. Its last error becomes the cause of the failure.
 */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  timeoutMs = 20_000,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    let cause: unknown
    try {
      if (await condition()) return
    } catch (error) {
      cause = error
    }
    if (performance.now() > deadlineMs) throw new Error(`not within ${timeoutMs} ms: ${what}`, { cause })
    await new Promise((wake) => setTimeout(wake, 25))
  }
}

/** Lists one queue through `via`. Returns undefined if the queue is absent or the node does not respond. */
export async function queueFacts<Column extends string>(
  via: LocalNode,
  queue: string,
  ...columns: readonly Column[]
): Promise<Readonly<Record<Column, unknown>> | undefined> {
  const rows = (await via.list('list_queues', ['name', ...columns]))?.rows as Record<string, unknown>[] | undefined
  return rows?.find(({ name }) => name === queue) as Readonly<Record<Column, unknown>> | undefined
}

/** The members in `cluster_status --formatter json`. */
export async function clusterStatus(node: LocalNode): Promise<{ disc: string[]; ram: string[]; running: string[] }> {
  const text = await node.mustCtl('cluster_status', '--formatter', 'json')
  const status = JSON.parse(text) as { disk_nodes: string[]; ram_nodes?: string[]; running_nodes: string[] }
  return {
    disc: [...status.disk_nodes].sort(),
    ram: [...(status.ram_nodes ?? [])].sort(),
    running: [...status.running_nodes].sort(),
  }
}

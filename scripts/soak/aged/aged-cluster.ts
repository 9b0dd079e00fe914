// Turns new nodes into an old cluster.
import { readFileSync } from 'node:fs'
import type { LocalNode } from '@warren/testkit/nodes'
import { ageRaftLog } from '@warren/testkit/stored-data'
import { RANGE_PASSED } from './aged-log-line.ts'

export const RAFT_LIMIT = 2 ** 32
export const WAIT_MS = 120_000

/** The processes that `action` starts load `aged-node.ts`. */
export async function withAgedNodes<Value>(action: () => Promise<Value>): Promise<Value> {
  const before = process.env['NODE_OPTIONS'] ?? ''
  process.env['NODE_OPTIONS'] = `${before} --import=${new URL('./aged-node.ts', import.meta.url)}`
  try {
    return await action()
  } finally {
    process.env['NODE_OPTIONS'] = before
  }
}

/** Joins nodes that run alone into a cluster whose Raft log continues at `raftIndex`. */
export async function formAt(raftIndex: number, [first, ...others]: readonly LocalNode[]): Promise<void> {
  if (first === undefined) throw new Error('a cluster needs a node')
  await first.stop()
  ageRaftLog(first.options.folder, raftIndex)
  first.start()
  await first.ready(WAIT_MS)
  for (const node of others) await node.join(first)
}

/** The name of a queue for each time that it has continued in its next range. */
export function passedRanges(nodes: readonly LocalNode[]): readonly string[] {
  const lines = nodes.flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n'))
  return lines.filter((line) => line.startsWith(RANGE_PASSED)).map((line) => line.slice(RANGE_PASSED.length))
}

/** The process state of a whole node group, for `status` and the local health checks. */
import { reachableSiblings } from '../node/local-nodes.ts'
import type { Place } from '../node/node-control.ts'
import type { NodeSnapshot } from '../node/node-reports.ts'
import { runOnNode } from '../registry/run-action.ts'
import { nodeSnapshot } from './cluster-nodes.ts'

export async function siblingSnapshots(place: Place): Promise<readonly NodeSnapshot[]> {
  const outcomes = await Promise.all(reachableSiblings(place).map((id) => runOnNode(place, nodeSnapshot, id, {})))
  return outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : []))
}

/** This node's snapshot, with the alarms, connections and memory of its whole group. */
export async function groupSnapshot(place: Place): Promise<NodeSnapshot> {
  const own = place.node.snapshot()
  const all = [own, ...(await siblingSnapshots(place))]
  const sum = (figure: (snapshot: NodeSnapshot) => number): number => all.reduce((total, one) => total + figure(one), 0)
  const partBytes = (name: string): number => sum(({ memory }) => new Map(memory.parts).get(name) ?? 0)
  return {
    ...own,
    alarms: [...new Set(all.flatMap(({ alarms }) => alarms))],
    connectionCount: sum((one) => one.connectionCount),
    memoryLimitBytes: sum((one) => one.memoryLimitBytes),
    memory: {
      totalBytes: sum(({ memory }) => memory.totalBytes),
      parts: own.memory.parts.map(([name]) => [name, partBytes(name)]),
    },
  }
}

/** The process state of a whole node group, for `status` and the local health checks. */
import { reachableSiblings } from '../node/local-nodes.ts'
import type { Place } from '../node/node-control.ts'
import type { NodeSnapshot, NodeTotals } from '../node/node-reports.ts'
import { runOnNode } from '../registry/run-action.ts'
import { nodeSnapshot, nodeTotals } from './cluster-nodes.ts'

export async function siblingSnapshots(place: Place): Promise<readonly NodeSnapshot[]> {
  const outcomes = await Promise.all(reachableSiblings(place).map((id) => runOnNode(place, nodeSnapshot, id, {})))
  return outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : []))
}

/** This node's snapshot, with the alarms, stalls and resources of its whole group. */
export async function groupSnapshot(place: Place): Promise<NodeSnapshot> {
  const own = place.node.snapshot()
  const all = [own, ...(await siblingSnapshots(place))]
  const sum = (figure: (snapshot: NodeSnapshot) => number): number => all.reduce((total, one) => total + figure(one), 0)
  const partBytes = (name: string): number => sum(({ memory }) => new Map(memory.parts).get(name) ?? 0)
  const uses = all.flatMap(({ memoryUses = [] }) => memoryUses)
  // The lists end with the current second, but a younger process has a shorter one.
  const longest = (key: 'loopDelayMsBySecond' | 'loopDelayCpuMsBySecond'): number[] =>
    own[key].map((_, index) => Math.max(...all.map((one) => one[key].at(index - own[key].length) ?? 0)))
  return {
    ...own,
    alarms: [...new Set(all.flatMap(({ alarms }) => alarms))],
    connectionCount: sum((one) => one.connectionCount),
    memoryLimitBytes: sum((one) => one.memoryLimitBytes),
    loopDelayMsBySecond: longest('loopDelayMsBySecond'),
    loopDelayCpuMsBySecond: longest('loopDelayCpuMsBySecond'),
    fileDescriptors: all.map((one) => one.fileDescriptors).reduce(addNumbers),
    memoryUses: [...Map.groupBy(uses, ({ use }) => use).values()].map((same) => same.reduce(addNumbers)),
    memory: {
      totalBytes: sum(({ memory }) => memory.totalBytes),
      parts: own.memory.parts.map(([name]) => [name, partBytes(name)]),
    },
  }
}

export async function groupLogins(place: Place): Promise<Pick<NodeTotals, 'logins'>> {
  const outcomes = await Promise.all(reachableSiblings(place).map((id) => runOnNode(place, nodeTotals, id, {})))
  const all = [place.app.totals(), ...outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : []))]
  const none = { succeeded: 0, failed: 0 }
  const sums: Record<string, typeof none> = {}
  for (const [protocol, counts] of all.flatMap(({ logins }) => (logins === undefined ? [] : Object.entries(logins))))
    sums[protocol] = addNumbers(counts, sums[protocol] ?? none)
  return { logins: { amqp091: none, http: none, ...sums } }
}

/** The fields that are not numbers are those of `one`. */
function addNumbers<Figures extends object>(one: Figures, other: Figures): Figures {
  const sums = Object.entries(one).flatMap(([key, value]) =>
    typeof value === 'number' ? [[key, value + Number(other[key as keyof Figures])]] : [],
  )
  return { ...one, ...Object.fromEntries(sums) }
}

/** The process state of this node's whole group, for `status` and the local health checks. */
import { mergeLogins, mergeSnapshots, reachableSiblings } from '../node/group-view.ts'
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
  return mergeSnapshots(place.node.snapshot(), await siblingSnapshots(place))
}

export async function groupLogins(place: Place): Promise<Pick<NodeTotals, 'logins'>> {
  const outcomes = await Promise.all(reachableSiblings(place).map((id) => runOnNode(place, nodeTotals, id, {})))
  return mergeLogins([place.app.totals(), ...outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : []))])
}

/** To an operator, a node group is one node. So "local" in commands and health checks covers the whole group. */
import type { NodeId } from '@warren/kernel'
import { siblingsOf } from '@warren/model'
import type { Place } from './node-control.ts'

/** Whether `id` is this node, or another node of its group. */
export function isLocalNode({ node, app: { metadata } }: Place, id: NodeId): boolean {
  if (id === node.id) return true
  const [self, other] = [metadata.member(node.id), metadata.member(id)]
  return self !== undefined && other !== undefined && siblingsOf([other], self).length > 0
}

/** The other nodes of this node's group that can respond. */
export function reachableSiblings(place: Place): readonly NodeId[] {
  const { node, app } = place
  return [...app.metadata.members()]
    .filter(({ id, running }) => running && id !== node.id && isLocalNode(place, id))
    .flatMap(({ id, name }) => (app.view().reaches.includes(name) ? id : []))
}

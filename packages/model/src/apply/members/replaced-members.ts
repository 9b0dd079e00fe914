/**
 * The members that a node of the same name has replaced (decision 0076). Their disks may only be unmounted, so unlike
 * forgotten members they may join again under their old ids, and republish their messages (WIPED-5).
 */

import type { NodeId } from '@warren/kernel'
import { parseJson } from '../../schema/json-value.ts'
import { REPLACED_MEMBER } from '../../schema/parameters.ts'
import type { ParameterRecord } from '../../schema/record.ts'
import type { Change } from '../../state/change.ts'
import type { Steps } from '../../state/decision.ts'
import { areSiblings } from '../../state/groups/node-groups.ts'
import { nodeFor } from '../../state/sites/standby-placement.ts'
import { parameterKey } from '../../state/state.ts'

const PLACE = { component: REPLACED_MEMBER, vhost: '', name: 'ids' } as const
/** A node without a volume is replaced at every restart, so only the latest ids are stored. */
const IDS_MAX = 1000

export function wasReplaced(
  metadata: { parameter(place: typeof PLACE): ParameterRecord | undefined },
  id: NodeId,
): boolean {
  return idsIn(metadata.parameter(PLACE)).includes(id)
}

/** Precedes the member's removal. Each queue without other replicas gets an empty one, which the removal promotes. */
export function* prepareReplacement(target: Change, id: NodeId): Steps {
  const { state } = target
  const ids = [...idsIn(state.parameters.get(parameterKey(PLACE))), id]
  target.putParameter({ ...PLACE, value: JSON.stringify(ids.slice(-IDS_MAX)) })

  const others = state.memberIds('primary').filter((node) => node !== id)
  const open = others.filter((node) => state.takesReplicas(node))
  // The other nodes of its group have the same empty disk, where a queue would delay the old disk's return (WIPED-6).
  const choices = [
    open.filter((node) => !areSiblings(state, id, node)),
    open,
    others.filter((node) => state.isRunning(node)),
  ]
  const nodes = choices.find(({ length }) => length > 0) ?? others
  yield* state.visitQueues(({ record: queue }) => {
    if (queue.leader !== id || queue.mirrors.length > 0) return
    const successor = nodeFor(queue, nodes)
    const hasOtherCopy = queue.parted.length > 0 || queue.standby !== undefined
    if (queue.durable && !hasOtherCopy && successor !== undefined)
      target.replaceQueue({ ...queue, mirrors: [successor] })
  })
}

/** The node has become a member, so a later `forget_cluster_node` must be final. */
export function clearReplacement(target: Change, id: NodeId): void {
  const ids = idsIn(target.state.parameters.get(parameterKey(PLACE)))
  if (ids.includes(id)) target.putParameter({ ...PLACE, value: JSON.stringify(ids.filter((other) => other !== id)) })
}

function idsIn(parameter: ParameterRecord | undefined): readonly unknown[] {
  const ids = parameter && parseJson(parameter.value)
  return Array.isArray(ids) ? ids : []
}

import type { NodeId, NodeName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Alarm } from '../interfaces/control.ts'

/**
 * Returns a disc node whose disk is full, and whose Raft log has used up its spare space. The metadata may then not grow,
 * because every disc node stores it. `alarmsOf` returns undefined for an unreachable node, which is ignored.
 */
export function fullDisk(
  metadata: Metadata,
  alarmsOf: (node: NodeId) => readonly Alarm[] | undefined,
): NodeName | undefined {
  for (const { id, name, role } of metadata.members()) {
    if (role === 'disc' && alarmsOf(id)?.includes('diskFull') === true) return name
  }
  return undefined
}

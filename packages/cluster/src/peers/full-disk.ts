/** Whether the metadata may grow: it is on the disk of every disc node. */
import type { NodeId, NodeName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Alarm } from '../interfaces/control.ts'

/** A disc node whose disk is full. `alarmsOf`: undefined for one that is not heard, whose disk is nobody's matter for now. */
export function fullDisk(
  metadata: Metadata,
  alarmsOf: (node: NodeId) => readonly Alarm[] | undefined,
): NodeName | undefined {
  for (const { id, name, role } of metadata.members()) {
    if (role === 'disc' && alarmsOf(id)?.includes('diskFull') === true) return name
  }
  return undefined
}

/**
 * Chooses the node that runs a shovel or link by rendezvous hashing. All nodes compute the same owner, and only a
 * node's own share moves when it starts or stops.
 */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import { hash } from '../parameters/hash.ts'

/** Returns undefined if no member is running. A draining member is chosen only if there is no other. */
export function ownerOf(key: string, members: Iterable<MemberRecord>): NodeId | undefined {
  const running = [...members].filter((member) => member.running)
  const free = running.filter((member) => !member.isDraining)
  let owner: { readonly id: NodeId; readonly weight: number } | undefined
  for (const { id } of free.length === 0 ? running : free) {
    const weight = hash(`${key}\0${id}`)
    if (owner === undefined || weight > owner.weight || (weight === owner.weight && id > owner.id))
      owner = { id, weight }
  }
  return owner?.id
}

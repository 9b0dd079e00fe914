/**
 * Chooses the node that runs a shovel or link by rendezvous hashing. All nodes compute the same owner, and only a
 * node's own share moves when it starts or stops.
 */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'

const FNV_START = 0x811c9dc5
const FNV_FACTOR = 0x01000193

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

/** FNV-1a with a final mix, which spreads names that differ only in their last bytes. */
export function hash(text: string): number {
  let sum = FNV_START
  for (const byte of Buffer.from(text)) sum = Math.imul(sum ^ byte, FNV_FACTOR)
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b)
  return (sum ^ (sum >>> 13)) >>> 0
}

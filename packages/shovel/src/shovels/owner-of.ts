/** Which node runs a shovel or a link: all find the same one, and when a node comes or goes no more than its share moves. */
import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'

const FNV_START = 0x811c9dc5
const FNV_FACTOR = 0x01000193

/** Undefined when none runs. One that is drained is passed over as long as there is another. */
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

/** FNV-1a with a last mix, for names that differ in their ends alone. */
export function hash(text: string): number {
  let sum = FNV_START
  for (const byte of Buffer.from(text)) sum = Math.imul(sum ^ byte, FNV_FACTOR)
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b)
  return (sum ^ (sum >>> 13)) >>> 0
}

/**
 * A node group is the nodes that one setting runs on a machine: the first node, and the additional nodes that name it.
 * They start, stop and fail together, so they count as one node. Every other member is a group by itself.
 */
import type { NodeName } from '@warren/kernel'
import type { MemberRecord } from './record.ts'

type Grouped = Pick<MemberRecord, 'name' | 'firstNode'>

/** A group has the name of its first node, which also holds after that node has been replaced. */
export function nodeGroupOf({ name, firstNode }: Grouped): NodeName {
  return firstNode ?? name
}

/** The size of a cluster with these members, and the most replicas that a queue can have in it. */
export function nodeGroupCount(members: Iterable<Grouped>): number {
  return new Set(Array.from(members, nodeGroupOf)).size
}

/** The other members of the member's group. */
export function siblingsOf<Member extends Grouped>(members: Iterable<Member>, member: Grouped): readonly Member[] {
  return [...members].filter((other) => other.name !== member.name && nodeGroupOf(other) === nodeGroupOf(member))
}

/**
 * A node group is the nodes that one setting runs on a machine: the first node, and the additional nodes that name it.
 * They start, stop and fail together, so they count as one node. Every other member is a group by itself.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import type { MemberRecord } from '../record.ts'

type Grouped = Pick<MemberRecord, 'name' | 'firstNode'>

/** A group has the name of its first node, which also holds after that node has been replaced. */
export function nodeGroupOf({ name, firstNode }: Grouped): NodeName {
  return firstNode ?? name
}

/** The size of a cluster with these members, and the most replicas that a queue can have in it. */
export function nodeGroupCount(members: Iterable<Grouped>): number {
  let count = 0
  for (const { firstNode } of members) if (firstNode === undefined) count += 1
  return count
}

/** The other members of the member's group. */
export function siblingsOf<Member extends Grouped>(members: Iterable<Member>, member: Grouped): readonly Member[] {
  return [...members].filter((other) => other.name !== member.name && nodeGroupOf(other) === nodeGroupOf(member))
}

type Members = { allMembers(): Iterable<MemberRecord> }

/** The nodes that stop and fail with this node, beginning with itself. */
export function groupNodes(metadata: Members, node: NodeId): readonly NodeId[] {
  const members = [...metadata.allMembers()]
  const member = members.find(({ id }) => id === node)
  return [node, ...(member === undefined ? [] : siblingsOf(members, member)).map(({ id }) => id)]
}

/** The nodes that an operator means by this node: a first node stands for its group, and comes last. */
export function namedNodes(metadata: Members, node: NodeId): readonly NodeId[] {
  const isAdditional = [...metadata.allMembers()].some(({ id, firstNode }) => id === node && firstNode !== undefined)
  return isAdditional ? [node] : groupNodes(metadata, node).toReversed()
}

/** The number of groups among `members` whose nodes are all among `online`. */
export function onlineGroupCount(members: Iterable<Grouped>, online: readonly Grouped[]): number {
  const offline = [...members].filter((member) => !online.some(({ name }) => name === member.name)).map(nodeGroupOf)
  return nodeGroupCount(online.filter(({ name }) => !offline.includes(name)))
}

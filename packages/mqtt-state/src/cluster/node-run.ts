/** One uninterrupted membership of a node. It ends when the node restarts, or is declared down or unreachable. */
import type { NodeId } from '@warren/kernel'
import { hasEnded } from '@warren/model'
import type { BrokerContext } from '@warren/session'

export interface NodeRun {
  readonly id: NodeId
  readonly incarnation: number
  /** As in `MemberRecord`. Absent in a will that an old release has stored. */
  readonly returns?: number
}

export function ownRun({ metadata, nodeId: id, incarnation }: BrokerContext): NodeRun {
  const member = metadata.current.member(id)
  return { id, incarnation, returns: member?.incarnation === incarnation ? member.returns : 0 }
}

export function hasRunEnded({ metadata }: BrokerContext, { id, incarnation, returns = 0 }: NodeRun): boolean {
  const member = metadata.current.member(id)
  return member === undefined || hasEnded(member, incarnation, returns)
}

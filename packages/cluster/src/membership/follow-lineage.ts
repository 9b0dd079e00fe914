/**
 * Decides whether a node that was left behind may follow a later lineage with its present log, instead of restarting with
 * a blank one. This is how one of two disc nodes returns from a stall, during which the other has continued alone.
 *
 * LINEAGE-2 A node follows in place only if its log is one that a lagging follower of the new lineage could have:
 * - The new lineage branches from the node's own, after the node's last committed entry. So there is nothing to merge.
 * - The lineage was started by one of the node's two voters. No leader was elected without that voter, so every
 *   uncommitted entry of the node has a lower term than the new lineage, and Raft's log matching replaces it.
 * - No replica that lacks confirmed messages has replaced the node's. A forced start may promote one, and so may a
 *   policy. Only a restart salvages those messages.
 *
 * A standby member has confirmed nothing, so only the first two conditions apply to it, and further lineages may have
 * followed. It avoids a restart where it can, because a standby site without a log cannot be promoted.
 *
 * LINEAGE-3 When one of two disc nodes continues alone, the other nodes of its node group stay running, and follow it at
 * once under the first two conditions. The machine thus keeps its clients and transient queues, as a single node does.
 */
import type { Lineage, NodeId } from '@warren/kernel'
import { FOUNDING_LINEAGE, groupNodes, type Metadata, mayMemberReturn, type QueueRecord } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { LogPosition } from '../protocol/partition-messages.ts'

/** Undefined if this node cannot follow any lineage in place. */
export function ownLogPosition({
  self,
  node,
  metadata,
  lineage,
  ownVitals,
  isStandby,
}: ClusterHost): LogPosition | undefined {
  const { role, commitIndex, configuration, configurationIndex } = node
  const isSettled = role !== 'leader' && configurationIndex <= commitIndex && metadata.lineage === lineage
  if (!isSettled || !(ownVitals().isRunning || isStandby(self.id))) return undefined
  return { incarnation: self.incarnation, commitIndex, voters: configuration.voters as readonly NodeId[] }
}

/** LINEAGE-2. `metadata` is that of the later lineage, and the other arguments describe the node that was left behind. */
export function mayFollow(metadata: Metadata, id: NodeId, lineage: Lineage, position: LogPosition): boolean {
  const member = metadata.member(id)
  if (member?.isStandby === true) return mayFollowAsStandby(metadata, id, lineage, position)
  if (member?.incarnation !== position.incarnation) return false

  const later = metadata.lineages.at(-1)
  const parent = metadata.lineages.at(-2)?.lineage ?? FOUNDING_LINEAGE
  if (later === undefined || parent !== lineage || position.commitIndex >= later.since) return false

  // The nodes of a group follow their first node without a restart.
  const hasStayed = member.running && groupNodes(metadata, later.node).includes(id)
  const isForced = later.apart === undefined
  if (!hasStayed && (isForced || !mayMemberReturn(member))) return false
  if (!hasStayed && metadata.queuesNotAlone().some((queue) => mayHaveLostMessages(queue, id))) return false

  return position.voters.length === 2 && position.voters.includes(later.node)
}

/** LINEAGE-3. True for a node of this node's group that has not yet followed the lineage that this node has started. */
export function isAboutToFollow({ self, metadata, lineage, vitals }: ClusterHost, id: NodeId): boolean {
  if (metadata.member(id)?.firstNode !== self.name) return false
  const isApplied = metadata.lineage === lineage
  const parent = metadata.lineages.at(isApplied ? -2 : -1)?.lineage ?? FOUNDING_LINEAGE
  return parent !== lineage && vitals(id)?.lineage === parent
}

function mayFollowAsStandby(
  { lineages }: Metadata,
  id: NodeId,
  lineage: Lineage,
  { commitIndex, voters }: LogPosition,
): boolean {
  const at = lineages.findIndex((record) => record.lineage === lineage)
  const next = at < 0 && lineage !== FOUNDING_LINEAGE ? undefined : lineages[at + 1]
  if (next === undefined || commitIndex >= next.since) return false

  // A voter may have been a primary node in its own lineage, with messages to salvage.
  return voters.length <= 2 && voters.includes(next.node) && !voters.includes(id)
}

function mayHaveLostMessages({ durable, settings, mirrors, epochs }: QueueRecord, id: NodeId): boolean {
  return durable && settings.mirroring?.promoteOnFailure === 'always' && epochs.length > 0 && mirrors.includes(id)
}

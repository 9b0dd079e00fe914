/**
 * Decides whether a node that has lost its data may replace the member of its name (decision 0076). The old disk may
 * only be unmounted, so the replacement must give up nothing that only that disk has.
 *
 * WIPED-1 The old member is removed, and the node then joins under a new id. It inherits no vote and no place in a sync
 * set, and the old disk is refused if it returns.
 * WIPED-2 Each durable queue of the old member must have a reachable leader on another node. A quorum queue or stream must
 * also have its majority, because the removal makes its group smaller.
 * WIPED-3 A member that may have the messages of another lineage or site is never replaced.
 * WIPED-4 The replacement is recorded before the removal, so that any later leader restores the member's replicas.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import {
  DEFAULT_SITE,
  isBelowMinimum,
  type MemberRecord,
  needsMajority,
  possibleSplitRecord,
  type QueueRecord,
  REPLACED_MEMBER,
  WARREN_0_5,
} from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { JoinQuestion } from '../protocol/membership-messages.ts'

/** `wait`: the obstacle may end without an operator. */
export interface ReplacementObstacle {
  readonly kind: 'wait' | 'refuse'
  readonly reason: string
}

/** The parameter of WIPED-4. */
export function replacementRecord(name: NodeName): {
  readonly component: string
  readonly vhost: ''
  readonly name: string
} {
  return { component: REPLACED_MEMBER, vhost: '', name }
}

export class MemberReplacement {
  readonly #host: ClusterHost
  /** The members that have run beside this node since its start. A forced start does not record the absent members. */
  readonly #companions = new Set<NodeId>()

  constructor(host: ClusterHost) {
    this.#host = host
  }

  tick(): void {
    const { metadata, canReach } = this.#host
    for (const { id, running } of metadata.members()) if (running && canReach(id)) this.#companions.add(id)
    for (const id of this.#companions) if (metadata.member(id) === undefined) this.#companions.delete(id)
  }

  /** `member` must be down. O(queues). */
  obstacle(member: MemberRecord, { site = DEFAULT_SITE }: JoinQuestion): ReplacementObstacle | undefined {
    const { featureFlags, sites } = this.#host.metadata
    if (!featureFlags.has(WARREN_0_5.name))
      return { kind: 'refuse', reason: `the feature flag ${WARREN_0_5.name} is disabled` }
    if (member.isStandby || member.site !== site)
      return { kind: 'refuse', reason: 'only nodes of the primary site are replaced automatically' } // WIPED-3
    if (sites.switchover !== undefined) return { kind: 'wait', reason: 'a switchover is in progress' }
    if (this.#mayHaveOtherLineage(member))
      return { kind: 'refuse', reason: 'it may have messages from a partition, or from before a forced start' }
    return this.#queueObstacle(member.id)
  }

  /** WIPED-3 */
  #mayHaveOtherLineage(member: MemberRecord): boolean {
    const { metadata } = this.#host
    if (member.incarnation === 0) return false // The member has never started.
    const split = possibleSplitRecord(member)
    if (metadata.parameter(split)?.value === split.value || metadata.apart.includes(member.id)) return true
    return metadata.lineages.length > 0 && !this.#companions.has(member.id)
  }

  /** WIPED-2 */
  #queueObstacle(node: NodeId): ReplacementObstacle | undefined {
    let unavailable: QueueRecord | undefined
    for (const queue of this.#host.metadata.queues()) {
      const { durable, leader, mirrors, parted } = queue
      if (!durable || !(leader === node || mirrors.includes(node) || parted.includes(node))) continue
      if (leader === node && mirrors.length === 0)
        return {
          kind: 'refuse',
          reason: `it has the only replica of ${nameOf(queue)}${queue.standby === undefined ? '' : ' in the primary site'}`,
        }
      if (!this.#isAvailable(queue)) unavailable ??= queue
    }
    return unavailable && { kind: 'wait', reason: `${nameOf(unavailable)} has too few running replicas in sync` }
  }

  #isAvailable(queue: QueueRecord): boolean {
    if (needsMajority(queue) && isBelowMinimum(queue)) return false
    return queue.state === 'running' && this.#host.runs(queue.leader)
  }
}

function nameOf({ name, vhost }: QueueRecord): string {
  return `queue '${name}' in vhost '${vhost}'`
}

/** The text for an operator whose node has not replaced the member of its name. */
export function replacementAdvice(name: string, reason: string): string {
  return (
    `The cluster still has a member named ${name}, and ${reason}. Start this node with that member's data directory. ` +
    `If that is lost, run 'forget_cluster_node ${name}' on a running member, which deletes the messages that only ${name} had.`
  )
}

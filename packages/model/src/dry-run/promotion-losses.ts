/**
 * The durable queues that a forced promotion leaves down or empty, as a dry run of its commands finds them.
 *
 * DRYRUN-2 A real promotion reports these queues too, and must not wait for a dry run of all queues. Queues that have the
 * same replicas in the promoted site fare alike, so the commands are applied to one queue of each such group.
 */
import type { NodeId } from '@warren/kernel'
import { completeReplicas } from '../schema/quorum.ts'
import type { MemberRecord, QueueRecord } from '../schema/record.ts'
import type { SitesRecord } from '../schema/sites/site.ts'
import { standbysOf } from '../standby/standby-replicas.ts'
import { isSelected } from '../standby/standby-set.ts'
import { nodeFor } from '../state/sites/standby-placement.ts'
import type { DryRunPart, DryRunScript } from './dry-run.ts'
import { promotion } from './site-scripts.ts'

interface Metadata {
  readonly sites: SitesRecord
  standbyMembers(): Iterable<MemberRecord>
  queues(): Iterable<QueueRecord>
  dryRun(script: DryRunScript, only: readonly QueueRecord[]): Iterable<DryRunPart>
}

export interface PromotionLosses {
  /** These queues wait for an unreachable node. */
  readonly down: readonly QueueRecord[]
  /** The new leaders of these queues have no copy, or one that a switchover has only begun. */
  readonly empty: readonly QueueRecord[]
}

/** `node` starts the promotion, without the `unreachable` members of its site. O(queues). */
export function promotionLosses(metadata: Metadata, node: NodeId, unreachable: readonly NodeId[]): PromotionLosses {
  const members = Array.from(metadata.standbyMembers(), ({ id }) => id)
  const isStandby = members.includes(node) // Otherwise the promotion completes a switchover.
  const copiesOf = (queue: QueueRecord): readonly NodeId[] => {
    if (!isStandby) return [queue.leader, ...queue.mirrors]
    return isInFirstCopy(metadata, queue) ? [] : standbysOf(queue)
  }
  const groupOf = (queue: QueueRecord): string => {
    if (isStandby) return `${queue.standby ?? nodeFor(queue, members)} ${copiesOf(queue)}`
    const { state, isRestoring, settings } = queue
    return `${copiesOf(queue)} ${completeReplicas(queue)} ${state} ${isRestoring} ${settings.mirroring?.promoteOnFailure}`
  }

  const durable = [...metadata.queues()].filter((queue) => queue.durable && queue.exclusiveOwner === undefined)
  const groups = Map.groupBy(durable, groupOf)
  const samples = [...groups.values()].flatMap((group) => group.slice(0, 1))
  const parts = metadata.dryRun((copy) => promotion(copy, node, unreachable), samples)
  const outcomes = [...parts].flatMap(({ queues }) => queues)
  const select = (test: (before: QueueRecord, after: QueueRecord) => boolean): readonly QueueRecord[] =>
    outcomes
      .filter(({ before, after }) => after !== undefined && test(before, after))
      .flatMap(({ before }) => groups.get(groupOf(before)) ?? [])
  return {
    down: select((_before, after) => after.state === 'down'),
    empty: select((before, after) => !copiesOf(before).includes(after.leader)),
  }
}

/** A switchover gives every queue a standby replica at once, but has copied the other vhosts only by its pause. */
function isInFirstCopy(metadata: Metadata, queue: QueueRecord): boolean {
  return metadata.sites.switchover?.phase === 'copying' && !isSelected(metadata, queue)
}

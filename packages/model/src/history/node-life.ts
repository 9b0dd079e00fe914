/**
 * Applies a node's starts and stops lazily to its unreplicated queues. A node may have thousands, and replacing all
 * their records at once would stall every node of the cluster at the same moment. A record is instead updated when it
 * is next read, with the same result on every replica.
 */

import type { Epoch, NodeId } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { mayMemberReturn } from '../recovery/member-state.ts'
import type { EpochRecord, MemberRecord, QueueRecord } from '../schema/record.ts'
import type { SiteChange } from '../schema/sites/site.ts'
import { afterRangesOf } from './index-ranges.ts'

/** The last leader before a promotion may have given the standby replica nothing, so its predecessor stays too. */
export const EPOCHS_BEFORE_PROMOTION = 2
const NO_EPOCHS: readonly EpochRecord[] = []

/**
 * True for a durable queue that neither has nor wants other replicas. It is down while its node is down, and starts a
 * new epoch when the node returns, because the node may have lost the unsynced tail of its log.
 */
export function livesAlone(queue: QueueRecord): boolean {
  const { durable, mirrors, parted, settings, syncSet, standby, isRestoring } = queue
  const isAlone = mirrors.length === 0 && syncSet.length === 1 && parted.length === 0 && standby === undefined
  return durable && isAlone && settings.mirroring === undefined && isRestoring !== true
}

/**
 * Whether the member was declared down or replaced in this incarnation, after it had returned `returns` times. An
 * incarnation or a return that is not announced yet has not ended. Only with `returns` is a true result final.
 */
export function hasEnded(member: MemberRecord, incarnation: number, returns = member.returns): boolean {
  if (member.incarnation !== incarnation) return member.incarnation > incarnation
  return member.returns === returns ? !member.running : member.returns > returns
}

/** True for a queue that is down while its leader, or a replica that could succeed it, is unreachable and may return. */
export function awaitsReturn(
  members: {
    member(node: NodeId): MemberRecord | undefined
    readonly unfinished: { readonly returningNode: NodeId | undefined } | undefined
  },
  queue: QueueRecord | undefined,
): boolean {
  if (queue?.state !== 'down') return false
  // A queue keeps waiting until the slices of its node's return have reached it.
  const returning = members.unfinished?.returningNode
  return [queue.leader, ...queue.syncSet].some((node) => node === returning || mayMemberReturn(members.member(node)))
}

/** ABSENCE-4. True for a queue that waits for an unreachable node, and would end with its clients anyway. */
export function isReplaceable(queue: QueueRecord, featureFlags: ReadonlySet<string>): boolean {
  if (queue.durable || queue.state !== 'down') return false
  return (
    queue.exclusiveOwner !== undefined || queue.autoDelete || followsOldRule(featureFlags, 'stalledQueuesAreReplaced')
  )
}

/**
 * The position in `epochs` of the epoch that the site change began, or -1. A switchover counts too, because a promotion may
 * complete it later. `isPromoted` must not matter: the epochs could be gone before it is set, and a replica that updates a
 * record only afterwards would keep epochs that the other replicas have forgotten.
 */
export function positionOfSiteChange(epochs: readonly EpochRecord[], change: SiteChange | undefined): number {
  return change === undefined ? -1 : epochs.findIndex(({ begunAt }) => begunAt === change.begunAt)
}

/**
 * The epochs up to the one that the last site change began, which the old site needs after a promotion to find the
 * messages that only it had. Empty if the queue had no standby replica.
 */
export function epochsUpToSiteChange({ epochs }: QueueRecord, change: SiteChange | undefined): readonly EpochRecord[] {
  const changedAt = positionOfSiteChange(epochs, change)
  return changedAt > 0 ? epochs.slice(Math.max(0, changedAt - EPOCHS_BEFORE_PROMOTION), changedAt + 1) : NO_EPOCHS
}

interface NodeStart {
  /** The Raft index of its `nodeUp`. */
  readonly index: number
  /** The same index, combined with its lineage. */
  readonly begunAt: number
  readonly siteChange: SiteChange | undefined
}

/** One period in which a node is up or down. It lasts until `next` is set. */
export class NodeLife {
  next: NodeLife | undefined = undefined
  readonly #state: QueueRecord['state']
  readonly #lastStart: NodeStart | undefined
  /** The number of starts that this replica has tracked. */
  readonly #starts: number
  /** Most of the node's queues are in the same epoch, so they share this array. */
  #epochs: readonly [EpochRecord] | undefined = undefined

  constructor(state: QueueRecord['state'] = 'running', starts = 0, lastStart?: NodeStart) {
    this.#state = state
    this.#starts = starts
    this.#lastStart = lastStart
  }

  comesUp(start: NodeStart): NodeLife {
    return this.#follow(new NodeLife('running', this.#starts + 1, start))
  }

  goesDown(): NodeLife {
    return this.#follow(new NodeLife('down', this.#starts, this.#lastStart))
  }

  /** Returns the current record of a queue that was last updated during `before`. */
  bringUpToDate(queue: QueueRecord, before: NodeLife): QueueRecord {
    const starts = this.#starts - before.#starts
    if (starts === 0 || this.#lastStart === undefined) return { ...queue, state: this.#state }
    const epoch = (queue.epoch + starts) as Epoch
    if (this.#epochs?.[0].epoch !== epoch || this.#epochs[0].extraRanges !== queue.extraRanges) {
      this.#epochs = [afterRangesOf(queue, { epoch, begunAt: this.#lastStart.begunAt, leader: queue.leader })]
    }
    const kept = epochsUpToSiteChange(queue, this.#lastStart.siteChange)
    const epochs = kept.length === 0 ? this.#epochs : [...kept, ...this.#epochs]
    return { ...queue, epoch, epochs, mirrorsChangedAt: this.#lastStart.index, state: this.#state }
  }

  #follow(next: NodeLife): NodeLife {
    this.next = next
    return next
  }
}

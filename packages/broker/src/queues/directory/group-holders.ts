/**
 * Closes this node's clients that hold messages of a group before a leader can reassign the group (CLAIM-4 in
 * `DeliveryClaims`). The decision depends only on the unacknowledged deliveries, so it also covers those of a get and of
 * a cancelled consumer, which no queue notifies of a lost leader. Deliveries and settlements do no work for it.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { DeliveryHolder, UnackedSource } from './delivery-claims.ts'
import type { QueueHandle } from './message-dispatcher.ts'

/** Even with two ticks of delay, this is less than the 20 s for which a leader waits for claims. */
const UNCLAIMED_MS_MAX = 15_000

interface GroupHoldersOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly clock: Clock
  readonly handleOf: (queue: QueueRecord) => QueueHandle
}

export class GroupHolders {
  readonly #holders: ReadonlySet<DeliveryHolder>
  readonly #options: GroupHoldersOptions
  /** Since when each holder has had deliveries of which their queue's leader does not know. */
  #unclaimedSinceMs = new Map<DeliveryHolder, Map<QueueUid, number>>()
  #checkedGeneration = 0

  constructor(holders: ReadonlySet<DeliveryHolder>, options: GroupHoldersOptions) {
    this.#holders = holders
    this.#options = options
  }

  /** Called every second. A delivery becomes unclaimed only when the directory's `generation` changes. */
  tick(generation: number): void {
    const before = this.#unclaimedSinceMs
    const holders = generation === this.#checkedGeneration ? before.keys() : this.#holders
    this.#checkedGeneration = generation
    this.#unclaimedSinceMs = new Map()
    for (const holder of holders) this.#check(holder, before.get(holder))
  }

  /** This node is about to be declared down. A queue that exists only on this node cannot reassign a group. */
  abortAll(): void {
    const { nodeId } = this.#options
    for (const holder of this.#holders) {
      const queue = holder
        .unackedSources()
        .map((source) => this.#groupedQueue(source))
        .find((record) => record !== undefined && (record.leader !== nodeId || record.mirrors.length > 0))
      if (queue !== undefined) holder.groupsLost(queue)
    }
  }

  #check(holder: DeliveryHolder, before: ReadonlyMap<QueueUid, number> | undefined): void {
    const { clock, handleOf } = this.#options
    for (const source of holder.unackedSources()) {
      const record = this.#groupedQueue(source)
      if (record === undefined || (!source.isMoved && source.queue.isSameAs(handleOf(record)))) continue
      const nowMs = clock.nowMs()
      // A queue that is down has no leader that waits for claims.
      const sinceMs = record.state === 'down' ? nowMs : (before?.get(record.uid) ?? nowMs)
      if (nowMs - sinceMs >= UNCLAIMED_MS_MAX) {
        holder.groupsLost(record)
        return
      }
      const byQueue = this.#unclaimedSinceMs.get(holder) ?? new Map<QueueUid, number>()
      this.#unclaimedSinceMs.set(holder, byQueue.set(record.uid, sinceMs))
    }
  }

  /** Reads the metadata, because the handle of a former leader keeps an outdated record. */
  #groupedQueue({ queue }: UnackedSource): QueueRecord | undefined {
    const record = this.#options.metadata.current.queueByUid(queue.record.uid)
    return record?.settings.groupKey === undefined ? undefined : record
  }
}

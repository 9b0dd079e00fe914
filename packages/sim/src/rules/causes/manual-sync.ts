/**
 * A policy may ask for more in-sync replicas than a queue has, and leave their synchronisation to an operator. The nacks until
 * then are that policy's choice. They are not if a change of placement has removed a replica that was in sync (PLACE-15).
 */
import type { QueueUid } from '@warren/kernel'
import {
  hasCapability,
  hostsReplica,
  isBelowMinimum,
  type Metadata,
  type QueueRecord,
  syncsAutomatically,
  wasInSync,
} from '@warren/model'

/** Follows the metadata of one start of a node. */
export class ManualSyncWaits {
  readonly #metadata: () => Metadata
  /** The queues that are below their minimum because a replica was removed too early. */
  readonly #weakened = new Set<QueueUid>()

  constructor(metadata: () => Metadata) {
    this.#metadata = metadata
  }

  queueChanged(before: QueueRecord, queue: QueueRecord): void {
    if (!isBelowMinimum(queue)) this.#weakened.delete(queue.uid)
    else if (this.#hasLostStandIn(before, queue)) this.#weakened.add(queue.uid)
  }

  /** Whether the queue can reach its `min-in-sync` only with a new mirror, which its policy does not synchronise. */
  isChosen(uid: QueueUid | undefined): boolean {
    const metadata = this.#metadata()
    const record = uid === undefined ? undefined : metadata.queueByUid(uid)
    const mirroring = record?.settings.mirroring
    if (record === undefined || mirroring === undefined || this.#weakened.has(record.uid)) return false
    if (record.move !== undefined || syncsAutomatically(record, metadata.featureFlags)) return false
    const newCount = record.mirrors.filter((node) => !wasInSync(record, node)).length
    return newCount > 0 && 1 + record.mirrors.length - newCount < mirroring.minInSync
  }

  #hasLostStandIn(before: QueueRecord, queue: QueueRecord): boolean {
    const metadata = this.#metadata()
    const { mirroring } = queue.settings
    if (!hasCapability(metadata.featureFlags, 'keepsReplacedMirrors')) return false
    if (mirroring?.mode !== 'nodes' || mirroring.nodes.length < mirroring.minInSync) return false
    return before.syncSet.some((node) => metadata.member(node)?.running === true && !hostsReplica(queue, node))
  }
}

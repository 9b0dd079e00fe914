/**
 * Tells the leader of a queue with new mirrors when the last publish without an epoch has arrived (MIRROR-9). A node sends
 * those until it has applied the mirrors. So the fence waits until every node that may serve clients has applied them, and
 * then for an answer on each lane, which follows that node's earlier publishes. One round serves all queues.
 *
 * A node that has failed delays a round only by the deadlines of both steps.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Lineage, NodeId, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

interface PublishFenceOptions {
  readonly metadata: Pick<MetadataAccess, 'current' | 'whenVisible'>
  /** As `awaitLanes` in lane-barrier.ts. */
  readonly awaitLanes: (nodes: readonly NodeId[], done: () => void) => void
}

export class PublishFence {
  readonly #options: PublishFenceOptions
  /** The metadata index that the last round has covered, and its lineage. */
  #passed: { readonly lineage: Lineage; readonly index: number } | undefined = undefined
  /** By queue. Not empty while a round is under way. */
  readonly #retries = new Map<QueueUid, () => void>()

  constructor(options: PublishFenceOptions) {
    this.#options = options
  }

  /** Whether the publishes from before the queue's current mirrors have arrived. If not, calls `retry` after a round. */
  hasPassed({ uid, mirrorsChangedAt }: QueueRecord, retry: () => void): boolean {
    const { lineage } = this.#options.metadata.current
    if (this.#passed?.lineage === lineage && mirrorsChangedAt <= this.#passed.index) return true

    const isUnderWay = this.#retries.size > 0
    this.#retries.set(uid, retry)
    if (!isUnderWay) this.#beginRound()
    return false
  }

  #beginRound(): void {
    const { metadata, awaitLanes } = this.#options
    const { lineage, appliedIndex: index } = metadata.current
    const endRound = (): void => {
      this.#passed = { lineage, index }
      const retries = [...this.#retries.values()]
      this.#retries.clear()
      for (const retry of retries) retry()
    }

    metadata.whenVisible(() => {
      const running = [...metadata.current.members()].filter((member) => member.running).map(({ id }) => id)
      awaitLanes(running, endRound)
    })
  }
}

/**
 * Releases the replicas that were in sync on this node and have been removed as mirrors (`parted` in the metadata).
 *
 * Such a replica may be the last copy, because the leader may have died unnoticed. So the node asks the leader first.
 * Once the leader has answered, the node proposes to give the replica up, and drops it when that is committed. A new
 * leader is asked again, because a proposal from an earlier epoch is refused.
 */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import { awaitsRelease, type Command, type Metadata, type QueueRecord } from '@warren/model'
import { KIND_MIRROR_LEAVE, KIND_MIRROR_MAY_LEAVE, writeMirrorNumbers } from '../records/wire/mirror-codec.ts'
import type { MirrorLane } from './mirrored-queue.ts'

interface PartedReplicasOptions {
  readonly nodeId: NodeId
  readonly metadata: () => Metadata
  /** Undefined while the lane is closed. */
  readonly lane: (node: NodeId) => MirrorLane | undefined
  /** Whether this incarnation of the node leads the queue. */
  readonly leads: (queue: QueueRecord) => boolean
  readonly propose: (command: Command, done: () => void) => void
}

export class PartedReplicas {
  readonly #options: PartedReplicasOptions
  readonly #queues = new Set<QueueUid>()
  readonly #proposed = new Set<QueueUid>()

  constructor(options: PartedReplicasOptions) {
    this.#options = options
  }

  /** Called for a queue whose metadata changed, and for every mirrored queue at startup. */
  consider(queue: QueueRecord): void {
    if (!awaitsRelease(queue, this.#options.nodeId)) this.#queues.delete(queue.uid)
    else if (!this.#queues.has(queue.uid)) {
      this.#queues.add(queue.uid)
      this.#ask(queue)
    }
  }

  tick(): void {
    const metadata = this.#options.metadata()
    for (const uid of this.#queues) {
      const queue = metadata.queueByUid(uid)
      if (queue === undefined || !awaitsRelease(queue, this.#options.nodeId)) this.#queues.delete(uid)
      else this.#ask(queue)
    }
  }

  /** A node asks whether it may drop its replica. Without an answer it asks again. */
  asked(from: NodeId, uid: QueueUid, epoch: Epoch): void {
    const queue = this.#options.metadata().queueByUid(uid)
    if (queue?.epoch !== epoch || queue.mirrors.includes(from) || !this.#options.leads(queue)) return
    const awaitsMirrors = (queue.extraStandbys?.diskCount ?? 0) > 0 && queue.syncSet.length <= queue.mirrors.length
    if (awaitsMirrors) return // A switchover must not leave the queue on fewer disks.
    this.#write(from, KIND_MIRROR_MAY_LEAVE, queue)
  }

  /** The leader of `epoch` is alive and knows of the removal. Returns false for a repeated or outdated answer. */
  allowed(uid: QueueUid, epoch: Epoch): boolean {
    if (!this.#queues.has(uid) || this.#proposed.has(uid)) return false
    this.#proposed.add(uid)
    const { nodeId: node, propose } = this.#options
    propose({ kind: 'shrinkSyncSet', uid, epoch, node }, () => this.#proposed.delete(uid))
    return true
  }

  #ask(queue: QueueRecord): void {
    if (queue.state === 'running' && !this.#proposed.has(queue.uid)) this.#write(queue.leader, KIND_MIRROR_LEAVE, queue)
  }

  #write(to: NodeId, kind: number, queue: QueueRecord): void {
    const lane = this.#options.lane(to)
    if (lane === undefined) return
    writeMirrorNumbers(lane.writer, kind, queue)
    lane.scheduleFlush()
  }
}

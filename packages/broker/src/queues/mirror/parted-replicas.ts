/**
 * Queues that this node has had in step and mirrors no more. It is counted on for them (model's state/parted.ts) as long as their leader may
 * have died without anybody knowing. So it asks the leader, says that it lets go what it has only when that one, alive, has answered, and does so
 * when that is decided. A leader that is replaced meanwhile is asked anew, for what is said in an epoch that is over is refused.
 */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import type { Command, Metadata, QueueRecord } from '@warren/model'
import { KIND_MIRROR_LEAVE, KIND_MIRROR_MAY_LEAVE, writeMirrorNumbers } from '../wire/mirror-codec.ts'
import type { MirrorLane } from './mirrored-queue.ts'

interface PartedReplicasOptions {
  readonly nodeId: NodeId
  readonly metadata: () => Metadata
  /** Undefined while there is none. */
  readonly lane: (node: NodeId) => MirrorLane | undefined
  /** This start of the node leads the queue. */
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

  /** The queue has changed, or was found at the start. */
  consider(queue: QueueRecord): void {
    if (!isCountedOn(queue, this.#options.nodeId)) this.#queues.delete(queue.uid)
    else if (!this.#queues.has(queue.uid)) {
      this.#queues.add(queue.uid)
      this.#ask(queue)
    }
  }

  tick(): void {
    const metadata = this.#options.metadata()
    for (const uid of this.#queues) {
      const queue = metadata.queueByUid(uid)
      if (queue === undefined || !isCountedOn(queue, this.#options.nodeId)) this.#queues.delete(uid)
      else this.#ask(queue)
    }
  }

  /** A node asks whether it may let go. No answer: it asks again. */
  asked(from: NodeId, uid: QueueUid, epoch: Epoch): void {
    const queue = this.#options.metadata().queueByUid(uid)
    if (queue?.epoch !== epoch || queue.mirrors.includes(from) || !this.#options.leads(queue)) return
    this.#write(from, KIND_MIRROR_MAY_LEAVE, queue)
  }

  /** The leader of that epoch lives, and knows that this node mirrors the queue no more. False: that is no news, or not so any more. */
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
    lane.mark()
  }
}

/** It mirrors the queue no more, and what it has of it may be the last copy. */
export function isCountedOn({ leader, mirrors, parted }: QueueRecord, node: NodeId): boolean {
  return parted.includes(node) && leader !== node && !mirrors.includes(node)
}

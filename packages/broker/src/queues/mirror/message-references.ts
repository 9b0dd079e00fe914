/**
 * Resolves the references that a leader sends to the mirror whose own node has published the message. That node still
 * has the content in its `ResendBuffer`, so the leader does not send the content back.
 *
 * REFERENCE-1 A leader sends a reference only while it handles the publish, on the lane session that has carried it,
 * and so before its answer. The sequence therefore names a publish of this incarnation, which stays in the buffer
 * whether or not its client is still connected. Missing messages and standby replicas always get the content.
 * REFERENCE-2 A leader may change the head of a message, but not its content. The reference carries the leader's head.
 * REFERENCE-3 The buffer can lack the publish, if this node has given it up because the queue seemed down or deleted,
 * or if the leader has answered an earlier send of it. The mirror then ends the replication session before that
 * message, as a broken lane would, and so acknowledges no later index. It asks for a new session, which sends it the
 * missing messages. The lane and the other queues on it are not affected.
 * REFERENCE-4 A deletion answers the buffered publishes at once, and can overtake their references and deliveries. So
 * if the replica stays for this node's consumers, the sent publishes stay resolvable, and count in the buffers' budget.
 * Each is released when the leader answers it, or at the latest when the replica is dropped.
 *
 *   publisher's node                 leader
 *   produce (sequence, content)  ->
 *                                <-  message (index, sequence, head)
 *   ack, or restart              ->
 *                                <-  produced, or open
 */
import { copyUnits, type MessageRef, type QueueUid, type Scheduler } from '@warren/kernel'

/** A mirror copies the content in one step, and this much takes about a millisecond. A lane copies more in fragments. */
export const REFERENCED_BYTES_MAX = 4_194_304

/** This node's publishes to the mirrored queues of other nodes. */
export interface OwnPublishes {
  /** Undefined once the leader has answered the publish, or it was given up. Valid only during the current step. */
  unanswered(uid: QueueUid, sequence: number): MessageRef | undefined
  /** Releases the publishes that were kept for the replica of a deleted queue, if any (REFERENCE-4). */
  releaseDeleted(uid: QueueUid): void
}

export class MessageReferences {
  readonly counts = { resolved: 0, missed: 0 }
  readonly #publishes: OwnPublishes
  readonly #scheduler: Pick<Scheduler, 'charge'>

  constructor(publishes: OwnPublishes, scheduler: Pick<Scheduler, 'charge'>) {
    this.#publishes = publishes
    this.#scheduler = scheduler
  }

  /** Hot. The publish that a reference names, or undefined under REFERENCE-3. */
  resolve(uid: QueueUid, sequence: number, contentBytes: number): MessageRef | undefined {
    const publish = this.#publishes.unanswered(uid, sequence)
    if (publish === undefined || publish.contentEnd - publish.contentStart !== contentBytes) {
      this.counts.missed += 1
      return undefined
    }

    this.counts.resolved += 1
    this.#scheduler.charge(copyUnits(contentBytes)) // The lane has charged only the bytes of the reference.
    return publish
  }
}

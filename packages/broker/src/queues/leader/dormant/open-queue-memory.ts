/**
 * Decides whether a dormant queue may wake, from the memory of the open queues, which `LocalQueues` charges to their
 * vhosts.
 *
 * OPENING-1 Once the open queues and replicas take half of the queues' share, each queue sleeps as soon as it can.
 * So a wide publish finds memory for its next slice, and only queues that have work can fill the share.
 * OPENING-2 A publish, a commit, a subscription or a get is refused if its queue cannot be opened. A consumer keeps its
 * queue open, so consumers leave a part of the share to the publishes, which may have no confirm.
 * OPENING-3 The broker's own work and an operator's always wake a queue. That work is sliced, and the queue sleeps again.
 * It includes the targets of dead-lettered, delayed and released messages. The target of a move is the exception: it
 * refuses the message as it does a publish with confirms, and the message stays in its source queue.
 * OPENING-4 A publisher without confirms would not learn of a refusal. Its queue wakes beyond the share, and the publisher
 * is blocked until the share has free memory.
 * OPENING-5 A message from another node or from the broker itself has no connection that this node could block. If it
 * wakes a queue beyond the share, the vhost gets a memory alarm, which blocks its publishers on all nodes (PRESSURE-4).
 * OPENING-6 Open replicas have a share of their own. This node can neither refuse nor close them, so they must not take
 * the memory that its publishers wait for. While that share is used up, no consumer may wake a replicated queue here.
 */
import type { LogFields } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account, MemoryRefusal } from '@warren/resources'
import type { WakePurpose } from '../local-handle.ts'
import { OPEN_QUEUE_BYTES } from '../local-queues.ts'

/** Consumers leave this much free, relative to the memory of their vhost's open queues. */
const PUBLISH_RESERVE_PART = 1 / 8

/** Logs a burst of refusals as one line. */
export interface RefusalLog {
  add(fields: LogFields): void
  flush(): void
}

export class OpenQueueMemory {
  readonly #account: Account
  readonly #refusedLog: RefusalLog

  constructor(account: Account, refusedLog: RefusalLog) {
    this.#account = account
    this.#refusedLog = refusedLog
  }

  /** Whether the open queues and replicas take half of their share, so that each queue sleeps as soon as it can. */
  get isPressed(): boolean {
    const { queue, replica } = this.#account.node.shares
    return queue.bytes + replica.bytes > queue.limitBytes / 2
  }

  /** OPENING-2. Undefined if the queue may wake. */
  refusal({ vhost, name, mirrors }: QueueRecord, purpose: WakePurpose): MemoryRefusal | undefined {
    const account = this.#account.ofVhost(vhost)
    const reserveBytes = purpose === 'consume' ? account.bytesOf('queue') * PUBLISH_RESERVE_PART : 0
    const keepsReplicasOpen = purpose === 'consume' && mirrors.length > 0
    // This node cannot refuse replicas, so it refuses the consumers that would keep more of them open.
    const replicaRefusal = keepsReplicasOpen ? account.check('replica', 1) : undefined

    const refusal = account.check('queue', OPEN_QUEUE_BYTES + reserveBytes) ?? replicaRefusal
    if (refusal !== undefined)
      this.#refusedLog.add({ vhost, queue: name, purpose, use: refusal.use, maxBytes: refusal.max })
    return refusal
  }

  stop(): void {
    this.#refusedLog.flush()
  }
}

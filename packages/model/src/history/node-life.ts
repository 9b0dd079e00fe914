/**
 * Applies a node's starts and stops lazily to its unreplicated queues. A node may have thousands, and replacing all
 * their records at once would stall every node of the cluster at the same moment. A record is instead updated when it
 * is next read, with the same result on every replica.
 */
import type { Epoch } from '@warren/kernel'
import type { EpochRecord, MemberRecord, QueueRecord } from '../schema/record.ts'

/**
 * True for a durable queue that neither has nor wants other replicas. It is down while its node is down, and starts a
 * new epoch when the node returns, because the node may have lost the unsynced tail of its log.
 */
export function livesAlone({ durable, mirrors, parted, settings, syncSet, standby }: QueueRecord): boolean {
  const isAlone = mirrors.length === 0 && syncSet.length === 1 && parted.length === 0 && standby === undefined
  return durable && isAlone && settings.mirroring === undefined
}

/**
 * Whether the member was declared down or replaced in this incarnation, after it had returned `returns` times. An
 * incarnation or a return that is not announced yet has not ended. Only with `returns` is a true result final.
 */
export function hasEnded(member: MemberRecord, incarnation: number, returns = member.returns): boolean {
  if (member.incarnation !== incarnation) return member.incarnation > incarnation
  return member.returns === returns ? !member.running : member.returns > returns
}

/** True for a transient queue that waits for an unreachable node. A client may replace or delete it (ABSENCE-4). */
export function isReplaceable({ durable, state }: QueueRecord): boolean {
  return !durable && state === 'down'
}

interface NodeStart {
  /** The Raft index of its `nodeUp`. */
  readonly index: number
  /** The same index, combined with its lineage. */
  readonly begunAt: number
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
    if (this.#epochs?.[0].epoch !== epoch) {
      this.#epochs = [{ epoch, begunAt: this.#lastStart.begunAt, leader: queue.leader }]
    }
    return { ...queue, epoch, epochs: this.#epochs, mirrorsChangedAt: this.#lastStart.index, state: this.#state }
  }

  #follow(next: NodeLife): NodeLife {
    this.next = next
    return next
  }
}

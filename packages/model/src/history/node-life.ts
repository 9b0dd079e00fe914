/**
 * The comings and goings of a node, and what they make of the queues that live on it alone. There may be thousands: to give each a new
 * record at once would hold up every node of the cluster at the same moment. So a record is brought up to date when somebody looks at
 * it, and is the same on every replica whenever that is.
 */
import type { Epoch } from '@warren/kernel'
import type { EpochRecord, QueueRecord } from '../schema/record.ts'

/**
 * Whether a queue lives on one node, and is to: without replicas, kept or wanted. It is down while the node is, and runs in a new epoch
 * when the node has come back, which may have lost the unsynced tail of its log.
 */
export function livesAlone({ durable, mirrors, parted, settings, syncSet }: QueueRecord): boolean {
  const isAlone = mirrors.length === 0 && syncSet.length === 1 && parted.length === 0
  return durable && isAlone && settings.mirroring === undefined
}

/** When a node last came up. */
interface NodeStart {
  /** The Raft index of its `nodeUp`. */
  readonly index: number
  /** The same in all histories. */
  readonly begunAt: number
}

/** A node that is up, or down, until `next`. */
export class NodeLife {
  next: NodeLife | undefined = undefined
  readonly #state: QueueRecord['state']
  readonly #lastStart: NodeStart | undefined
  /** Since this replica knows of the node. */
  readonly #starts: number
  /** Most of thousands are in the same epoch, and share what is known of it. */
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

  /** The record now of a queue that lives alone on the node, and whose record of `before` was up to date then. */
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

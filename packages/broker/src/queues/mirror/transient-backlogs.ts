/**
 * Writes the transient messages of a classic queue to the log when it becomes a quorum queue. The leader and each mirror
 * do so for their own copies, in slices, and continue if their role changes meanwhile.
 *
 * BACKLOG-1 Once a node has worked through a converted queue, it recovers all of that queue's messages after a restart,
 * and none that has left the queue. Later messages are logged when they arrive.
 */
import type { Epoch, LogIndex, Position, QueueUid, Timers } from '@warren/kernel'
import type { IndexRuns } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../turn.ts'

/** The leader's queue, or a mirror's replica. */
interface Backlog {
  readonly epoch: Epoch
  readonly isAlwaysDurable: boolean
  storedRuns(): IndexRuns
  transientPositionOf(index: LogIndex): Position | undefined
}

interface BacklogDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly timers: Timers
  backlogOf(uid: QueueUid): Backlog | undefined
}

/** Publishers share the log's syncs, so the work pauses while this much waits for the disk. */
const UNSYNCED_BYTES_MAX = 524_288
const PAUSE_MS = 5
/** Looking up and copying a small message takes as long as loading this many. */
const MESSAGE_COST = 8

export class TransientBacklogs {
  readonly #dependencies: BacklogDependencies
  #isStopped = false

  constructor(dependencies: BacklogDependencies) {
    this.#dependencies = dependencies
  }

  /** The queue becomes a quorum queue. Call before this node's leader or replica learns of that. */
  converting(uid: QueueUid): void {
    const backlog = this.#dependencies.backlogOf(uid)
    if (backlog === undefined || backlog.isAlwaysDurable) return
    const indexes = indexesOf(backlog.storedRuns())
    this.#dependencies.timers.soon(() => this.#continue(uid, indexes, indexes.next().value))
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
  }

  /** Starts with `first`, which `indexes` has yielded already. */
  #continue(uid: QueueUid, indexes: Generator<LogIndex, undefined>, first: LogIndex | undefined): void {
    const { messageLog, turn, timers, backlogOf } = this.#dependencies
    let index = first
    const resume = (): void => this.#continue(uid, indexes, index)

    turn.inSlices(() => {
      const backlog = this.#isStopped ? undefined : backlogOf(uid)
      if (backlog === undefined || index === undefined) return undefined

      const position = backlog.transientPositionOf(index)
      if (position !== undefined && !messageLog.damage.has(position)) {
        if (!messageLog.isInMemory(position)) {
          messageLog.fetch(position, resume)
          return undefined
        }
        const isBusy = messageLog.unsyncedBytes > UNSYNCED_BYTES_MAX
        if (isBusy || !messageLog.addTarget(position, uid, backlog.epoch, index)) {
          timers.after(PAUSE_MS, resume)
          return undefined
        }
        turn.logDirty()
      }

      index = indexes.next().value
      return index === undefined ? undefined : MESSAGE_COST
    })
  }
}

function* indexesOf({ firsts, counts }: IndexRuns): Generator<LogIndex, undefined> {
  for (const [run, first] of firsts.entries()) {
    const end = first + (counts[run] as number) // Both arrays have the same length.
    for (let index = first; index < end; index += 1) yield index as LogIndex
  }
}

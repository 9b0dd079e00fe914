/**
 * What a standby member knows about one of its replicas besides the messages and notes, which a `Replica` or a
 * `DormantReplica` holds. It lasts from the queue's first session until the replica is dropped.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { IndexRuns } from '@warren/queue'
import type { Replica } from '../mirror/replica/replica.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import { readReceived, receivedText } from '../records/notes/standby-notes.ts'

export class StandbyCopy {
  readonly uid: QueueUid
  /** The leader of the current session. Undefined once its lane has closed. */
  leader: NodeId | undefined = undefined
  epoch = 0
  /** False once a message of this session has been discarded. All later ones are discarded too (RECEIVED-1). */
  acceptsMessages = true
  /** The leader's delivery watermark. It arrives only during a switchover. */
  watermark: string | undefined = undefined
  /** The highest index that the leader has listed or sent. */
  highestIndex = 0
  /** The messages up to this index are not dropped, as of the mark with the number `protectedAt` (DEFER-4). */
  protectedIndex = 0
  protectedAt = -1
  /** How often settled messages were dropped, and how many of those drops have been released since. */
  dropCount = 0
  releasedDropCount = 0
  /** The ticks since the replica was last used. */
  idleTicks = 0
  #isFilling = false

  constructor(uid: QueueUid) {
    this.uid = uid
  }

  get isFilling(): boolean {
    return this.#isFilling
  }

  /** A message was dropped whose settlement has not been released yet. */
  get hasDropped(): boolean {
    return this.dropCount > this.releasedDropCount
  }

  /** RECEIVED-1. A session has opened, in which the leader has the messages `alive`. */
  compared(replica: Replica, alive: IndexRuns, missing: IndexRuns): void {
    this.acceptsMessages = true
    this.highestIndex = (alive.firsts.at(-1) ?? 1) + (alive.counts.at(-1) ?? 0) - 1

    const firstMissing = missing.firsts[0]
    if (firstMissing === undefined) {
      this.filled(replica)
      return
    }

    this.#isFilling = true
    const { index } = readReceived(replica.notes, replica.lastIndex)
    const limit = this.hasDropped ? index : Math.max(index, firstMissing - 1)
    replica.notes.set(NOTES.standbyReceived, receivedText(limit))
  }

  /** The leader has sent the last missing message. */
  filled(replica: Replica): void {
    this.#isFilling = false
    this.#closeHole(replica)
  }

  /** RECEIVED-1. Settled messages from `firstIndex` on are about to be dropped. */
  dropping(replica: Replica, firstIndex: number): void {
    this.dropCount += 1
    const { index } = readReceived(replica.notes, replica.lastIndex)
    replica.notes.set(NOTES.standbyReceived, receivedText(Math.min(index, firstIndex - 1)))
  }

  /** The settlements of the first `dropCount` drops have been released. */
  dropsReleased(replica: Replica, dropCount: number): void {
    if (dropCount <= this.releasedDropCount) return
    this.releasedDropCount = dropCount
    this.#closeHole(replica)
  }

  #closeHole({ notes, lastIndex }: Replica): void {
    const { index, hasHole } = readReceived(notes, lastIndex)
    if (!hasHole || this.#isFilling || this.hasDropped) return
    notes.set(NOTES.standbyReceived, receivedText(Math.max(index, this.highestIndex), lastIndex))
  }
}

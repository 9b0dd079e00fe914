/**
 * The messages of a replica, by index. This class owns one reference to each message, and writes nothing to the log.
 *
 * REPLICA-6 The messages from the log or from a former leader enter the table in slices. The replica has them from the
 * start all the same.
 * REPLICA-7 The messages that the leader no longer has at the start of a session are settled in the log at once, and
 * released in slices. From the start, these stale messages are neither reported to a leader nor handed over.
 */

import { assert, type Position, type QueueUid } from '@warren/kernel'
import { IndexRuns, MESSAGE_LOGGED, MessageFeed, MessageTable, mergeFeeds } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'

const ALL = Number.POSITIVE_INFINITY

interface ReplicaMessagesDependencies {
  readonly messageLog: MessageLog
  readonly turn: Turn
}

export class ReplicaMessages {
  readonly #uid: QueueUid
  readonly #dependencies: ReplicaMessagesDependencies
  #table = new MessageTable()
  /** The messages that are not in the table yet (REPLICA-6). */
  #incoming: MessageFeed | undefined = undefined
  /** The settled messages that are still in the table or among the incoming ones (REPLICA-7). */
  #stale: StaleIndexes | undefined = undefined

  constructor(uid: QueueUid, dependencies: ReplicaMessagesDependencies) {
    this.#uid = uid
    this.#dependencies = dependencies
  }

  get size(): number {
    return this.#table.size + (this.#incoming?.size ?? 0) - (this.#stale?.size ?? 0)
  }

  /** Hot. */
  has(index: number): boolean {
    if (this.isStale(index)) return false
    return this.#table.has(index) || this.#incoming?.find(index) === true
  }

  /** Hot. True if the message is settled, and waits for its release (REPLICA-7). */
  isStale(index: number): boolean {
    return this.#stale?.has(index) === true
  }

  /** The message's position in the log. Undefined if the replica does not have the message. */
  positionOf(index: number): Position | undefined {
    if (this.#table.find(index)) return this.#table.takenPosition as Position
    return this.#incoming?.find(index) ? (this.#incoming.takenPosition as Position) : undefined
  }

  /** As `positionOf`, but also undefined if the message was logged when it arrived. */
  transientPositionOf(index: number): Position | undefined {
    if (!this.has(index)) return undefined
    const source = this.#table.find(index) ? this.#table : this.#incoming
    if (source?.find(index) !== true) return undefined

    const wasLogged = (source.takenMeta & MESSAGE_LOGGED) !== 0
    return wasLogged ? undefined : (source.takenPosition as Position)
  }

  /** The indexes of all messages. */
  runs(): IndexRuns {
    const loaded = IndexRuns.gather((take) => this.#table.forEachRun(take))
    const all = this.#incoming === undefined ? loaded : loaded.with(this.#incoming.runs())
    return this.#stale === undefined ? all : all.without(this.#stale.runs())
  }

  /** True if a message is damaged on this node's disk. */
  get hasDamaged(): boolean {
    return this.#dependencies.messageLog.damage.hasAny && this.undamagedRuns().total < this.size
  }

  /** The indexes of the messages that are not damaged on this node's disk. */
  undamagedRuns(): IndexRuns {
    const { damage } = this.#dependencies.messageLog
    if (!damage.hasAny) return this.runs()

    // Only the table can list the positions, so the sliced work ends now. Damage is rare.
    this.#releaseStale(ALL)
    this.#load(ALL)
    return IndexRuns.gather((take) => {
      this.#table.forEach((index, position) => {
        if (!damage.has(position as Position)) take(index, 1)
      })
    })
  }

  /** Hot. Adds a message, and takes over one reference to it. */
  add(index: number, position: Position, meta: number): void {
    this.#table.set(index, position, meta)
  }

  /** Adds the messages of a feed (REPLICA-6). */
  addInSlices(messages: MessageFeed): void {
    const { turn } = this.#dependencies
    this.#load(ALL)
    this.#incoming = messages
    turn.inBackground(messages.size, () => this.#load(turn.sliceMessages))
  }

  /** Hot. The leader sends this message. Releases a stale or damaged copy, which must not stand in for the new one. */
  releaseUnusableCopy(index: number): void {
    // A later leader can have a message that an earlier one lacked.
    if (this.isStale(index)) this.#releaseStale(ALL)

    // The new copy of a damaged message is later in the log, so recovery uses the new one.
    const { damage } = this.#dependencies.messageLog
    const position = damage.hasAny ? this.positionOf(index) : undefined
    if (position !== undefined && damage.has(position)) this.release(index)
  }

  /** Hot. Releases a message. Returns its summary (message-meta.ts), or undefined if the replica did not have it. */
  release(index: number): number | undefined {
    if (this.#incoming !== undefined) this.#loadOne(this.#incoming, index)
    const wasPresent = this.#table.take(index)
    if (!wasPresent) return undefined

    this.#dependencies.messageLog.releaseFrom(this.#uid, this.#table.takenPosition as Position)
    return this.#table.takenMeta
  }

  /** Makes the messages in `runs` stale, which the caller has settled in the log (REPLICA-7). All must be present. */
  releaseInSlices(runs: IndexRuns): void {
    const { messageLog, turn } = this.#dependencies
    const earlier = this.#stale
    this.#stale = new StaleIndexes(earlier?.runs().with(runs) ?? runs, messageLog.pauseCompaction())
    earlier?.ended()

    const isReleasing = earlier !== undefined
    if (!isReleasing) turn.inSlices((left) => (this.#releaseStale(left) ? left : undefined))
  }

  /** Passes every message to the caller for its release, including the stale ones. */
  takeForRelease(): MessageFeed {
    this.#stale?.ended()
    this.#stale = undefined
    return this.#takeWithStale()
  }

  /** Passes all messages, with their references, to the caller. */
  handOver(): MessageFeed {
    this.#releaseStale(ALL)
    assert(this.#stale === undefined, 'REPLICA-7: no stale message is handed over')
    return this.#takeWithStale()
  }

  #takeWithStale(): MessageFeed {
    const loaded = new MessageFeed(this.#table)
    const messages = this.#incoming === undefined ? loaded : mergeFeeds([loaded, this.#incoming])
    this.#table = new MessageTable()
    this.#incoming = undefined
    return messages
  }

  /** Moves at most `max` incoming messages into the table. Returns true if some remain. */
  #load(max: number): boolean {
    this.#incoming?.pass(max, (batch) => this.#table.setAll(batch))
    if (this.#incoming?.size === 0) this.#incoming = undefined
    return this.#incoming !== undefined
  }

  #loadOne(incoming: MessageFeed, index: number): void {
    const wasIncoming = incoming.remove(index)
    if (wasIncoming) this.#table.set(index, incoming.takenPosition, incoming.takenMeta)
  }

  /** Releases at most `max` stale messages. Returns true if some remain. */
  #releaseStale(max: number): boolean {
    this.#stale?.pass(max, (index) => {
      const meta = this.release(index)
      assert(meta !== undefined, 'REPLICA-7: nothing else drops a stale message')
    })

    if (this.#stale?.size === 0) {
      this.#stale.ended()
      this.#stale = undefined
    }
    return this.#stale !== undefined
  }
}

/** The indexes of the messages that a replica has settled, and has yet to release (`Replica`, REPLICA-7). */
export class StaleIndexes {
  /** The number of indexes that have not been passed. */
  size: number
  /** The owner calls this once, when it no longer needs the indexes. */
  readonly ended: () => void
  readonly #runs: IndexRuns
  /** The next index to pass, and the number of its run. */
  #next = 0
  #run = 0

  constructor(runs: IndexRuns, ended: () => void) {
    this.size = runs.total
    this.ended = ended
    this.#runs = runs
  }

  has(index: number): boolean {
    return index >= this.#next && this.#runs.has(index)
  }

  runs(): IndexRuns {
    return this.#runs.without(new IndexRuns(Float64Array.of(0), Float64Array.of(this.#next)))
  }

  /** Passes the lowest indexes to `take`, at most `max` of them. */
  pass(max: number, take: (index: number) => void): void {
    const { firsts, counts } = this.#runs
    for (let left = Math.min(max, this.size); left > 0; left -= 1) {
      const first = firsts[this.#run] as number // An index is left, so its run exists.
      const index = Math.max(first, this.#next)
      this.#next = index + 1
      this.size -= 1
      if (this.#next === first + (counts[this.#run] as number)) this.#run += 1
      take(index)
    }
  }
}

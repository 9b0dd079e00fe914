/**
 * Feeds the standby replica of one stream in one epoch (decision 0069), through an ordinary replication session.
 *
 * STANDBY-STREAM-1 The standby replica receives only committed chunks, so no failover in the primary site truncates it.
 * STANDBY-STREAM-2 The leader waits for it nowhere. It is not among the leader's feeds, takes no catch-up turn from a
 * mirror, and is sent nothing outside its `StandbyWindow`.
 *
 * `StandbyMarks` has the rules for marks and releases.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { StreamLog } from '@warren/storage'
import type { ToLeader } from '../protocol/stream-messages.ts'
import type { TurnTaker } from '../replica/read-turns.ts'
import type { StreamNode } from '../replica/stream-node.ts'
import type { PreparedParts } from '../standby/prepared-parts.ts'
import type { MarkedStream, StandbyMarks } from '../standby/standby-marks.ts'
import type { StandbyWindow, Traffic } from '../standby/standby-window.ts'
import { type FeedFlow, type FeedSource, ReplicaFeed } from './replica-feed.ts'

/** An unanswered `open` takes this much of the window, so that about 200 sessions start at once. */
const OPEN_BYTES = 16_384
/** A feed that has sent this much in its turn yields to the waiting ones. */
const TURN_BYTES = 4_194_304
/** A mark is released two rounds later, or never. */
const MARKS_MAX = 4

export interface StandbyFeedSource extends FeedSource {
  readonly preparedParts: PreparedParts
  nextSession(): number
}

export class StandbyFeed implements FeedFlow, TurnTaker, MarkedStream {
  readonly uid: QueueUid
  readonly to: NodeId
  readonly #node: StreamNode
  readonly #source: StandbyFeedSource
  readonly #marks: StandbyMarks
  readonly #window: StandbyWindow
  readonly #feed: ReplicaFeed
  /** The marks that have not been released, oldest first. */
  #unreleased: { readonly round: number; readonly index: number }[] = []
  #releasedIndex = 0
  /** The released index that was last sent in this session, and the one that the replica has stored. */
  #sentReleasedIndex = 0
  #storedReleasedIndex = 0
  /** The index of the last commit point that was sent in this session. */
  #sentCommitIndex = 0
  /** The commit point at the start of the session (STANDBY-STREAM-8). */
  #backlogEndIndex = 0
  /** The kind of turn that the feed has or waits for. */
  #traffic: Traffic = 'new'
  #turnBytes = 0
  #isOpening = false
  #isConnected = false
  #isClosed = false

  constructor(node: StreamNode, source: StandbyFeedSource, to: NodeId, marks: StandbyMarks) {
    this.uid = source.uid
    this.to = to
    this.#node = node
    this.#source = source
    this.#marks = marks
    this.#window = marks.windowOf(node, to)
    this.#feed = new ReplicaFeed(node, source, to, this)
    marks.changed(this)
    this.pumpLater()
  }

  get preparedParts(): PreparedParts {
    return this.#source.preparedParts
  }

  /** An earlier leader may have confirmed the whole inherited log. */
  get confirmedIndex(): number {
    return Math.max(this.#source.inheritedIndex, this.#source.log.commitIndex)
  }

  get syncedIndex(): number {
    return this.#feed.acknowledged
  }

  get pendingBytes(): number {
    const { diskBytes, firstIndex, endIndex } = this.#source.log
    const missing = this.confirmedIndex - Math.max(this.syncedIndex, firstIndex)
    return missing > 0 ? Math.ceil((diskBytes * missing) / (endIndex - firstIndex)) : 0
  }

  get isSettled(): boolean {
    const { confirmedIndex } = this
    return this.hasStored(confirmedIndex) && this.#releasedIndex >= confirmedIndex && this.preparedParts.isEmpty
  }

  hasStored(index: number): boolean {
    return this.syncedIndex >= index && this.#storedReleasedIndex >= this.#releasedIndex
  }

  mark(round: number): number {
    const index = this.confirmedIndex
    const isNew = index > (this.#unreleased.at(-1)?.index ?? this.#releasedIndex)
    if (isNew) this.#unreleased = [...this.#unreleased.slice(1 - MARKS_MAX), { round, index }]
    return index
  }

  releaseMarks(releasedRound: number): void {
    const released = this.#unreleased.findLast(({ round }) => round <= releasedRound)
    if (released === undefined) return
    this.#unreleased = this.#unreleased.filter(({ round }) => round > releasedRound)
    this.#releasedIndex = released.index
    this.#sendRelease()
  }

  /** The commit point has advanced. */
  committed(): void {
    this.#marks.changed(this)
    if (this.#feed.isReading) this.#feed.pump()
  }

  receive(message: Extract<ToLeader, { session: number }>): void {
    const feed = this.#feed
    if (message.session !== feed.session) return
    this.#endOpening()

    if (message.kind === 'restart') {
      feed.close() // The next tick starts another session.
    } else if (message.kind === 'have') {
      this.#sentCommitIndex = this.#source.replica.committed.index
      this.#backlogEndIndex = this.confirmedIndex
      this.#sentReleasedIndex = 0
      this.#storedReleasedIndex = 0
      feed.positionReported(message)
      this.#isConnected = feed.isReading
      if (this.#isConnected) this.#marks.connected(this)
      this.#sendRelease()
    } else if (message.kind === 'released') {
      this.#storedReleasedIndex = message.index
      this.#marks.advanced(this)
    } else {
      feed.acknowledge(message.syncedIndex)
      this.#sendRelease()
      this.#marks.advanced(this)
    }
  }

  restart(): void {
    this.#endSession()
    this.pumpLater()
  }

  tick(): void {
    if (this.#feed.session === 0) this.#pump()
  }

  close(): void {
    this.#isClosed = true
    this.#endSession()
    this.#marks.closed(this)
  }

  pumpLater(): void {
    this.#node.network.later(this.#pump)
  }

  /** The standby replica receives only committed chunks, so that no failover truncates it. */
  limitIndex(log: StreamLog): number {
    return log.commitIndex
  }

  take(): boolean {
    this.#useTurnsOf(this.#feed.sentIndex < this.#backlogEndIndex ? 'backlog' : 'new')
    if (this.#turnBytes >= TURN_BYTES) {
      this.#turnBytes = 0
      if (this.#window.hasWaiting(this.#traffic)) this.release()
      else this.#sendCommit()
    }

    const maySend = this.#window.take(this, this.#traffic)
    // Only the feeds that have a turn hold read buffers.
    if (!maySend && !this.#window.hasTurn(this, this.#traffic)) this.#feed.dropBuffers()
    return maySend
  }

  sent(bytes: number): void {
    this.#turnBytes += bytes
    this.#window.sent(bytes, this.#traffic)
  }

  settled(bytes: number): void {
    this.#window.settled(bytes)
  }

  release(): void {
    this.#turnBytes = 0
    this.#window.release(this, this.#traffic)
    if (!this.#feed.isReading) {
      if (this.#isConnected) this.#marks.disconnected(this) // The session has ended, or the replica starts over.
      this.#isConnected = false
      return
    }

    this.#feed.dropBuffers()
    this.#sendCommit()
  }

  readonly #pump = (): void => {
    if (this.#isClosed) return
    if (this.#feed.isReading) this.#feed.pump()
    else if (this.#feed.session === 0) this.#open()
    else this.#window.release(this, this.#traffic)
  }

  #open(): void {
    const { network } = this.#node
    if (!network.isOpen(this.to)) {
      this.#window.release(this, this.#traffic)
      return
    }
    this.#useTurnsOf('new')
    if (!this.#window.take(this, 'new') || network.mustWait(this.to, this.#pump)) return

    this.#isOpening = true
    this.#window.sent(OPEN_BYTES, 'new')
    this.#feed.open(this.#source.nextSession())
  }

  #useTurnsOf(traffic: Traffic): void {
    if (traffic === this.#traffic) return
    this.#window.release(this, this.#traffic)
    this.#traffic = traffic
  }

  #endOpening(): void {
    if (!this.#isOpening) return
    this.#isOpening = false
    this.#window.settled(OPEN_BYTES)
  }

  #endSession(): void {
    this.#endOpening()
    this.#feed.close()
  }

  /**
   * The replica applies its retention up to the commit point. A point follows only the chunks that were sent, so that
   * no message accumulates for a frozen replica.
   */
  #sendCommit(): void {
    const { committed } = this.#source.replica
    const isDue = committed.index > this.#sentCommitIndex && this.#feed.sentIndex > this.#sentCommitIndex
    if (!isDue) return
    this.#sentCommitIndex = committed.index
    this.#feed.commit(committed)
  }

  #sendRelease(): void {
    const { session, isReading } = this.#feed
    // A replica that has lost chunks can record the index only once it has them again.
    const isDue = this.#releasedIndex > this.#sentReleasedIndex && this.syncedIndex >= this.#releasedIndex
    if (!isReading || !isDue) return

    this.#sentReleasedIndex = this.#releasedIndex
    this.#node.network.send(this.to, this.#source, { kind: 'release', session, index: this.#releasedIndex })
  }
}

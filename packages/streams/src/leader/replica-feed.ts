/**
 * The leader's side of the replication to one replica. A feed reads the leader's log from where the replica ends, so new
 * chunks and catching up are one mechanism. It pauses while the lane is congested or its window is full. The feeds
 * that no confirm waits for also share the `CatchUpWindow` of their replicas' node.
 */

import type { CatchUpWindow, CommitPoint } from '@warren/broker'
import { errorMessage, type NodeId, present } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { StreamLog, StreamReader } from '@warren/storage'
import { type Have, type StreamAddress, shapeOf, type ToFollower } from '../protocol/stream-messages.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import { ReadTurns } from '../replica/read-turns.ts'
import type { StreamNode } from '../replica/stream-node.ts'

/** The bytes that a replica may have received without having synced them. It covers a slow sync at full speed. */
const WINDOW_BYTES = 16_777_216

/** While more feeds wait for a shared window, they do so without read buffers. */
const BUFFERED_FEEDS_MAX = 4

interface SentChunks {
  readonly endIndex: number
  readonly bytes: number
  /** Undefined unless the chunks count in the shared window. */
  readonly sentAtMs: number | undefined
}

export interface FeedSource extends StreamAddress {
  readonly record: QueueRecord
  readonly replica: LocalReplica
  readonly log: StreamLog
  /** The end of the log when this leader took over. An earlier leader may have confirmed all of it. */
  readonly inheritedIndex: number
}

/** Decides how far and when a feed reads. Mirrors and standby replicas differ in this. */
export interface FeedFlow {
  limitIndex(log: StreamLog): number
  /** Called before each read. If it returns false, the feed is pumped when its turn comes. */
  take(feed: ReplicaFeed, isCatchingUp: boolean): boolean
  /** The feed has stopped reading, for now or for the session. */
  release(feed: ReplicaFeed): void
  sent?(bytes: number): void
  /** The replica has synced that many of the sent bytes, or their session has ended. */
  settled?(bytes: number): void
}

/** The turns of the mirrors that catch up from this node. A turn lasts until the window is full. */
export class CatchUpTurns implements FeedFlow {
  readonly #turns = new ReadTurns()

  limitIndex(log: StreamLog): number {
    return log.endIndex
  }

  take(feed: ReplicaFeed, isCatchingUp: boolean): boolean {
    return !isCatchingUp || this.#turns.take(feed)
  }

  release(feed: ReplicaFeed): void {
    this.#turns.release(feed)
  }
}

export class ReplicaFeed {
  /** The replica has synced the leader's log below this index. It stays valid when a session ends. */
  acknowledged = 0
  /** False until the first `have`. */
  hasReported = false
  /** The last `pump` has found the copy paused (AUTOCOPY-2), so only a further one continues it. */
  isPaused = false
  /** 0 while there is no session. */
  session = 0
  readonly #node: StreamNode
  readonly #source: FeedSource
  readonly #to: NodeId
  readonly #flow: FeedFlow
  readonly #sharedWindow: (() => CatchUpWindow | undefined) | undefined
  /** Defined once the shared window has applied to this feed. */
  #usedWindow: CatchUpWindow | undefined = undefined
  /** Defined from the replica's `have` on. */
  #reader: StreamReader | undefined = undefined
  #sentIndex = 0
  /** As in `Open`. A replica that may have lost chunks has all confirmed ones again at this index. */
  #confirmableIndex = 0
  #wasPartial = false
  #wasOnlyCut = false
  #unacknowledged: SentChunks[] = []
  #unacknowledgedBytes = 0
  /** When a tick first saw the replica behind, since its last progress. */
  #behindSinceMs: number | undefined = undefined

  /** `sharedWindow` returns the window that applies at the moment, if any. */
  constructor(
    node: StreamNode,
    source: FeedSource,
    to: NodeId,
    flow: FeedFlow,
    sharedWindow?: () => CatchUpWindow | undefined,
  ) {
    this.#sharedWindow = sharedWindow
    this.#node = node
    this.#source = source
    this.#to = to
    this.#flow = flow
  }

  get sentIndex(): number {
    return this.#sentIndex
  }

  /** Whether the replica has been sent all that is committed, so that it may start to join the sync set. */
  get isInSync(): boolean {
    return this.isReading && this.#sentIndex >= this.#source.replica.committed.index
  }

  /** Whether the replica has answered in this session, and is being fed. */
  get isReading(): boolean {
    return this.#reader !== undefined
  }

  get isPartial(): boolean {
    return this.#wasPartial && this.acknowledged < this.#confirmableIndex
  }

  /** Whether the replica is not known to have the chunks below `endIndex`, although it has lost at most a torn write. */
  lacks(endIndex: number): boolean {
    return this.#sentIndex < endIndex && (!this.isPartial || this.#wasOnlyCut)
  }

  open(session: number): void {
    this.close()
    if (!this.#node.network.isOpen(this.#to)) return
    this.session = session
    const { record, log, inheritedIndex } = this.#source
    const { mirrorsChangedAt } = record
    const confirmableIndex = Math.max(this.#confirmableIndex, inheritedIndex, log.commitIndex, this.acknowledged)
    this.#confirmableIndex = confirmableIndex
    this.#send({ kind: 'open', session, mirrorsChangedAt, confirmableIndex, ...shapeOf(log) })
  }

  close(): void {
    this.session = 0
    this.#stopReading()
  }

  positionReported({ endIndex, syncedIndex, isPartial, isOnlyCut }: Have): void {
    this.#stopReading()
    this.hasReported = true
    this.acknowledged = syncedIndex
    this.#behindSinceMs = undefined
    this.#sentIndex = endIndex
    this.#wasPartial = isPartial
    this.#wasOnlyCut = isOnlyCut === true
    this.#reader = this.#source.log.reader({ index: endIndex }, this.pump)
    this.commit(this.#source.replica.committed)
    this.pump()
  }

  acknowledge(syncedIndex: number): void {
    if (syncedIndex > this.acknowledged) this.#behindSinceMs = undefined
    this.acknowledged = syncedIndex
    const bytesBefore = this.#unacknowledgedBytes
    while ((this.#unacknowledged[0]?.endIndex ?? Number.POSITIVE_INFINITY) <= syncedIndex) {
      const { bytes, sentAtMs } = present(this.#unacknowledged.shift())
      this.#unacknowledgedBytes -= bytes
      if (sentAtMs !== undefined) this.#usedWindow?.synced(this, bytes, sentAtMs)
    }
    this.#flow.settled?.(bytesBefore - this.#unacknowledgedBytes)
    this.pump()
  }

  commit(point: CommitPoint): void {
    if (this.#reader !== undefined) this.#send({ kind: 'commit', session: this.session, point })
  }

  /**
   * Whether the replica has been behind for `timeoutMs` without any progress. Call it periodically. With
   * `isReportAwaited`, it is behind until its first `have`, even if the log is empty.
   */
  isOverdue(nowMs: number, timeoutMs: number, isReportAwaited: boolean): boolean {
    const isUpToDate = this.acknowledged >= this.#source.log.endIndex && (this.hasReported || !isReportAwaited)
    if (isUpToDate) this.#behindSinceMs = undefined
    else this.#behindSinceMs ??= nowMs
    return nowMs - (this.#behindSinceMs ?? nowMs) >= timeoutMs
  }

  /** Frees the chunks that the reader has loaded from disk. They are read again if they are needed. */
  dropBuffers(): void {
    const reader = this.#reader
    if (reader === undefined || reader.bufferedBytes === 0) return
    this.#reader = this.#source.log.reader({ index: this.#sentIndex }, this.pump)
    reader.close()
  }

  pumpLater(): void {
    this.#node.network.later(this.pump)
  }

  readonly pump = (): void => {
    const { log, replica, record } = this.#source
    const reader = this.#reader
    const limitIndex = this.#flow.limitIndex(log)
    const window = this.#sharedWindow?.()
    this.#usedWindow ??= window
    this.isPaused = window !== undefined && this.#node.slowPeers.isCopyPaused(record, this.#to)
    while (reader !== undefined && this.#sentIndex < limitIndex && this.#unacknowledgedBytes < WINDOW_BYTES) {
      if (this.isPaused) {
        this.dropBuffers()
        break
      }
      if (this.#node.network.mustWait(this.#to, this.pump)) return
      if (this.#sentIndex < log.firstIndex) {
        this.#sendBase()
        return
      }
      const bytesMax = window?.capacityFor(this)
      if (window !== undefined && bytesMax === 0) {
        window.wait(this)
        if (window.waitingCount > BUFFERED_FEEDS_MAX) this.dropBuffers()
        break
      }
      const isCatchingUp = !this.isInSync && !record.syncSet.includes(this.#to)
      if (!this.#flow.take(this, isCatchingUp)) return
      const batch = replica.read(reader, limitIndex, bytesMax, this.pump)
      if (batch === undefined && reader.isLoading) return
      if (batch === undefined) break
      this.#send({ kind: 'chunks', session: this.session, fromIndex: this.#sentIndex }, batch.bytes)
      this.#sentIndex = reader.nextIndex
      window?.sent(this, batch.bytes.length)
      const sentAtMs = window && this.#node.clock.nowMs()
      this.#unacknowledged.push({ endIndex: this.#sentIndex, bytes: batch.bytes.length, sentAtMs })
      this.#unacknowledgedBytes += batch.bytes.length
      this.#flow.sent?.(batch.bytes.length)
      batch.release()
    }
    this.#flow.release(this)
  }

  #sendBase(): void {
    const { session } = this
    this.#stopReading()
    this.#source.log.base().then(
      ({ bytes }) => {
        if (this.session === session) this.#send({ kind: 'base', session }, bytes)
      },
      (error: unknown) => {
        if (this.session !== session) return
        const fields = { ...this.#source.replica.logFields, reason: errorMessage(error) }
        this.#node.log.warn('cannot read the start of a stream for a replica: retrying', fields)
        this.close()
      },
    )
  }

  #stopReading(): void {
    this.#reader?.close()
    this.#reader = undefined
    this.#source.replica.forget(this.pump)
    this.#unacknowledged = []
    this.#usedWindow?.release(this)
    this.#flow.settled?.(this.#unacknowledgedBytes)
    this.#unacknowledgedBytes = 0
    this.#flow.release(this)
  }

  #send(message: ToFollower, bytes?: Buffer): void {
    this.#node.network.send(this.#to, this.#source, message, bytes)
  }
}

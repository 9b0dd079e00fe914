/**
 * Replicates a stream's log in one epoch, and decides what is committed (decision 0032). Placement, epochs, the sync set
 * and promotion are those of a quorum queue.
 *
 * STREAM-1 A replica is a prefix of the leader's log. At the start of a session it removes the chunks that the leader
 * lacks, and then copies forward. Behind the leader's retention it starts over.
 * STREAM-2 The commit point is the end of the last chunk that the leader, the whole sync set and every joining replica
 * have synced. It advances only while the sync set is a majority. A confirm waits for it.
 * STREAM-3 No reader passes the commit point, because an offset that is truncated is used again.
 * STREAM-4 Offsets have no gaps: the leader numbers the messages of each chunk from the end of its log, and tracking
 * entries use no offset. Only a replica that takes over without confirmed messages skips offsets (OFFSETGAP-1).
 * STREAM-5 A promoted replica never truncates. It has everything that was committed, and also commits the rest of its
 * log.
 * STREAM-6 Chunks name their epoch by the lineage and Raft index at which it began, so two histories never share one by
 * accident. A replica that must truncate chunks that another history may have confirmed republishes them.
 * STREAM-7 Nothing is committed past damaged chunks that a complete replica lacks. They were never confirmed, so that
 * replica takes over, and the nodes resend their batches to it (`DamageRescue`).
 * STREAM-8 A replica does not lead while its log may lack confirmed chunks or their epochs, because the others would
 * truncate their intact copies. It compares its log with those of the other complete replicas first (`LeadCheck`).
 * STREAM-9 The first chunk is appended only when every complete replica has created its log on disk. From then on, a
 * complete replica without files has lost them, and an empty one with files proves that nothing was confirmed.
 *
 * A standby replica takes part in none of these rules except STREAM-1, STREAM-4 and STREAM-6 (`StandbyFeed`).
 *
 * A session runs: open -> have, then chunks -> ack, and commit. If a replica crashes, confirms wait until its removal
 * from the sync set is committed. If the leader crashes, the metadata promotes a member of the sync set, and the nodes
 * resend their unconfirmed batches to it.
 */

import type { CatchUpWindow, CommitPoint, TimedLeader } from '@warren/broker'
import { ackTimeoutMs, keepsProgress, proposeWith, SyncSetChanges } from '@warren/broker'
import type { ChunkBuilder } from '@warren/codec'
import { assert, type Epoch, type LogIndex, type NodeId, type QueueUid } from '@warren/kernel'
import { completeReplicas, isBelowMinimum, isStandbyOf, type QueueRecord, standbysOf } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import { firstOffsetOf, gapEntry, gapsOf, initialOffsetOf, nextOffsetOf } from '../protocol/offset-gaps.ts'
import type { ToLeader } from '../protocol/stream-messages.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'
import { PreparedParts } from '../standby/prepared-parts.ts'
import type { StandbyMarks } from '../standby/standby-marks.ts'
import { DamageRescue } from './damage-rescue.ts'
import { type CatchUpTurns, ReplicaFeed } from './replica-feed.ts'
import { StandbyFeed } from './standby-feed.ts'

/** The parts that the leaders of a node's streams share. */
export interface LeaderOptions {
  readonly turns: CatchUpTurns
  readonly marks: StandbyMarks
}

/** The number by which chunks name the stream's current epoch (STREAM-6). A uid is such a number too. */
export function epochIdOf({ uid, epochs }: QueueRecord): number {
  return epochs.at(-1)?.begunAt ?? uid
}

export class StreamLeader implements TimedLeader {
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly replica: LocalReplica
  readonly log: StreamLog
  readonly inheritedIndex: number
  readonly preparedParts: PreparedParts
  record: QueueRecord
  /** Called whenever `mayAppend` may have become true. */
  onReplicasChanged: () => void = () => {}
  readonly #node: StreamNode
  readonly #options: LeaderOptions
  readonly #epochId: number
  readonly #firstOffset: number
  readonly #feeds = new Map<NodeId, ReplicaFeed>()
  readonly #changes: SyncSetChanges
  readonly #rescue: DamageRescue
  /** The ends of the uncommitted chunks, each with the callbacks that wait for it. The first is the inherited log. */
  readonly #uncommitted: { readonly point: CommitPoint; readonly waiting: (() => void)[] }[] = []
  #standbys: readonly StandbyFeed[] = []
  #lastSession = 0
  #isClosed = false

  constructor(node: StreamNode, replica: LocalReplica, log: StreamLog, record: QueueRecord, options: LeaderOptions) {
    this.#node = node
    this.replica = replica
    this.log = log
    this.inheritedIndex = log.endIndex
    this.record = record
    this.preparedParts = new PreparedParts(log.tracking.states.keys())
    this.#options = options
    this.uid = record.uid
    this.epoch = record.epoch
    this.#epochId = epochIdOf(record)
    this.#firstOffset = firstOffsetOf(node.metadata.current, record)
    const { lateness } = node.slowPeers
    this.#changes = new SyncSetChanges(this, proposeWith(node.metadata), () => this.#advance(), lateness)
    this.#rescue = new DamageRescue(node, this, this.#feeds)

    // STREAM-5. An earlier leader may have confirmed the whole inherited log, so all of it waits to be committed.
    this.#addCommitPoint()
    replica.becomeCurrent(log, 0)

    replica.onSynced = () => {
      lateness.check(this)
      this.#advance()
    }
    replica.maySkip = (damage) => this.#rescue.maySkip(damage)
    this.update(record)
  }

  /** For `SyncSetChanges`: the index that a joining replica must reach. */
  get lastIndex(): LogIndex {
    return this.log.endIndex as LogIndex
  }

  /** For `SyncSetChanges`: the index up to which the node's replica is synced. The local log is awaited separately. */
  reachedBy(node: NodeId): number {
    return node === this.record.leader ? Number.POSITIVE_INFINITY : (this.#feeds.get(node)?.acknowledged ?? 0)
  }

  answeredBy(node: NodeId): number | undefined {
    const feed = this.#feeds.get(node)
    return feed?.isReading === true ? feed.acknowledged : undefined
  }

  hasSynced(index: number): boolean {
    return this.log.syncedIndex >= index
  }

  dropLateReplicas(): void {
    this.#changes.dropExcluded(this)
  }

  #windowFor(node: NodeId): CatchUpWindow | undefined {
    return this.#changes.isAwaited(node) ? undefined : this.#node.slowPeers.windows.of(node)
  }

  /** The offset of the next message (OFFSETGAP-1, OFFSETGAP-4, OFFSETGAP-5). */
  get nextOffset(): number {
    const offset = nextOffsetOf(this.log)
    if (offset > 0) return offset
    return initialOffsetOf(this.record) || this.#firstOffset
  }

  /** For operators and clients: the log's first offset, behind the gap that precedes an initial offset (OFFSETGAP-5). */
  get firstMessageOffset(): number {
    const initialOffset = initialOffsetOf(this.record)
    const [start, end] = this.replica.committed.gaps?.[0] ?? []
    return start === 0 && end === initialOffset ? Math.max(this.log.firstOffset, end) : this.log.firstOffset
  }

  /** STREAM-9. The replicas of an empty log create their files before they report. */
  get mayAppend(): boolean {
    const hasChunks = this.log.endIndex > 0
    if (hasChunks) return true

    const isAwaited = (node: NodeId): boolean => this.#feeds.get(node)?.hasReported === false
    return !this.log.isUnverified && !completeReplicas(this.record).some(isAwaited)
  }

  /** The metadata of the stream has changed within this epoch. */
  update(record: QueueRecord): void {
    assert(epochIdOf(record) === this.#epochId, 'STREAM-6: a leader serves one epoch')
    const { mirrors, syncSet } = record
    const changedAtBefore = this.record.mirrorsChangedAt
    this.record = record

    // A replica that was removed has deleted its log, even if it has been added again since.
    for (const [node, feed] of this.#feeds) {
      if (keepsProgress(record, changedAtBefore, node)) continue
      feed.close()
      this.#feeds.delete(node)
      this.#changes.end(node)
    }

    for (const node of mirrors) {
      if (this.#feeds.has(node)) continue
      this.#feeds.set(node, new ReplicaFeed(this.#node, this, node, this.#options.turns, () => this.#windowFor(node)))
      this.#open(node)
    }

    this.#updateStandby(changedAtBefore)

    // A member of the sync set has finished joining it.
    for (const node of syncSet) this.#changes.end(node)
    if (isBelowMinimum(record)) this.#readmitLateReplicas()
    this.#advance()
  }

  /** Readmits the excluded replicas that the stream needs again. */
  #readmitLateReplicas(): void {
    for (const [node, feed] of this.#feeds)
      if (this.#node.slowPeers.lateness.wasLate(node)) this.#changes.grow(node, feed)
  }

  /** Seals the builder's content as the next chunk. Call `flush` after the last chunk of the turn. */
  append(builder: ChunkBuilder): void {
    if (builder.records > 0 && this.nextOffset > this.log.endOffset) {
      builder.track(gapEntry(this.log, this.nextOffset)) // The gap is recorded, so that counts and lags can omit it.
      this.appendRestored(builder, this.nextOffset, Math.floor(this.#node.clock.wallMs()))
      return
    }

    this.log.append(builder, this.#epochId)
    this.#addCommitPoint()
    this.#node.slowPeers.lateness.sent(this, this.log.endIndex, this.log.endIndex, this.#changes)
  }

  /** As `append`, for a restore: the chunk starts at `offset` and has the time `timeMs`, unless the log is beyond them. */
  appendRestored(builder: ChunkBuilder, offset: number, timeMs: number): void {
    const { endIndex, endOffset } = this.log
    const position = {
      firstIndex: endIndex,
      firstOffset: Math.max(offset, endOffset),
      timeMs: this.log.nextTimeMs(timeMs),
    }
    this.log.appendChunks(builder.seal({ epoch: this.#epochId, ...position }, this.#node.crc32))
    this.#addCommitPoint()
  }

  nextSession(): number {
    this.#lastSession += 1
    return this.#lastSession
  }

  flush(): void {
    this.log.flush()
    for (const feed of this.#feeds.values()) feed.pump()
  }

  /** Calls `committed`, possibly at once, when all chunks so far are committed. Never if the epoch ends first. */
  whenCommitted(committed: () => void): void {
    const last = this.#uncommitted.at(-1)
    if (last === undefined) committed()
    else last.waiting.push(committed)
  }

  receive(from: NodeId, message: Extract<ToLeader, { session: number }>): void {
    const standby = this.#standbyOn(from)
    if (standby !== undefined) {
      standby.receive(message)
      return
    }

    // STREAM-1. Only the current session has compared the replica's log with this one.
    const feed = this.#feeds.get(from)
    if (feed?.session !== message.session || message.kind === 'released') return
    if (message.kind === 'restart') {
      this.#endSession(from, feed) // The next tick starts another.
      return
    }

    if (message.kind === 'have') feed.positionReported(message)
    else feed.acknowledge(message.syncedIndex)
    if (message.kind === 'ack') this.#node.slowPeers.lateness.acknowledged(this, from)
    this.#advance()

    const mayHaveCaughtUp = message.kind === 'have' || this.#changes.isJoining(from)
    if (mayHaveCaughtUp) this.#changes.grow(from, feed)
  }

  laneChanged(node: NodeId): void {
    this.#standbyOn(node)?.restart()
    const feed = this.#feeds.get(node)
    if (feed === undefined) return
    this.#endSession(node, feed)
    this.#open(node)
  }

  /** Proposes to remove unresponsive replicas from the sync set, and to add those that have caught up. */
  tick(nowMs: number, isAppendWaiting: boolean): void {
    const { record } = this
    this.#rescue.tick()
    for (const standby of this.#standbys) standby.tick()

    this.#changes.countSilent((node, ms) => this.#feeds.get(node)?.isOverdue(nowMs, ms, isAppendWaiting) === true)
    for (const [node, feed] of this.#feeds) {
      const hasSession = feed.session !== 0
      if (!hasSession) this.#open(node)
      else if (feed.isPaused) feed.pump()

      // STREAM-5. Any member can be promoted, so one that lacks committed chunks must leave the sync set.
      const lacksCommitted = feed.hasReported && feed.acknowledged < this.log.commitIndex
      const hasLostData = feed.isPartial || lacksCommitted
      const isOverdue = feed.isOverdue(nowMs, ackTimeoutMs(record, node), isAppendWaiting)
      // The command that has declared a node down removes it from every sync set, possibly in a later slice (SLICED-2).
      const hasTimedOut = isOverdue && this.#node.metadata.current.member(node)?.running !== false
      this.#changes.review(node, feed, { mayStay: !hasTimedOut && !hasLostData, mayJoin: !isOverdue })
    }
    this.dropLateReplicas()
  }

  close(): void {
    this.#isClosed = true
    this.#changes.close()
    for (const feed of this.#feeds.values()) feed.close()
    for (const standby of this.#standbys) standby.close()
    this.#node.slowPeers.lateness.check(this)

    this.replica.isCurrent = false
    this.replica.onSynced = () => {}
    this.replica.maySkip = () => true
  }

  #open(node: NodeId): void {
    this.#feeds.get(node)?.open(this.nextSession())
  }

  #updateStandby(changedAtBefore: number): void {
    const { record } = this
    for (const standby of this.#standbys) {
      if (!isStandbyOf(record, standby.to)) standby.close()
      // The replica may have been removed and added again, and has then deleted its log.
      else if (record.mirrorsChangedAt !== changedAtBefore) standby.restart()
    }
    this.#standbys = standbysOf(record).map(
      (node) => this.#standbyOn(node) ?? new StandbyFeed(this.#node, this, node, this.#options.marks),
    )
  }

  #standbyOn(node: NodeId): StandbyFeed | undefined {
    return this.#standbys.find(({ to }) => to === node)
  }

  #endSession(node: NodeId, feed: ReplicaFeed): void {
    feed.close()
    this.#changes.stopJoining(node)
  }

  /** The log's end becomes a possible commit point. */
  #addCommitPoint(): void {
    const { endIndex, endOffset, lastChunkOffset } = this.log
    const gaps = gapsOf(this.log.tracking)
    const previous = this.#uncommitted.at(-1)?.point
    assert(previous === undefined || previous.index <= endIndex, 'STREAM-5: a leader never truncates its log')
    this.#uncommitted.push({ point: { index: endIndex, endOffset, chunkOffset: lastChunkOffset, gaps }, waiting: [] })
  }

  /** Moves the commit point as far as the synced copies allow. */
  #advance(): void {
    if (this.#isClosed) return
    this.onReplicasChanged()

    // STREAM-2. A minority commits nothing, and the slowest of the copies that count sets the limit.
    if (isBelowMinimum(this.record)) return
    const safeIndex = Math.min(this.log.syncedIndex, this.#changes.lowestIndex(this))
    const firstUnsafe = this.#uncommitted.findIndex(({ point }) => point.index > safeIndex)
    const committed = this.#uncommitted.splice(0, firstUnsafe < 0 ? this.#uncommitted.length : firstUnsafe)
    const point = committed.at(-1)?.point
    if (point === undefined) return

    // STREAM-3. Readers on all nodes follow this point.
    assert(point.index <= this.log.syncedIndex, 'STREAM-2: the leader has synced every committed chunk')
    this.replica.commit(point)
    for (const feed of this.#feeds.values()) feed.commit(point)
    for (const standby of this.#standbys) standby.committed()

    for (const { waiting } of committed) for (const callback of waiting) callback()
  }
}

/**
 * Sends the leader's appends, heartbeats and snapshot pieces, with one `Progress` per peer.
 *
 * Appends are not sent while an input is handled. `flush` sends them once per turn, so that proposals share an append.
 * Entries and commit notifications that arise while an append is being persisted wait for the next append, so batches
 * grow with the load.
 */
import { present } from '@warren/kernel'
import { type Configuration, isVoter, type PeerId, quorumOf } from '../protocol/configuration.ts'
import type { AppendEntriesReply, HeartbeatReply, InstallSnapshotReply, Snapshot } from '../protocol/message.ts'
import type { RaftState } from '../state/raft-state.ts'
import { Progress, type SnapshotTransfer } from './progress.ts'

const TRANSFER_TIMEOUTS_MAX = 4 // Election timeouts without progress before a snapshot transfer is abandoned.

export class Replication {
  /** All members except this server. */
  readonly peers = new Map<PeerId, Progress>()
  /** Set when the host must supply a snapshot. */
  snapshotNeeded = false
  readonly #state: RaftState
  /** Peers that get an append at the next flush even if it is empty, for example as a probe. */
  readonly #due = new Set<PeerId>()
  /** Peers that have not been sent the latest commit index or stable index. */
  readonly #unnotified = new Set<PeerId>()
  /** The highest stable index ever sent to a peer. That peer may have committed up to it (RAFT-4). */
  #sentStableMax = 0
  #snapshot: Snapshot | undefined = undefined

  constructor(state: RaftState) {
    this.#state = state
  }

  /** Adopts a configuration as soon as it is appended (RAFT-6). `previous` is the one that it replaces. */
  reconfigure(configuration: Configuration, previous: Configuration | undefined): void {
    const { log, limits, id } = this.#state
    for (const peer of [...configuration.voters, ...configuration.learners]) {
      if (peer === id) continue
      const progress = this.peers.get(peer)
      if (progress === undefined) {
        this.peers.set(peer, new Progress(log.lastIndex + 1, limits.appendsInFlightMax))
        this.#due.add(peer)
      } else if (previous !== undefined && isVoter(configuration, peer) && !isVoter(previous, peer)) {
        // A learner may keep its log in memory, so its earlier acknowledgements must not count towards commits
        // (RAFT-7).
        progress.forget(progress.nextIndex)
        this.#due.add(peer)
      }
    }
    for (const peer of this.peers.keys()) {
      if (configuration.voters.includes(peer) || configuration.learners.includes(peer)) continue
      this.peers.delete(peer)
      this.#due.delete(peer)
      this.#unnotified.delete(peer)
    }
  }

  /** Schedules a commit notification or probe for every peer that cannot infer the commit index itself. */
  broadcast(): void {
    const { commitIndex } = this.#state.log
    for (const [peer, progress] of this.peers) {
      const infersCommit =
        this.#formsMajorityWith(peer) && progress.sentStable >= commitIndex && progress.nextIndex > commitIndex
      if (!infersCommit) this.#unnotified.add(peer)
    }
  }

  /** The highest index that any server may consider committed. A read must reflect at least this index. */
  get knownCommitMax(): number {
    return Math.max(this.#state.log.commitIndex, this.#sentStableMax)
  }

  /** Schedules the new stable index for the peers that can infer a commit from it. */
  persisted(): void {
    const { stableIndex } = this.#state.log
    for (const [peer, progress] of this.peers) {
      if (progress.sentStable < stableIndex && this.#formsMajorityWith(peer)) this.#unnotified.add(peer)
    }
  }

  /** Makes the next flush send all pending notifications, because it may be the last flush. */
  notifyNow(): void {
    for (const peer of this.#unnotified) this.#due.add(peer)
  }

  /** Sends the peer an append at the next flush, so that its reply reveals its match index. */
  nudge(peer: PeerId): void {
    if (this.peers.has(peer)) this.#due.add(peer)
  }

  /** Sends each peer the entries that it lacks, within the flow control limits. */
  flush(): void {
    for (const [peer, progress] of this.peers) {
      if (progress.state === 'probe' && progress.isPaused) continue // Pending appends wait for the probe's reply.
      const isMore = progress.nextIndex <= this.#lastFor(peer)
      if (isMore && !this.#due.has(peer) && this.#isWriting(peer, progress)) continue
      const isDue = this.#due.delete(peer)
      let evenEmpty = this.#unnotified.delete(peer) || isDue
      while (this.#append(peer, progress, { evenEmpty, isAnswered: isDue })) evenEmpty = false
    }
  }

  heartbeat(readRound: number): void {
    const { id, term, log } = this.#state
    for (const [to, progress] of this.peers) {
      const commitIndex = Math.min(progress.matchIndex, log.commitIndex)
      const commitTerm = log.termAt(commitIndex) ?? 0
      this.#state.send({ kind: 'heartbeat', from: id, to, term, commitIndex, commitTerm, readRound })
    }
  }

  /** Handles stalled snapshot transfers: resends pieces, asks the host again for the snapshot, or abandons them. */
  tick(): void {
    const { electionTicks } = this.#state.limits
    for (const [peer, progress] of this.peers) {
      const transfer = progress.transfer
      if (transfer === undefined) continue
      transfer.idleTicks += 1
      if (transfer.idleTicks % Math.ceil(electionTicks / 2) !== 0) continue
      if (transfer.idleTicks >= electionTicks * TRANSFER_TIMEOUTS_MAX) {
        progress.endSnapshot(0)
        this.#releaseSnapshot()
      } else if (transfer.snapshot === undefined) this.snapshotNeeded = true
      else {
        rewind(transfer, transfer.acked)
        this.#sendPieces(peer, transfer.snapshot, transfer)
      }
    }
  }

  /** Returns whether the peer's match index advanced. */
  appendAnswered(reply: AppendEntriesReply): boolean {
    const progress = this.peers.get(reply.from)
    if (progress === undefined) return false
    progress.isActive = true
    if (reply.accepted) return progress.accepted(reply.matchIndex)
    const { log } = this.#state
    const agreeIndex = log.agreementHint(reply.hintIndex, reply.hintTerm)
    if (reply.hintIndex < progress.matchIndex && progress.state !== 'snapshot') {
      progress.forget(agreeIndex + 1) // The peer had entries only in memory, and has restarted.
      this.#due.add(reply.from)
    } else if (progress.rejected(reply.rejectedIndex, agreeIndex)) this.#due.add(reply.from)
    return false
  }

  heartbeatAnswered(reply: HeartbeatReply): void {
    const progress = this.peers.get(reply.from)
    if (progress === undefined) return
    progress.isActive = true
    progress.readRound = Math.max(progress.readRound, reply.readRound)
    progress.heartbeatAnswered()
    // Detects such a restart when no append is in flight to reveal it.
    const { lastIndex = progress.matchIndex } = reply
    if (lastIndex < progress.matchIndex && progress.state !== 'snapshot') progress.forget(lastIndex + 1)
    if (progress.matchIndex < this.#state.log.lastIndex) this.#due.add(reply.from)
  }

  snapshotAnswered(reply: InstallSnapshotReply): void {
    const progress = this.peers.get(reply.from)
    if (progress === undefined) return
    progress.isActive = true
    const transfer = progress.transfer
    const snapshot = transfer?.snapshot
    const isOfTransfer = snapshot?.index === reply.snapshotIndex

    // Storing a large snapshot can take so long that its transfer is abandoned. The same would happen to the next one.
    if (reply.installed && (isOfTransfer || reply.snapshotIndex > progress.matchIndex)) {
      progress.endSnapshot(reply.snapshotIndex)
      this.#due.add(reply.from)
      this.#releaseSnapshot()
      return
    }

    if (transfer === undefined || snapshot === undefined || !isOfTransfer) return
    if (reply.receivedBytes > transfer.acked) transfer.idleTicks = 0
    if (reply.receivedBytes < transfer.acked) rewind(transfer, reply.receivedBytes) // The peer has restarted.
    transfer.acked = reply.receivedBytes
    this.#sendPieces(reply.from, snapshot, transfer)
  }

  supplySnapshot(snapshot: Snapshot): void {
    this.snapshotNeeded = false
    if (snapshot.index < this.#state.log.firstIndex - 1) return // The log was compacted further. `tick` asks again.
    this.#snapshot = snapshot
    for (const [peer, progress] of this.peers) {
      if (progress.transfer === undefined || progress.transfer.snapshot !== undefined) continue
      progress.transfer.snapshot = snapshot
      progress.transfer.idleTicks = 0 // Encoding a large state may have taken most of the transfer's time.
      this.#sendPieces(peer, snapshot, progress.transfer)
    }
    this.#releaseSnapshot()
  }

  /** The highest index persisted by a majority of voters. `ownIndex` is this server's stable index. */
  quorumIndex(configuration: Configuration, ownIndex: number): number {
    return this.#quorumValue(configuration, ownIndex, (progress) => progress.matchIndex)
  }

  /** The newest read round that a majority answered. */
  quorumReadRound(configuration: Configuration, ownRound: number): number {
    return this.#quorumValue(configuration, ownRound, (progress) => progress.readRound)
  }

  /** Whether a majority has responded since the last call. Resets the activity flags. */
  hasActiveQuorum(configuration: Configuration): boolean {
    let active = isVoter(configuration, this.#state.id) ? 1 : 0
    for (const [peer, progress] of this.peers) {
      if (progress.isActive && isVoter(configuration, peer)) active += 1
      progress.isActive = false
    }
    return active >= quorumOf(configuration)
  }

  /**
   * Whether the peer and this server form a majority, so that the peer can infer commits from the stable index
   * (RAFT-4).
   */
  #formsMajorityWith(peer: PeerId): boolean {
    const { id, log } = this.#state
    const { configuration } = log
    return quorumOf(configuration) === 2 && isVoter(configuration, id) && isVoter(configuration, peer)
  }

  /**
   * Whether the last append is still being persisted: by this server if the peer infers commits, otherwise by the peer.
   */
  #isWriting(peer: PeerId, progress: Progress): boolean {
    if (!progress.hasAppendInFlight) return false
    return !this.#formsMajorityWith(peer) || progress.nextIndex - 1 > this.#state.log.stableIndex
  }

  /** The highest index that may be sent to the peer now. */
  #lastFor(peer: PeerId): number {
    const { log, isDiskFirst } = this.#state
    return isDiskFirst && this.#formsMajorityWith(peer) ? log.stableIndex : log.lastIndex
  }

  #quorumValue(configuration: Configuration, own: number, select: (progress: Progress) => number): number {
    const values = configuration.voters.map((voter) => {
      return voter === this.#state.id ? own : select(present(this.peers.get(voter), 'a voter without progress'))
    })
    values.sort((a, b) => b - a)
    return values[quorumOf(configuration) - 1] ?? 0
  }

  /** Sends at most one append and returns whether it had entries. `isAnswered` requests a reply even if it is empty. */
  #append(to: PeerId, progress: Progress, how: { evenEmpty: boolean; isAnswered: boolean }): boolean {
    const { evenEmpty, isAnswered } = how
    const { id, term, log, limits } = this.#state
    if (progress.state === 'snapshot') return false
    if (progress.isPaused && (progress.state === 'probe' || !evenEmpty)) return false
    const previousIndex = progress.nextIndex - 1
    const previousTerm = log.termAt(previousIndex)
    if (previousTerm === undefined) {
      this.#startSnapshot(to, progress)
      return false
    }
    const entries = progress.isPaused ? [] : log.slice(progress.nextIndex, this.#lastFor(to), limits.appendBytesMax)
    if (entries.length === 0 && !evenEmpty) return false
    const { commitIndex } = log
    // A stable index of 0 makes the follower reply without deferring, which a probe requires.
    const stableIndex = progress.state === 'replicate' && this.#formsMajorityWith(to) ? log.stableIndex : 0
    // No reply is needed if the match index is known or an append in flight will report it. A probe always needs one.
    const isKnown = progress.matchIndex >= previousIndex || !isAnswered
    const isNews = entries.length === 0 && progress.state === 'replicate' && isKnown
    const previous = { previousIndex, previousTerm }
    this.#state.send({
      kind: 'appendEntries',
      from: id,
      to,
      term,
      ...previous,
      entries,
      commitIndex,
      stableIndex,
      isNews,
    })
    progress.sent(previousIndex + entries.length)
    progress.sentStable = stableIndex
    this.#sentStableMax = Math.max(this.#sentStableMax, stableIndex)
    return entries.length > 0
  }

  #startSnapshot(to: PeerId, progress: Progress): void {
    if (!progress.isActive) return // Skip an unreachable peer. Its next reply triggers another attempt.
    progress.startSnapshot()
    const transfer = present(progress.transfer)
    if (this.#snapshot !== undefined && this.#snapshot.index >= this.#state.log.firstIndex - 1) {
      transfer.snapshot = this.#snapshot
      this.#sendPieces(to, this.#snapshot, transfer)
    } else this.snapshotNeeded = true
  }

  #sendPieces(to: PeerId, snapshot: Snapshot, transfer: SnapshotTransfer): void {
    const { id, term, limits } = this.#state
    const totalBytes = snapshot.state.length
    const window = limits.snapshotPieceBytes * limits.snapshotPiecesInFlightMax
    while (!transfer.finalSent && transfer.sent - transfer.acked < window) {
      const end = Math.min(transfer.sent + limits.snapshotPieceBytes, totalBytes)
      const done = end === totalBytes
      this.#state.send({
        kind: 'installSnapshot',
        from: id,
        to,
        term,
        snapshotIndex: snapshot.index,
        snapshotTerm: snapshot.term,
        configuration: snapshot.configuration,
        offset: transfer.sent,
        totalBytes,
        piece: snapshot.state.subarray(transfer.sent, end),
        done,
      })
      transfer.sent = end
      transfer.finalSent = done
    }
  }

  #releaseSnapshot(): void {
    for (const progress of this.peers.values()) if (progress.transfer !== undefined) return
    this.#snapshot = undefined
  }
}

function rewind(transfer: SnapshotTransfer, offset: number): void {
  transfer.sent = offset
  transfer.finalSent = false
}

/** Both directions of queue traffic with one peer (`PeerClient` and `PeerServer`), and the lane that they share. */

import type { DataLanes, MetadataAccess } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import type { Clock, Lineage, Log, NodeId, QueueUid, Random, Refusals, Timers } from '@warren/kernel'
import type { BufferPool } from '@warren/storage'
import type { Turn, TurnMember } from '../../../turn.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import type { BatchWriter } from '../../records/wire/batch-writer.ts'
import { isMirrorKind } from '../../records/wire/mirror-codec.ts'
import {
  isForLeader,
  KIND_CLOCK,
  KIND_FLOW,
  KIND_HANDLED,
  KIND_LOG_BACKLOG,
  KIND_NUMBERED_PUBLISH,
  KIND_NUMBERING,
  KIND_RECEIVED,
  KIND_REPLY,
  KIND_STREAM,
} from '../../records/wire/peer-codec.ts'
import { PeerLane, type PeerLaneListener } from '../../records/wire/peer-lane.ts'
import { isWellFormed } from '../../records/wire/record-layout.ts'
import { KIND_PRODUCE, KIND_PRODUCED } from '../../records/wire/resend-codec.ts'
import { isStandbyKind } from '../../records/wire/standby-codec.ts'
import type { WaitingPublishes } from '../waiting/waiting-publishes.ts'
import { PeerClient } from './client/peer-client.ts'
import type { LocatesReplicated } from './client/remote-consumer.ts'
import { LaneClock } from './lane-clock.ts'
import type { LogBacklog } from './log-backlog.ts'
import { ReplaySender } from './publish-replay.ts'
import { type ReceiverOptions, ReplayReceiver } from './replay-receiver.ts'
import { PeerServer, type ServedQueues } from './server/peer-server.ts'
import { type LedQueues, ProducedQueues } from './server/produced-queues.ts'
import type { SlabPool } from './unconfirmed-publishes.ts'

/** REPLAY-7. A peer that does not answer in this time is stalled, and must not delay the stop further. */
const LEAVE_MS_MAX = 5_000

export interface PeerConnectionOptions {
  readonly refusals: Refusals
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly peer: NodeId
  readonly lanes: DataLanes
  readonly buffers: BufferPool
  readonly messageLog: ReceiverOptions['messageLog']
  readonly waiting: Pick<WaitingPublishes, 'keep' | 'sentCopies'>
  readonly metadata: Pick<MetadataAccess, 'current' | 'isStalled'>
  /** The current lineage of this node's metadata. */
  readonly lineage: () => Lineage
  readonly served: ServedQueues & LedQueues
  readonly publisher: LocalPublisher
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  /** Called when the session opens or closes, because the handles of the peer's queues may then be outdated. */
  readonly changed: () => void
  readonly logBacklog: LogBacklog
  readonly mirrors: MirrorRecords
  readonly standby: StandbyRecords
  readonly resendBuffers: ResendRecords
  readonly streams: StreamRecords
  /** As in `QueueDirectoryOptions`. */
  readonly lastPeerId?: number | undefined
}

/** Handles the records about streams. */
export interface StreamRecords {
  /** The session with the peer has opened or closed. */
  laneChanged(peer: NodeId): void
  writable(peer: NodeId): void
  /** `wait`: the record must wait for the metadata. `isOwned`: the buffer may be retained. */
  record(peer: NodeId, buffer: Buffer, start: number, end: number, isOwned: boolean): 'taken' | 'wait' | 'malformed'
}

/** The part of `ResendBuffers` that a connection uses. */
interface ResendRecords {
  readonly slabs: SlabPool
  afterPublishes(uid: QueueUid, action: () => void): void
  /** The session with the peer has opened or closed. */
  laneChanged(peer: NodeId): void
  writable(): void
  produced(buffer: Buffer, start: number, end: number): void
}

/** Handles the records between leaders and mirrors. */
export interface MirrorRecords extends LocatesReplicated {
  opened(peer: NodeId): void
  closed(peer: NodeId): void
  /** The lane to the peer is writable again. */
  writable(peer: NodeId): void
  /** Returns false if the record must wait for the metadata. `aheadMs` is that of `LaneClock`. */
  record(peer: NodeId, kind: number, buffer: Buffer, start: number, end: number, aheadMs: number): boolean
}

/** Handles the records between a primary node and a standby member. */
export interface StandbyRecords extends Omit<MirrorRecords, keyof LocatesReplicated> {
  /** True if this record of a replication session concerns a standby replica or a restore, and not a mirror. */
  handlesSessionsOf(peer: NodeId, buffer: Buffer, start: number): boolean
}

export class PeerConnection implements PeerLaneListener, TurnMember {
  isFlushScheduled = false
  /** Whether the peer has reported that its log is behind (LOGBACKLOG-1). */
  hasLogBacklog = false
  readonly lane: PeerLane
  readonly client: PeerClient
  readonly #options: PeerConnectionOptions
  readonly #clock: LaneClock
  readonly #scheduleFlush: () => void
  readonly #replaySender: ReplaySender
  readonly #replayReceiver: ReplayReceiver
  #server: PeerServer | undefined = undefined
  #produced: ProducedQueues | undefined = undefined
  /** The id of the request that follows the last report, once this node is stopping (REPLAY-7). */
  #lastRequestId: number | undefined = undefined

  constructor(options: PeerConnectionOptions) {
    this.#options = options
    this.#scheduleFlush = () => options.turn.linkDirty(this)
    const { peer, lanes, buffers, lineage, random, timers, log, clock } = options
    const { scheduler } = options.turn
    this.lane = new PeerLane({ peer, lanes, buffers, lineage, random, timers, scheduler, log, listener: this })
    this.#clock = new LaneClock(clock, options.turn, options.publisher.time)
    this.lane.writer.clock = this.#clock
    const afterPublishes = options.resendBuffers.afterPublishes.bind(options.resendBuffers)
    const replay = { ...options, lane: this.lane, scheduleFlush: this.#scheduleFlush }
    this.#replaySender = new ReplaySender(
      { ...replay, track: (tracker, seqNo) => this.client.track(tracker, seqNo) },
      options.resendBuffers.slabs,
      options.publisher.time,
    )
    this.#replayReceiver = new ReplayReceiver({ ...replay, stopPeer: (gate) => this.#server?.considerFlow(gate) })
    this.client = new PeerClient({
      refusals: options.refusals,
      replay: this.#replaySender,
      lane: this.lane,
      clock,
      timers,
      log,
      replicas: options.mirrors,
      isPeerStalled: () => options.metadata.isStalled(peer),
      afterPublishes,
      scheduleFlush: this.#scheduleFlush,
      lastId: options.lastPeerId,
    })
  }

  get writer(): BatchWriter {
    return this.lane.writer
  }
  get isCongested(): boolean {
    return this.lane.isCongested
  }
  get waitingBytes(): number {
    return this.lane.waitingBytes
  }
  scheduleFlush(): void {
    this.#scheduleFlush()
  }
  scheduleFlushLater(): void {
    this.#options.turn.linkLater(this)
  }

  /** The server of the open session, if there is one. */
  get server(): PeerServer | undefined {
    return this.#server
  }

  opened(): void {
    const { served, publisher, changed, log, refusals } = this.#options
    this.#server = new PeerServer({
      lane: this.lane,
      served,
      publisher,
      scheduleFlush: this.#scheduleFlush,
      refusals,
    })
    this.#produced = new ProducedQueues({
      lane: this.lane,
      served,
      publisher,
      scheduleFlush: this.#scheduleFlush,
    })
    log.info('peer session for queues opened', { peer: this.lane.peer })
    this.#replayReceiver.reportProgress()
    this.#replaySender.opened()
    changed()
    this.#options.mirrors.opened(this.lane.peer)
    this.#options.standby.opened(this.lane.peer)
    this.#options.resendBuffers.laneChanged(this.lane.peer)
    this.#options.streams.laneChanged(this.lane.peer)
  }

  closed(): void {
    const server = this.#server
    this.#server = undefined
    this.#produced?.close()
    this.#produced = undefined
    this.#replayReceiver.closed()
    this.hasLogBacklog = false
    this.#options.logBacklog.closed(this)
    this.#replaySender.closed()
    this.#clock.closed()
    this.#options.log.info('peer session for queues closed', { peer: this.lane.peer })
    // Handles are replaced before any callback runs, so that a retry gets a new handle.
    this.client.closed(this.#options.changed)
    server?.close()
    this.#options.mirrors.closed(this.lane.peer)
    this.#options.standby.closed(this.lane.peer)
    this.#options.resendBuffers.laneChanged(this.lane.peer)
    this.#options.streams.laneChanged(this.lane.peer)
  }

  record(kind: number, buffer: Buffer, start: number, end: number, isOwned: boolean): boolean {
    if (!isWellFormed(kind, buffer, start, end)) {
      this.lane.reset(`received a malformed record of kind ${kind}`)
      return true
    }
    if (this.#lastRequestId !== undefined && !this.#isAwaitedAtStop(kind, buffer, start)) return true
    const { mirrors, standby } = this.#options
    const { peer } = this.lane
    if (isMirrorKind(kind)) {
      const handler = standby.handlesSessionsOf(peer, buffer, start) ? standby : mirrors
      return handler.record(peer, kind, buffer, start, end, this.#clock.aheadMs)
    }
    if (isStandbyKind(kind)) return standby.record(peer, kind, buffer, start, end, this.#clock.aheadMs)
    if (kind === KIND_PRODUCE) return this.#takeProduced(buffer, start, end)
    if (kind === KIND_PRODUCED) {
      this.#options.resendBuffers.produced(buffer, start, end)
      return true
    }
    if (kind === KIND_STREAM) return this.#takeStreamRecord(buffer, start, end, isOwned)
    if (kind === KIND_NUMBERED_PUBLISH) return this.#takeNumbered(buffer, start, end)
    if (kind === KIND_LOG_BACKLOG) {
      this.#logBacklogReported(buffer[start] === 1)
      return true
    }
    if (kind === KIND_HANDLED) {
      this.#options.waiting.sentCopies.reported(peer, readU32(buffer, start), readU64(buffer, start + 4))
      return true
    }
    if (isForLeader(kind)) return this.#server === undefined || this.#server.record(kind, buffer, start, end)
    if (kind === KIND_NUMBERING) this.#replayReceiver.numbering(buffer, start)
    else if (kind === KIND_CLOCK) this.#clock.receive(buffer, start)
    else if (kind === KIND_RECEIVED) this.#replaySender.received(readU64(buffer, start))
    else this.client.record(kind, buffer, start, end, isOwned)
    // Fan-outs that paused for the leader's stop continue.
    if (kind === KIND_FLOW && !this.client.isStoppedByPeer) this.#options.resendBuffers.writable()
    return true
  }

  writable(): void {
    if (this.#lastRequestId !== undefined) return
    this.#options.mirrors.writable(this.lane.peer)
    this.#options.standby.writable(this.lane.peer)
    this.client.writable()
    this.#server?.writable()
    this.#options.resendBuffers.writable()
    this.#options.streams.writable(this.lane.peer)
  }

  queueClosed(uid: QueueUid): void {
    this.#server?.queueClosed(uid)
    this.#produced?.queueClosed(uid)
  }

  queueFellAsleep(uid: QueueUid): void {
    this.#produced?.queueFellAsleep(uid)
    this.queueClosed(uid)
  }

  /** Called every second. */
  tick(): void {
    this.#options.logBacklog.synced()
    this.#replaySender.tick()
    this.#replayReceiver.tick()
  }

  /** The log has synced a block, and may begin the next one at once. */
  logSynced(): void {
    this.#replayReceiver.logSynced()
  }

  /** No further session follows. `isAnswering`: the peer can be assumed to have handled this node's records. */
  leave(isAnswering: boolean = this.lane.isOpen): void {
    this.#replayReceiver.report(true)
    if (this.lane.isOpen) this.lane.flush()
    this.lane.leave()
    this.#replaySender.drop(isAnswering)
  }

  /**
   * REPLAY-7. As `leave`, once the peer has the last report and this node's publishes. The queues must be stopped.
   * Calls `done` once, and during the call if neither node can have a copy.
   */
  leaveInOrder(done: () => void): void {
    if (!this.lane.isOpen || !(this.#replayReceiver.isNumbering || this.#replaySender.hasCopies)) {
      this.leave()
      done()
      return
    }

    let hasLeft = false
    const leave = (isAnswering: boolean): void => {
      if (hasLeft) return
      hasLeft = true
      deadline.cancel()
      this.leave(isAnswering)
      done()
    }
    const deadline = this.#options.timers.after(LEAVE_MS_MAX, () => leave(false))
    this.#replayReceiver.report(true)
    this.#lastRequestId = this.client.barrier(() => leave(this.lane.isOpen))
    this.lane.flush()
    this.lane.resume() // The answer must not wait behind parked records.
  }

  /** All other records are ignored, as if the session had ended with the last report. */
  #isAwaitedAtStop(kind: number, buffer: Buffer, start: number): boolean {
    return kind === KIND_RECEIVED || (kind === KIND_REPLY && readU32(buffer, start) === this.#lastRequestId)
  }

  flush(): void {
    if (!this.lane.isOpen) return
    this.client.flush()
    this.#server?.flush()
    this.#produced?.flush()
    this.lane.flush()
  }

  #logBacklogReported(hasBacklog: boolean): void {
    this.hasLogBacklog = hasBacklog
    if (hasBacklog || this.isCongested) return
    this.#options.mirrors.writable(this.lane.peer)
    this.#options.standby.writable(this.lane.peer)
  }

  #takeStreamRecord(buffer: Buffer, start: number, end: number, isOwned: boolean): boolean {
    const outcome = this.#options.streams.record(this.lane.peer, buffer, start, end, isOwned)
    if (outcome === 'malformed') this.lane.reset('received a malformed record about a stream')
    return outcome !== 'wait'
  }

  /** Hot. */
  #takeNumbered(buffer: Buffer, start: number, end: number): boolean {
    const receiver = this.#replayReceiver
    if (receiver.mustPark) return false
    if (!receiver.admit(buffer, start)) this.#server?.answerRepeated(buffer, start, receiver.wasAccepted)
    else {
      const { peerTargets } = this.#options.publisher
      peerTargets.mayBeDelivered = receiver.isFromBeforeRestart
      const outcome = this.#server?.publish(buffer, start, end, true)
      peerTargets.mayBeDelivered = false
      if (outcome === 'parked') return false
      if (outcome === 'refused') receiver.refused()
    }
    receiver.advance(end - start)
    return true
  }

  #takeProduced(buffer: Buffer, start: number, end: number): boolean {
    if (this.#produced?.record(buffer, start, end) === false) return false
    this.#server?.considerFlow()
    return true
  }
}

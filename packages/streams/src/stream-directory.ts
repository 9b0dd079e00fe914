/**
 * The streams of a node. It keeps the hosted replicas and the handles in line with the metadata, passes each message to
 * its part, and removes the logs that the node no longer needs.
 */

import type { FutureStream, Stream, StreamDamageFacts, StreamPlugin, StreamPluginHost } from '@warren/broker'
import { countOffsets, writeConsumerFacts } from '@warren/broker'
import { ByteWriter, type ChunkCrc32 } from '@warren/codec'
import { errorMessage, fail, type NodeId, ok, type QueueUid, type VhostName } from '@warren/kernel'
import {
  hasAppliedMirrors,
  isMemberLive,
  isStandbyOf,
  isStream,
  keepsCopy,
  type MetadataEvent,
  type QueueRecord,
} from '@warren/model'
import type { CacheHolder } from '@warren/resources'
import { VhostLeases } from '@warren/resources'
import { type QueueIdentity, salvageTarget } from '@warren/salvage'
import type { LogVerification } from '@warren/storage'
import { LargeReads } from './access/large-reads.ts'
import { ProducerPool } from './access/producer-pool.ts'
import { HostedStream, type HostingOptions, isFollower } from './hosted-stream.ts'
import type { CreateCoordinator } from './leader/coordinator-slot.ts'
import { answerRestore, LogRestore } from './leader/log-restore.ts'
import { CatchUpTurns } from './leader/replica-feed.ts'
import { gapsOf } from './protocol/offset-gaps.ts'
import {
  type Envelope,
  type LogShape,
  type NodeQuestion,
  readEnvelope,
  type StreamAddress,
} from './protocol/stream-messages.ts'
import { type Reply, StreamNetwork } from './protocol/stream-network.ts'
import { type Discardable, needsNoSaving } from './replica/save-tail.ts'
import { DEFAULT_STREAM_LIMITS, type StreamLimits, type StreamNode, type StreamStorage } from './replica/stream-node.ts'
import { type RepublishGate, StreamRepublisher } from './salvage/stream-republisher.ts'
import { ReplicaVerification } from './standby/replica-verification.ts'
import { StandbyMarks } from './standby/standby-marks.ts'
import { type HandleOptions, StreamHandle } from './stream-handle.ts'
import { storedUids } from './stream-storage.ts'

/** How long a log that could not be saved or removed is left alone. */
const RELEASE_RETRY_MS = 30_000

export interface StreamOptions extends StreamStorage {
  readonly coordinator?: CreateCoordinator | undefined
  readonly settle?: HandleOptions['settle']
  /** Decides which messages from the losing side of a partition are republished. Default: all. */
  readonly salvage?: RepublishGate | undefined
}

export class StreamDirectory implements StreamPlugin {
  readonly crc32: ChunkCrc32
  readonly standby = new StandbyMarks()
  /** The simulator lowers these, so that a short run reaches them. */
  readonly limits: StreamLimits = { ...DEFAULT_STREAM_LIMITS }
  readonly #node: StreamNode
  readonly #hosting: HostingOptions
  readonly #handleOptions: HandleOptions
  readonly #republisher: StreamRepublisher
  readonly #hosted = new Map<QueueUid, HostedStream>()
  readonly #handles = new Map<QueueUid, StreamHandle>()
  /** The logs that are being compared with their leader's or removed. */
  readonly #leaving = new Set<QueueUid>()
  /** The last incarnation of each node whose removal this node has applied as an event. */
  readonly #removedNodes = new Map<NodeId, number>()
  readonly #deletionListeners = new Set<(stream: Stream) => void>()
  readonly #storeCaches: CacheHolder = { reclaim: () => this.#node.store.dropCaches() }
  #trackedLeases: VhostLeases | undefined = undefined
  #isClosed = false

  constructor(host: StreamPluginHost, options: StreamOptions) {
    const { store, diverged, released, crc32, coordinator, settle, salvage } = options
    const network = new StreamNetwork(host, (from, envelope, bytes) => this.#receive(from, envelope, bytes))
    this.crc32 = crc32
    this.#node = { ...host, store, diverged, released, crc32, network, limits: this.limits }
    this.#hosting = { turns: new CatchUpTurns(), marks: this.standby, coordinator }
    this.#handleOptions = {
      pool: new ProducerPool(this.#node),
      largeReads: new LargeReads(host.account, host.timers),
      settle,
      replicaOf: (uid) => this.#hosted.get(uid)?.replica,
    }
    for (const uid of storedUids(store)) this.#host(uid)
    const find = (lost: QueueIdentity): Stream | undefined => {
      const record = salvageTarget(host.metadata.current, lost)
      return record !== undefined && isStream(record) ? this.get(record) : undefined
    }
    const republishing = {
      diverged,
      crc32,
      find,
      log: host.log,
      clock: host.clock,
      timers: host.timers,
      metadata: () => host.metadata.current,
    }
    this.#republisher = new StreamRepublisher({
      ...republishing,
      gate: salvage,
      askLeader: ({ record }, question, done) => this.get(record).link.ask(question, done),
    })
    salvage?.attach(this.#republisher)
  }

  get(record: QueueRecord): StreamHandle {
    const known = this.#handles.get(record.uid)
    if (known !== undefined) return known
    const current = this.#recordOf(record.uid)
    const handle = new StreamHandle(this.#node, current ?? record, this.#handleOptions)
    if (current === undefined) handle.deleted(false)
    else if (this.#isClosed) handle.stop()
    else {
      this.#handles.set(record.uid, handle)
      handle.update(current)
    }
    return handle
  }

  /** Undefined unless this node leads the stream and has opened its log. */
  leaderService(uid: QueueUid): HostedStream['service'] {
    return this.#hosted.get(uid)?.service
  }

  onDeleted(listener: (stream: Stream) => void): () => void {
    this.#deletionListeners.add(listener)
    return () => void this.#deletionListeners.delete(listener)
  }

  sizes(): ReturnType<StreamPlugin['sizes']> {
    return Array.from(this.#hosted, ([uid, { replica }]) => [uid, replica.log?.diskBytes ?? 0])
  }

  damage(): readonly StreamDamageFacts[] {
    return [...this.#hosted.values()].flatMap(({ replica: { record, repair, failure } }) => {
      const ranges = repair?.unrepaired ?? []
      return record === undefined || (ranges.length === 0 && failure === undefined) ? [] : { record, ranges, failure }
    })
  }

  awaitsAnswers(): boolean {
    return this.#handles.values().some((handle) => handle.awaitsAnswers)
  }

  ledMessageCount(only?: QueueUid): number {
    let count = 0
    const hosted = only === undefined ? this.#hosted.values() : [this.#hosted.get(only) ?? []].flat()
    for (const { replica } of hosted) {
      const { record, log } = replica
      if (record?.leader !== this.#node.nodeId || log === undefined) continue
      count += countOffsets(log.firstOffset, log.endOffset, gapsOf(log.tracking))
    }
    return count
  }

  futureStreams(): readonly FutureStream[] {
    return [...this.#hosted.values()].flatMap(({ replica: { record, log } }) => {
      if (record?.leader !== this.#node.nodeId) return []
      const aheadMs = log?.futureMs ?? 0
      return aheadMs > 0 ? { record, aheadMs } : []
    })
  }

  verification(): LogVerification {
    return new ReplicaVerification(this.#node.nodeId, this.#hosted)
  }

  async restore(record: QueueRecord, sources: readonly NodeId[]): Promise<void> {
    if (!isStream(record)) return
    await new LogRestore(this.#node, this.#host(record.uid).replica, record, () => this.#isClosed).run(sources)
  }

  reconcile(): void {
    this.#updateAll(true) // A snapshot does not say why a stream is gone.
  }

  onEvents(events: readonly MetadataEvent[]): void {
    for (const event of events) {
      if (event.kind === 'vhostDeleted') this.#updateAll(false)
      else if (event.kind === 'memberRemoved') this.#removedNodes.set(event.member.id, event.member.incarnation)
      else if (event.kind === 'queueDeclared' || event.kind === 'queueChanged' || event.kind === 'queueDeleted') {
        const isLost = event.kind === 'queueDeleted' && event.reason === 'memberRemoved'
        if (isStream(event.queue)) this.#update(event.queue.uid, isLost)
      }
    }
  }

  laneChanged(peer: NodeId): void {
    const { network } = this.#node
    const isOpen = network.isOpen(peer)
    for (const hosted of this.#hosted.values()) hosted.laneChanged(peer, isOpen)
    for (const handle of this.#handles.values()) if (handle.record.leader === peer) handle.update(handle.record)
    if (!isOpen) network.closed(peer)
  }

  writable(peer: NodeId): void {
    this.#node.network.writable(peer)
  }

  record(peer: NodeId, buffer: Buffer, start: number, end: number, isOwned: boolean): 'taken' | 'wait' | 'malformed' {
    const read = readEnvelope(buffer, start, end)
    if (!read.ok) return 'malformed'
    const { envelope, bytesStart } = read.value
    if (
      this.#isAhead(envelope) ||
      this.#isFromUnknownNode(peer, envelope) ||
      this.#isAfterUnknownReturn(peer, envelope)
    )
      return 'wait'
    const bytes = buffer.subarray(bytesStart, end)
    this.#receive(peer, envelope, isOwned || bytes.length === 0 ? bytes : Buffer.from(bytes))
    return 'taken'
  }

  tick(stalledMs = 0): void {
    const { clock, store, released, network, leadership } = this.#node
    const nowMs = clock.nowMs()
    store.maintain()
    released.tick()
    network.tick(nowMs)
    this.#handleOptions.pool.tick()
    this.#handleOptions.largeReads.tick()
    this.#chargeStore(store.cacheBytes)
    for (const hosted of this.#hosted.values()) {
      hosted.tick(nowMs, stalledMs)
      this.#releaseIfUnneeded(hosted)
    }
    for (const handle of this.#handles.values()) handle.tick(nowMs)
    if (leadership.isAnnounced) this.#republisher.tick()
  }

  close(): void {
    this.#isClosed = true
    for (const handle of this.#handles.values()) handle.stop()
    for (const hosted of this.#hosted.values()) hosted.close()
    this.#handles.clear()
    this.#hosted.clear()
    this.#chargeStore(0)
  }

  /** Publisher sequences, stored offsets and group states are charged on every replica. */
  #chargeStore(cacheBytes: number): void {
    const { account } = this.#node
    account.hold(this.#storeCaches, cacheBytes)

    const byVhost = new Map<VhostName, number>()
    for (const { replica } of this.#hosted.values()) {
      const { record, log } = replica
      if (record === undefined || log === undefined) continue // The log is about to be removed, or is not open.
      byVhost.set(record.vhost, (byVhost.get(record.vhost) ?? 0) + log.trackedBytes)
    }
    this.#trackedLeases ??= new VhostLeases(account, 'deduplication')
    this.#trackedLeases.resizeAllAdmitted(byVhost) // The names are stored already.
  }

  #recordOf(uid: QueueUid): QueueRecord | undefined {
    return this.#node.metadata.current.queueByUid(uid)
  }

  #host(uid: QueueUid): HostedStream {
    const hosted = this.#hosted.get(uid) ?? new HostedStream(this.#node, uid, this.#hosting)
    this.#hosted.set(uid, hosted)
    return hosted
  }

  #updateAll(isLost: boolean): void {
    const declared = Array.from(this.#node.metadata.current.streams(), ({ uid }) => uid)
    for (const uid of new Set([...declared, ...this.#hosted.keys(), ...this.#handles.keys()])) this.#update(uid, isLost)
  }

  #update(uid: QueueUid, isLost: boolean): void {
    const record = this.#recordOf(uid)
    const hosted = this.#hasReplica(record) ? this.#host(uid) : this.#hosted.get(uid)
    hosted?.update(record)
    const handle = this.#handles.get(uid)
    if (record !== undefined) handle?.update(record)
    else if (handle !== undefined) {
      this.#handles.delete(uid)
      handle.deleted(isLost)
      for (const listener of [...this.#deletionListeners]) listener(handle)
    }
    if (hosted !== undefined) this.#releaseIfUnneeded(hosted)
  }

  /** A parted replica stays, because it may be the last copy (parted-replicas.ts). */
  #hasReplica(record: QueueRecord | undefined): boolean {
    const { nodeId } = this.#node
    return record !== undefined && keepsCopy(record, nodeId)
  }

  /**
   * The conditions are those of `UnclaimedMessages`. A diverged log is saved first (DIVERGED-2 in diverged-streams.ts).
   */
  #releaseIfUnneeded(hosted: HostedStream): void {
    const { metadata, leadership, network, diverged } = this.#node
    const { replica } = hosted
    const { uid, record } = replica
    if (this.#hasReplica(record) || this.#leaving.has(uid) || !leadership.isAnnounced) return
    if (record === undefined) {
      const name = diverged.nameOf(uid) ?? diverged.placeholderFor(uid, metadata.current)
      if (name !== undefined) this.#release(hosted, (isUnneeded) => replica.save(name, 0, isUnneeded))
      else if (!metadata.current.mayBeDeclaredLater(uid)) this.#release(hosted)
    } else if (network.isOpen(record.leader) && !(record.state === 'down' && diverged.has(uid))) {
      this.#release(
        hosted,
        diverged.has(uid) ? (isUnneeded) => this.#saveDiverged(hosted, record, isUnneeded) : undefined,
      )
    }
  }

  #release({ replica }: HostedStream, save?: (isUnneeded: () => boolean) => Promise<Discardable>): void {
    const { uid } = replica
    const isUnneeded = (): boolean => !this.#hasReplica(replica.record)
    this.#leaving.add(uid)
    const release = async (): Promise<void> => {
      if (isUnneeded()) {
        const saved = save === undefined ? needsNoSaving(0) : await save(isUnneeded)
        if (isUnneeded()) await replica.remove(saved)
      }
      if (isUnneeded()) this.#hosted.delete(uid)
      this.#leaving.delete(uid)
    }
    replica.run(release, () => this.#node.timers.after(RELEASE_RETRY_MS, () => this.#leaving.delete(uid)))
  }

  async #saveDiverged({ replica }: HostedStream, record: QueueRecord, isUnneeded: () => boolean): Promise<Discardable> {
    const leader = await new Promise<LogShape>((resolve, reject) => {
      this.get(record).link.ask<LogShape>({ kind: 'logShape' }, (shape) => {
        if (shape.ok) resolve(shape.value)
        else reject(new Error(`cannot compare the log with the leader's: ${shape.error.kind}`))
      })
    })
    return replica.save(record, (await replica.open()).commonIndex(leader.epochs, leader.endIndex), isUnneeded)
  }

  /** Whether the sender has applied metadata that this node needs for the message. */
  #isAhead({ uid, epoch, body }: Envelope): boolean {
    if (epoch === 0) return false
    const { current: metadata } = this.#node.metadata
    const record = metadata.queueByUid(uid)
    if (record === undefined) return metadata.mayBeDeclaredLater(uid)
    if (record.epoch < epoch) return true
    return body.kind === 'open' && !hasAppliedMirrors(metadata, record, { ...body, node: this.#node.nodeId })
  }

  /** PRODUCER-4. The node has just joined, or a snapshot has removed it. Its batch waits until it is a member. */
  #isFromUnknownNode(peer: NodeId, { body }: Envelope): boolean {
    if (body.kind !== 'batch' || this.#node.metadata.current.member(peer) !== undefined) return false
    return body.incarnation > (this.#removedNodes.get(peer) ?? -1)
  }

  /**
   * Messages wait until this node has applied their sender's return, so that its absence takes nothing from a new
   * member.
   */
  #isAfterUnknownReturn(peer: NodeId, { body }: Envelope): boolean {
    const member = this.#node.metadata.current.member(peer)
    if (body.kind !== 'toCoordinator' || body.sender === undefined || member === undefined) return false
    const { incarnation, returns } = body.sender
    if (member.incarnation !== incarnation) return member.incarnation < incarnation
    return member.returns < returns && isMemberLive(member)
  }

  #receive(from: NodeId, { uid, epoch, body }: Envelope, bytes: Buffer): void {
    const { network, nodeId } = this.#node
    const hosted = this.#hosted.get(uid)
    const record = hosted?.replica.record
    switch (body.kind) {
      case 'reply':
        network.replied(from, body.id, body.result, bytes)
        break
      case 'askNode':
        this.#answer({ uid, epoch }, body.question, network.replyTo(from, uid, body.id))
        break
      case 'relay':
        network.send(body.leader, { uid, epoch }, { kind: 'relayed', origin: from, message: body.message })
        break
      case 'committed':
      case 'refused':
      case 'fromCoordinator':
      case 'reconnect':
        this.#handles.get(uid)?.receive(from, epoch, body)
        break
      case 'open':
      case 'base':
      case 'chunks':
      case 'commit':
      case 'release':
        if (record?.epoch !== epoch || record.leader !== from || !isFollower(record, nodeId)) break
        hosted?.toFollower(from, { uid, epoch }, body, bytes)
        break
      default:
        if (record?.epoch === epoch) hosted?.toLeader(from, { uid, epoch }, body, bytes)
    }
  }

  #answer({ uid, epoch }: StreamAddress, question: NodeQuestion, reply: Reply): void {
    const replica = this.#hosted.get(uid)?.replica
    const failed = (error: unknown): void => reply(fail({ kind: 'unavailable', text: errorMessage(error) }))
    if (question.kind === 'consumers') {
      const writer = new ByteWriter()
      writeConsumerFacts(this.#handles.get(uid)?.localConsumers() ?? [], writer)
      reply(ok(undefined), writer.view())
    } else if (question.kind === 'logFacts') reply(ok(replica?.facts()))
    else if (question.kind === 'logSummary' && replica !== undefined) {
      const summarise = async (): Promise<void> => {
        const summary = await replica.summary()
        const { record } = replica
        // In another epoch, or after the removal of this replica, its log says nothing about the asking leader's.
        if (record?.epoch === epoch && record.mirrors.includes(this.#node.nodeId)) reply(ok(summary))
        else failed('the stream has changed')
      }
      replica.run(summarise, () => failed('the log cannot be opened'))
    } else if ((question.kind === 'restoreShape' || question.kind === 'restoreChunks') && replica !== undefined) {
      answerRestore(this.#node, replica, question, reply)
    } else if (
      question.kind === 'intactChunks' &&
      replica?.isCurrent === false &&
      isStandbyOf(replica.record, this.#node.nodeId)
    ) {
      failed('the standby replica may have the chunks of another history')
    } else if (question.kind === 'intactChunks' && replica !== undefined) {
      replica.intactChunks(question.firstIndex, question.endIndex).then((chunks) => {
        if (chunks === undefined) failed('the replica has not been compared with its leader yet')
        else if (chunks === 'missing') reply(ok(false))
        else reply(ok(chunks.fromIndex), chunks.bytes)
      }, failed)
    } else failed('the node cannot answer the question')
  }
}

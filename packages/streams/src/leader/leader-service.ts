/** Everything that a stream's leader does for the nodes in one epoch: it takes their batches and answers their questions. */

import type { OffsetSpec, QueueStatistics, ReplicaLogFacts, ReplicaStatus, StreamStatus } from '@warren/broker'
import { type ActivityTimes, countOffsets, isForgotten, noActivity } from '@warren/broker'
import { errorMessage, fail, type NodeId, ok } from '@warren/kernel'
import { gapsOf } from '../protocol/offset-gaps.ts'
import { type LeaderQuestion, shapeOf, type ToLeader, type Usage } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import type { StreamNode } from '../replica/stream-node.ts'
import { ChunkIntake } from './chunk-intake.ts'
import { CoordinatorSlot, type CreateCoordinator } from './coordinator-slot.ts'
import { Fetches } from './fetches.ts'
import type { StreamLeader } from './stream-leader.ts'

/** The answer to `tracking`. JSON has no 64-bit integers, so they are given as digits. */
export type TrackingLists = Record<'sequences' | 'offsets' | 'states', readonly (readonly [string, string])[]>

/** These only describe the stream, so they are given without a majority. Other answers wait until they are committed. */
const UNCOMMITTED_ANSWERS: ReadonlySet<LeaderQuestion['kind']> = new Set(['statistics', 'status', 'timeAt'])

export class LeaderService {
  readonly leader: StreamLeader
  readonly #node: StreamNode
  readonly intake: ChunkIntake
  readonly #fetches: Fetches
  readonly #coordinator: CoordinatorSlot
  readonly #usage = new Map<NodeId, Usage>()
  /** The messages that wait until the first chunk may be appended (STREAM-9). */
  #deferred: { readonly from: NodeId; readonly message: ToLeader; readonly bytes: Buffer }[] = []
  #isAppendRequested = false
  /** Begins with the epoch (ACTIVITY-1). */
  readonly #activity: ActivityTimes
  #delivered = 0
  #acknowledged = 0
  /** The highest offset to which this leader has truncated the head. */
  #head = 0

  constructor(node: StreamNode, leader: StreamLeader, createCoordinator: CreateCoordinator | undefined) {
    this.#node = node
    this.leader = leader
    this.#activity = noActivity(node.clock.nowMs())
    this.intake = new ChunkIntake(leader, node, (group) => this.#coordinator.hasMembers(group))
    this.#fetches = new Fetches(leader.replica, node.network)
    this.#coordinator = new CoordinatorSlot(leader, this.intake, node.network, createCoordinator)
    leader.onReplicasChanged = () => this.#receiveDeferred()
  }

  receive(from: NodeId, message: ToLeader, bytes: Buffer): void {
    if (this.#mustDefer(message)) {
      this.#deferred.push({ from, message, bytes })
      return
    }
    switch (message.kind) {
      case 'batch':
        this.intake.take(from, message, bytes)
        break
      case 'usage':
        this.#usage.set(from, message)
        this.#delivered += message.delivered
        if (message.delivered > 0) this.#activity.deliveredMs = Math.ceil(this.#node.clock.nowMs())
        this.#acknowledged += message.acknowledged
        break
      case 'askLeader':
        this.#answer(from, message.question, this.#node.network.replyTo(from, this.leader.uid, message.id))
        break
      case 'toCoordinator':
        this.#coordinator.received(from, message.message)
        break
      case 'relayed':
        this.#coordinator.received(message.origin, message.message)
        break
      default:
        this.leader.receive(from, message)
    }
  }

  laneChanged(node: NodeId, isOpen: boolean): void {
    this.leader.laneChanged(node)
    if (isOpen) return
    this.#deferred = this.#deferred.filter(({ from }) => from !== node) // The node resends them when it reconnects.
    this.#usage.delete(node)
    this.intake.keyWatches.end(node)
    this.#coordinator.disconnected(node)
  }

  /** `stalledMs` is as in `StreamPlugin.tick`. */
  tick(nowMs: number, stalledMs = 0): void {
    this.leader.tick(nowMs - stalledMs, this.#deferred.length > 0 || this.#isAppendRequested)
    this.#fetches.tick(nowMs)

    // Marks wait for the inherited parts, which only the coordinator can end (STANDBY-STREAM-5).
    const { record, preparedParts } = this.leader
    if (record.standby !== undefined && !preparedParts.isEmpty) this.#coordinator.start()
  }

  /**
   * Returns whether a writer that bypasses `receive` may append. If not, the writer retries, and a replica that delays
   * the first chunk leaves the sync set meanwhile.
   */
  requestAppend(): boolean {
    this.#isAppendRequested = true
    return this.leader.mayAppend
  }

  close(): void {
    this.intake.close()
    this.#fetches.close()
    this.leader.close()
    this.#coordinator.close()
  }

  /** Neither a write nor a question that waits for a commit may overtake a deferred write. */
  #mustDefer(message: ToLeader): boolean {
    const hasDeferred = this.#deferred.length > 0
    if (message.kind === 'askLeader') return hasDeferred && !UNCOMMITTED_ANSWERS.has(message.question.kind)
    const isWrite = message.kind === 'batch' || message.kind === 'toCoordinator' || message.kind === 'relayed'
    return isWrite && (hasDeferred || !this.leader.mayAppend)
  }

  #receiveDeferred(): void {
    if (this.#deferred.length === 0 || !this.leader.mayAppend) return
    for (const { from, message, bytes } of this.#deferred.splice(0)) this.receive(from, message, bytes)
  }

  #answer(from: NodeId, question: LeaderQuestion, reply: Reply): void {
    if (question.kind === 'fetch') {
      this.#fetches.add(from, question.offset, reply, this.#node.clock.nowMs(), question.bytesMax)
      return
    }
    const answered = (value: unknown): void => {
      if (UNCOMMITTED_ANSWERS.has(question.kind)) reply(ok(value))
      else this.intake.whenCommitted(() => reply(ok(value)))
    }
    this.#evaluate(from, question).then(answered, (error) =>
      reply(fail({ kind: 'unavailable', text: errorMessage(error) })),
    )
  }

  /** Sees all batches that came before the question, and starts synchronously, so that it sees no later one. */
  async #evaluate(from: NodeId, question: LeaderQuestion): Promise<unknown> {
    const { log } = this.leader
    const { sequences, offsets, states } = this.intake.tracking
    switch (question.kind) {
      case 'statistics':
        return this.#statistics()
      case 'status':
        return this.#status()
      case 'logShape':
        return shapeOf(log)
      case 'tracking':
        return { sequences: listOf(sequences), offsets: listOf(offsets), states: listOf(states) }
      case 'tracked':
        return (question.of === 'offset' ? this.#storedOffset(question.name) : sequences.get(question.name))?.toString()
      case 'resolve':
        return this.#resolve(question.spec)
      case 'timeAt':
        return log.timeAt(question.offset)
      case 'truncate':
        return this.#truncate(question.offset)
      case 'beginKeyWatch':
        this.intake.keyWatches.begin(from, question.header, question.savedEnd)
        return true
      case 'endKeyWatch':
        return this.intake.keyWatches.end(from)
      case 'compact':
        return log.compact()
      default:
        throw new Error("the stream's leader runs a version that does not know the request")
    }
  }

  /** OBSOLETE-3. A client continues after the offset that it gets, and the dropped one was at least 0. */
  #storedOffset(name: string): bigint | undefined {
    const stored = this.intake.offset(name)
    if (stored !== undefined || !isForgotten(name, (page) => this.intake.state(page))) return stored
    return BigInt(Math.max(0, this.leader.log.firstOffset - 1))
  }

  async #resolve(spec: OffsetSpec): Promise<number> {
    const { log } = this.leader
    const { endOffset } = log
    const offsets = { first: 0, last: log.lastChunkOffset, next: endOffset }
    const offset =
      spec.kind === 'timestamp'
        ? await log.offsetAt(spec.timeMs)
        : spec.kind === 'offset'
          ? spec.offset
          : offsets[spec.kind]
    return Math.max(log.firstOffset, this.#head, Math.min(offset, log.endOffset))
  }

  /** Returns the number of messages that are removed. */
  #truncate(offset: number): number {
    const { log } = this.leader
    const first = Math.max(log.firstOffset, this.#head)
    const head = Math.min(offset, log.endOffset)
    if (!(head > first)) return 0
    this.#head = head
    this.intake.track([{ kind: 'head', name: '', value: BigInt(head) }])
    return countOffsets(first, head, gapsOf(log.tracking))
  }

  #statistics(): QueueStatistics {
    const { log } = this.leader
    return {
      messagesReady: countOffsets(log.firstOffset, log.endOffset, gapsOf(log.tracking)),
      messagesUnacknowledged: 0,
      messageBytesReady: log.diskBytes,
      messageBytesUnacknowledged: 0,
      consumers: [...this.#usage.values()].reduce((sum, { consumers }) => sum + consumers, 0),
      published: this.intake.published,
      delivered: this.#delivered,
      acknowledged: this.#acknowledged,
      redelivered: 0,
      got: 0,
      stream: {
        segments: log.segmentCount,
        oldestSegmentBytes: log.oldestSegmentBytes,
        diskBytes: log.diskBytes,
        firstOffset: this.leader.firstMessageOffset,
        endOffset: this.leader.replica.committed.endOffset,
        readers: this.#readers(),
        activity: { ...this.#activity, publishedMs: this.intake.publishedMs ?? this.#activity.publishedMs },
      },
    }
  }

  #readers(): Record<NodeId, number> {
    return Object.fromEntries([...this.#usage].flatMap(([node, { readers }]) => (readers > 0 ? [[node, readers]] : [])))
  }

  async #status(): Promise<StreamStatus> {
    const { log, record, replica, epoch } = this.leader
    const replicas = await Promise.all([record.leader, ...record.mirrors].map((node) => this.#replicaStatus(node)))
    const firstTimeMs = await log.timeAt(log.firstOffset)
    const lastTimeMs = firstTimeMs === undefined ? undefined : ((await log.timeAt(log.endOffset - 1)) ?? log.lastTimeMs)
    return {
      epoch,
      firstOffset: this.leader.firstMessageOffset,
      endOffset: log.endOffset,
      lastChunkOffset: log.lastChunkOffset,
      committed: replica.committed,
      firstTimeMs,
      lastTimeMs,
      diskBytes: log.diskBytes,
      segments: log.segmentCount,
      readers: this.#readers(),
      replicas,
    }
  }

  #replicaStatus(node: NodeId): Promise<ReplicaStatus> {
    const { uid, leader, syncSet } = this.leader.record
    return new Promise((resolve) => {
      this.#node.network.askNode<ReplicaLogFacts | undefined>(node, uid, { kind: 'logFacts' }, (facts) => {
        const role = node === leader ? 'leader' : 'replica'
        resolve({ node, role, isInSync: syncSet.includes(node), log: facts.ok ? facts.value : undefined })
      })
    })
  }
}

function listOf(values: ReadonlyMap<string, bigint | string>): TrackingLists['states'] {
  return Array.from(values, ([name, value]) => [name, String(value)])
}

/** The `Stream` of one stream on this node. It joins the link to the leader, the producer and the readers. */

import type {
  ChunkListener,
  ChunkReader,
  CommitPoint,
  ConfirmParts,
  ConsumeOptions,
  QueueConsumerFacts as ConsumerFacts,
  ConsumerHandle,
  CoordinatorLink,
  CoordinatorListener,
  DeleteOptions,
  GotMessage,
  OffsetSpec,
  PublisherClaimant,
  QueueError,
  QueueOperations,
  QueueStatistics,
  SettleOutcome,
  Stream,
  StreamDone,
  StreamStatus,
} from '@warren/broker'
import { deletionResult, failPart, readConsumerFacts } from '@warren/broker'
import { ByteReader, type ChunkCrc32, chunkEntries, type TrackingEntry } from '@warren/codec'
import { type Cause, fail, type LogIndex, type MessageRef, type NodeId, ok, type QueueUid } from '@warren/kernel'
import { isStandbyOf, type QueueRecord } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import type { StreamTracking } from '@warren/storage'
import type { LargeReads } from './access/large-reads.ts'
import { LeaderLink } from './access/leader-link.ts'
import type { ProducerPool } from './access/producer-pool.ts'
import { StreamProducer } from './access/stream-producer.ts'
import { type ReaderSource, StreamChunkReader } from './access/stream-reader.ts'
import type { TrackingLists } from './leader/leader-service.ts'
import type { LeaderQuestion, ToClient } from './protocol/stream-messages.ts'
import type { Reply } from './protocol/stream-network.ts'
import { type LocalReplica, NOTHING_COMMITTED } from './replica/local-replica.ts'
import { ownReturns, type StreamNode } from './replica/stream-node.ts'

/** A compaction pass reads the whole stream. */
const COMPACT_TIMEOUT_MS = 3_600_000

export interface HandleOptions {
  readonly pool: ProducerPool
  readonly largeReads: LargeReads
  replicaOf(uid: QueueUid): LocalReplica | undefined
  /** Receives the settlements of the deliveries that `StreamConsumers` has made. */
  readonly settle?: ((stream: Stream, index: number, outcome: SettleOutcome) => void) | undefined
}

export class StreamHandle implements Stream, ReaderSource {
  readonly kind = 'stream'
  readonly counts = { delivered: 0, acknowledged: 0 }
  readonly link: LeaderLink
  readonly crc32: ChunkCrc32
  readonly #node: StreamNode
  readonly #options: HandleOptions
  readonly #producer: StreamProducer
  readonly #readers = new Set<StreamChunkReader>()
  readonly #consumers = new Set<() => ConsumerFacts>()
  readonly #coordinatorLinks = new Set<CoordinatorListener>()
  /** For each announced commit, the callbacks that wait for its end. */
  readonly #commits = new Set<(() => void)[]>()
  #reported = { delivered: 0, acknowledged: 0 }
  #fetchedCommit = NOTHING_COMMITTED
  #isDeleted = false

  constructor(node: StreamNode, record: QueueRecord, options: HandleOptions) {
    this.#node = node
    this.crc32 = node.crc32
    this.#options = options
    this.link = new LeaderLink(node, record, {
      connected: () => this.#connected(),
      afterWrites: (send) => this.#producer.sender.after(send),
      earliestTimeoutMs: () => this.#producer.sender.earliestTimeoutMs,
      disconnected: () => {
        for (const listener of [...this.#coordinatorLinks]) listener.disconnected()
      },
    })
    this.#producer = new StreamProducer(node, this.link, options.pool)
  }

  get record(): QueueRecord {
    return this.link.record
  }
  get largeReads(): LargeReads {
    return this.#options.largeReads
  }
  get isDeleted(): boolean {
    return this.#isDeleted
  }
  get isDown(): boolean {
    return this.record.state === 'down'
  }
  get takesPublishes(): boolean {
    return this.#isDeleted || (this.#producer.takesWrites && !this.#node.dispatcher.refusesConfirms)
  }
  get awaitsAnswers(): boolean {
    return this.#producer.awaitsAnswers
  }
  get refusalCause(): Cause {
    const { dispatcher } = this.#node
    return dispatcher.refusesConfirms ? dispatcher.confirmRefusalCause : this.#producer.refusalCause
  }
  get shutGate(): FlowGate | undefined {
    const { gate } = this.#producer
    return gate.isShut ? gate : undefined
  }
  get committed(): CommitPoint {
    const local = this.#options.replicaOf(this.record.uid)?.committed ?? NOTHING_COMMITTED
    return local.index >= this.#fetchedCommit.index ? local : this.#fetchedCommit
  }

  publish(message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number): void {
    if (this.#isDeleted) tracker?.partDone(seqNo)
    else if (!this.#producer.publish(message))
      failPart(this.#node.refusals, tracker, seqNo, { cause: this.#producer.refusalCause, queue: this.record }, message)
    else if (tracker !== undefined) this.#producer.confirm(tracker, seqNo)
    else this.#producer.countUnconfirmed()
  }

  publishChunk(chunk: Buffer): void {
    if (!this.#isDeleted) this.#producer.publishChunk(chunk)
  }

  publishAs(publisher: string, id: number, message: MessageRef, tracker: ConfirmParts): void {
    if (this.#isDeleted) tracker.partDone(0)
    else if (this.takesPublishes && this.#producer.publishAs(publisher, id, message)) this.#producer.confirm(tracker, 0)
    else tracker.partFailed(0, { cause: this.refusalCause, queue: this.record })
  }

  append(
    publisher: string,
    source: Buffer,
    start: number,
    end: number,
    idAt: number,
    filterStart: number,
    filterEnd: number,
  ): boolean {
    return this.#producer.append(publisher, source, start, end, idAt, filterStart, filterEnd)
  }

  claimPublisher(name: string, claimant: PublisherClaimant): () => void {
    return this.#producer.claim(name, claimant)
  }

  confirm(tracker: ConfirmParts, seqNo: number, isCumulative?: boolean): void {
    this.#producer.confirm(tracker, seqNo, isCumulative)
  }

  announceCommit(): () => void {
    const waiting: (() => void)[] = []
    this.#commits.add(waiting)
    return () => {
      if (this.#commits.delete(waiting)) for (const ended of waiting) ended()
    }
  }

  flush(done: StreamDone<void>): void {
    const partFailed = (): void => done(fail({ kind: 'timeout' }))
    let left = 1 + this.#commits.size
    const ended = (): void => {
      left -= 1
      if (left === 0) this.confirm({ expect() {}, partDone: () => done(ok(undefined)), partFailed }, 0)
    }
    for (const waiting of this.#commits) waiting.push(ended)
    ended()
  }

  track(entries: readonly TrackingEntry[], done?: StreamDone<void>, user?: string): void {
    if (this.#isDeleted) this.#node.network.later(() => done?.(fail({ kind: 'notFound' })))
    else this.#producer.track(entries, done, user)
  }

  tracked(of: 'sequence' | 'offset', name: string, done: StreamDone<bigint | undefined>): void {
    this.#ask<string | undefined>({ kind: 'tracked', of, name }, (result) => {
      done(result.ok ? ok(result.value === undefined ? undefined : BigInt(result.value)) : result)
    })
  }

  tracking(done: StreamDone<StreamTracking>): void {
    const numbers = (list: TrackingLists['offsets']) => new Map(list.map(([name, value]) => [name, BigInt(value)]))
    this.#ask<TrackingLists>({ kind: 'tracking' }, (result) => {
      if (!result.ok) return done(result)
      const { sequences, offsets, states } = result.value
      done(ok({ sequences: numbers(sequences), offsets: numbers(offsets), states: new Map(states) }))
    })
  }

  resolve(spec: OffsetSpec, done: StreamDone<number>): void {
    this.#ask({ kind: 'resolve', spec }, done)
  }

  timeAt(offset: number, done: StreamDone<number | undefined>): void {
    this.#ask({ kind: 'timeAt', offset }, done)
  }

  status(done: StreamDone<StreamStatus>): void {
    this.#ask({ kind: 'status' }, done)
  }

  truncate(offset: number, done: StreamDone<number>): void {
    this.#ask({ kind: 'truncate', offset: Math.floor(Math.min(offset, Number.MAX_SAFE_INTEGER)) }, done)
  }

  purge(done: StreamDone<number>): void {
    this.truncate(Number.MAX_SAFE_INTEGER, done)
  }

  compact(done: StreamDone<void>): void {
    this.#ask({ kind: 'compact' }, done, COMPACT_TIMEOUT_MS)
  }

  statistics(done: StreamDone<QueueStatistics>): void {
    this.#ask({ kind: 'statistics' }, done)
  }

  declared(done: StreamDone<QueueStatistics>): void {
    this.statistics(done)
  }

  /** As in RabbitMQ, the conditions are ignored, and the count is 0. */
  delete({ initiator }: DeleteOptions, done: StreamDone<number>): void {
    const { vhost, name, uid } = this.record
    this.#node.metadata.propose(
      { kind: 'deleteQueue', vhost, name, uid, force: false },
      (outcome) => {
        const result = deletionResult(outcome, this.#isDeleted)
        done(result.ok ? ok(0) : result)
      },
      initiator,
    )
  }

  /** The consumers on all reachable nodes. */
  consumers(done: StreamDone<readonly ConsumerFacts[]>): void {
    const { metadata, network, nodeId } = this.#node
    const others = [...metadata.current.members()].filter(({ id, running }) => running && id !== nodeId)
    const all: ConsumerFacts[] = []
    let left = 1 + others.length
    for (const node of [nodeId, ...others.map(({ id }) => id)]) {
      network.askNode(node, this.record.uid, { kind: 'consumers' }, (result, bytes) => {
        if (result.ok && bytes !== undefined) all.push(...readConsumerFacts(new ByteReader(bytes)))
        left -= 1
        if (left === 0) done(ok(all))
      })
    }
  }

  localConsumers(): readonly ConsumerFacts[] {
    return Array.from(this.#consumers, (facts) => facts())
  }

  addConsumer(facts: () => ConsumerFacts): () => void {
    this.#consumers.add(facts)
    this.#reportUsage()
    return () => {
      if (this.#consumers.delete(facts)) this.#reportUsage()
    }
  }

  openReader(offset: number, listener: ChunkListener): ChunkReader {
    const reader = new StreamChunkReader(this, offset, listener, this.#node.account)
    this.#readers.add(reader)
    this.#reportUsage()
    if (this.#isDeleted) this.#node.network.later(() => this.#endReaders())
    return reader
  }

  readerClosed(reader: StreamChunkReader): void {
    this.#readers.delete(reader)
    this.#reportUsage()
  }

  /** A replica that is not in sync may be far behind, so it is used only if the leader is unreachable. */
  readableReplica(): LocalReplica | undefined {
    if (isStandbyOf(this.record, this.#node.nodeId)) return undefined
    const replica = this.#options.replicaOf(this.record.uid)
    const isBest = this.record.syncSet.includes(this.#node.nodeId) || !this.link.isConnected
    return isBest && replica?.log !== undefined ? replica : undefined
  }

  learnCommit(point: CommitPoint): void {
    if (point.index > this.#fetchedCommit.index) this.#fetchedCommit = point
  }

  linkCoordinator(listener: CoordinatorListener): CoordinatorLink {
    const { link } = this
    const links = this.#coordinatorLinks
    links.add(listener)
    return {
      get isConnected() {
        return link.isConnected && links.has(listener)
      },
      send: (message) => {
        this.#producer.seal() // A consumer's last stored offset must not be overtaken by its leaving.
        const returns = ownReturns(this.#node)
        const sender = returns > 0 && { sender: { incarnation: this.#node.incarnation, returns } }
        const send = (): void => link.send({ kind: 'toCoordinator', message, ...sender })
        if (links.has(listener)) this.#producer.sender.after(send, ({ chunk }) => chunkEntries(chunk) === 0)
      },
      relay: (message) => link.relay(message),
      close: () => void links.delete(listener),
    }
  }

  consume(_options: ConsumeOptions, done: StreamDone<ConsumerHandle>): void {
    done(fail({ kind: 'unavailable', text: 'a stream is consumed through StreamConsumers' }))
  }

  get(_noAck: boolean, done: StreamDone<GotMessage | undefined>): void {
    done(fail({ kind: 'unavailable', text: 'basic.get is not supported by streams' }))
  }

  countGotNoAck(): void {}

  settle(index: LogIndex, outcome: SettleOutcome): void {
    this.#options.settle?.(this, index, outcome)
  }

  takeBack(indexes: Float64Array): void {
    for (const index of indexes) this.#options.settle?.(this, index, 'requeue')
  }

  deliverNow(): void {}

  isSameAs(other: QueueOperations): boolean {
    return other === this
  }

  receive(from: NodeId, epoch: number, message: ToClient): void {
    if (!this.link.isFromLeader(from, epoch)) return
    if (message.kind === 'reconnect') {
      this.link.reconnect()
      return
    }
    if (message.kind !== 'fromCoordinator' && message.incarnation !== this.#node.incarnation) return
    if (message.kind === 'committed') this.#producer.committed(message.sequence, message.fenced)
    else if (message.kind === 'refused') this.#producer.refused(message.sequence, message.reason)
    else for (const listener of [...this.#coordinatorLinks]) listener.received(message.message)
  }

  /** The metadata or a lane has changed. */
  update(record: QueueRecord): void {
    this.link.update(record)
    this.#producer.check(this.#node.clock.nowMs())
    for (const reader of this.#readers) this.#node.network.later(reader.wake)
  }

  tick(nowMs: number): void {
    this.link.tick(nowMs)
    this.#producer.check(nowMs)
    for (const reader of this.#readers) reader.tick()
    const { delivered, acknowledged } = this.#reported
    if (this.counts.delivered !== delivered || this.counts.acknowledged !== acknowledged) this.#reportUsage()
  }

  /** `isLost`: the stream went with its nodes, and was not deleted on request. */
  deleted(isLost: boolean): void {
    this.#isDeleted = true
    this.#close({ kind: 'notFound' }, !isLost)
    this.#endReaders()
  }

  /** The application stops. */
  stop(): void {
    this.#close({ kind: 'leaderDown' }, false)
    for (const reader of this.#readers) reader.close()
  }

  #close(error: QueueError, confirmsAll: boolean): void {
    this.link.close(error)
    this.#producer.close(error, confirmsAll)
  }

  #endReaders(): void {
    for (const reader of this.#readers) reader.deleted()
  }

  #connected(): void {
    this.#producer.connected()
    if (this.#consumers.size + this.#readers.size > 0) this.#reportUsage()
    for (const listener of [...this.#coordinatorLinks]) listener.connected()
  }

  #ask<Value>(question: LeaderQuestion, done: Reply<Value>, timeoutMs?: number): void {
    this.#producer.seal() // A question must not overtake earlier publishes.
    this.link.ask(question, done, timeoutMs)
  }

  #reportUsage(): void {
    const delivered = this.counts.delivered - this.#reported.delivered
    const acknowledged = this.counts.acknowledged - this.#reported.acknowledged
    this.#reported = { ...this.counts }
    const usage = { consumers: this.#consumers.size, readers: this.#readers.size, delivered, acknowledged }
    this.link.send({ kind: 'usage', ...usage })
  }
}

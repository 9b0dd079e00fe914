/** The operations on a stream, on any node, with or without a replica. Implemented in `streams/`. */

import type { ChunkCrc32, TrackingEntry } from '@warren/codec'
import type { Cause, MessageRef, NodeId, QueueUid, Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import type { ChunkBatch, StreamDamage, StreamTracking } from '@warren/storage'
import type { ConfirmParts } from './confirm-parts.ts'
import type { OffsetRange } from './groups/offset-ranges.ts'
import type { ConsumerFacts, QueueError, QueueOperations } from './queue-operations.ts'
import type { StandbySource, StandbyStore } from './standby/standby-source.ts'

export type StreamDone<Value> = (result: Result<Value, QueueError>) => void

/**
 * The handle of a stream. It stays valid across leader changes, until the stream is deleted or the application stops.
 *
 * Writes are buffered until they are committed, and resent to a new leader, which discards those that it has. Requests
 * go to the leader, follow this node's earlier writes, and are repeated after a leader change. Both fail once the stream
 * has had no leader or no majority for 15 seconds. No `done` is called before its method returns.
 */
export interface Stream extends QueueOperations {
  /** Why the stream takes no publishes, or has just refused one. */
  readonly refusalCause: Cause
  readonly kind: 'stream'
  readonly isDeleted: boolean
  /** The latest commit point that this node knows of. It is current while the node has a replica or a reader. */
  readonly committed: CommitPoint
  /** The protocols add to these counts, which reach the stream's statistics within a second or two. */
  readonly counts: { delivered: number; acknowledged: number }
  /** The gate at which a publisher must wait now, if any. */
  readonly shutGate: FlowGate | undefined

  /** Hot. Appends AMQP 0-9-1 content as an AMQP 1.0 message. Use it through `MessageDispatcher`. */
  publish(message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number): void
  /** Appends a batch that an earlier run of this node has saved (PRODUCER-6). Check `takesPublishes` first. */
  publishChunk(chunk: Buffer): void
  /** As `publish`, with one part. The stream discards the message unless `id` is above the publisher's last one. */
  publishAs(publisher: string, id: number, message: MessageRef, tracker: ConfirmParts): void
  /**
   * Fences all earlier publishers of this name, on any node: once it is `claimed`, the stream stores none of their
   * entries. Call the returned function when the publisher ends.
   */
  claimPublisher(name: string, claimant: PublisherClaimant): () => void
  /**
   * Hot. Appends one validated entry, simple or sub-batch, including its header. Check `takesPublishes` first, and call
   * `confirm` after the last entry of a frame. `source` is read only during the call.
   *
   * `publisher` is empty, or the name under which entries are deduplicated: an entry is dropped, and still confirmed,
   * unless the u64 at `idAt` is above all earlier ones. `filterStart` is -1 for an entry without a filter value.
   *
   * Returns false if the entry is refused, which `confirm` reports only after all earlier outcomes. A named publisher must
   * append nothing after the next `confirm`: the refused entry would pass for a duplicate when it is sent again.
   */
  append(
    publisher: string,
    source: Buffer,
    start: number,
    end: number,
    idAt: number,
    filterStart: number,
    filterEnd: number,
  ): boolean
  /**
   * Calls `partDone(seqNo)` once everything appended so far is committed, or `partFailed` if its outcome is
   * unknown. Call it in the turn of the append. Answers come in order. `expect` is not called. With `isCumulative`,
   * an answer also stands for the tracker's earlier calls, which may get none of their own.
   */
  confirm(tracker: ConfirmParts, seqNo: number, isCumulative?: boolean): void
  /** A commit of this node will publish to the stream. Call the returned function when the commit has ended. */
  announceCommit(): () => void
  /** Calls `done` once this node's earlier publishes are committed, including those of announced commits. */
  flush(done: StreamDone<void>): void
  /**
   * Stores or deletes offsets and states atomically. `done` is called once they are committed. New offset names count
   * against the stream's limit, and beyond it against the allowance of `user`.
   */
  track(entries: readonly TrackingEntry[], done?: StreamDone<void>, user?: string): void
  /** The committed value of a publisher's sequence or a consumer's offset. */
  tracked(kind: 'sequence' | 'offset', name: string, done: StreamDone<bigint | undefined>): void
  /** All committed sequences, offsets and states. */
  tracking(done: StreamDone<StreamTracking>): void

  /** Converts a specification to an offset from the stream's first offset to its end. */
  resolve(spec: OffsetSpec, done: StreamDone<number>): void
  /** The time at which the first message at or after `offset` was written, if there is one. */
  timeAt(offset: number, done: StreamDone<number | undefined>): void
  /** Reads from `offset` on. It needs no leader if this node has a replica. 0 is the oldest message that remains. */
  openReader(offset: number, listener: ChunkListener): ChunkReader
  /** Lists a consumer of any protocol in `consumers` and in the statistics, until the returned function is called. */
  addConsumer(facts: () => ConsumerFacts): () => void

  status(done: StreamDone<StreamStatus>): void
  /** Removes the messages below `offset`, and reports their number. `purge` removes all. */
  truncate(offset: number, done: StreamDone<number>): void
  /** Compacts the leader's log now. The other replicas follow on their own schedule. */
  compact(done: StreamDone<void>): void
  /** Connects to the stream's coordinator, and to each later one. All links of a node receive all of its messages. */
  linkCoordinator(listener: CoordinatorListener): CoordinatorLink
}

export interface PublisherClaimant {
  /** Called later than `claimPublisher`, unless the claim is fenced or released first. */
  readonly claimed: StreamDone<void>
  /** A later publisher has claimed the name. This one must append nothing more, and ignore its outstanding confirms. */
  fenced(): void
}

export interface CommitPoint {
  readonly index: number
  /** The offset after the last committed message. */
  readonly endOffset: number
  /** The first offset of the last committed chunk of messages, or -1. */
  readonly chunkOffset: number
  /** The offsets that promotions have skipped, in ascending order. Absent if there are none. */
  readonly gaps?: readonly OffsetRange[] | undefined
}

export type OffsetSpec =
  /** `last` is the start of the last chunk of messages. */
  | { readonly kind: 'first' | 'last' | 'next' }
  | { readonly kind: 'offset'; readonly offset: number }
  /** The first chunk that was written then or later. */
  | { readonly kind: 'timestamp'; readonly timeMs: number }

/** A reader is pulled: its user calls `read` while it has credit. It buffers at most one batch. */
export interface ChunkReader {
  /** The offset after the last chunk that was returned, or the offset at which the reader was opened. */
  readonly nextOffset: number
  /**
   * Returns the next committed chunks, back to back: about `bytesMax`, and at least one. The user skips the chunks
   * without messages, and the messages before its start offset in the first chunk. Offsets jump where retention,
   * compaction or unrepairable damage has removed messages. After undefined, `readable` is called when there may be more.
   */
  read(bytesMax?: number): ChunkBatch | undefined
  /** The size of the large chunk that the last `read` has returned, or that the next one needs. Otherwise 0. */
  readonly largeBytes: number
  /** The user has passed on all of the last batch. Readers take turns at large chunks, and this ends the turn. */
  finishBatch(): void
  close(): void
}

export interface ChunkListener {
  /** Never called during `read`. */
  readable(): void
  /** The stream was deleted, and the reader is closed. */
  deleted(): void
  /**
   * The user has stalled, or the node's readers hold too much memory. The user releases the batch that it keeps, and
   * returns the offset at which the next `read` continues. Never called during `read` or `readable`.
   */
  releaseBatch?(): number
}

/** The leader's view of a stream. */
export interface StreamStatus {
  readonly epoch: number
  readonly firstOffset: number
  /** The offset after the last message, committed or not. */
  readonly endOffset: number
  /** The first offset of the last chunk of messages, committed or not, or -1. */
  readonly lastChunkOffset: number
  readonly committed: CommitPoint
  /** Absent for an empty stream. */
  readonly firstTimeMs?: number | undefined
  readonly lastTimeMs?: number | undefined
  readonly diskBytes: number
  readonly segments: number
  /** The number of open readers on each node that has any. */
  readonly readers: Readonly<Record<NodeId, number>>
  /** The leader first. */
  readonly replicas: readonly ReplicaStatus[]
}

export interface ReplicaStatus {
  readonly node: NodeId
  readonly role: 'leader' | 'replica'
  readonly isInSync: boolean
  /** Absent if the leader is not connected to the replica. */
  readonly log?: ReplicaLogFacts | undefined
}

export interface ReplicaLogFacts {
  readonly firstOffset: number
  /** The offset after the last synced message. */
  readonly syncedOffset: number
  readonly diskBytes: number
  readonly segments: number
  readonly damaged: readonly StreamDamage[]
}

/**
 * A service that runs at a stream's leader, for one epoch. It starts with its first message, once the leader's whole log
 * is committed. Messages are JSON values. They arrive in order, and never during a call of `send`.
 */
export interface StreamCoordinator {
  received(from: NodeId, message: unknown): void
  /** The connection to the node broke, and messages may be lost. The node's links will report `connected` again. */
  disconnected(node: NodeId): void
  hasMembers(group: string): boolean
  /** This node no longer leads the stream. */
  close(): void
}

/** The part of the leader that a coordinator may use. */
export interface CoordinatorHost {
  readonly record: QueueRecord
  /** Includes the entries that are not committed yet. Each use may end a chunk, which `offset` and `state` do not. */
  readonly tracking: StreamTracking
  offset(name: string): bigint | undefined
  state(name: string): string | undefined
  readonly firstOffset: number
  readonly committed: CommitPoint
  /**
   * Appends the entries in this epoch. `committed` is never called if the epoch ends first. A call shows that no later
   * leader had committed anything when the entries were appended.
   */
  track(entries: readonly TrackingEntry[], committed?: () => void): void
  /** Whether the limit of names lets the user add one. A positive answer counts against the user's allowance. */
  admitName(user: string | undefined): boolean
  send(to: NodeId, message: unknown): void
}

export interface CoordinatorListener {
  /** Messages can be sent from now on. The coordinator may be a new one, which knows nothing of this node. */
  connected(): void
  received(message: unknown): void
  /** The leader has changed or is unreachable. Also called when the stream is deleted. */
  disconnected(): void
}

export interface CoordinatorLink {
  readonly isConnected: boolean
  /** The message is dropped while the link is not connected. */
  send(message: unknown): void
  /** Sends the message through another node, also while the link is not connected. It may be lost or arrive late. */
  relay(message: unknown): void
  close(): void
}

/** The streams of a node. */
export interface Streams extends StandbyStore {
  readonly crc32: ChunkCrc32
  /** Answers the rounds of a standby site for the streams that this node leads. */
  readonly standby: StandbySource & {
    /** The returned function is true once a later mark of this node is released. It is for positions in streams. */
    watchRelease(): () => boolean
  }
  /** The handle of a deleted stream discards publishes, and answers `notFound`. */
  get(record: QueueRecord): Stream
  /** Calls `listener` after each deletion of a stream that has a handle, until the returned function is called. */
  onDeleted(listener: (stream: Stream) => void): () => void
  /** The size on disk of each stream that this node leads or replicates. */
  sizes(): readonly (readonly [uid: QueueUid, bytes: number])[]
  /** The problems of this node's replicas that need an operator. */
  damage(): readonly StreamDamageFacts[]
  /** The streams that this node leads, and that have a message whose time is in the future. */
  futureStreams(): readonly FutureStream[]
  /** The number of messages in the streams that this node leads, or in only one of them. */
  ledMessageCount(only?: QueueUid): number
  /** Whether a stream that takes writes has yet to answer one of this node. O(streams in use). */
  awaitsAnswers(): boolean
}

export interface FutureStream {
  readonly record: QueueRecord
  readonly aheadMs: number
}

export interface StreamDamageFacts {
  readonly record: QueueRecord
  /** The chunks that no other replica has supplied. */
  readonly ranges: readonly StreamDamage[]
  /** Why the log cannot be opened at all, if that is so. */
  readonly failure: string | undefined
}

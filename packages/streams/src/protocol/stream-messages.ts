/**
 * The messages that nodes exchange about streams. Each is one record of the kind `KIND_STREAM` on a data lane:
 *
 *   u32 length | the message as JSON | bytes, usually chunks
 *
 * JSON is cheap enough, because a message stands for all the entries of a turn. A later version may add fields and
 * kinds. A message with an epoch waits until the receiver's metadata has that epoch, and is dropped once it has ended.
 */

import type { BatchWriter, CommitPoint, OffsetSpec, QueueError } from '@warren/broker'
import { KIND_STREAM } from '@warren/broker'
import { readU32, writeU32 } from '@warren/codec'
import { type Cause, type Epoch, fail, type NodeId, ok, type QueueUid, type Result } from '@warren/kernel'
import type { EpochStart } from '@warren/storage'

export const NO_BYTES: Buffer = Buffer.alloc(0)

/** An incarnation of a node, and how often it has returned after it was declared unreachable. */
export interface NodePeriod {
  readonly incarnation: number
  readonly returns: number
}

/** The writes of one node. The bytes are a chunk without a location and without checksums. */
export interface Batch {
  readonly kind: 'batch'
  readonly incarnation: number
  /** The node's count of returns when the batch was sealed. */
  readonly returns: number
  /** Increases with each batch of this incarnation for this stream. */
  readonly sequence: number
  /** The sequence of the oldest batch that had no answer when this one was sealed. A refusal is an answer. */
  readonly oldest: number
  /** Empty unless the entries are deduplicated. */
  readonly publisher: string
  /** The claim of the publisher's name that the entries need (PUBLISHER-1), if any. */
  readonly claim?: string | undefined
  /** The publisher's ascending u64 ids, one for each entry, in base64. */
  readonly ids: string
  /** The user who stores the offsets in this batch, if any. */
  readonly user?: string | undefined
}

/** The current consumers and readers of a node, and its deliveries since its last report. */
export interface Usage {
  readonly kind: 'usage'
  readonly consumers: number
  readonly readers: number
  readonly delivered: number
  readonly acknowledged: number
}

export type LeaderQuestion =
  | { readonly kind: 'statistics' | 'status' | 'tracking' | 'compact' | 'logShape' }
  /** `KeyWatches`. */
  | { readonly kind: 'beginKeyWatch'; readonly header?: string | undefined; readonly savedEnd: number }
  | { readonly kind: 'endKeyWatch' }
  | { readonly kind: 'tracked'; readonly of: 'sequence' | 'offset'; readonly name: string }
  | { readonly kind: 'resolve'; readonly spec: OffsetSpec }
  | { readonly kind: 'timeAt' | 'truncate'; readonly offset: number }
  | Fetch

export interface Fetch {
  readonly kind: 'fetch'
  readonly offset: number
  readonly bytesMax: number
}

/** The answer to a fetch. It has no chunks if the first one is larger than the fetch has allowed. */
export interface Fetched extends CommitPoint {
  /** The size of the first chunk that the answer does not contain, if that chunk is known to be large. */
  readonly largeBytes?: number
}

/** Any node answers these, in any epoch. */
export type NodeQuestion =
  | { readonly kind: 'consumers' | 'logFacts' | 'logSummary' }
  | { readonly kind: 'intactChunks'; readonly firstIndex: number; readonly endIndex: number }
  | RestoreQuestion

/** From the leader of a restoring stream to a standby replica. */
export type RestoreQuestion =
  | { readonly kind: 'restoreShape' }
  | { readonly kind: 'restoreChunks'; readonly fromIndex: number; readonly skipsDamage: boolean }

/** The replica's log is now a prefix of the leader's. */
export interface Have {
  readonly kind: 'have'
  readonly session: number
  readonly endIndex: number
  readonly syncedIndex: number
  /** The replica may lack confirmed chunks, until it has synced up to the session's `confirmableIndex`. */
  readonly isPartial: boolean
  /** As in `StreamLogSummary`. */
  readonly isOnlyCut?: boolean
}

export type ToLeader =
  | Batch
  | Usage
  | { readonly kind: 'askLeader'; readonly id: number; readonly question: LeaderQuestion }
  /** `sender` is set once the node has returned from an absence. The message waits until the leader knows that. */
  | { readonly kind: 'toCoordinator'; readonly message: unknown; readonly sender?: NodePeriod }
  /** A message for the coordinator, from a node that cannot reach the leader. */
  | { readonly kind: 'relayed'; readonly origin: NodeId; readonly message: unknown }
  | Have
  | { readonly kind: 'ack'; readonly session: number; readonly syncedIndex: number }
  /** A standby replica has stored the index of a `release`. */
  | { readonly kind: 'released'; readonly session: number; readonly index: number }
  /** The replica has ended the session, and needs a new one. */
  | { readonly kind: 'restart'; readonly session: number }

/** The facts with which a replica compares its log with the leader's. */
export interface LogShape {
  readonly epochs: readonly EpochStart[]
  readonly firstIndex: number
  readonly commitIndex: number
  readonly endIndex: number
}

/** The leader starts a replication session. */
export interface Open extends LogShape {
  readonly kind: 'open'
  readonly session: number
  readonly mirrorsChangedAt: number
  /** No chunk from this index on is confirmed, or will be without a new acknowledgement from the replica. */
  readonly confirmableIndex: number
}

export type ToFollower =
  | Open
  /** The replica is behind the leader's retention, and starts over from the base in the bytes. */
  | { readonly kind: 'base'; readonly session: number }
  /** `fromIndex` is the end of the chunks that were sent before. */
  | { readonly kind: 'chunks'; readonly session: number; readonly fromIndex: number }
  | { readonly kind: 'commit'; readonly session: number; readonly point: CommitPoint }
  /** Only for a standby replica: the index of the log at the last released mark. */
  | { readonly kind: 'release'; readonly session: number; readonly index: number }

/** An answer may reach a later incarnation of the node, whose batches have the same sequences. */
export type BatchId = Pick<Batch, 'incarnation' | 'sequence'>

/** The reasons of a refused batch, or their beginnings. Every release sends these texts, so they also identify the cause. */
export const SENDER_IS_DOWN = 'this node has been declared down'
export const LOG_IS_UNUSABLE = "the stream's log cannot be opened"

/** Any other reason names a limit on the stream's consumer offsets. */
export function causeOfRefusal(reason: string): Cause {
  if (reason === SENDER_IS_DOWN) return 'nodeIsolated'
  return reason.startsWith(LOG_IS_UNUSABLE) ? 'messageDamaged' : 'countLimit'
}

export type ToClient =
  /** All batches up to this one are committed, except those that were refused or have a `fenced` claim. */
  | ({ readonly kind: 'committed'; readonly fenced?: readonly string[] | undefined } & BatchId)
  | ({ readonly kind: 'refused'; readonly reason: string } & BatchId)
  | { readonly kind: 'fromCoordinator'; readonly message: unknown }
  /** The leader has dropped messages of the node while its log was not open. */
  | { readonly kind: 'reconnect' }

type ToNode =
  /** The receiver passes the message on to the leader, as `relayed`. */
  | { readonly kind: 'relay'; readonly leader: NodeId; readonly message: unknown }
  | { readonly kind: 'askNode'; readonly id: number; readonly question: NodeQuestion }
  | { readonly kind: 'reply'; readonly id: number; readonly result: Result<unknown, QueueError> }

export type StreamMessage = ToLeader | ToFollower | ToClient | ToNode

/** The epoch is 0 for `ToNode`, unless the answer depends on it. */
export interface StreamAddress {
  readonly uid: QueueUid
  readonly epoch: Epoch
}

export interface Envelope extends StreamAddress {
  readonly body: StreamMessage
}

export function shapeOf({ epochs, firstIndex, commitIndex, endIndex }: LogShape): LogShape {
  return { epochs: [...epochs], firstIndex, commitIndex, endIndex }
}

export function writeEnvelope(writer: BatchWriter, envelope: Envelope, bytes: Buffer): void {
  const json = JSON.stringify(envelope)
  const jsonBytes = Buffer.byteLength(json)
  writer.begin(KIND_STREAM, 4 + jsonBytes + bytes.length)
  const { buffer, offset } = writer
  writeU32(buffer, offset, jsonBytes)
  buffer.write(json, offset + 4)
  bytes.copy(buffer, offset + 4 + jsonBytes)
  writer.end()
}

/** Returns the envelope of a record, and the position of its bytes. */
export function readEnvelope(
  buffer: Buffer,
  start: number,
  end: number,
): Result<{ readonly envelope: Envelope; readonly bytesStart: number }, unknown> {
  const bytesStart = start + 4 + readU32(buffer, start)
  if (!(bytesStart <= end)) return fail('truncated')
  try {
    const envelope = JSON.parse(buffer.toString('utf8', start + 4, bytesStart)) as Envelope // Peers are authenticated.
    const isAddressed = Number.isSafeInteger(envelope.uid) && Number.isSafeInteger(envelope.epoch)
    return isAddressed && typeof envelope.body.kind === 'string' ? ok({ envelope, bytesStart }) : fail('no address')
  } catch (error) {
    return fail(error)
  }
}

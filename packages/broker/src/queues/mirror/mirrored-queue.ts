/** The interfaces through which `MirrorLeader` sees its queue and its node. */
import type { Clock, Epoch, LogIndex, NodeId, Position, QueueUid, Timers } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import type { IndexRuns } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Note } from '../records/notes/note-kinds.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import type { BatchWriter } from '../records/wire/batch-writer.ts'
import type { PublishFence } from './publish-fence.ts'
import type { SlowPeers } from './slow-peers/slow-peers.ts'

/** An open lane to a mirror's node. */
export interface MirrorLane {
  readonly writer: BatchWriter
  readonly isCongested: boolean
  /** The peer's log has too many unsynced bytes, so its mirrors count as congested. */
  readonly hasLogBacklog?: boolean
  /** Sends the written records at the end of the turn. */
  scheduleFlush(): void
  /** Sends the written records with the next batch, or after a few milliseconds. */
  scheduleFlushLater(): void
}

/** Hot. Whether the link or the disk of the mirror's node takes no further messages for now. */
export function isBackedUp(lane: MirrorLane): boolean {
  return lane.isCongested || lane.hasLogBacklog === true
}

/** Sends the changes of a queue whose record has a `standby` to that member. Nothing waits for them. */
export interface StandbyWriter {
  /** True during a switchover, which also copies the transient messages. */
  readonly copiesAll: boolean
  /** Hot. A message has been enqueued. Its record is the range `start` to `end` of `source`. */
  message(record: QueueRecord, index: LogIndex, isLogged: boolean, source: Buffer, start: number, end: number): void
  note(record: QueueRecord, note: Note): void
  /** Hot. The message has left the queue. */
  settled(record: QueueRecord, index: LogIndex): void
}

export interface MirroredQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly epoch: Epoch
  readonly lastIndex: LogIndex
  readonly notes: QueueNotes
  storedRuns(): IndexRuns
  holds(index: LogIndex): boolean
  /** The message's position in the log. Undefined if it has left the queue. */
  positionOf(index: LogIndex): Position | undefined
}

export interface MirrorLeaderHost {
  readonly nodeId: NodeId
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly timers: Timers
  readonly slowPeers: SlowPeers
  readonly fence: Pick<PublishFence, 'hasPassed'>
  /** The rate limit for synchronising one mirror of a classic queue. If absent, there is none. */
  readonly syncBytesPerSecond?: number | undefined
  /** Undefined while the lane is closed. */
  lane(node: NodeId): MirrorLane | undefined
  readonly isRunning: (node: NodeId) => boolean
  /** The node's latest incarnation in the metadata. */
  incarnationOf(node: NodeId): number
  /** The most requeue notes for one record. */
  requeueNotesMax(): number
  /** Schedules `MirrorLeader.flush` for the end of the turn. */
  scheduleFlush(): void
  /** A proposal that had to wait is dropped unless it `isWanted` by then (SYNCLIMIT-2). */
  propose(command: Command, done: (outcome: 'done' | 'refused' | 'unknown') => void, isWanted?: () => boolean): void
}

/** A queue with mirrors and its node, as its leader's side of them needs them. */
import type { Clock, Epoch, LogIndex, NodeId, Position, QueueUid, Timers } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import type { IndexRuns } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { QueueNotes } from '../notes/queue-notes.ts'
import type { BatchWriter } from '../wire/batch-writer.ts'

/** A way to a mirror's node that is open. */
export interface MirrorLane {
  readonly writer: BatchWriter
  readonly isCongested: boolean
  /** Something was written. */
  mark(): void
  /** Something was written that nobody waits for. */
  markLater(): void
}

/** The queue, as its mirrors need it. */
export interface MirroredQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly epoch: Epoch
  readonly lastIndex: LogIndex
  readonly notes: QueueNotes
  heldRuns(): IndexRuns
  holds(index: LogIndex): boolean
  /** Where a message lies that is still here, and whether it is persistent. */
  positionOf(index: LogIndex): Position | undefined
}

export interface MirrorLeaderHost {
  readonly nodeId: NodeId
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly timers: Timers
  /** Undefined while there is none. */
  lane(node: NodeId): MirrorLane | undefined
  /** The start of the node that the metadata knows last. */
  incarnationOf(node: NodeId): number
  /** `flush` is to be called at the turn's end. */
  mark(): void
  propose(command: Command, done: (outcome: 'done' | 'refused' | 'unknown') => void): void
}

/** Chooses the way in which a commit is made (`Committer`, COMMIT-3 and COMMIT-5 to COMMIT-7). */
import { GROUP_BYTES_MAX } from '@warren/storage'

/** Each queue's messages are encoded and stored as text in one turn. This many bytes take about 100 ms. */
const TWO_PHASE_BYTES_MAX = 16 * 1024 ** 2
/** So do this many small messages, counted once for each queue. */
const TWO_PHASE_COPIES_MAX = 16_384
/** Messages plus copies, which take about as long in one block. Only transient ones reach this before the block is full. */
const ONE_BLOCK_WORK_MAX = GROUP_BYTES_MAX / 32
/** This many acknowledgements fit into one settle record, which a crash preserves whole or not at all. */
const ONE_RECORD_ACKS_MAX = 4_096

export interface CommitSize {
  readonly messages: number
  /** A copy is one message in one queue. */
  readonly copies: number
  readonly copiedBytes: number
  /** The bytes that the messages would take in one message log. */
  readonly loggedBytes: number
}

/** The facts about a commit on which its plan depends. */
export interface CommitShape extends CommitSize {
  /** The commit is one message for one queue, which is atomic by itself. */
  readonly isSinglePublish: boolean
  /** Another node leads a target, and that target can refuse a message. */
  readonly mayBeRefusedRemotely: boolean
  /** This node leads all queues, none has a mirror, and the commit neither rejects a message nor meets a lock. */
  readonly isOnThisNode: boolean
  /** The number of acknowledgements if the commit has nothing else, and they are all for one queue. Otherwise 0. */
  readonly soleQueueAcks: number
  /** The commit has a queue that it publishes to or removes messages from. */
  readonly hasQueue: boolean
  /** One of those queues is durable, and neither exclusive nor auto-delete. */
  readonly hasLastingQueue: boolean
  readonly hasStreamTarget: boolean
  /** The number of streams whose consumer groups settle messages. */
  readonly groupStreams: number
  /** The commit has the decision and the unstaged work of a `StagedCommit`. */
  readonly isRestOfStaged: boolean
}

export type CommitPlan =
  /** One block of this node's message log. */
  | { readonly kind: 'oneBlock' }
  /** Like a confirmed publish. */
  | { readonly kind: 'singlePublish' }
  /** One request to the queue's leader (`AcknowledgementCommit`). */
  | { readonly kind: 'acknowledgements' }
  /** A `TwoPhaseCommit`, whose decision is stored in one of its own queues or in the vhost's commit queue. */
  | { readonly kind: 'twoPhase' | 'twoPhaseInCommitQueue' }
  /** A `StagedCommit`. Unless the commit `isLarge`, only its messages for streams are staged. */
  | { readonly kind: 'staged'; readonly isLarge: boolean }
  /** The rest of a staged commit cannot be staged again. */
  | { readonly kind: 'tooLarge' }

export function planOf(shape: CommitShape): CommitPlan {
  // One block is written in one turn, so a long commit is staged.
  const isLong = shape.messages + shape.copies > ONE_BLOCK_WORK_MAX
  const fitsOneBlock = shape.loggedBytes <= GROUP_BYTES_MAX && !isLong
  if (shape.isOnThisNode && fitsOneBlock) return { kind: 'oneBlock' }

  // COMMIT-5. A nack does not prove a rollback, so a single message that may be refused needs two phases.
  if (shape.isSinglePublish && !shape.mayBeRefusedRemotely) return { kind: 'singlePublish' }
  const isOneRecord = shape.soleQueueAcks > 0 && shape.soleQueueAcks <= ONE_RECORD_ACKS_MAX
  if (isOneRecord) return { kind: 'acknowledgements' }

  // Two phases write all messages in one turn too.
  const hasManyCopies = shape.copies > TWO_PHASE_COPIES_MAX && !shape.isRestOfStaged
  const isLarge = shape.copiedBytes > TWO_PHASE_BYTES_MAX || hasManyCopies
  if (isLarge || shape.hasStreamTarget) return shape.isRestOfStaged ? { kind: 'tooLarge' } : { kind: 'staged', isLarge }

  // A stream cannot store the decision for other parts.
  const isOnlyOneStream = shape.groupStreams === 1 && !shape.hasQueue
  const needsCommitQueue = shape.groupStreams > 0 && !isOnlyOneStream && !shape.hasLastingQueue
  return { kind: needsCommitQueue ? 'twoPhaseInCommitQueue' : 'twoPhase' }
}

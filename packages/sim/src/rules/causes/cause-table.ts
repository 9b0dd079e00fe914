/**
 * The only faults that explain a nack, a close or a lost message. A row applies while one of its faults lies on the
 * message's path, and for `afterMs` after that fault has ended. Whatever no row explains is a bug in the product.
 *
 * A new row, or a wider one, weakens a guarantee. It needs a decision record and an entry in the changelog.
 */
import type { Cause, RefusalOutcome } from '@warren/kernel'
import { type Fault, OUTAGES } from '../../faults/fault-history.ts'

/**
 * - `node`: the client's node.
 * - `leader`: the queue, its leader, and the lane from there to the client's node.
 * - `transientLeader`: as `leader`, but only of a queue that is not durable.
 * - `replicas`: all replicas of the queue, their lanes, and the queue itself.
 * - `majority`: so many disc nodes that the others are no majority.
 * - `raftLeader`: the leader of the metadata.
 */
export type PathPart = 'node' | 'leader' | 'transientLeader' | 'replicas' | 'majority' | 'raftLeader'

/** `lost`: a publish without a confirm has not arrived. */
export type RowCause = Cause | 'lost'
export type RowOutcome = RefusalOutcome | 'loss'

/** A section of the manual, as a link below `packages/docs`, and words of the paragraph in it. */
export type Paragraph = readonly [section: string, words: string]

export interface CauseRow {
  readonly causes: readonly RowCause[]
  readonly outcomes: readonly RowOutcome[]
  readonly faults: readonly Fault[]
  readonly on: readonly PathPart[]
  readonly afterMs: number
  readonly paragraph: Paragraph
}

/** The simulated nodes detect a failure, or the return of a node, within one second. The second one is for their lanes. */
const DETECTION_MS = 2_000
/** The sides of a partition also elect their leaders, and compare their histories. */
const MERGE_MS = 4_000
/** A worker holds a redelivered message until its next commit, which then waits for the new leader. */
const REDELIVERY_MS = 4_000
/** The next reservation of indexes needs a metadata quorum, which may be missing until the workload's faults end. */
const RESERVATION_MS = 15_000
/** A stop can be shorter than the interval at which the ledger of unconfirmed publishes looks for faults. */
const OBSERVATION_MS = 10
/** A message stays lost when the replica that has corrupted it is removed. */
const WHOLE_RUN_MS = 600_000

/** A refused request ends its channel or connection, depending on the protocol. */
const CLOSES: readonly RowOutcome[] = ['close', 'closeChannel']
const DISCONNECTIONS: readonly Fault[] = [...OUTAGES, 'laneBreak']

export const CAUSE_TABLE = {
  leaderDown: {
    causes: ['leaderUnreachable'],
    outcomes: ['nack', ...CLOSES],
    faults: [...DISCONNECTIONS, 'queueDown'],
    on: ['node', 'leader'],
    afterMs: DETECTION_MS,
    paragraph: ['clustering.md#consumers-and-publishers-during-a-stall', 'Publishes with confirms are nacked'],
  },
  leaderGone: {
    causes: ['leaderUnreachable'],
    outcomes: ['cancel'],
    faults: [...OUTAGES, 'queueDown'],
    on: ['leader'],
    afterMs: DETECTION_MS,
    paragraph: ['clustering.md#consumers-and-publishers-during-a-stall', "cancelled when its queue's node is gone"],
  },
  transientQueueGone: {
    causes: ['leaderUnreachable'],
    outcomes: ['drop'],
    faults: OUTAGES,
    on: ['transientLeader'],
    afterMs: DETECTION_MS,
    paragraph: ['publisher-confirms.md#publishes-without-confirms', 'not durable, until its node is gone'],
  },
  failover: {
    causes: ['leaderChanged'],
    outcomes: ['nack'],
    faults: [...DISCONNECTIONS, 'sessionBreak'],
    on: ['node', 'replicas'],
    afterMs: DETECTION_MS,
    paragraph: ['publisher-confirms.md#publisher-confirms', 'the message may still have been stored'],
  },
  tooFewReplicas: {
    causes: ['tooFewReplicas'],
    outcomes: ['nack', ...CLOSES],
    faults: [...DISCONNECTIONS, 'catchUp'],
    on: ['node', 'replicas'],
    afterMs: DETECTION_MS,
    paragraph: ['publisher-confirms.md#publisher-confirms', 'has too few replicas in sync'],
  },
  redeliveredInCommit: {
    causes: ['leaderChanged', 'messageLocked'],
    outcomes: CLOSES,
    faults: DISCONNECTIONS,
    on: ['node', 'replicas'],
    afterMs: REDELIVERY_MS,
    paragraph: ['transactions.md#outcomes-of-a-commit', 'a message that it acknowledges was redelivered'],
  },
  interruptedCommit: {
    causes: ['commitInterrupted'],
    outcomes: CLOSES,
    faults: OUTAGES,
    on: ['node', 'replicas'],
    afterMs: DETECTION_MS,
    paragraph: ['transactions.md#outcomes-of-a-commit', 'A queue is down'],
  },
  consumerReplaced: {
    causes: ['exclusiveConflict'],
    outcomes: ['close'],
    faults: DISCONNECTIONS,
    on: ['node', 'leader'],
    afterMs: DETECTION_MS,
    paragraph: ['guarantees.md#what-holds-for-a-client', 'Exclusive use stays exclusive'],
  },
  nodeIsolated: {
    causes: ['nodeIsolated'],
    outcomes: ['nack', ...CLOSES],
    faults: OUTAGES,
    on: ['node', 'majority'],
    afterMs: MERGE_MS,
    paragraph: ['clustering.md#stalled-and-unreachable-nodes', 'It also keeps its client connections, unless'],
  },
  noQuorum: {
    causes: ['noMetadataQuorum'],
    outcomes: ['nack', ...CLOSES],
    faults: OUTAGES,
    on: ['node', 'majority', 'raftLeader'],
    afterMs: MERGE_MS,
    paragraph: ['network-partitions.md#detecting-and-recovering-from-a-partition', 'serves without a majority'],
  },
  outOfIndexes: {
    causes: ['queueNotReady'],
    outcomes: ['nack'],
    faults: ['aging'],
    on: ['leader'],
    afterMs: RESERVATION_MS,
    paragraph: ['limits.md#messages-in-the-life-of-a-queue', 'queue cannot reserve message indexes'],
  },
  otherSide: {
    causes: ['noMetadataQuorum', 'queueDeleted', 'notFound', 'unroutable'],
    outcomes: ['drop', 'nack', 'cancel', ...CLOSES],
    faults: OUTAGES,
    on: ['majority'],
    afterMs: MERGE_MS,
    paragraph: ['autoheal.md#limits-of-autoheal', 'the bindings that were added on the other'],
  },
  fullDisk: {
    causes: ['diskFull', 'queueNotReady'],
    outcomes: ['nack', ...CLOSES],
    faults: ['fullDisk'],
    on: ['node', 'replicas'],
    afterMs: DETECTION_MS,
    paragraph: ['guarantees.md#failures', 'a disk is full'],
  },
  hungDisk: {
    causes: ['diskHung', 'queueNotReady'],
    outcomes: ['nack', ...CLOSES],
    faults: ['hungDisk'],
    on: ['node', 'replicas'],
    afterMs: DETECTION_MS,
    paragraph: ['clustering.md#slow-and-hung-nodes', 'From about 12 seconds on, publishes are nacked'],
  },
  corruptMessage: {
    causes: ['messageDamaged', 'streamRetention'], // A consumer group cannot tell a corrupt chunk from a removed one.
    outcomes: ['drop', 'nack', 'cancel', ...CLOSES],
    faults: ['corruption'],
    on: ['node', 'replicas'],
    afterMs: WHOLE_RUN_MS,
    paragraph: ['guarantees.md#when-a-message-is-lost', 'corrupts'],
  },
  publisherCrashed: {
    causes: ['lost'],
    outcomes: ['loss'],
    faults: ['crash'],
    on: ['node'],
    afterMs: 0,
    paragraph: ['publisher-confirms.md#publishes-without-confirms', 'a crash loses those in memory'],
  },
  stopWithoutSpace: {
    causes: ['diskFull', 'lost'],
    outcomes: ['drop', 'loss'],
    faults: ['stopOnFullDisk'],
    on: ['node'],
    afterMs: OBSERVATION_MS,
    paragraph: ['guarantees.md#what-holds-for-a-client', 'stops without disk space for it'],
  },
} as const satisfies Record<string, CauseRow>

export type RowName = keyof typeof CAUSE_TABLE

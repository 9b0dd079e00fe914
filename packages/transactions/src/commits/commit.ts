/** The work of one transaction of a client, in any protocol, and the possible outcomes of its commit. */

import type { GroupSettlement, QueueHandle } from '@warren/broker'
import type { Demand } from '@warren/broker/transactions'
import { type Cause, type LogIndex, MessageRef, type QueueUid } from '@warren/kernel'
import { admittanceOf, isRefusal, isTransactionQueue, type QueueRecord, readTransactionHeaders } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import { headerLookup } from '../transactional-exchange/transaction-messages.ts'

export interface CommitPublish {
  readonly targets: readonly QueueHandle[]
  /** A copy of the record, or a large message that is pinned in the memory that received it. */
  readonly buffered: Buffer | MessageRef
  /** Counted from the commit; `NO_TTL` if no exchange delays the message. */
  readonly delayMs: number
  /** The transaction also removes the message with the same deduplication id from each of `targets`. */
  readonly isReplacement?: true
}

/** The messages that a commit removes from one queue. */
export interface Removals {
  readonly acks: LogIndex[]
  /** The rejected messages, each with its new AMQP 1.0 annotations in base64, or with an empty text. */
  readonly discards: [index: LogIndex, annotations: string][]
}

export interface Commit {
  /** The handles must be current, and the messages must stay valid until the commit has an outcome. */
  readonly publishes: readonly CommitPublish[]
  /** Only for queues that exist, and not for streams. */
  readonly removals: ReadonlyMap<QueueUid, Removals>
  /** The acknowledgements and rejections of consumer groups, by stream. */
  readonly groups?: ReadonlyMap<QueueUid, readonly GroupSettlement[]> | undefined
  /** The messages that wait in the commit queue, by target. Each target must have space for them (STAGED-2). */
  readonly staged?: ReadonlyMap<QueueHandle, Demand>
  readonly client: { readonly isOpen: boolean; readonly host: { waitAtGate(gate: FlowGate): void } }
}

/** `rolledBack`: nothing has taken effect, and nothing will. `unknown`: the commit may have taken effect, or may still. */
export type CommitOutcome =
  | { readonly kind: 'committed' }
  | { readonly kind: 'rolledBack' | 'unknown'; readonly reason: string; readonly cause: Cause }

export type CommitDone = (outcome: CommitOutcome) => void

export const COMMITTED: CommitOutcome = { kind: 'committed' }
export const UNANSWERED: CommitOutcome = {
  kind: 'unknown',
  reason: 'the leader of a queue did not respond',
  cause: 'leaderUnreachable',
}

const OBSTACLES = {
  refused: 'is full, or refuses a message',
  unsafe: 'has too few replicas in sync',
  unavailable: 'is unavailable',
  expired: 'has expired or was deleted',
  diskFull: 'is on a node whose disk is full',
  removed: 'no longer has a message that the transaction acknowledges',
  repeated: 'has delivered a message twice, and the transaction settles both deliveries',
  busy: 'has a message of this transaction locked for another one',
  reassigned: 'has been reassigned to another member of the consumer group',
  scattered: 'has too many unacknowledged messages between the settled ones of a consumer group',
} as const

/** Why a queue cannot take part in a commit. */
export type Obstacle = keyof typeof OBSTACLES

const OBSTACLE_CAUSES: Readonly<Record<Obstacle, Cause>> = {
  refused: 'transactionRefused',
  unsafe: 'tooFewReplicas',
  unavailable: 'leaderUnreachable',
  expired: 'queueDeleted',
  diskFull: 'diskFull',
  removed: 'leaderChanged',
  repeated: 'leaderChanged',
  busy: 'messageLocked',
  reassigned: 'transactionRefused',
  scattered: 'transactionRefused',
}

/** The exact cause of an obstacle that has several, if the queue has just reported that obstacle from `admitAll`. */
export function exactCause(queue: { readonly refusalCause: Cause }, obstacle: Obstacle): Cause | undefined {
  return obstacle === 'refused' || obstacle === 'unsafe' ? queue.refusalCause : undefined
}

export function rolledBack(
  { name }: Pick<QueueRecord, 'name'>,
  obstacle: Obstacle,
  cause = OBSTACLE_CAUSES[obstacle],
): CommitOutcome {
  return { kind: 'rolledBack', reason: `queue '${name}' ${OBSTACLES[obstacle]}`, cause }
}

export function readPublish({ buffered, isReplacement }: CommitPublish, message: MessageRef): void {
  if (buffered instanceof MessageRef) message.copyFrom(buffered)
  else message.read(buffered, 0, buffered.length)
  if (isReplacement) message.markAsReplacement()
}

/** The indexes of the removed messages. A client can receive a message twice, and settle both deliveries. */
export function removedBy({ acks, discards }: Removals): ReadonlySet<LogIndex> {
  const indexes = new Set(acks)
  for (const [index] of discards) indexes.add(index)
  return indexes
}

/** Finds or adds the demand on `target`. */
export function demandOn(demands: Map<QueueHandle, Demand>, target: QueueHandle): Demand {
  const known = demands.get(target)
  if (known !== undefined) return known
  const demand = { count: 0, bodyBytes: 0 }
  demands.set(target, demand)
  return demand
}

/** Adds a message to the demand on `target`. */
export function addDemand(demand: Demand, target: { readonly record: QueueRecord }, message: MessageRef): void {
  if (isTransactionQueue(target.record.name)) {
    // The publisher has validated the headers.
    const read = readTransactionHeaders(headerLookup(message), message.bodyBytes, 'stored')
    demand.entries ??= []
    if (read.ok) demand.entries.push(read.value)
    if (read.ok && read.value.outcome !== undefined) return
  }
  if (isRefusal(admittanceOf(target.record.settings, 0, 0, message))) demand.hasRefused = true
  demand.count += 1
  demand.bodyBytes += message.bodyBytes
  demand.recordBytes = (demand.recordBytes ?? 0) + message.recordBytes
}

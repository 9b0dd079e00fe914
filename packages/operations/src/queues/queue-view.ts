/** A queue as operators see it: its definition from the metadata, its numbers from its leader. */

import type { NodeId } from '@warren/kernel'
import { isBelowMinimum, type MemberRecord, type PolicyDefinition, type QueueRecord, replicasMin } from '@warren/model'
import { showProcessId } from '../lists/process-id.ts'
import type { StatisticsJson } from '../node/node-reports.ts'

export type Members = ReadonlyMap<NodeId, MemberRecord>

export interface QueueView {
  readonly record: QueueRecord
  readonly isDown: boolean
  readonly members: Members
  readonly definition: PolicyDefinition | undefined
  /** Undefined when it is down, or its leader did not answer. */
  readonly statistics: StatisticsJson | undefined
}

/** `syncing`: mirrors are being filled, and have so many messages. minority: too few replicas are in step to confirm anything. */
export type QueueState = 'running' | 'down' | 'minority' | { readonly syncing: number }

/** Of a queue without messages, and of a message beside its body: measured on a node with 20,000 queues, and on one with a million messages. */
const QUEUE_BYTES = 1500
const MESSAGE_BYTES = 64
/** Of one that is only on disk: measured with twenty million. */
const PAGED_OUT_BYTES = 10

export function isQueueDown(record: QueueRecord, members: Members): boolean {
  return record.state === 'down' || members.get(record.leader)?.running !== true
}

export function queueState({ isDown, members, record, statistics }: QueueView): QueueState {
  if (isDown) return 'down'
  const syncing = mayBeSyncing(record, members) ? statistics?.syncing : undefined
  if (syncing !== undefined) return { syncing }
  return isBelowMinimum(record) ? 'minority' : 'running'
}

/** Only its leader knows. */
export function mayBeSyncing({ mirrors, syncSet }: QueueRecord, members: Members): boolean {
  return mirrors.some((node) => !syncSet.includes(node) && members.get(node)?.running === true)
}

/** RabbitMQ's is the part of the time in which what comes can be handed out at once; this is whether it can right now. */
export function consumerCapacity({ consumers, messagesReady }: StatisticsJson): number {
  return consumers > 0 && messagesReady === 0 ? 1 : 0
}

/** All of them, wherever they are in the queue. */
export function messagesIn(
  numbers: Pick<
    StatisticsJson,
    'messagesReady' | 'messagesUnacknowledged' | 'messagesDelayed' | 'messagesDeadLettered'
  >,
): number {
  const { messagesReady, messagesUnacknowledged, messagesDelayed = 0, messagesDeadLettered = 0 } = numbers
  return messagesReady + messagesUnacknowledged + messagesDelayed + messagesDeadLettered
}

/** Where contents are, by RabbitMQ's names. Those on disk are taken to be ready, and of the usual size. */
export function contentPlaces(statistics: StatisticsJson) {
  const { messagesReady, messageBytesReady, messageBytesUnacknowledged, messagesPagedOut = 0 } = statistics
  const pagedOut = Math.min(messagesPagedOut, messagesReady)
  const bytesPagedOut = pagedOut === 0 ? 0 : Math.round((messageBytesReady * pagedOut) / messagesReady)
  return {
    message_bytes_paged_out: bytesPagedOut,
    message_bytes_ram: messageBytesReady + messageBytesUnacknowledged - bytesPagedOut,
    messages_paged_out: pagedOut,
    messages_ram: messagesIn(statistics) - pagedOut,
    messages_ready_ram: messagesReady - pagedOut,
    messages_unacknowledged_ram: statistics.messagesUnacknowledged,
  }
}

export function queueMemoryBytes(statistics: StatisticsJson): number {
  const { message_bytes_ram: bytes, messages_ram: here, messages_paged_out: away } = contentPlaces(statistics)
  return QUEUE_BYTES + bytes + here * MESSAGE_BYTES + away * PAGED_OUT_BYTES
}

/** The process id of the connection that has an exclusive queue. The broker names a connection `node id:incarnation:serial`. */
export function queueOwner({ exclusiveOwner }: QueueRecord, members: Members): string | undefined {
  const [, id, incarnation, serial] = /^(.+):(\d+):(\d+)$/.exec(exclusiveOwner ?? '') ?? []
  const node = members.get(id as NodeId)?.name // Looked up only.
  if (node === undefined) return exclusiveOwner
  return showProcessId({ node, incarnation: Number(incarnation), serial: Number(serial) })
}

export function synchronisedMirrors({ mirrors, syncSet }: QueueRecord): readonly NodeId[] {
  return mirrors.filter((mirror) => syncSet.includes(mirror))
}

/** A classic queue with mirrors by policy; those of a quorum queue are its members. */
export function isMirrored({ mirrors, settings }: QueueRecord): boolean {
  return settings.type === 'classic' && (settings.mirroring !== undefined || mirrors.length > 0)
}

/** The replicas of a quorum queue, its leader first; undefined for a classic one. */
export function quorumMembers({ leader, mirrors, settings }: QueueRecord): readonly NodeId[] | undefined {
  return settings.type === 'quorum' ? [leader, ...mirrors] : undefined
}

/** Quorum queues that could confirm nothing without `node`, one of their members. O(queues). */
export function quorumCriticalQueues(queues: Iterable<QueueRecord>, node: NodeId): readonly QueueRecord[] {
  return [...queues].filter((queue) => {
    if (quorumMembers(queue)?.includes(node) !== true || queue.state === 'down') return false
    return queue.syncSet.filter((member) => member !== node).length < replicasMin(queue)
  })
}

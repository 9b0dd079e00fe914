/**
 * A queue's definition from the metadata together with the statistics from its leader, and values derived from them.
 */

import { ITEM_US, itemsPerSlice, type NodeId, ok, type QueueUid } from '@warren/kernel'
import {
  cannotForm,
  isBelowMinimum,
  isOfGroup,
  type MemberRecord,
  MQTT_SESSION_PREFIX,
  needsMajority,
  type PolicyDefinition,
  type QueueRecord,
  replicasMin,
} from '@warren/model'
import { z } from 'zod'
import { showProcessId } from '../lists/process-id.ts'
import { nextSlice } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { actionErrorText, defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { runOnNode } from '../registry/run-action.ts'

export type Members = ReadonlyMap<NodeId, MemberRecord>

export interface QueueView {
  readonly record: QueueRecord
  readonly isDown: boolean
  readonly members: Members
  readonly definition: PolicyDefinition | undefined
  /** Undefined if the queue is down or its leader did not respond. */
  readonly statistics: StatisticsJson | undefined
}

/** `syncing` counts the messages sent to synchronising mirrors. `minority`: too few replicas are in sync to confirm. */
type QueueState = 'running' | 'down' | 'minority' | { readonly syncing: number }

/** The memory overhead of an empty queue and of a message, measured with 20,000 queues and with a million messages. */
const QUEUE_BYTES = 1500
const MESSAGE_BYTES = 64
/** The overhead of a paged-out message, measured with twenty million. */
const PAGED_OUT_BYTES = 10

export function isQueueDown(record: QueueRecord, members: Members): boolean {
  return record.state === 'down' || members.get(record.leader)?.running !== true
}

/** True if the queue rejects publishes because it has too few replicas. */
export function isInMinority(record: QueueRecord, members: Members): boolean {
  if (isBelowMinimum(record)) return true
  return record.isForming && cannotForm(record, (node) => members.get(node)?.running === true)
}

export function queueState({ isDown, members, record, statistics }: QueueView): QueueState {
  if (isDown) return 'down'
  const syncing = mayBeSyncing(record, members) ? statistics?.syncing : undefined
  if (syncing !== undefined) return { syncing }
  return isInMinority(record, members) ? 'minority' : 'running'
}

/** True if a running mirror is not in sync. Only the leader knows whether it is being synchronised. */
export function mayBeSyncing({ mirrors, syncSet }: QueueRecord, members: Members): boolean {
  return mirrors.some((node) => !syncSet.includes(node) && members.get(node)?.running === true)
}

/**
 * 1 if a message could be delivered immediately, otherwise 0. RabbitMQ reports the fraction of time in which that
 * holds.
 */
export function consumerCapacity({ consumers, messagesReady }: StatisticsJson): number {
  return consumers > 0 && messagesReady === 0 ? 1 : 0
}

export function messagesIn(
  numbers: Pick<
    StatisticsJson,
    'messagesReady' | 'messagesUnacknowledged' | 'messagesDelayed' | 'messagesDeadLettered'
  >,
): number {
  const { messagesReady, messagesUnacknowledged, messagesDelayed = 0, messagesDeadLettered = 0 } = numbers
  return messagesReady + messagesUnacknowledged + messagesDelayed + messagesDeadLettered
}

/** The queue has had no publish and no delivery for at least this long. */
export function idleSeconds({ activity }: StatisticsJson): number {
  return Math.floor(activity.idleMs / 1000)
}

function bytesIn({ stream, messageBytesReady, messageBytesUnacknowledged }: StatisticsJson): number {
  return stream?.diskBytes ?? messageBytesReady + messageBytesUnacknowledged
}

/**
 * Splits the counts between memory and disk, with RabbitMQ's names. Paged-out messages are assumed to be ready and of
 * average size.
 */
export function contentPlaces(statistics: StatisticsJson) {
  const { messagesReady, messageBytesReady, messageBytesUnacknowledged, messagesPagedOut = 0 } = statistics
  const pagedOut = statistics.stream === undefined ? Math.min(messagesPagedOut, messagesReady) : messagesReady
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
  if (statistics.stream !== undefined) return QUEUE_BYTES // A stream's memory does not grow with its messages.
  const { message_bytes_ram: bytes, messages_ram: inMemory, messages_paged_out: pagedOut } = contentPlaces(statistics)
  return QUEUE_BYTES + bytes + inMemory * MESSAGE_BYTES + pagedOut * PAGED_OUT_BYTES
}

/**
 * The process id of the connection that owns an exclusive queue. The metadata stores it as `node
 * id:incarnation:serial`.
 */
export function queueOwner({ exclusiveOwner }: QueueRecord, members: Members): string | undefined {
  const [, id, incarnation, serial] = /^(.+):(\d+):(\d+)$/.exec(exclusiveOwner ?? '') ?? []
  const node = members.get(id as NodeId)?.name // Only looked up.
  if (node === undefined) return exclusiveOwner
  return showProcessId({ node, incarnation: Number(incarnation), serial: Number(serial) })
}

export function synchronisedMirrors({ mirrors, syncSet }: QueueRecord): readonly NodeId[] {
  return mirrors.filter((mirror) => syncSet.includes(mirror))
}

/** True only for a classic queue. The replicas of a quorum queue are called members. */
export function isMirrored({ mirrors, settings }: QueueRecord): boolean {
  return !needsMajority({ settings }) && (settings.mirroring !== undefined || mirrors.length > 0)
}

/** True for the queue of a persistent MQTT session that is a classic queue without a mirroring policy. */
export function isUnreplicatedSession({ name, settings, exclusiveOwner }: QueueRecord): boolean {
  return settings.mirroring === undefined && exclusiveOwner === undefined && name.startsWith(MQTT_SESSION_PREFIX)
}

/** The replicas of a quorum queue or a stream, leader first; undefined for a classic queue. */
export function quorumMembers(queue: QueueRecord): readonly NodeId[] | undefined {
  return needsMajority(queue) ? [queue.leader, ...queue.mirrors] : undefined
}

/** The running nodes for which a sync set does not show whether a queue can rely on them. */
export interface DegradedNodes {
  /** A queue readmits them as soon as it needs them (LATE-5), but they may be far behind (SAFESTOP-1). */
  readonly slow: readonly NodeId[]
  /** They could not confirm a message within seconds, even if they are in the sync set. */
  readonly unusable: readonly NodeId[]
}

const NONE_DEGRADED: DegradedNodes = { slow: [], unusable: [] }

/** The replicas with which the queue could confirm within seconds. */
export function usableReplicas(queue: QueueRecord, { slow, unusable }: DegradedNodes): readonly NodeId[] {
  const { syncSet, mirrors } = queue
  if (slow.length + unusable.length === 0) return syncSet
  const readmits = needsMajority(queue) && !isBelowMinimum(queue)
  const excluded = readmits ? slow.filter((each) => mirrors.includes(each) && isOfGroup(queue, each)) : []
  return [...new Set([...syncSet, ...excluded])].filter((member) => !unusable.includes(member))
}

/** True for a quorum queue or stream that could not confirm without `node`. */
export function isQuorumCritical(queue: QueueRecord, node: NodeId, degraded = NONE_DEGRADED): boolean {
  if (quorumMembers(queue)?.includes(node) !== true || queue.state === 'down') return false
  return usableReplicas(queue, degraded).filter((member) => member !== node).length < replicasMin(queue)
}

/** Per request: about 10 KiB of query and 400 KiB of response. */
const ASKED_AT_ONCE = 2000

export type QueueNumbers = ReadonlyMap<QueueUid, StatisticsJson>

/** `contents` adds the statistics that scan every message. Each leader that does not respond adds a warning. */
export async function queueNumbers(
  place: Place,
  records: readonly QueueRecord[],
  options: { readonly contents: boolean; readonly warnings: string[] },
): Promise<QueueNumbers> {
  const byLeader = Map.groupBy(records, ({ leader }) => leader)
  const found = new Map<QueueUid, StatisticsJson>()
  const ask = async (leader: NodeId, led: readonly QueueRecord[]): Promise<void> => {
    for (let at = 0; at < led.length; at += ASKED_AT_ONCE) {
      if (at > 0) await nextSlice()
      const batch = led.slice(at, at + ASKED_AT_ONCE).map(({ uid }) => uid)
      const answers = await runOnNode(place, queueStatistics, leader, { uids: batch, contents: options.contents })
      if (!answers.ok) {
        options.warnings.push(actionErrorText(answers.error))
        return
      }
      const nowMs = Date.now()
      batch.forEach((uid, index) => {
        const statistics = answers.value[index] ?? undefined
        if (statistics === undefined) return
        found.set(uid, statistics)
        place.app.lastSizes.record(uid, {
          messages: messagesIn(statistics),
          bytes: bytesIn(statistics),
          measured_at: nowMs,
        })
      })
    }
  }
  await Promise.all([...byLeader].map(([leader, led]) => ask(leader, led)))
  return found
}

/** In the order of `uids`; null for a queue that the node does not lead. */
export const queueStatistics = defineAction({
  name: 'queueStatistics',
  summary: 'Get the statistics of queues that a node leads',
  input: z.object({ uids: z.array(QUEUE_UID).readonly(), contents: z.boolean().optional() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  async run({ app }, { uids, contents = false }) {
    const found: (StatisticsJson | null)[] = []
    const sliceCount = itemsPerSlice(ITEM_US.queueStatistics)
    for (let at = 0; at < uids.length; at += sliceCount) {
      if (at > 0) await nextSlice()
      const batch = uids.slice(at, at + sliceCount)
      found.push(...(await Promise.all(batch.map(async (uid) => (await app.queueStatistics(uid, contents)) ?? null))))
    }
    return ok(found)
  },
})

/** The node to which an operator is moving the queue's leader. */
export function movingTo({ record: { move }, members }: Pick<QueueView, 'record' | 'members'>): string | undefined {
  return move?.isRequested === true ? members.get(move.to)?.name : undefined
}

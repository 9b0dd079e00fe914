/**
 * Resets the positions of a stream's consumers after a forced promotion (decision 0069). A stored position acknowledges
 * messages whose results may be in a queue that the standby site lacks.
 *
 * PROMOTED-1 The first chunk after a forced promotion restores the consumers' offsets, the groups' states, their
 * prepared settlements and the end of the parent partition to their values at the released index. It is appended before
 * the leader serves anything.
 * PROMOTED-2 The reset happens once. It is one chunk, and is due only while the log has no epoch that began with or after
 * the promotion. Every complete replica has that chunk, because it is part of the first leader's inherited log.
 * PROMOTED-3 All other entries stay, because they describe the messages of this same log: the publishers' sequences and
 * claims, the nodes' last batches, and the progress of restores and salvage. A claim ends with the next claim of its
 * name, and a node's last batch applies only to an incarnation that the promotion has ended.
 * PROMOTED-4 A group that is newer than the released index returns to the position at which it started. Without a
 * position, a group that starts at the stream's end would skip the messages in between.
 * PROMOTED-5 Any other offset that is newer than the released index returns to the start of the log, because the offset
 * at which its consumer started is unknown. While the log starts at offset 0, no stored offset can express that. The
 * offset is then deleted, with a warning, because a consumer that falls back to `next` skips messages.
 */
import { ChunkBuilder, type TrackingEntry } from '@warren/codec'
import {
  completeReplicas,
  historyPointOf,
  INTERNAL_STREAM_STATES,
  type Metadata,
  type QueueRecord,
} from '@warren/model'
import type { StreamLog, StreamTracking } from '@warren/storage'
import { PARENT_END_STATE } from './consuming/parent-gate.ts'
import { GROUP_STATE_PREFIX, type GroupState } from './groups/group-store.ts'
import { epochIdOf } from './leader/stream-leader.ts'
import { initialOffsetOf, offsetFloorEntry } from './protocol/offset-gaps.ts'
import type { StreamNode } from './replica/stream-node.ts'

/** Deleting an absent state changes nothing, but keeps the chunk from being empty (PROMOTED-2). */
const NO_CHANGE: TrackingEntry = { kind: 'state', name: INTERNAL_STREAM_STATES.promotion, value: undefined }

/** The most consumers that one log line names. */
const LOGGED_MAX = 100

/** Whether the log has no epoch since the promotion. The reset happens only once. */
export function isResetDue(metadata: Metadata, record: QueueRecord, log: StreamLog): boolean {
  const { lastChange } = metadata.sites
  if (lastChange === undefined || lastChange.isPlanned) return false

  const promotedAt = historyPointOf(metadata, lastChange.begunAt).index
  if (log.endIndex === 0) {
    // An empty log has no positions, but needs its floor. STREAM-9 allows a first chunk while it is the only replica.
    const isInherited = historyPointOf(metadata, record.uid).index < promotedAt
    return isInherited && completeReplicas(record).length === 1
  }

  const epochStarts = log.epochs.map(({ epoch }) => historyPointOf(metadata, epoch))
  return !epochStarts.some((start) => start.index >= promotedAt && metadata.includes(start))
}

/** PROMOTED-1. Appends nothing if `isWanted` has turned false while the log was read. */
export async function resetPositions(
  node: StreamNode,
  record: QueueRecord,
  log: StreamLog,
  isWanted: () => boolean,
): Promise<void> {
  const { current: metadata } = node.metadata
  if (log.endIndex === 0) await log.markVerified()
  const released = await log.trackingAt(node.released.indexIn(record.uid, log))
  if (!isWanted()) return

  const entries = resetEntries(released, log.tracking, log)
  const deleted = entries.filter((entry) => isDeletedOffset(entry, log.tracking)).map(({ name }) => name)
  const builder = new ChunkBuilder()
  for (const entry of [NO_CHANGE, ...entries]) builder.track(entry)
  const initialOffset = initialOffsetOf(record)
  // The floor is above every offset that the former leader can have used.
  builder.track(offsetFloorEntry(log, metadata.sites, 'promotion', initialOffset))
  log.append(builder, epochIdOf(record))

  const offsets = entries.filter(({ kind }) => kind === 'offset').length
  const fields = { vhost: record.vhost, stream: record.name, offsets }
  if (offsets > 0) node.log.info('standby promoted: stream consumers resume at their released offsets', fields)
  if (deleted.length === 0) return

  node.log.warn('standby promoted: new stream consumers have no stored offset: restart them from the first message', {
    ...fields,
    offsets: deleted.length,
    names: deleted.slice(0, LOGGED_MAX),
  })
}

/** The entries that turn the consumers' part of `current` into that of `released`. */
export function resetEntries(
  released: StreamTracking,
  current: StreamTracking,
  { firstOffset, endOffset }: Pick<StreamLog, 'firstOffset' | 'endOffset'>,
): TrackingEntry[] {
  const offsets = new Map(released.offsets)
  const states = new Map([...released.states].filter(([name]) => isConsumerState(name)))

  for (const name of namesOf(released.states, current.states)) {
    if (!name.startsWith(GROUP_STATE_PREFIX)) continue
    const group = name.slice(GROUP_STATE_PREFIX.length)
    const [before, now] = [groupState(released, name), groupState(current, name)]
    const hadPosition = offsets.has(group) || before?.isAtStart === true
    // Without a position, a group that starts at the end would skip messages.
    const start = hadPosition ? undefined : now?.start
    if (start !== undefined && start > 0) offsets.set(group, BigInt(start - 1))

    const state: GroupState = {
      missed: 0,
      ...before,
      ...(start !== undefined && { start, isAtStart: start === 0 || undefined }),
      generation: Math.max(before?.generation ?? 0, now?.generation ?? 0),
      holder: undefined,
      isRewound: undefined,
      deliveredEnd: endOffset, // The old site may have delivered every message.
    }
    states.set(name, JSON.stringify(state))
  }

  // A newer offset returns to the start of the log, because its consumer's start is unknown.
  for (const name of firstOffset > 0 ? current.offsets.keys() : []) {
    const hasPosition = offsets.has(name) || groupState({ states }, GROUP_STATE_PREFIX + name)?.isAtStart === true
    if (!hasPosition) offsets.set(name, BigInt(firstOffset - 1))
  }

  const entries: TrackingEntry[] = []
  for (const name of namesOf(offsets, current.offsets)) {
    const value = offsets.get(name)
    if (value !== current.offsets.get(name)) entries.push({ kind: 'offset', name, value })
  }
  for (const name of namesOf(states, current.states)) {
    const value = states.get(name)
    if (isConsumerState(name) && value !== current.states.get(name)) entries.push({ kind: 'state', name, value })
  }
  return entries
}

/** PROMOTED-5. A group is left out, because its state records where it starts. */
function isDeletedOffset({ kind, name, value }: TrackingEntry, { states }: StreamTracking): boolean {
  return kind === 'offset' && value === undefined && !states.has(GROUP_STATE_PREFIX + name)
}

/** All other entries describe the messages of this log, and stay. */
function isConsumerState(name: string): boolean {
  const isSettlement = name.startsWith(INTERNAL_STREAM_STATES.preparedCommit)
  return name.startsWith(GROUP_STATE_PREFIX) || isSettlement || name === PARENT_END_STATE
}

function groupState({ states }: Pick<StreamTracking, 'states'>, name: string): GroupState | undefined {
  const text = states.get(name)
  return text === undefined ? undefined : (JSON.parse(text) as GroupState) // Only `GroupStore` stores these names.
}

function namesOf(one: ReadonlyMap<string, unknown>, other: ReadonlyMap<string, unknown>): ReadonlySet<string> {
  return new Set([...one.keys(), ...other.keys()])
}

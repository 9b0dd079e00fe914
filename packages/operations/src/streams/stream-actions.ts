/** The state of a stream and its replicas, its offsets and sequences, and the removal of its oldest messages. */

import type { OffsetSpec, ReplicaStatus, StreamStatus, StreamTracking } from '@warren/broker'
import { ok } from '@warren/kernel'
import { INTERNAL_PUBLISHERS, isReservedName, NAME_BYTES_MAX, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { reportPurge } from '../changes/report-purge.ts'
import { shownNode } from '../node/group-view.ts'
import type { Place } from '../node/node-control.ts'
import { type ActionContext, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { confirmedRange, positionOf } from '../registry/counted-range.ts'
import { type FoundEffects, queueObject } from '../registry/effects.ts'
import { membersOf } from '../registry/run-action.ts'
import { askStream } from './stream-access.ts'

const OFFSET = z.int().min(0)

/** Offsets are those of messages, so the last and the committed one are -1 before the first message. */
export const streamStatus = defineQueueAction({
  name: 'streamStatus',
  summary: 'Get the offsets, size and replicas of a stream',
  destroys: false,
  permission: { tag: 'management' },
  async run(place, _input, queue) {
    const found = await askStream<StreamStatus>(place, queue, (stream, done) => stream.status(done))
    if (!found.ok) return found
    const status = found.value
    return ok({
      epoch: status.epoch,
      first_offset: status.firstOffset,
      committed_offset: status.committed.endOffset - 1,
      first_time: status.firstTimeMs ?? null,
      last_time: status.lastTimeMs ?? null,
      disk_bytes: status.diskBytes,
      segments: status.segments,
      replicas: status.replicas.map((replica) => replicaJson(replica, status, membersOf(place))),
    })
  },
  route: { at: 'GET /queues/:vhost/:name/stream', section: 'Streams', responds: 'json' },
  commands: [
    {
      name: 'stream_status',
      section: 'Streams',
      summary: 'Displays the replicas of a stream and their offsets',
      subject: { name: 'stream', text: 'stream name' },
      banner: 'Status of stream <stream> on node {node} ...',
      output: { kind: 'json' },
    },
  ],
})

/** The numbers are null for a replica that the leader is not connected to. */
function replicaJson(
  { node, role, isInSync, log }: ReplicaStatus,
  { readers, committed }: StreamStatus,
  members: ReturnType<typeof membersOf>,
) {
  return {
    node: shownNode(members, node),
    role,
    in_sync: isInSync,
    first_offset: log?.firstOffset ?? null,
    offset: log === undefined ? null : log.syncedOffset - 1,
    committed_offset: log === undefined ? null : Math.min(log.syncedOffset, committed.endOffset) - 1,
    segments: log?.segments ?? null,
    disk_bytes: log?.diskBytes ?? null,
    readers: readers[node] ?? 0,
    damaged: (log?.damaged ?? []).map(({ firstOffset, endOffset }) => ({ from: firstOffset, to: endOffset - 1 })),
  }
}

export const streamTracking = defineQueueAction({
  name: 'streamTracking',
  summary: "List a stream's stored offsets and the sequences of its named publishers",
  destroys: false,
  permission: { tag: 'management' },
  async run(place, _input, queue) {
    const found = await askStream<StreamTracking>(place, queue, (stream, done) => stream.tracking(done))
    if (!found.ok) return found
    const writers = [...found.value.sequences].filter(([name]) => !name.startsWith(INTERNAL_PUBLISHERS.salvage))
    return ok({ offsets: [...found.value.offsets], writers })
  },
  commands: [
    {
      name: 'list_stream_tracking',
      section: 'Streams',
      summary: 'Lists the stored offsets and publisher sequences of a stream',
      usage: '[--vhost <vhost>] <stream> [--all | --offset | --writer]',
      subject: { name: 'stream', text: 'stream name' },
      options: [
        { flags: '--all', text: 'list both (default)' },
        { flags: '--offset', text: 'list stored offsets' },
        { flags: '--writer', text: 'list the sequences of named publishers' },
      ],
      banner: 'Listing tracking information for stream <stream> ...',
      output: { kind: 'list', preset: 'type name tracking_value' },
    },
  ],
})

/** Needs the configure permission, because no publisher can lower a sequence, and doing so can admit duplicates. */
export const resetStreamPublisher = defineQueueAction({
  name: 'resetStreamPublisher',
  summary: "Delete a named publisher's stored sequence, so that the stream accepts lower publishing ids again",
  input: z.object({ publisher: z.string().min(1).max(NAME_BYTES_MAX) }),
  changesMessages: true,
  destroys: false,
  permission: { tag: 'management', queue: 'configure' },
  async run(place, { publisher }, queue) {
    // The broker's own sequences keep committed transactions and salvaged messages from being stored twice.
    if (isReservedName(publisher))
      return refusal('invalid', `cannot reset publisher '${publisher}': names that begin with 'amq.' are reserved`)
    const stored = await askStream<bigint | undefined>(place, queue, (stream, done) =>
      stream.tracked('sequence', publisher, done),
    )
    if (!stored.ok) return stored
    if (stored.value === undefined)
      return refusal('missing', `no publisher '${publisher}' on stream '${queue.name}' in vhost '${queue.vhost}'`)
    const deletion = { kind: 'sequence', name: publisher, value: undefined } as const
    return askStream<void>(place, queue, (stream, done) => stream.track([deletion], done))
  },
  route: { at: 'POST /queues/:vhost/:name/reset-publisher', section: 'Streams' },
  commands: [
    {
      name: 'reset_stream_publisher',
      section: 'Streams',
      summary: "Deletes a named publisher's stored sequence, so that the stream accepts lower publishing ids again",
      subject: { name: 'stream', text: 'stream name' },
      arguments: [{ name: 'publisher', text: 'publisher name, as shown by list_stream_tracking --writer' }],
      banner: 'Resetting publisher <publisher> of stream <stream> in vhost {vhost} ...',
    },
  ],
})

export const truncateStream = defineQueueAction({
  name: 'truncateStream',
  summary: 'Delete the messages of a stream that precede an offset or a time',
  input: z.object({
    offset: OFFSET.optional().describe('The first offset to keep'),
    time: z.string().optional().describe('Instead of offset: the ISO 8601 time of the first message to keep'),
  }),
  changesMessages: true,
  destroys: true,
  permission: { tag: 'management', queue: 'configure' },
  async run(place, start, queue) {
    const first = await firstKept(place, queue, start)
    if (!first.ok) return first
    const removed = await askStream<number>(place, queue, (stream, done) => stream.truncate(first.value, done))
    reportPurge(place, queue, removed, `truncated before offset ${first.value}`)
    return removed.ok ? ok({ messages: removed.value, first_offset: first.value }) : removed
  },
  async dryRun(place, start, queue) {
    const first = await firstKept(place, queue, start)
    if (!first.ok) return first
    return removalOf(place, queue, { before: first.value, reason: `the stream is truncated at offset ${first.value}` })
  },
  route: { at: 'POST /queues/:vhost/:name/truncate', section: 'Streams', responds: 'json' },
  commands: [
    {
      name: 'truncate_stream',
      section: 'Streams',
      summary: 'Deletes the messages of a stream that precede an offset or a time. purge_queue deletes all',
      usage: '[--vhost <vhost>] <stream> (--offset <offset> | --time <time>)',
      subject: { name: 'stream', text: 'stream name' },
      options: [
        { flags: '--offset <offset>', text: 'the first offset to keep', isNumber: true },
        { flags: '--time <time>', text: 'keep the messages written from this ISO 8601 time on' },
      ],
      banner: 'Truncating stream <stream> in vhost {vhost} ...',
      output: { kind: 'json', text: 'Messages deleted: {value.messages}. First offset: {value.first_offset}.' },
      refusesUnknownOptions: true,
    },
  ],
})

export const compactStream = defineQueueAction({
  name: 'compactStream',
  summary: "Compact a stream on its leader's node now",
  changesMessages: true,
  destroys: true,
  permission: { tag: 'management', queue: 'configure' },
  run: (place, _input, queue) => askStream<void>(place, queue, (stream, done) => stream.compact(done)),
  dryRun(place, _input, queue) {
    const key = queue.settings.stream?.compactionKey
    const reason = `compaction keeps only the latest message for each value of the header ${key}`
    return removalOf(place, queue, { before: key === undefined ? 0 : Infinity, reason })
  },
  route: { at: 'POST /queues/:vhost/:name/compact', section: 'Streams' },
  commands: [
    {
      name: 'compact_stream',
      section: 'Streams',
      summary: "Compacts a stream that has a compaction key now, on its leader's node",
      subject: { name: 'stream', text: 'stream name' },
      banner: 'Compacting stream <stream> in vhost {vhost} ...',
    },
  ],
})

/** A confirmed truncation stops at the end of its counted messages, also if its time or offset lies beyond that. */
async function firstKept(
  place: ActionContext,
  queue: QueueRecord,
  { offset, time }: { readonly offset?: number | undefined; readonly time?: string | undefined },
): Promise<Outcome<number>> {
  const timeMs = Date.parse(time ?? '')
  if ((offset === undefined) === (time === undefined)) return refusal('invalid', 'give either an offset or a time')
  if (time !== undefined && !(/^\d{4}-\d\d-\d\d/.test(time) && timeMs >= 0))
    return refusal('invalid', `'${time}' is not an ISO 8601 time, such as 2026-01-31T12:00Z`)
  const spec: OffsetSpec = offset === undefined ? { kind: 'timestamp', timeMs } : { kind: 'offset', offset }
  const range = confirmedRange(place, queue)
  if (!range.ok) return range
  const first = await askStream<number>(place, queue, (stream, done) => stream.resolve(spec, done))
  if (!first.ok || range.value === undefined) return first
  return ok(Math.min(first.value, range.value.first + range.value.count))
}

/**
 * The messages before an offset, or all that compaction may remove if `before` is Infinity. In a compacted stream, not
 * every offset has a message.
 */
async function removalOf(
  place: Place,
  queue: QueueRecord,
  { before, reason }: { readonly before: number; readonly reason: string },
): Promise<Outcome<FoundEffects>> {
  const status = await askStream<StreamStatus>(place, queue, (stream, done) => stream.status(done))
  if (!status.ok) return status
  const { firstOffset: first, endOffset } = status.value
  const count = Math.max(0, Math.min(before, endOffset) - first)
  const limit = queue.settings.stream?.compactionKey !== undefined && ({ at_most: true } as const)
  return ok({
    messages: [{ object: queueObject(queue), fate: 'lost', count, unacknowledged: 0, ...limit, reason }],
    positions: before === Infinity ? [] : [positionOf(queue, { first, last: Math.max(0, first + count - 1), count })],
  })
}

/** The lag of consumer groups, and moving or deleting their offsets. A stored offset of a stream client counts as a group. */

import type { GroupFacts, GroupReply, GroupRequest, OffsetSpec } from '@warren/broker'
import { type NodeId, ok, type QueueUid, type VhostName } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { type ActionContext, defineAction, type Outcome, type Permission, refusal } from '../registry/action.ts'
import type { FoundEffects, ObjectEffect } from '../registry/effects.ts'
import { VHOST } from '../registry/fields.ts'
import { allOf, partitionRecords, streamRecords, streamsNamed } from './partitions.ts'
import { askStream } from './stream-access.ts'

export type GroupLag = {
  readonly vhost: string
  readonly super_stream: string | null
  readonly stream: string
  readonly group: string
  /** The last offset that was processed: -1 before the first message, and null if none is stored. */
  readonly offset: number | null
  /** The offsets from the group's position to the end of the stream, without those that retention has removed. */
  readonly lag: number
  /** The age of the oldest of those messages. */
  readonly lag_seconds: number
  /** The messages that retention removed before the group read them. */
  readonly missed: number
  readonly active_member: string | null
  readonly members: readonly { readonly name: string; readonly node: string; readonly active: boolean }[]
}

/** A stream that cannot commit does not respond. It must not delay the metrics beyond Prometheus's timeout of 10 s. */
const LIST_WAIT_MS = 5_000
const GROUP = z.string().min(1).max(1_000)
const GROUP_OF_STREAM = { vhost: VHOST, stream: z.string(), group: GROUP }
const TO_CHANGE_GROUP: Permission<{ readonly vhost: VhostName; readonly stream: string }, undefined> = {
  tag: 'management',
  resources: ({ vhost, stream }, metadata) =>
    (streamRecords(metadata, vhost, stream) ?? []).map(({ name }) => ({ access: 'read', kind: 'queue', name })),
  text: 'read the stream or its partitions',
}

export const listStreamGroups = defineAction({
  name: 'listStreamGroups',
  summary: 'List the consumer groups of streams, with their offsets, lag and members in each partition',
  input: z.object({
    vhost: VHOST.optional(),
    stream: z.string().optional(),
    group: GROUP.optional().describe('Only this group'),
  }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost, stream, group }) {
    const { app, user } = context
    if (stream !== undefined && vhost === undefined) return refusal('invalid', '"stream" needs "vhost"')
    if (app.isStandby)
      return refusal('conflict', 'a standby node cannot list consumer groups: use a node of the primary site')

    const streams =
      stream !== undefined && vhost !== undefined
        ? streamsNamed(context, vhost, stream)
        : ok(
            [...app.metadata.queues(vhost)].filter(
              (record) => isStream(record) && user?.seesVhost(record.vhost) !== false,
            ),
          )
    if (!streams.ok) return streams
    // One unavailable stream fails a question about it, but not the whole list.
    const lags =
      stream === undefined
        ? ok(await groupLags(context, streams.value))
        : allOf(await Promise.all(lagsOf(context, streams.value)))
    return lags.ok ? ok(lags.value.flat().filter((lag) => group === undefined || lag.group === group)) : lags
  },
  route: {
    at: 'GET /stream-groups /stream-groups/:vhost /stream-groups/:vhost/:name',
    section: 'Streams',
    parameters: { name: 'stream' },
    responds: 'json',
  },
  commands: [
    {
      name: 'list_stream_lag',
      section: 'Streams',
      summary: 'Lists the offset and lag of each consumer group and stored offset, for each partition',
      usage: '[<stream>] [--group <group>] [--vhost <vhost>]',
      arguments: [{ name: 'stream', text: 'name of a stream or a super stream', isOptional: true }],
      options: [{ flags: '--group <group>', text: 'only this group' }],
      banner: 'Listing the lag of stream consumers in vhost {vhost} ...',
      output: {
        kind: 'list',
        preset: 'stream group offset lag lag_seconds missed members',
        rows: (groups) => ({ rows: groups.map(({ members, ...group }) => ({ ...group, members: members.length })) }),
      },
      catchesUp: true,
    },
    {
      name: 'list_stream_consumer_groups',
      section: 'Streams',
      summary: 'Lists the groups that have consumers in a virtual host',
      banner: 'Listing stream consumer groups ...',
      output: {
        kind: 'list',
        preset: 'stream reference partition_index consumers',
        columns: 'stream reference partition_index consumers',
      },
      catchesUp: true,
    },
    {
      name: 'list_stream_group_consumers',
      section: 'Streams',
      summary: 'Lists the consumers of a group',
      usage: '--stream <stream> --reference <reference> [--vhost <vhost>]',
      options: [
        { flags: '--stream <stream>', text: 'stream name' },
        { flags: '--reference <reference>', text: 'name of a consumer group or a stored offset', field: 'group' },
      ],
      banner: 'Listing group consumers ...',
      output: {
        kind: 'list',
        preset: 'subscription_id connection_name state',
        columns: 'subscription_id connection_name state',
      },
      catchesUp: true,
    },
  ],
})

/** Omits the streams that do not respond in time. */
export async function groupLags(place: Place, streams: readonly QueueRecord[]): Promise<readonly GroupLag[]> {
  let timer: NodeJS.Timeout | undefined
  const deadline = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), LIST_WAIT_MS)
  })
  const answers = await Promise.all(lagsOf(place, streams).map((lags) => Promise.race([lags, deadline])))
  clearTimeout(timer)
  return answers.flatMap((lags) => (lags?.ok === true ? lags.value : []))
}

function lagsOf(place: Place, streams: readonly QueueRecord[]): Promise<Outcome<readonly GroupLag[]>>[] {
  const { metadata } = place.app
  const superStreams = new Map<QueueUid, string>()
  for (const vhost of new Set(streams.map((record) => record.vhost))) {
    for (const { name } of metadata.exchanges(vhost)) {
      for (const { uid } of partitionRecords(metadata, vhost, name) ?? []) superStreams.set(uid, name)
    }
  }
  return streams.map(async (record) => {
    const groups = await ask(place, record, { kind: 'describe' })
    if (!groups.ok) return groups
    const lags = (groups.value.groups ?? []).map((group) => lagOf(place, record, group, superStreams.get(record.uid)))
    return allOf(await Promise.all(lags))
  })
}

async function lagOf(
  place: Place,
  record: QueueRecord,
  group: GroupFacts,
  superStream?: string,
): Promise<Outcome<GroupLag>> {
  const { name, position, lag, missed } = group
  const timeMs =
    lag === 0
      ? ok(undefined)
      : await askStream<number | undefined>(place, record, (stream, done) => stream.timeAt(position ?? 0, done))
  if (!timeMs.ok) return timeMs
  const members = group.members.map(({ label, node, isActive }) => ({
    name: label,
    node: String(place.app.metadata.member(node as NodeId)?.name ?? node), // Only looked up.
    active: isActive,
  }))
  return ok({
    vhost: record.vhost,
    super_stream: superStream ?? null,
    stream: record.name,
    group: name,
    offset: position === undefined ? null : position - 1,
    lag,
    lag_seconds: Math.max(0, Math.floor((Date.now() - (timeMs.value ?? Number.POSITIVE_INFINITY)) / 1000)),
    missed,
    active_member: members.find(({ active }) => active)?.name ?? null,
    members,
  })
}

export const rewindStreamGroup = defineAction({
  name: 'rewindStreamGroup',
  summary: 'Set the offset at which a consumer group continues, in a stream or in all partitions of a super stream',
  input: z.object({
    ...GROUP_OF_STREAM,
    to: z.union([z.enum(['first', 'next']), z.int().min(0), z.iso.datetime({ offset: true })], {
      error: 'must be first, next, an offset, or a time such as 2026-01-31T12:00:00Z',
    }),
  }),
  changesMessages: true,
  destroys: true,
  permission: TO_CHANGE_GROUP,
  async run(context, { to, ...named }) {
    const streams = await streamsOfGroup(context, named)
    if (!streams.ok) return streams
    if (typeof to === 'number' && streams.value.length > 1) {
      return refusal('invalid', 'each partition has its own offsets: name one partition, or give a time')
    }
    const moved: { stream: string; offset: number }[] = []
    // Parents come first, so that an added partition waits for its parent again.
    for (const record of streams.value) {
      const position = await askStream<number>(context, record, (stream, done) => stream.resolve(offsetSpec(to), done))
      if (!position.ok) return position
      const stored = await ask(context, record, { kind: 'rewind', group: named.group, position: position.value })
      if (!stored.ok) return stored
      moved.push({ stream: record.name, offset: position.value })
    }
    return ok(moved)
  },
  dryRun(context, { to, ...named }) {
    const reason = `it continues at '${to}', skips any earlier messages that it has not read, and reads later ones again`
    return groupEffects(context, named, { change: 'harmed', reason })
  },
  route: {
    at: 'POST /stream-groups/:vhost/:name/:group/rewind',
    section: 'Streams',
    parameters: { name: 'stream' },
    responds: 'json',
  },
  commands: [
    {
      name: 'rewind_stream_group',
      section: 'Streams',
      summary: 'Sets where a consumer group continues, and lists the next offset in each partition',
      usage: '<stream> <group> <position> [--vhost <vhost>]',
      arguments: [
        { name: 'stream', text: 'name of a stream or a super stream' },
        { name: 'group', text: 'name of a consumer group or a stored offset' },
        {
          name: 'position',
          text: 'first, next, the next offset to deliver, or an ISO 8601 time',
          field: 'to',
          parse: (to) => ok(/^\d+$/.test(to) ? Number(to) : to),
        },
      ],
      banner: 'Rewinding group <group> of <stream> to <position> ...',
      output: { kind: 'list', preset: 'stream offset' },
      refusesUnknownOptions: true,
    },
  ],
})

function offsetSpec(to: string | number): OffsetSpec {
  if (typeof to === 'number') return { kind: 'offset', offset: to }
  return to === 'first' || to === 'next' ? { kind: to } : { kind: 'timestamp', timeMs: Math.max(0, Date.parse(to)) }
}

export const deleteStreamGroup = defineAction({
  name: 'deleteStreamGroup',
  summary: 'Delete the stored offsets of a consumer group that has no members',
  input: z.object(GROUP_OF_STREAM),
  changesMessages: true,
  destroys: true,
  permission: TO_CHANGE_GROUP,
  async run(context, named) {
    const streams = await streamsOfGroup(context, named)
    if (!streams.ok) return streams
    // The first partition knows all members of a super stream's group, so it refuses before anything is deleted.
    for (const record of streams.value) {
      const deleted = await ask(context, record, { kind: 'delete', group: named.group })
      if (!deleted.ok) return deleted
    }
    return ok(undefined)
  },
  dryRun: (context, named) => groupEffects(context, named, { change: 'deleted', reason: '' }),
  route: { at: 'DELETE /stream-groups/:vhost/:name/:group', section: 'Streams', parameters: { name: 'stream' } },
  commands: [
    {
      name: 'delete_stream_group',
      section: 'Streams',
      summary: 'Deletes the stored offsets of a consumer group that has no members',
      usage: '<stream> <group> [--vhost <vhost>]',
      arguments: [
        { name: 'stream', text: 'name of a stream or a super stream' },
        { name: 'group', text: 'name of a consumer group or a stored offset' },
      ],
      banner: 'Deleting group <group> of <stream> ...',
    },
  ],
})

export const activateStreamConsumer = defineAction({
  name: 'activateStreamConsumer',
  summary: "Deactivate a group's active consumer, and choose and activate one again",
  input: z.object(GROUP_OF_STREAM),
  destroys: false,
  permission: TO_CHANGE_GROUP,
  async run(context, named) {
    const streams = await streamsOfGroup(context, named)
    if (!streams.ok) return streams
    const request = { kind: 'activate', group: named.group } as const
    return allOf(await Promise.all(streams.value.map((record) => ask(context, record, request))))
  },
})

/** Deactivates and activates the active consumer of each group. A stream that does not respond is skipped. */
export async function reactivateGroups(place: Place, record: QueueRecord): Promise<void> {
  const active = (await groupLags(place, [record])).filter(({ active_member }) => active_member !== null)
  await Promise.all(active.map(({ group }) => ask(place, record, { kind: 'activate', group })))
}

/** Starts each group that reads all `parents` in the added partitions, so that a stopped group's lag includes them. */
export async function extendGroups(
  place: Place,
  parents: readonly QueueRecord[],
  added: readonly QueueRecord[],
): Promise<Outcome<unknown>> {
  const described = allOf(await Promise.all(parents.map((record) => ask(place, record, { kind: 'describe' }))))
  if (!described.ok) return described
  const counts = new Map<string, number>()
  for (const { name } of described.value.flatMap(({ groups }) => groups ?? [])) {
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  for (const [group, count] of counts) {
    if (count < parents.length) continue
    const request = { kind: 'position', group, start: 0 } as const
    const started = allOf(await Promise.all(added.map((record) => ask(place, record, request))))
    if (!started.ok) return started
  }
  return ok(undefined)
}

/** A consumer can store any offset with the read permission, so an operator needs no more. */
async function streamsOfGroup(
  context: ActionContext,
  { vhost, stream, group }: z.output<z.ZodObject<typeof GROUP_OF_STREAM>>,
): Promise<Outcome<readonly QueueRecord[]>> {
  const streams = streamsNamed(context, vhost, stream)
  if (!streams.ok) return streams
  const known = allOf(
    await Promise.all(streams.value.map((record) => ask(context, record, { kind: 'position', group }))),
  )
  if (!known.ok) return known
  const exists = known.value.some(({ isKnown }) => isKnown)
  return exists ? streams : refusal('missing', `no consumer group '${group}' on '${stream}' in vhost '${vhost}'`)
}

async function ask(place: Place, record: QueueRecord, request: GroupRequest): Promise<Outcome<GroupReply>> {
  const { streamGroups } = place.app.streams
  const reply = await askStream<GroupReply>(place, record, (stream, done) =>
    streamGroups.request(stream, request, done),
  )
  if (!reply.ok || reply.value.refusal === undefined) return reply
  const problem =
    reply.value.refusal === 'inUse' ? 'the group has members' : 'the stream stores too many offsets and groups'
  return refusal('rejected', `cannot change the group on stream '${record.name}': ${problem}`)
}

async function groupEffects(
  context: ActionContext,
  named: z.output<z.ZodObject<typeof GROUP_OF_STREAM>>,
  effect: Omit<ObjectEffect, 'object'>,
): Promise<Outcome<FoundEffects>> {
  const streams = await streamsOfGroup(context, named)
  if (!streams.ok) return streams
  return ok({ objects: [{ object: { kind: 'stream_group', vhost: named.vhost, name: named.group }, ...effect }] })
}

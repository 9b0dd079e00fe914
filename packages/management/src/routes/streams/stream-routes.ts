/** The state and retention of streams, super streams, and consumer groups with their lag. */
import { exactInteger } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import {
  addPartitions,
  addSuperStream,
  compactStream,
  deleteStreamGroup,
  deleteSuperStream,
  listStreamGroups,
  resetStreamPublisher,
  rewindStreamGroup,
  streamStatus,
  streamTracking,
  truncateStream,
} from '@warren/operations'
import { z } from 'zod'
import { actionEndpoint, deletedQueuesReply, perform, strictActionEndpoint } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { FREE_OBJECT, parseInput, QUERY_TEXT, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { byVhostAndName, queueViews, vhostsOf } from '../../endpoint/lookups.ts'
import { badRequest, existing } from '../../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { queueJson } from '../../views/queue-json.ts'

const GROUPS = {
  GET: strictEndpoint('management', listStreamGroups.summary, listGroups, {
    query: { group: QUERY_TEXT.describe('Only this group') },
  }),
}
const SUPER_STREAMS = { GET: strictEndpoint('management', 'List super streams', listSuperStreams) }
const SUPER_STREAM_BODY = z.object({
  partitions: z.union([z.int(), z.string()]).optional(),
  'binding-keys': z.string().optional().describe('Instead of partitions: keys separated by commas'),
  arguments: FREE_OBJECT.optional(),
})
const ON_PARTITIONS = 'configure and read the exchange, and configure and write its partitions'

export const STREAM_ROUTES: Resources = {
  '/queues/:vhost/:name/stream': { GET: strictActionEndpoint(streamStatus, { reply: (status) => json(status) }) },
  '/queues/:vhost/:name/truncate': { POST: strictActionEndpoint(truncateStream, { reply: (result) => json(result) }) },
  '/queues/:vhost/:name/compact': { POST: strictActionEndpoint(compactStream, { status: [204] }) },
  '/queues/:vhost/:name/reset-publisher': { POST: strictActionEndpoint(resetStreamPublisher, { status: [204] }) },
  '/stream/:vhost/:name/tracking': {
    GET: actionEndpoint(streamTracking, () => ({}), {
      reply: ({ offsets, writers }) => json({ offsets: exactValues(offsets), writers: exactValues(writers) }),
    }),
  },
  '/stream/super-streams': SUPER_STREAMS,
  '/stream/super-streams/:vhost': SUPER_STREAMS,
  '/stream/super-streams/:vhost/:name': {
    GET: strictEndpoint('management', 'Get a super stream with its partitions', showSuperStream),
    PUT: actionEndpoint(addSuperStream, superStreamInput, {
      body: SUPER_STREAM_BODY,
      status: [204],
      permissions: ON_PARTITIONS,
    }),
    DELETE: actionEndpoint(deleteSuperStream, superStreamOf, {
      permissions: 'configure the exchange and its partitions',
      reply: deletedQueuesReply,
    }),
  },
  '/stream/super-streams/:vhost/:name/partitions': {
    POST: strictEndpoint(
      'management',
      addPartitions.summary,
      (call, body) => perform(call, addPartitions, { ...superStreamOf(call), ...body }).then(() => NO_CONTENT),
      { body: addPartitions.input.pick({ partitions: true }).strict(), status: [204], permissions: ON_PARTITIONS },
    ),
  },
  '/stream-groups': GROUPS,
  '/stream-groups/:vhost': GROUPS,
  '/stream-groups/:vhost/:name': GROUPS,
  '/stream-groups/:vhost/:name/:group': {
    DELETE: strictEndpoint(
      'management',
      deleteStreamGroup.summary,
      (call) => perform(call, deleteStreamGroup, groupOf(call)).then(() => NO_CONTENT),
      { permissions: 'read the stream or its partitions' },
    ),
  },
  '/stream-groups/:vhost/:name/:group/rewind': {
    POST: strictEndpoint(
      'management',
      rewindStreamGroup.summary,
      async (call, body) => json(await perform(call, rewindStreamGroup, { ...groupOf(call), ...body })),
      { body: rewindStreamGroup.input.pick({ to: true }).strict(), permissions: 'read the stream or its partitions' },
    ),
  },
}

function exactValues(values: readonly (readonly [string, bigint])[]): Json {
  return Object.fromEntries(values.map(([name, value]) => [name, exactInteger(value) as Json]))
}

function superStreamOf(call: Call): { readonly vhost: VhostName; readonly name: string } {
  return { vhost: call.vhost, name: parameter(call, 'name') }
}

function groupOf(call: Call): { readonly vhost: VhostName; readonly stream: string; readonly group: string } {
  return { vhost: call.vhost, stream: parameter(call, 'name'), group: parameter(call, 'group') }
}

/** RabbitMQ's console sends the number as text, and needs one of the two fields. */
function superStreamInput(call: Call, body: JsonObject) {
  const { partitions, 'binding-keys': keys, arguments: given } = parseInput(SUPER_STREAM_BODY, body)
  if ((partitions === undefined) === (keys === undefined)) throw badRequest('Specify either partitions or binding-keys')
  return {
    ...superStreamOf(call),
    partitions: partitions === undefined ? undefined : Number(partitions),
    binding_keys: keys?.split(',').map((key) => key.trim()),
    arguments: given,
  }
}

async function listGroups(call: Call): Promise<Reply> {
  const { vhost, parameters, query } = call
  const input = { vhost: vhost || undefined, stream: parameters['name'], group: query.get('group') ?? undefined }
  return json(await perform(call, listStreamGroups, input))
}

function listSuperStreams(call: Call): Reply {
  const { metadata } = call.app
  const exchanges = vhostsOf(call).flatMap((vhost) => [...metadata.exchanges(vhost)])
  return json(
    exchanges.sort(byVhostAndName).flatMap(({ vhost, name }) => {
      const partitions = metadata.router.partitionsOf(vhost, name)
      return partitions === undefined
        ? []
        : [{ vhost, name, partitions: partitions.map((partition) => partition.name) }]
    }),
  )
}

/** Each partition is shown like a queue, with its binding key. */
async function showSuperStream(call: Call): Promise<Reply> {
  const { vhost, name } = superStreamOf(call)
  const { metadata } = call.app
  const partitions = existing(metadata.router.partitionsOf(vhost, name as ExchangeName)).flatMap((partition) => {
    const record = metadata.queue(vhost, partition.name)
    return record === undefined ? [] : [{ record, key: partition.bindingKey }]
  })
  const viewOf = await queueViews(
    call,
    partitions.map(({ record }) => record),
  )
  const shown = partitions.map(({ record, key }) => ({ ...queueJson(viewOf(record), call.growthOf), binding_key: key }))
  return json({ vhost, name, partitions: shown })
}

/** RabbitMQ's routes for stream tracking and super streams, and a super stream with the statistics of its partitions. */
import { exactInteger } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import { addSuperStream, deleteSuperStream, JSON_OBJECT, listSuperStreams, streamTracking } from '@warren/operations'
import { z } from 'zod'
import { actionEndpoint, deletedQueuesReply, strictAdapterEndpoint } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { parseInput, type Resources } from '../../endpoint/endpoint.ts'
import { queueViews } from '../../endpoint/lookups.ts'
import { badRequest, existing } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { queueJson } from '../../views/queue-json.ts'

const SUPER_STREAM_BODY = z.object({
  partitions: z.union([z.int(), z.string()]).optional(),
  'binding-keys': z.string().optional().describe('Instead of partitions: keys separated by commas'),
  arguments: JSON_OBJECT.optional(),
})
export const STREAM_ROUTES: Resources = {
  '/stream/:vhost/:name/tracking': {
    GET: actionEndpoint(streamTracking, () => ({}), {
      reply: ({ offsets, writers }) => json({ offsets: exactValues(offsets), writers: exactValues(writers) }),
    }),
  },
  '/stream/super-streams/:vhost/:name': {
    GET: strictAdapterEndpoint(listSuperStreams, showSuperStream, {
      summary: 'Get a super stream with its partitions',
    }),
    PUT: actionEndpoint(addSuperStream, superStreamInput, {
      body: SUPER_STREAM_BODY,
      status: [204],
      withoutVhost: () => badRequest('no_such_vhost'),
    }),
    DELETE: actionEndpoint(deleteSuperStream, superStreamOf, { reply: deletedQueuesReply }),
  },
}

function exactValues(values: readonly (readonly [string, bigint])[]): Json {
  return Object.fromEntries(values.map(([name, value]) => [name, exactInteger(value) as Json]))
}

function superStreamOf(call: Call): { readonly vhost: VhostName; readonly name: string } {
  return { vhost: call.vhost, name: parameter(call, 'name') }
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

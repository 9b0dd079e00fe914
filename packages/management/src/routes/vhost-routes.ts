/** Virtual hosts. */

import { ITEM_US, type VhostName } from '@warren/kernel'
import { isQueueType, type QueueType, type VhostRecord } from '@warren/model'
import {
  type ActionInput,
  addVhost,
  clusterTotals,
  deleteVhost,
  gatherRows,
  groupStates,
  inSlices,
  listVhosts,
  membersOf,
  setPermissions,
  showVhost,
  startVhost,
  updateVhost,
  type VhostFacts,
  vhostFacts,
} from '@warren/operations'
import type { Vhost } from '@warren/operations/types'
import { z } from 'zod'
import {
  actionEndpoint,
  adapterEndpoint,
  deletedQueuesReply,
  listEndpoint,
  pathEndpoint,
  perform,
  performAtPath,
} from '../endpoint/action-endpoint.ts'
import { flag, tagList } from '../endpoint/body-fields.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import { RATES_QUERY, type Resources, TAG_LIST } from '../endpoint/endpoint.ts'
import { statisticsOf } from '../endpoint/lookups.ts'
import { badRequest, existing } from '../http/http-error.ts'
import { CREATED, json, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'
import { addTo } from '../views/node-json.ts'
import { hasActivity, queueCounters, queueLengths } from '../views/queue-json.ts'
import { hasColumn } from '../views/selection.ts'

const VHOST_BODY = z.object({
  description: z.string().optional(),
  tags: TAG_LIST.optional(),
  default_queue_type: z.string().optional(),
  tracing: z.boolean().optional(),
})

export const VHOST_ROUTES: Resources = {
  '/vhosts': {
    GET: listEndpoint(listVhosts, async (call) => vhostsJson(call, await perform(call, listVhosts, {})), {
      query: RATES_QUERY,
    }),
  },
  // Not `:vhost`, because that must exist before the route runs.
  '/vhosts/:name': {
    GET: adapterEndpoint(showVhost, vhostReply, { query: RATES_QUERY }),
    PUT: adapterEndpoint(addVhost, putVhost, { summary: 'Create or update a virtual host', body: VHOST_BODY }),
    DELETE: actionEndpoint(deleteVhost, vhostOf, { reply: deletedQueuesReply }),
  },
  '/vhosts/:name/deletion/protection': {
    POST: actionEndpoint(updateVhost, (call) => ({ name: vhostOf(call).name, isProtected: true }), {
      summary: 'Protect a virtual host from deletion',
      status: [204],
    }),
    DELETE: actionEndpoint(updateVhost, (call) => ({ name: vhostOf(call).name, isProtected: false }), {
      summary: 'Remove the deletion protection',
    }),
  },
  '/vhosts/:vhost/start/:node': {
    POST: pathEndpoint(startVhost, { status: [204], withoutVhost: () => badRequest('no_such_vhost') }),
  },
}

async function vhostReply(call: Call): Promise<Reply> {
  const [shown = {}] = await vhostsJson(call, await performAtPath(call, showVhost))
  return json(shown)
}

function vhostOf(call: Call): VhostRecord {
  return existing(call.app.metadata.vhost(parameter(call, 'name') as VhostName)) // Looked up only.
}

async function vhostsJson(call: Call, vhosts: readonly VhostFacts[]): Promise<Vhost[]> {
  const { app, query } = call
  const members = membersOf(call)
  const cluster_state = Object.fromEntries(groupStates(members.values()))
  const names = vhosts.map(({ name }) => name)
  const counted = query.get('disable_stats') === 'true' ? undefined : await messageCounts(call, names)
  const traffic = counted !== undefined && hasColumn(query, /_oct/) ? await trafficOf(call) : undefined
  return vhosts.map(({ name, description, tags, isTraced, isProtected }) => ({
    cluster_state,
    default_queue_type: app.metadata.defaultQueueType(name) ?? 'undefined',
    description,
    metadata: {
      ...typeField(app.metadata.defaultQueueType(name)),
      description,
      tags,
      ...(isProtected ? { protected_from_deletion: true } : {}),
    },
    name,
    protected_from_deletion: isProtected,
    tags,
    tracing: isTraced,
    ...(counted?.get(name) ?? {}),
    ...(traffic?.get(name) ?? {}),
  }))
}

async function messageCounts(call: Call, names: readonly VhostName[]): Promise<ReadonlyMap<VhostName, JsonObject>> {
  const { app, growthOf } = call
  const queues = names.flatMap((vhost) => [...app.metadata.queues(vhost)])
  const numbers = await statisticsOf(call, queues)
  const sums = new Map<VhostName, { readonly lengths: Sum; readonly counters: Sum }>()
  await inSlices().each(queues, ITEM_US.queueRecord, ({ vhost, uid }) => {
    const statistics = numbers.get(uid)
    if (statistics === undefined) return
    const sum = sums.get(vhost) ?? { lengths: {}, counters: {} }
    addTo(sum.lengths, queueLengths(statistics))
    addTo(sum.counters, queueCounters(statistics))
    sums.set(vhost, sum)
  })
  if (hasColumn(call.query, /message_stats/)) {
    const columns = ['vhost', 'confirmed', 'nacked', 'returned', 'dropped']
    for (const row of (await gatherRows(call, { what: 'exchanges', columns })).rows) {
      const count = (name: string): number => Number(row[name])
      const counters = {
        confirm: count('confirmed'),
        nack: count('nacked'),
        return_unroutable: count('returned'),
        drop_unroutable: count('dropped'),
      }
      addTo(sums.get(row['vhost'] as VhostName)?.counters ?? {}, counters) // Looked up only.
    }
  }
  return new Map(
    Array.from(sums, ([vhost, { lengths, counters }]) => {
      const growth = growthOf(`vhost ${vhost}`, { ...lengths, ...counters })
      const stats = hasActivity(counters) ? { message_stats: growth.details(counters, 'msg_rates') } : {}
      return [vhost, { ...growth.details(lengths, 'lengths'), ...stats }]
    }),
  )
}

/** Bytes received and sent by the open and closed connections of each vhost that has had any. */
async function trafficOf(call: Call): Promise<ReadonlyMap<string, JsonObject>> {
  const [totals, { rows }] = await Promise.all([
    clusterTotals(call),
    gatherRows(call, { what: 'connections', columns: ['vhost', 'recv_oct', 'send_oct'] }),
  ])
  const closed = [...totals.values()].flatMap(({ vhostBytes }) => vhostBytes)
  const open = rows.map((row) => [String(row['vhost']), Number(row['recv_oct']), Number(row['send_oct'])] as const)
  const sums = new Map<string, Sum>()
  for (const [vhost, recv_oct, send_oct] of [...closed, ...open]) {
    const sum = sums.get(vhost) ?? {}
    addTo(sum, { recv_oct, send_oct })
    sums.set(vhost, sum)
  }
  return new Map(
    Array.from(sums, ([vhost, sum]) => [
      vhost,
      call.growthOf(`vhost traffic ${vhost}`, sum).details(sum, 'data_rates'),
    ]),
  )
}

type Sum = Record<string, number>

/** The user who creates a vhost gets full permissions in it, as in RabbitMQ. */
async function putVhost(call: Call, body: JsonObject): Promise<Reply> {
  const name = parameter(call, 'name') as VhostName // Checked by the metadata.
  const known = call.app.metadata.vhost(name)
  if (known !== undefined) {
    await perform(call, updateVhost, vhostChanges(call, known, body))
    return NO_CONTENT
  }
  const description = textOf(body['description'], 'description')
  await perform(call, addVhost, { name, defaultQueueType: typeIn(body), description, tags: tagList(body['tags']) })
  const { name: user } = call.caller.user
  // An administrator from an external backend has no record here, and gets its permissions from that backend.
  if (call.app.metadata.user(user) !== undefined) {
    await perform(call, setPermissions, { user, vhost: name, configure: '.*', write: '.*', read: '.*' })
  }
  if (flag(body, 'tracing')) await perform(call, updateVhost, { name, isTraced: true })
  return CREATED
}

/** Only the fields that differ, because clients write back what they have read. */
function vhostChanges(call: Call, vhost: VhostRecord, body: JsonObject): ActionInput<typeof updateVhost> {
  const [now] = vhostFacts(call.app.metadata, [vhost])
  const { description = now?.description } = body
  const type = typeIn(body)
  const tags = tagList(body['tags'])
  const isTraced = flag({ tracing: body['tracing'] ?? now?.isTraced ?? false }, 'tracing')
  return {
    name: vhost.name,
    description: description === now?.description ? undefined : textOf(description, 'description'),
    tags: body['tags'] === undefined || tags.join() === now?.tags.join() ? undefined : tags,
    isTraced: isTraced === now?.isTraced ? undefined : isTraced,
    defaultQueueType: type === now?.defaultQueueType ? undefined : type,
  }
}

/** Terraform sends back the text `undefined` that it read from a vhost without a default type. */
function typeIn(body: JsonObject): QueueType | undefined {
  const type = body['default_queue_type'] ?? body['defaultqueuetype'] // RabbitMQ 3.10 has the second.
  if (type === undefined || type === null || type === '' || type === 'undefined') return undefined
  if (isQueueType(type)) return type
  throw badRequest('invalid_queue_type')
}

function typeField(default_queue_type: string | undefined): JsonObject {
  return default_queue_type === undefined ? {} : { default_queue_type }
}

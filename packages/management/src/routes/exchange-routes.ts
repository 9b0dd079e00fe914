/** Exchanges and bindings. */

import { exactInteger, tableToPlain } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import type { BindingRecord, ExchangeRecord } from '@warren/model'
import { deleteExchange, exchangeName, JSON_OBJECT, listBindings, listExchanges } from '@warren/operations'
import type { Exchange } from '@warren/operations/types'
import { z } from 'zod'
import { adapterEndpoint, confirm, listEndpoint, performAtPath } from '../endpoint/action-endpoint.ts'
import { flag, tableOf } from '../endpoint/body-fields.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import {
  endpoint,
  type Items,
  PAGED_RATES_QUERY,
  QUERY_FLAG,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
} from '../endpoint/endpoint.ts'
import { exchangeOf } from '../endpoint/lookups.ts'
import { existing, notFound } from '../http/http-error.ts'
import { CREATED, json, list, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'
import { requestAsUser } from '../messaging/http-session.ts'
import {
  bindingJson,
  defaultBindingJson,
  isKeyOf,
  percentEncoded,
  propertiesKey,
  quotedKey,
} from '../views/binding-json.ts'
import { exchangeKey, exchangeSums } from '../views/exchange-counters.ts'
import { hasColumn, mapped, selected, withColumns } from '../views/selection.ts'

const EXCHANGE_BODY = z.object({
  type: z.string().default('direct'),
  durable: z.boolean().default(false),
  auto_delete: z.boolean().default(false),
  internal: z.boolean().default(false),
  arguments: JSON_OBJECT.optional(),
})
const BINDING_BODY = z.object({ routing_key: z.string().default(''), arguments: JSON_OBJECT.optional() })
const IF_UNUSED = QUERY_FLAG.describe('Refuse if the exchange has bindings')

const LIST = { GET: adapterEndpoint(listExchanges, exchangesReply, { query: PAGED_RATES_QUERY }) }
const LIST_BINDINGS = { GET: adapterEndpoint(listBindings, bindingsReply, { query: SORT_QUERY }) }
const OF_BINDINGS = {
  GET: listEndpoint(listBindings, bindingsBetween, {
    summary: 'List the bindings between a source and a destination',
    withoutVhost: 'runs',
  }),
  POST: endpoint('management', 'Create a binding', bind, {
    body: BINDING_BODY,
    status: [201],
    permissions: 'read the source and write to the destination',
  }),
}
const OF_BINDING = {
  GET: adapterEndpoint(listBindings, showBinding, { summary: 'Get a binding' }),
  DELETE: endpoint('management', 'Delete a binding', unbind, {
    permissions: 'read the source and write to the destination',
  }),
}

export const EXCHANGE_ROUTES: Resources = {
  '/exchanges': LIST,
  '/exchanges/:vhost': LIST,
  '/exchanges/:vhost/:name': {
    GET: adapterEndpoint(listExchanges, showExchange, { summary: 'Get an exchange', query: RATES_QUERY }),
    PUT: endpoint('management', 'Declare an exchange', declareExchange, {
      body: EXCHANGE_BODY,
      permissions: 'configure the exchange',
    }),
    DELETE: adapterEndpoint(deleteExchange, deleteAsUser, {
      query: { 'if-unused': IF_UNUSED },
      hasDryRun: true,
    }),
  },
  '/exchanges/:vhost/:name/bindings/source': {
    GET: listEndpoint(listBindings, (call) => exchangeBindings(call, 'source'), {
      summary: 'List the bindings from an exchange',
      withoutVhost: 'runs',
    }),
  },
  '/exchanges/:vhost/:name/bindings/destination': {
    GET: listEndpoint(listBindings, (call) => exchangeBindings(call, 'destination'), {
      summary: 'List the bindings to an exchange',
      withoutVhost: 'runs',
    }),
  },
  '/bindings': LIST_BINDINGS,
  '/bindings/:vhost': LIST_BINDINGS,
  '/bindings/:vhost/e/:source/:kind/:destination': OF_BINDINGS,
  '/bindings/:vhost/e/:source/:kind/:destination/:props': OF_BINDING,
}

function exchangeJson(exchange: ExchangeRecord): Exchange {
  return {
    arguments: tableToPlain(exchange.arguments, exactInteger) as JsonObject,
    auto_delete: exchange.autoDelete,
    durable: exchange.durable,
    internal: exchange.internal,
    name: exchange.name,
    ...(exchange.policy === undefined ? {} : { policy: exchange.policy }),
    type: exchange.type,
    vhost: exchange.vhost,
  }
}

/** The `message_stats` of exchanges, summed over all nodes. */
async function exchangeCounts(call: Call): Promise<(exchange: ExchangeRecord) => JsonObject> {
  const { query, growthOf } = call
  if (!hasColumn(query, /message_stats/) || query.get('disable_stats') === 'true') return () => ({})
  const { sums, isPartial } = await exchangeSums(call)
  return ({ vhost, name }) => {
    const key = exchangeKey(vhost, name)
    const sum = sums.get(key)
    return sum === undefined ? {} : { message_stats: growthOf(key, sum, isPartial).details(sum, 'msg_rates') }
  }
}

async function exchangesReply(call: Call): Promise<Reply> {
  const exchanges = await performAtPath(call, listExchanges, { isSorted: true })
  const countsOf = await exchangeCounts(call)
  return selected(
    exchanges.map((exchange) => ({ ...exchangeJson(exchange), ...countsOf(exchange) })),
    call.query,
    true,
  )
}

async function showExchange(call: Call): Promise<Reply> {
  const exchange = exchangeOf(call)
  const shown = { ...exchangeJson(exchange), ...(await exchangeCounts(call))(exchange) }
  const isPlain = call.query.get('disable_stats') === 'true'
  return json(isPlain ? shown : { ...shown, incoming: [], outgoing: [] })
}

async function declareExchange(call: Call, body: JsonObject): Promise<Reply> {
  const name = exchangeName(parameter(call, 'name'))
  const exists = call.app.metadata.exchange(call.vhost, name) !== undefined
  const spec = {
    exchange: name,
    arguments: tableOf(body),
    durable: flag(body, 'durable'),
    autoDelete: flag(body, 'auto_delete'),
    internal: flag(body, 'internal'),
    type: textOf(body['type'] ?? 'direct', 'type'),
  }
  await requestAsUser(call, spec, (channel, done) => channel.declareExchange(spec, done))
  return exists ? NO_CONTENT : CREATED
}

async function deleteAsUser(call: Call): Promise<Reply> {
  const { name } = exchangeOf(call)
  const ifUnused = call.query.get('if-unused') === 'true'
  await confirm(call, deleteExchange, { vhost: call.vhost, name, ifUnused })
  await requestAsUser(call, {}, (channel, done) => channel.deleteExchange({ exchange: name, ifUnused }, done))
  return NO_CONTENT
}

/** Every queue's binding to the default exchange comes first. */
async function bindingsReply(call: Call): Promise<Reply> {
  const parts = await performAtPath(call, listBindings)
  const items = function* (): Iterable<JsonObject> {
    for (const { queues, bindings } of parts) {
      for (const queue of queues) yield defaultBindingJson(queue)
      for (const binding of bindings) yield bindingJson(binding)
    }
  }
  if (call.query.has('sort') || call.query.has('sort_reverse')) return selected([...items()], call.query)
  return list(mapped(items(), withColumns(call.query)))
}

/** As in RabbitMQ, an exchange that does not exist has no bindings. */
function exchangeBindings(call: Call, end: 'source' | 'destination'): Items {
  const name = exchangeName(parameter(call, 'name'))
  const { metadata } = call.app
  if (end === 'source' && name === '') {
    return [...metadata.queues(call.vhost)].map(defaultBindingJson)
  }
  const isMeant = ({ source, destination }: BindingRecord): boolean =>
    end === 'source' ? source === name : destination.kind === 'exchange' && destination.name === name
  return [...metadata.bindings(call.vhost)].filter(isMeant).map(bindingJson)
}

function destinationKind(call: Call): 'queue' | 'exchange' {
  const kind = parameter(call, 'kind')
  if (kind === 'q') return 'queue'
  if (kind === 'e') return 'exchange'
  throw notFound()
}

/** The bindings between the source and the destination in the path. There are none if either does not exist. */
function bindingsOf(call: Call): readonly BindingRecord[] {
  const { metadata } = call.app
  const kind = destinationKind(call)
  const source = exchangeName(parameter(call, 'source'))
  const name = parameter(call, 'destination')
  return [...metadata.bindings(call.vhost)].filter(
    ({ source: from, destination: to }) => from === source && to.kind === kind && to.name === name,
  )
}

function bindingsBetween(call: Call): Items {
  const bindings = bindingsOf(call).map(bindingJson)
  const isDefault = exchangeName(parameter(call, 'source')) === ''
  const queue = isDefault ? call.app.metadata.queue(call.vhost, parameter(call, 'destination') as QueueName) : undefined
  return queue === undefined ? bindings : [defaultBindingJson(queue), ...bindings]
}

/** As in RabbitMQ, the location of the new binding is relative, and its properties key is encoded twice. */
async function bind(call: Call, body: JsonObject): Promise<Reply> {
  const kind = destinationKind(call)
  const source = exchangeName(parameter(call, 'source'))
  const destination = parameter(call, 'destination')
  const routingKey = textOf(body['routing_key'], 'routing_key')
  const table = tableOf(body)
  const names = kind === 'queue' ? { queue: destination, exchange: source } : { destination, source }
  const binding = { source, destination: { kind, name: destination }, routingKey, arguments: table }
  await requestAsUser(call, { ...names, routingKey, arguments: table }, (channel, done) =>
    channel.changeBinding('bind', binding, done),
  )
  const key = propertiesKey({ routingKey: routingKey as BindingRecord['routingKey'], arguments: table }) // Validated by the bind.
  return { kind: 'empty', status: 201, headers: { location: `${percentEncoded(destination)}/${quotedKey(key)}` } }
}

function bindingOf(call: Call): BindingRecord {
  const key = parameter(call, 'props')
  return existing(bindingsOf(call).find((one) => isKeyOf(one, key)))
}

function showBinding(call: Call): Reply {
  const name = parameter(call, 'destination')
  const isDefault = exchangeName(parameter(call, 'source')) === ''
  const queue = isDefault ? call.app.metadata.queue(call.vhost, name as QueueName) : undefined // Looked up only.
  if (queue !== undefined && parameter(call, 'props') === percentEncoded(name)) return json(defaultBindingJson(queue))
  return json(bindingJson(bindingOf(call)))
}

async function unbind(call: Call): Promise<Reply> {
  const binding = bindingOf(call)
  await requestAsUser(call, {}, (channel, done) => channel.changeBinding('unbind', binding, done))
  return NO_CONTENT
}

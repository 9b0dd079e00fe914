/** The status of shovels and federation links, as in RabbitMQ's plugins. Parameters and policies create them. */
import {
  clearParameter,
  federationStatus,
  type ListedLink,
  type ListedShovel,
  linkBlockage,
  restartFederationLink,
  restartShovel,
  SHOVEL,
  shovelBlockage,
  shovelStatus,
} from '@warren/operations'
import type { FederationLink, ShovelJson } from '@warren/operations/types'
import {
  actionEndpoint,
  adapterEndpoint,
  listEndpoint,
  PLAIN_NOT_FOUND,
  pathEndpoint,
  performAtPath,
} from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import type { Items, Resource, Resources } from '../../endpoint/endpoint.ts'
import { existing } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'

const LIST: Resource = { GET: listEndpoint(shovelStatus, shown) }
const ONE: Resource = {
  GET: adapterEndpoint(shovelStatus, showShovel, { summary: 'Get the status of a shovel' }),
  DELETE: actionEndpoint(
    clearParameter,
    (call) => ({ component: SHOVEL, vhost: call.vhost, name: parameter(call, 'name') }),
    { summary: 'Delete a shovel', refused: PLAIN_NOT_FOUND },
  ),
}
const LINKS: Resource = {
  GET: listEndpoint(federationStatus, (call) => listLinks(call, false)),
}
const DOWN: Resource = {
  GET: listEndpoint(federationStatus, (call) => listLinks(call, true), { summary: 'List failed federation links' }),
}

export const SHOVEL_ROUTES: Resources = {
  '/shovels': LIST,
  '/shovels/:vhost': LIST,
  '/shovels/:vhost/:name': ONE,
  '/shovels/vhost/:vhost/:name': ONE,
  '/shovels/vhost/:vhost/:name/restart': {
    DELETE: pathEndpoint(restartShovel),
  },
  '/federation-links': LINKS,
  '/federation-links/state/down': DOWN,
  '/federation-links/:vhost': LINKS,
  '/federation-links/:vhost/state/down': DOWN,
  '/federation-links/vhost/:vhost/:id/:node/restart': {
    DELETE: pathEndpoint(restartFederationLink),
  },
}

async function shown(call: Call): Promise<JsonObject[]> {
  return (await performAtPath(call, shovelStatus)).map((shovel) => ({
    ...shovelJson(shovel),
    ...trafficJson(call, shovel),
  }))
}

async function showShovel(call: Call): Promise<Reply> {
  return json(existing((await shown(call)).find(({ name }) => name === parameter(call, 'name'))))
}

/** Fields that do not apply are omitted, as in RabbitMQ. */
function shovelJson(shovel: ListedShovel): ShovelJson {
  const { node, vhost, name, type, state } = shovel
  const facts = {
    node,
    timestamp: linkTime(shovel.sinceMs),
    name,
    ...(type === 'static' ? {} : { vhost }),
    type,
    state,
  }
  if (state === 'starting' || state === 'suspended') return facts
  if (state === 'terminated')
    return { ...facts, reason: shovel.reason, ...(!shovel.willRetry && { will_retry: false }) }
  const ends = {
    src_uri: shovel.source,
    src_protocol: shovel.sourceAddress === undefined ? 'amqp091' : 'amqp10',
    dest_protocol: shovel.destinationAddress === undefined ? 'amqp091' : 'amqp10',
    dest_uri: shovel.destination,
    src_address: shovel.sourceAddress ?? null,
    dest_address: shovel.destinationAddress ?? null,
    src_queue: shovel.sourceQueue,
    src_exchange: shovel.sourceExchange,
    src_exchange_key: shovel.sourceExchangeKey,
    dest_queue: shovel.destinationQueue,
    dest_exchange: shovel.destinationExchange,
    dest_exchange_key: shovel.destinationExchangeKey,
  }
  const given = Object.entries(ends).filter(([, value]) => value !== null)
  const blockage = shovelBlockage(shovel)
  const blocked = blockage && { blocked_status: 'blocked', blocked_reason: blockage.reason }
  return { ...facts, ...Object.fromEntries(given), blocked_status: 'running', ...blocked }
}

/** Specific to Warren. */
function trafficJson({ growthOf }: Call, { vhost, name, state, traffic }: ListedShovel): ShovelJson {
  if (state !== 'running' || traffic === undefined) return {}
  const counters = { confirm: traffic.confirmed, nack: traffic.nacked }
  const stats = growthOf(`shovel ${JSON.stringify([vhost, name])}`, counters).details(counters, 'msg_rates')
  return { messages_unconfirmed: traffic.unconfirmed, message_stats: stats }
}

/** RabbitMQ's format, in which the hour has no leading zero: `2026-12-22 7:47:02`. */
function linkTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace(/T0?/, ' ')
}

async function listLinks(call: Call, onlyDown: boolean): Promise<Items> {
  return (await performAtPath(call, federationStatus, { onlyDown })).map((link) => ({
    ...linkJson(link),
    ...localChannelJson(call, link),
  }))
}

/** The counters of RabbitMQ's local channel of a link, which Telegraf reports. */
function localChannelJson({ growthOf }: Call, { id, traffic }: ListedLink): Pick<FederationLink, 'local_channel'> {
  if (traffic === undefined) return {}
  const counters = { publish: traffic.published, confirm: traffic.confirmed, nack: traffic.nacked ?? 0 }
  const stats = growthOf(`federation link ${id}`, counters).details(counters, 'msg_rates')
  return { local_channel: { messages_unconfirmed: traffic.unconfirmed, message_stats: stats } }
}

function linkJson(link: ListedLink): FederationLink & JsonObject {
  const { node, kind, name, upstreamName, vhost, upstream, id, state, uri } = link
  const blockage = linkBlockage(link)
  return {
    node,
    ...(kind === 'exchange'
      ? { exchange: name, upstream_exchange: upstreamName }
      : { queue: name, upstream_queue: upstreamName, consumer_tag: link.consumerTag }),
    type: kind,
    vhost,
    upstream,
    id,
    status: state,
    ...(link.reason === null ? {} : { error: link.reason }),
    ...(blockage && { blocked_reason: blockage.reason }),
    uri,
    timestamp: linkTime(link.sinceMs),
  }
}

/** The status of shovels and federation links, as in RabbitMQ's plugins. Parameters and policies create them. */
import {
  clearParameter,
  type ListedLink,
  type ListedShovel,
  listFederationLinks,
  listShovels,
  restartFederationLink,
  restartShovel,
  runOnAllNodes,
  SHOVEL,
} from '@warren/operations'
import type { FederationLink, ShovelJson } from '@warren/operations/types'
import { actionEndpoint, adapterEndpoint, PLAIN_NOT_FOUND } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { endpoint, type Items, listEndpoint, type Resource, type Resources } from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { existing, notFound } from '../../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'

const LIST: Resource = { GET: listEndpoint('monitoring', 'List shovels', shown) }
const ONE: Resource = {
  GET: endpoint('monitoring', 'Get the status of a shovel', showShovel),
  DELETE: actionEndpoint(
    clearParameter,
    (call) => ({ component: SHOVEL, vhost: call.vhost, name: parameter(call, 'name') }),
    { summary: 'Delete a shovel', refused: PLAIN_NOT_FOUND },
  ),
}
const LINKS: Resource = {
  GET: listEndpoint('monitoring', 'List federation links', (call) => listLinks(call, () => true)),
}
const DOWN: Resource = {
  GET: listEndpoint('monitoring', 'List failed federation links', (call) =>
    listLinks(call, ({ state }) => state === 'error'),
  ),
}

export const SHOVEL_ROUTES: Resources = {
  '/shovels': LIST,
  '/shovels/:vhost': LIST,
  '/shovels/:vhost/:name': ONE,
  '/shovels/vhost/:vhost/:name': ONE,
  '/shovels/vhost/:vhost/:name/restart': {
    DELETE: adapterEndpoint(restartShovel, restart),
  },
  '/federation-links': LINKS,
  '/federation-links/state/down': DOWN,
  '/federation-links/:vhost': LINKS,
  '/federation-links/:vhost/state/down': DOWN,
  '/federation-links/vhost/:vhost/:id/:node/restart': {
    DELETE: adapterEndpoint(restartFederationLink, restartLink),
  },
}

async function shown(call: Call): Promise<JsonObject[]> {
  const vhosts = new Set<string>(vhostsOf(call))
  // As in RabbitMQ, static shovels belong to no virtual host and only administrators see them.
  const showsStatic = call.vhost === '' && call.caller.user.tags.includes('administrator')
  const shovels = await listShovels(call)
  return shovels.filter(({ type, vhost }) => (type === 'static' ? showsStatic : vhosts.has(vhost))).map(shovelJson)
}

async function showShovel(call: Call): Promise<Reply> {
  return json(existing((await shown(call)).find(({ name }) => name === parameter(call, 'name'))))
}

async function restart(call: Call): Promise<Reply> {
  const { answers } = await runOnAllNodes(call, restartShovel, { vhost: call.vhost, name: parameter(call, 'name') })
  if (!answers.some(({ value }) => value)) throw notFound()
  return NO_CONTENT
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
  if (state === 'starting') return facts
  if (state === 'terminated') return { ...facts, reason: shovel.reason }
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
  return { ...facts, ...Object.fromEntries(given), blocked_status: shovel.isBlocked ? 'blocked' : 'running' }
}

/** RabbitMQ's format, in which the hour has no leading zero: `2026-12-22 7:47:02`. */
function linkTime(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace(/T0?/, ' ')
}

async function listLinks(call: Call, isShown: (link: ListedLink) => boolean): Promise<Items> {
  const vhosts = new Set<string>(vhostsOf(call))
  const links = (await listFederationLinks(call)).filter((link) => vhosts.has(link.vhost) && isShown(link))
  return links.map(linkJson)
}

async function restartLink(call: Call): Promise<Reply> {
  const id = parameter(call, 'id')
  const isInVhost = (await listFederationLinks(call)).some((link) => link.id === id && link.vhost === call.vhost)
  if (!isInVhost) throw notFound()
  const { answers } = await runOnAllNodes(call, restartFederationLink, { id })
  if (!answers.some(({ value }) => value)) throw notFound()
  return NO_CONTENT
}

function linkJson(link: ListedLink): FederationLink & JsonObject {
  const { node, kind, name, upstreamName, vhost, upstream, id, state, uri } = link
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
    uri,
    timestamp: linkTime(link.sinceMs),
  }
}

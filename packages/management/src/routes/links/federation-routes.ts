/** The status of federation links, as in RabbitMQ's plugin. Parameters and policies create the links. */
import { type ListedLink, listFederationLinks, restartFederationLink, runOnAllNodes } from '@warren/operations'
import { type Call, parameter } from '../../endpoint/call.ts'
import { endpoint, type Items, listEndpoint, type Resource, type Resources } from '../../endpoint/endpoint.ts'
import { vhostsOf } from '../../endpoint/lookups.ts'
import { notFound } from '../../http/http-error.ts'
import { NO_CONTENT, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { linkTime } from './shovel-routes.ts'

const LIST: Resource = { GET: listEndpoint('monitoring', 'List federation links', (call) => list(call, () => true)) }
const DOWN: Resource = {
  GET: listEndpoint('monitoring', 'List failed federation links', (call) =>
    list(call, ({ state }) => state === 'error'),
  ),
}

export const FEDERATION_ROUTES: Resources = {
  '/federation-links': LIST,
  '/federation-links/state/down': DOWN,
  '/federation-links/:vhost': LIST,
  '/federation-links/:vhost/state/down': DOWN,
  '/federation-links/vhost/:vhost/:id/:node/restart': {
    DELETE: endpoint(restartFederationLink.permission.tag, restartFederationLink.summary, restart),
  },
}

async function list(call: Call, isShown: (link: ListedLink) => boolean): Promise<Items> {
  const vhosts = new Set<string>(vhostsOf(call))
  const links = (await listFederationLinks(call)).filter((link) => vhosts.has(link.vhost) && isShown(link))
  return links.map(linkJson)
}

async function restart(call: Call): Promise<Reply> {
  const id = parameter(call, 'id')
  const isIts = (await listFederationLinks(call)).some((link) => link.id === id && link.vhost === call.vhost)
  if (!isIts) throw notFound()
  const { answers } = await runOnAllNodes(call, restartFederationLink, { id })
  if (!answers.some(({ value }) => value)) throw notFound()
  return NO_CONTENT
}

function linkJson(link: ListedLink): JsonObject {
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

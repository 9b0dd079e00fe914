/** Warren's routes for the state of the cluster and for previewing how a message is routed. */
import { routingProperties } from '@warren/model'
import { clusterFacts, followRoute } from '@warren/operations'
import { z } from 'zod'
import { PROPERTIES, readProperties, readTable, shortString } from '../../endpoint/body-fields.ts'
import type { Call } from '../../endpoint/call.ts'
import { FREE_OBJECT, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { exchangeOf } from '../../endpoint/lookups.ts'
import { badRequest, notFound } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'

/** Also takes the body of a publish, so that a form can show the route of the message that it is about to send. */
const ROUTE_BODY = z.strictObject({
  routing_key: z.string().default(''),
  headers: FREE_OBJECT.optional(),
  properties: PROPERTIES.optional(),
  payload: z.string().optional(),
  payload_encoding: z.enum(['string', 'base64']).optional(),
  payload_bytes: z.int().min(0).optional(),
})

export const CLUSTER_ROUTES: Resources = {
  '/cluster': {
    GET: strictEndpoint('monitoring', 'Get the state of the cluster as each node sees it', async (call) =>
      json(await clusterFacts(call)),
    ),
  },
  '/exchanges/:vhost/:name/route': {
    POST: strictEndpoint('management', 'Show how a message would be routed, without publishing it', route, {
      body: ROUTE_BODY,
    }),
  },
}

async function route(call: Call, body: z.infer<typeof ROUTE_BODY>): Promise<Reply> {
  const { name: exchange } = exchangeOf(call)
  const properties = readProperties(body.properties)
  if (body.headers !== undefined && properties.headers !== undefined)
    throw badRequest('"headers" cannot be combined with "properties.headers"')
  if (body.payload !== undefined && body.payload_bytes !== undefined)
    throw badRequest('"payload" cannot be combined with "payload_bytes"')
  const encoding = body.payload_encoding === 'base64' ? 'base64' : 'utf8'
  const followed = await followRoute(call, call.vhost, {
    exchange,
    routingKey: shortString(body.routing_key, 'routing_key'),
    headers: body.headers === undefined ? (properties.headers ?? []) : readTable(body.headers, 'headers'),
    properties: routingProperties(properties),
    bodyBytes: body.payload_bytes ?? Buffer.byteLength(body.payload ?? '', encoding),
    ttlMs: properties.expiration === undefined ? undefined : Number(properties.expiration),
  })
  if (followed === undefined) throw notFound()
  return json(followed)
}

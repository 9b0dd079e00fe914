/** The commands that show the connectivity of the cluster and the route of a message. */
import { plainToTable } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { clusterFacts, followRoute } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  type ControlCommandTable,
  done,
  numberOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const CLUSTER_INSIGHT: ControlCommandTable = {
  cluster: { needs: 'running', arguments: 0, run: showCluster },
  route: { needs: 'running', arguments: 2, run: route },
}

async function showCluster(context: AppContext): Promise<ControlReply> {
  await context.app.barrier()
  return done(await clusterFacts(context))
}

async function route(context: AppContext, exchange: string, routingKey: string): Promise<ControlReply> {
  const { app, request } = context
  await app.barrier()
  const header = textOption(request, 'header') ?? ''
  const at = header.indexOf('=')
  const headers = at < 0 ? {} : { [header.slice(0, at)]: header.slice(at + 1) }
  const followed = await followRoute(context, vhostOption(request) as VhostName, {
    exchange: (exchange === 'amq.default' ? '' : exchange) as ExchangeName, // Only looked up, like the vhost.
    routingKey,
    headers: plainToTable(headers),
    properties: [],
    bodyBytes: numberOption(request, 'payload-bytes') ?? 0,
    ttlMs: undefined,
  })
  return followed === undefined ? refused('Exchange not found') : done(followed)
}

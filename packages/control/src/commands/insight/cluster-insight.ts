/** The commands that show the connectivity of the cluster and the route of a message. */
import { plainToTable } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { clusterFacts, followRoute } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  type ControlCommandTable,
  done,
  exactArguments,
  numberOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const CLUSTER_INSIGHT: ControlCommandTable = {
  cluster: {
    needs: 'running',
    async run(context) {
      exactArguments(context.request, 0)
      await context.app.barrier()
      return done(await clusterFacts(context))
    },
  },
  route: { needs: 'running', run: route },
}

async function route(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  const [exchange = '', routingKey = ''] = exactArguments(request, 2)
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

/** The commands on federation links. */
import { type ListedLink, listFederationLinks, restartFederationLink, runOnAllNodes } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE, flagOption } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const FEDERATION_COMMANDS: ControlCommandTable = {
  federation_status: { needs: 'running', arguments: 0, run: showLinks },
  restart_federation_link: { needs: 'running', arguments: 1, run: restart },
}

async function showLinks(context: AppContext): Promise<ControlReply> {
  await context.app.barrier() // Best effort.
  const isDownOnly = flagOption(context.request, 'only-down')
  for (const link of await listFederationLinks(context))
    if (!isDownOnly || link.state === 'error') context.emitRow(rowOf(link))
  return DONE
}

/** Uses RabbitMQ's columns. */
function rowOf(link: ListedLink) {
  const isQueue = link.kind === 'queue'
  return {
    id: link.id,
    status: link.state,
    type: link.kind,
    vhost: link.vhost,
    upstream: link.upstream,
    uri: link.uri,
    exchange: isQueue ? '' : link.name,
    upstream_exchange: isQueue ? '' : link.upstreamName,
    queue: isQueue ? link.name : '',
    upstream_queue: isQueue ? link.upstreamName : '',
    consumer_tag: isQueue ? link.consumerTag : '',
    error: link.reason ?? '',
    last_changed: new Date(link.sinceMs).toISOString().slice(0, 19).replace('T', ' '),
    node: link.node,
  }
}

async function restart(context: AppContext, id: string): Promise<ControlReply> {
  const { answers } = await runOnAllNodes(context, restartFederationLink, { id })
  return answers.some(({ value }) => value) ? DONE : refused('Link with the given ID was not found')
}

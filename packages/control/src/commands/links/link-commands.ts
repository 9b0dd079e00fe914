/** The commands on shovels and federation links. */
import {
  clearParameter,
  type ListedLink,
  type ListedShovel,
  listFederationLinks,
  listShovels,
  restartFederationLink,
  restartShovel,
  runOnAllNodes,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import { type AppContext, type ControlCommandTable, DONE, flagOption, vhostOption } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

export const LINK_COMMANDS: ControlCommandTable = {
  shovel_status: { needs: 'running', arguments: 0, run: showShovels },
  restart_shovel: { needs: 'running', arguments: 1, run: restartOneShovel },
  delete_shovel: actionCommand(clearParameter, {
    refused: ({ kind }, context) => (kind === 'missing' ? absent(context) : undefined),
  }),
  federation_status: { needs: 'running', arguments: 0, run: showLinks },
  restart_federation_link: { needs: 'running', arguments: 1, run: restartLink },
}

async function showShovels(context: AppContext): Promise<ControlReply> {
  await context.app.barrier() // Best effort.
  for (const shovel of await listShovels(context)) context.emitRow(shovelRow(shovel))
  return DONE
}

/** Uses RabbitMQ's columns. */
function shovelRow(shovel: ListedShovel) {
  const protocolOf = (address: string | undefined): string => {
    if (shovel.state !== 'running') return ''
    return address === undefined ? 'amqp091' : 'amqp10'
  }
  return {
    name: shovel.name,
    vhost: shovel.vhost,
    type: shovel.type,
    state: shovel.state,
    node: shovel.node,
    source: shovel.source ?? '',
    source_protocol: protocolOf(shovel.sourceAddress),
    source_queue: shovel.sourceQueue ?? shovel.sourceAddress ?? '',
    source_exchange: shovel.sourceExchange ?? '',
    source_exchange_key: shovel.sourceExchangeKey ?? '',
    destination: shovel.destination ?? '',
    destination_protocol: protocolOf(shovel.destinationAddress),
    destination_queue: shovel.destinationQueue ?? shovel.destinationAddress ?? '',
    destination_exchange: shovel.destinationExchange ?? '',
    destination_exchange_key: shovel.destinationExchangeKey ?? '',
    termination_reason: shovel.reason ?? '',
    last_changed: new Date(shovel.sinceMs).toISOString().slice(0, 19).replace('T', ' '),
  }
}

async function restartOneShovel(context: AppContext, name: string): Promise<ControlReply> {
  const { answers } = await runOnAllNodes(context, restartShovel, { vhost: vhostOption(context.request), name })
  return answers.some(({ value }) => value) ? DONE : absent(context)
}

function absent({ node, request }: AppContext): ControlReply {
  return refused(
    `Shovel with the given name was not found on the target node '${node.name}' and / or virtual host '${vhostOption(request)}'`,
  )
}

async function showLinks(context: AppContext): Promise<ControlReply> {
  await context.app.barrier() // Best effort.
  const isDownOnly = flagOption(context.request, 'only-down')
  for (const link of await listFederationLinks(context))
    if (!isDownOnly || link.state === 'error') context.emitRow(linkRow(link))
  return DONE
}

/** Uses RabbitMQ's columns. */
function linkRow(link: ListedLink) {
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

async function restartLink(context: AppContext, id: string): Promise<ControlReply> {
  const { answers } = await runOnAllNodes(context, restartFederationLink, { id })
  return answers.some(({ value }) => value) ? DONE : refused('Link with the given ID was not found')
}

/**
 * Commands that show the connectivity of the cluster and the route of a message. RabbitMQ has no equivalent commands.
 */

import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { inSection, MONITORING } from '../../spec/command-spec.ts'

export const CLUSTER_INSIGHT_SPECS = inSection(MONITORING, [
  {
    name: 'cluster',
    section: 'Cluster',
    summary: 'Shows the cluster members, their connectivity, and whether each can be stopped safely',
    banner: ({ node }) => `Cluster of node ${node} ...`,
    result: { kind: 'facts', text: clusterText },
  },
  {
    name: 'route',
    section: 'Queues',
    summary: 'Shows how a message would be routed, without publishing it',
    usage: '[--vhost <vhost>] <exchange> <routing key> [--header <name=value>] [--payload-bytes <bytes>]',
    arguments: [
      { name: 'exchange', text: 'Name of the exchange; amq.default is the default exchange' },
      { name: 'routing key', text: 'Routing key of the message' },
    ],
    options: [
      { flags: '--header <name=value>', text: 'a header of the message' },
      {
        flags: '--payload-bytes <bytes>',
        text: 'payload size, for queues with a length limit in bytes',
        isNumber: true,
      },
    ],
    banner: ({ vhost, arguments: [exchange, key] }) =>
      `Tracing routing key '${key}' from exchange '${exchange}' in vhost '${vhost}' ...`,
    result: { kind: 'facts', text: routeText },
  },
])

function rowsOf(value: Json, name: string): readonly { readonly [name: string]: Json }[] {
  const rows = isFacts(value) ? value[name] : undefined
  return Array.isArray(rows) ? rows.filter(isFacts) : []
}

function clusterText(value: Json): string {
  if (!isFacts(value) || !isFacts(value['disc_nodes'])) return ''
  const { total, running, majority } = value['disc_nodes']
  const members = rowsOf(value, 'members').map((member) => {
    const view = isFacts(member['view']) && Array.isArray(member['view']['reaches']) ? member['view']['reaches'] : []
    const facts = [
      ...[String(member['type']), member['running'] === true ? 'running' : 'down'],
      ...(member['maintenance'] === true ? ['in maintenance'] : []),
      `queue leaders: ${member['queues_led']}`,
      `${member['mirrors_in_step']} of ${member['mirrors']} mirrors in sync`,
      ...(member['running'] === true ? [`can reach ${view.join(', ') || 'no other node'}`] : []),
      member['may_be_stopped'] === true ? 'may be stopped' : stopRisk(member['queues_stopping']),
    ]
    return `${member['name']}: ${facts.join('; ')}\n`
  })
  const majorities = `${running} of ${total} disc nodes are running, ${majority} are required`
  return `${majorities}; metadata leader: ${value['metadata_leader'] ?? 'none'}\n${members.join('')}`
}

/** A node on which no queue depends is needed for the majority of the disc nodes. */
function stopRisk(queues: Json | undefined): string {
  if (queues === 0) return 'the cluster would lose its metadata quorum if it stopped'
  return `${queues} ${queues === 1 ? 'queue' : 'queues'} would become unavailable if it stopped`
}

function routeText(value: Json): string {
  const steps = rowsOf(value, 'steps').map(({ exchange, binding, matched, why }) => {
    const to = isFacts(binding ?? null) ? ` -> ${(binding as { readonly destination: Json }).destination}` : ''
    return `${matched === true ? '+' : '-'} ${exchange === '' ? 'amq.default' : exchange}${to}: ${why}\n`
  })
  const queues = rowsOf(value, 'queues').map(({ name, outcome }) => `${name}: ${outcome}\n`)
  return `${steps.join('')}${queues.length === 0 ? 'The message is unroutable.\n' : queues.join('')}`
}

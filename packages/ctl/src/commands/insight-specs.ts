/** The commands that explain the cluster, report problems and preview changes. RabbitMQ has no equivalent commands. */

import type { Json } from '@warren/rpc/client'
import { type Facts, isFacts } from '../output/facts.ts'
import { inSection, MONITORING } from '../spec/command-spec.ts'
import { list } from '../spec/spec-parts.ts'
import { adapted } from './actions/action-specs.ts'

export const INSIGHT_SPECS = inSection(MONITORING, [
  adapted('cluster', { result: { kind: 'facts', text: clusterText } }),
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
  list({
    name: 'list_applications',
    summary: 'Lists connected applications, grouped by client-provided connection name',
    usage: '[<column> ...]',
    banner: () => 'Listing applications ...',
    preset: 'name user vhosts connections channels blocked clients',
    columns: 'name user vhosts connections channels blocked clients hosts',
  }),
  list({
    name: 'list_limits',
    summary: 'Lists the limits of all virtual hosts and users with their usage, highest usage first',
    usage: '[<column> ...]',
    banner: () => 'Listing limits ...',
    preset: 'kind name limit used max',
    columns: 'kind name limit used max',
  }),
])

function rowsOf(value: Json, name: string): readonly Facts[] {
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
      member['may_be_stopped'] === true
        ? 'may be stopped'
        : stopRisk(member['queues_stopping'], member['sessions_to_move']),
    ]
    return `${member['name']}: ${facts.join('; ')}\n`
  })
  const majorities = `${running} of ${total} disc nodes are running, ${majority} are required`
  return `${majorities}; metadata leader: ${value['metadata_leader'] ?? 'none'}\n${members.join('')}`
}

/** A node on which no queue depends is needed for the majority of the disc nodes. */
function stopRisk(queues: Json | undefined, sessions: Json = 0): string {
  if (queues === 0) return 'the cluster would lose its metadata quorum if it stopped'
  const advice = sessions === 0 ? '' : ` (MQTT sessions that drain moves to other nodes: ${sessions})`
  return `${queues} ${queues === 1 ? 'queue' : 'queues'} would become unavailable if it stopped${advice}`
}

function routeText(value: Json): string {
  const steps = rowsOf(value, 'steps').map(({ exchange, binding, matched, why }) => {
    const to = isFacts(binding ?? null) ? ` -> ${(binding as { readonly destination: Json }).destination}` : ''
    return `${matched === true ? '+' : '-'} ${exchange === '' ? 'amq.default' : exchange}${to}: ${why}\n`
  })
  const queues = rowsOf(value, 'queues').map(({ name, outcome }) => `${name}: ${outcome}\n`)
  return `${steps.join('')}${queues.length === 0 ? 'The message is unroutable.\n' : queues.join('')}`
}

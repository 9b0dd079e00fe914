/** The commands that explain the cluster, report problems and preview changes. RabbitMQ has no equivalent commands. */
import type { Json } from '@warren/rpc/client'
import { type Facts, isFacts } from '../output/facts.ts'
import { inSection, MONITORING, type OptionSpec, type SectionEntry } from '../spec/command-spec.ts'
import { indented, list, named, ON_QUEUE } from '../spec/spec-parts.ts'

function muteSpec(name: string, verb: string, summary: string): SectionEntry {
  return {
    name,
    summary,
    usage: '[--vhost <vhost>] <code> <name>',
    arguments: [
      { name: 'code', text: 'Code of the finding, as shown by list_findings' },
      { name: 'name', text: 'Name of the queue, node, zone, shovel or federation link, as shown by list_findings' },
    ],
    banner: ({ arguments: [code, object] }) => `${verb} finding ${code} for '${object}' ...`,
  }
}

const PATTERN = { name: 'pattern', text: 'regular expression for names' } as const
const POLICY_OPTIONS: readonly OptionSpec[] = [
  { flags: '--priority <priority>', text: 'the matching policy with the highest priority applies', isInteger: true },
  { flags: '--apply-to <apply-to>', text: 'queues, exchanges or all' },
  { flags: '--operator', text: 'previews an operator policy' },
]

export const INSIGHT_SPECS = inSection(MONITORING, [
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
  list({
    name: 'list_findings',
    summary: 'Lists problems that were detected in the cluster, most severe first',
    usage: '[--muted]',
    options: [{ flags: '--muted', text: 'lists the muted findings instead' }],
    banner: () => 'Listing findings ...',
    preset: 'severity code object since facts',
    aliases: ['attention'],
    requestName: () => 'attention',
  }),
  list({
    name: 'diagnosis',
    summary: 'Explains why a queue is growing, with supporting figures; the first row is the main cause',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) => `Diagnosing queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'severity code since facts',
  }),
  muteSpec('mute_finding', 'Muting', 'Hides a finding on all nodes until it is unmuted'),
  muteSpec('unmute_finding', 'Unmuting', 'Shows a muted finding again'),
  list({
    name: 'policy_preview',
    section: 'Policies',
    summary: 'Shows the effect of set_policy on each queue and exchange, without setting the policy',
    usage:
      '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] [--operator] <name> <pattern> <definition>',
    banner: ({ vhost, arguments: [name] }) => `Previewing policy "${name}" in vhost "${vhost}" ...`,
    preset: 'kind name before after effects',
    arguments: [
      { name: 'name', text: 'policy name' },
      PATTERN,
      { name: 'definition', text: 'policy definition, a JSON document' },
    ],
    options: POLICY_OPTIONS,
  }),
  {
    name: 'permission_check',
    section: 'Access Control',
    summary: 'Checks whether a user has a permission on a queue or exchange, and shows the pattern that decides',
    usage: '[--vhost <vhost>] <username> <configure | write | read> <object> [--routing-key <key>]',
    arguments: [
      { name: 'username', text: 'name of the user' },
      { name: 'action', text: 'configure, write or read' },
      { name: 'object', text: 'a queue or an exchange' },
    ],
    options: [{ flags: '--routing-key <key>', text: 'routing key, for topic permissions' }],
    banner: ({ vhost, arguments: [user, action, object] }) =>
      `Checking whether user "${user}" may ${action} "${object}" in vhost "${vhost}" ...`,
    check: named('username'),
    result: { kind: 'facts', text: indented },
  },
  list({
    name: 'permission_preview',
    section: 'Access Control',
    summary: 'Lists the existing queues and exchanges that a permission pattern matches',
    usage: '[--vhost <vhost>] <pattern>',
    banner: ({ vhost, arguments: [pattern] }) => `Listing objects that match "${pattern}" in vhost "${vhost}" ...`,
    preset: 'kind name',
    arguments: [PATTERN],
  }),
  list({
    name: 'compare_definitions',
    section: 'Configuration and Environment',
    summary: 'Lists the objects that import_definitions would create, change, keep or refuse, without importing',
    usage: '<file_path | "-">',
    banner: ({ arguments: [file] }) => `Comparing the definitions of "${file}" ...`,
    preset: 'outcome section name before after reason',
    arguments: [{ name: 'file_path', text: 'file to read; - is standard input' }],
  }),
  list({
    name: 'search',
    summary: 'Finds up to 20 objects of any kind by name',
    banner: ({ arguments: [text] }) => `Searching for "${text}" ...`,
    preset: 'kind vhost name',
    arguments: [{ name: 'text', text: 'part of a name, case-insensitive' }],
  }),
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
  list({
    name: 'list_unacked',
    section: 'Queues',
    summary: 'Lists the unacknowledged message count of each consumer of a queue, and the age of its oldest delivery',
    usage: '[--vhost <vhost>] <queue>',
    banner: ({ vhost, arguments: [queue] }) =>
      `Listing unacknowledged messages of queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'channel consumer_tag user messages held_ms',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    aliases: ['holders'],
    requestName: () => 'holders',
    check: named('queue name'),
  }),
  list({
    name: 'publishers',
    section: 'Queues',
    summary: 'Lists the channels whose most recent message was routed to the queue',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) => `Listing publishers of queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'channel user exchange routing_key published',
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

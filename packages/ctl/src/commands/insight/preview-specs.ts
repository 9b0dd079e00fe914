/** Commands that preview changes, search objects and list usage. RabbitMQ has no equivalent commands. */

import type { OptionSpec } from '../../spec/command-spec.ts'
import { inSection, MONITORING } from '../../spec/command-spec.ts'
import { indented, list, named, ON_QUEUE } from '../../spec/spec-parts.ts'

const PATTERN = { name: 'pattern', text: 'regular expression for names' } as const
const POLICY_OPTIONS: readonly OptionSpec[] = [
  { flags: '--priority <priority>', text: 'the matching policy with the highest priority applies', isInteger: true },
  { flags: '--apply-to <apply-to>', text: 'queues, exchanges or all' },
  { flags: '--operator', text: 'previews an operator policy' },
]

export const PREVIEW_SPECS = inSection(MONITORING, [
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

/** What a change would do, before anybody makes it; and objects by their names. Not of RabbitMQ's command line. */
import type { CommandSpec, OptionSpec } from '../command-spec.ts'
import { list } from '../list-specs.ts'
import { indented } from '../messages/message-specs.ts'
import { named } from '../user-specs.ts'

const PATTERN = { name: 'pattern', text: 'regular expression for names' } as const
const POLICY_OPTIONS: readonly OptionSpec[] = [
  { flags: '--priority <priority>', text: 'the highest one holds', isInteger: true },
  { flags: '--apply-to <apply-to>', text: 'queues, exchanges or all' },
  { flags: '--operator', text: 'as an operator policy' },
]

export const PREVIEW_SPECS: readonly CommandSpec[] = [
  list({
    name: 'policy_preview',
    section: 'Policies',
    summary: 'Shows what set_policy would change, queue by queue; nothing is set',
    usage:
      '[--vhost <vhost>] [--priority <priority>] [--apply-to <apply-to>] [--operator] <name> <pattern> <definition>',
    banner: ({ vhost, arguments: [name] }) => [`Looking at what policy "${name}" would change in vhost "${vhost}" ...`],
    preset: 'kind name before after effects',
    arguments: [{ name: 'name', text: 'of the policy' }, PATTERN, { name: 'definition', text: 'in JSON' }],
    options: POLICY_OPTIONS,
  }),
  {
    name: 'permission_check',
    section: 'Access Control',
    summary: 'Tells whether a user may configure, write or read an object, and which pattern says so',
    usage: '[--vhost <vhost>] <username> <configure | write | read> <object> [--routing-key <key>]',
    arguments: [
      { name: 'username', text: 'who is to do it' },
      { name: 'action', text: 'configure, write or read' },
      { name: 'object', text: 'a queue or an exchange' },
    ],
    options: [{ flags: '--routing-key <key>', text: 'with which it is published or bound' }],
    needs: 'app',
    banner: ({ vhost, arguments: [user, action, object] }) => [
      `Checking whether user "${user}" may ${action} "${object}" in vhost "${vhost}" ...`,
    ],
    check: named('username'),
    result: { kind: 'facts', text: indented },
  },
  list({
    name: 'permission_preview',
    section: 'Access Control',
    summary: 'Lists the queues and exchanges that a pattern of set_permissions matches now',
    usage: '[--vhost <vhost>] <pattern>',
    banner: ({ vhost, arguments: [pattern] }) => [`Listing what "${pattern}" matches in vhost "${vhost}" ...`],
    preset: 'kind name',
    arguments: [PATTERN],
  }),
  list({
    name: 'compare_definitions',
    section: 'Configuration and Environment',
    summary: 'Shows what import_definitions would create, change, keep and refuse; nothing is imported',
    usage: '<file_path | "-">',
    banner: ({ arguments: [file] }) => [`Comparing the definitions of "${file}" ...`],
    preset: 'outcome section name before after reason',
    arguments: [{ name: 'file_path', text: 'of the file; - is standard input' }],
  }),
  list({
    name: 'search',
    section: 'Monitoring, observability and health checks',
    summary: 'Finds up to twenty objects of all kinds by a part of their names',
    usage: '<text>',
    banner: ({ arguments: [text] }) => [`Searching for "${text}" ...`],
    preset: 'kind vhost name',
    arguments: [{ name: 'text', text: 'a part of the name, in whatever case' }],
  }),
  list({
    name: 'list_applications',
    section: 'Monitoring, observability and health checks',
    summary: 'Lists who is connected, by what clients call themselves, without the number of each instance',
    usage: '[<column> ...]',
    banner: () => ['Listing applications ...'],
    preset: 'name user vhosts connections channels blocked clients',
    columns: 'name user vhosts connections channels blocked clients hosts',
  }),
  list({
    name: 'list_limits',
    section: 'Monitoring, observability and health checks',
    summary: 'Lists the limits of all vhosts and users with how much of each is used, the fullest first',
    usage: '[<column> ...]',
    banner: () => ['Listing limits ...'],
    preset: 'kind name limit used max',
    columns: 'kind name limit used max',
  }),
  {
    ...list({
      name: 'list_unacked',
      section: 'Queues',
      summary: 'Lists the unacknowledged message count of each consumer of a queue, and the age of its oldest delivery',
      usage: '[--vhost <vhost>] <queue>',
      banner: ({ vhost, arguments: [queue] }) => [
        `Listing unacknowledged messages of queue '${queue}' in vhost '${vhost}' ...`,
      ],
      preset: 'channel consumer_tag user messages held_ms',
      arguments: [{ name: 'queue', text: 'Name of the queue' }],
    }),
    aliases: ['holders'],
    requestName: () => 'holders',
    check: named('queue name'),
  },
  {
    ...list({
      name: 'publishers',
      section: 'Queues',
      summary: 'Lists the channels whose last message had an address that leads to the queue',
      usage: '[--vhost <vhost>] <queue>',
      banner: ({ vhost, arguments: [queue] }) => [`Listing publishers of queue '${queue}' in vhost '${vhost}' ...`],
      preset: 'channel user exchange routing_key published',
      arguments: [{ name: 'queue', text: 'Name of the queue' }],
    }),
    check: named('queue name'),
  },
]

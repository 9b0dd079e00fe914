/** Commands that show messages without consuming them. RabbitMQ has no equivalent commands. */

import type { OptionSpec } from '../../spec/command-spec.ts'
import { inSection } from '../../spec/command-spec.ts'
import { indented, list, named, ON_QUEUE } from '../../spec/spec-parts.ts'

const QUEUE = { name: 'queue', text: 'Name of the queue' } as const
const PAYLOAD_OPTIONS = [
  { flags: '--truncate <bytes>', text: 'maximum number of payload bytes to show', isNumber: true },
  { flags: '--base64', text: 'always shows payloads in base64' },
] as const
export const FILTER_OPTIONS: readonly OptionSpec[] = [
  { flags: '--contains <text>', text: 'only messages with this text in the body, routing key, headers or properties' },
  { flags: '--routing-key <key>', text: 'only messages with this routing key' },
  { flags: '--header <name=value>', text: 'only messages with this header value; <name> alone matches any value' },
]
const LIST_OPTIONS: readonly OptionSpec[] = [
  { flags: '--from <index or time>', text: 'starts at this message index or arrival time' },
  { flags: '--newest-first', text: 'lists from the tail of the queue towards its head' },
  { flags: '--count <count>', text: 'maximum number of messages (default: 50, at most 500)', isNumber: true },
  ...FILTER_OPTIONS,
  ...PAYLOAD_OPTIONS,
]
const LIST_USAGE =
  '[--from <index or time>] [--newest-first] [--count <count>] [--contains <text>] [--routing-key <key>] [--header <name=value>] [<column> ...]'
const COLUMNS =
  'index state arrived redelivered delivery_count expires due held_by exchange routing_key properties payload_bytes payload payload_encoding'

export const MESSAGE_SPECS = inSection('Queues', [
  list({
    name: 'list_messages',
    summary: 'Lists the messages of a queue without consuming them',
    usage: `[--vhost <vhost>] <queue> ${LIST_USAGE}`,
    banner: ({ vhost, arguments: [queue] }) => `Listing messages of queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'index state arrived exchange routing_key payload_bytes payload',
    columns: COLUMNS,
    arguments: [QUEUE],
    options: LIST_OPTIONS,
    check: named('queue name'),
  }),
  list({
    name: 'list_scheduled_messages',
    summary: 'Lists the scheduled messages of a delayed-message exchange with their due times',
    usage: `[--vhost <vhost>] <exchange> ${LIST_USAGE}`,
    banner: ({ vhost, arguments: [exchange] }) =>
      `Listing scheduled messages of exchange '${exchange}' in vhost '${vhost}' ...`,
    preset: 'index state due routing_key payload_bytes payload',
    columns: COLUMNS,
    kinds: { due: 'time', arrived: 'time', expires: 'time' },
    arguments: [{ name: 'exchange', text: 'Name of the delayed-message exchange' }],
    options: LIST_OPTIONS,
    check: named('exchange name'),
  }),
  {
    name: 'show_message',
    summary: 'Shows one message of a queue without consuming it',
    usage: '[--vhost <vhost>] <queue> <index>',
    arguments: [QUEUE, { name: 'index', text: 'Message index, as list_messages shows it' }],
    options: PAYLOAD_OPTIONS,
    banner: ({ vhost, arguments: [queue, index] }) =>
      `Showing message ${index} of queue '${queue}' in vhost '${vhost}' ...`,
    check: named('queue name'),
    result: { kind: 'facts', text: indented },
  },
  list({
    name: 'list_damaged_messages',
    summary: 'Lists messages that are unreadable on disk and have no intact replica',
    banner: () => 'Listing damaged messages ...',
    preset: 'vhost queue index messages node file offset found',
  }),
  {
    name: 'forget_damaged_messages',
    summary: 'Discards the damaged messages of a queue',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) =>
      `Forgetting damaged messages of queue '${queue}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (count) => `Cleared the records of ${count} damaged messages` },
  },
])

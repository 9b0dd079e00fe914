/** Commands that change a queue while it is in use. RabbitMQ has no equivalent commands. */

import { inSection } from '../../spec/command-spec.ts'
import { named, ON_QUEUE } from '../../spec/spec-parts.ts'

export const CHANGE_SPECS = inSection('Queues', [
  {
    name: 'change_queue',
    summary: 'Changes the name, type or arguments of a queue, keeping its messages, bindings and consumers',
    usage: '[--vhost <vhost>] <queue> [--name <name>] [--type <type>] [--arguments <json>] [--forget] [--dry-run]',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    options: [
      { flags: '--name <name>', text: 'new name; the old name keeps working as an alias' },
      { flags: '--type <type>', text: 'classic or quorum' },
      {
        flags: '--arguments <json>',
        text: 'arguments to change, such as {"x-max-priority":5}; null removes an argument',
      },
      { flags: '--forget', text: 'stops accepting the former names and arguments of the queue' },
      { flags: '--dry-run', text: 'validates the change and shows its result and effects without applying it' },
    ],
    requestName: ({ options }) => (options['dry-run'] === true ? 'check_queue_change' : 'change_queue'),
    banner: ({ vhost, arguments: [queue], options }) =>
      `${options['dry-run'] === true ? 'Previewing the change of' : 'Changing'} queue '${queue}' in vhost '${vhost}' ...`,
    check: named('queue name'),
    result: {
      kind: 'done',
      text: (preview) => (preview === undefined ? '' : JSON.stringify(preview, undefined, 2)),
      json: (preview) => preview ?? '',
    },
  },
  {
    name: 'spread_queue',
    summary: 'Splits a queue into message groups, so that many consumers can share it while order is kept per key',
    usage: '[--vhost <vhost>] <queue> --by <key>',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    options: [{ flags: '--by <key>', text: 'group key: header:<name> or routing-key' }],
    banner: ({ vhost, arguments: [queue] }) => `Spreading queue '${queue}' in vhost '${vhost}' ...`,
    check: named('queue name'),
  },
  {
    name: 'unspread_queue',
    aliases: ['join_queue'],
    requestName: () => 'join_queue',
    summary: 'Undoes spread_queue: the queue delivers its messages as it did before',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) => `Undoing the spread of queue '${queue}' in vhost '${vhost}' ...`,
  },
])

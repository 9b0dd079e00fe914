/** Queues that change while they are used. Not of RabbitMQ's command line, where a queue is deleted and declared anew. */
import type { CommandSpec } from '../command-spec.ts'
import { named } from '../user-specs.ts'

export const CHANGE_SPECS: readonly CommandSpec[] = [
  {
    name: 'change_queue',
    section: 'Queues',
    summary:
      'Changes the name, the type and the arguments of a queue, which keeps its messages, bindings and consumers',
    usage: '[--vhost <vhost>] <queue> [--name <name>] [--type <type>] [--arguments <json>] [--forget]',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    options: [
      { flags: '--name <name>', text: 'what it is called from now on; the present name goes on to work' },
      { flags: '--type <type>', text: 'classic or quorum' },
      { flags: '--arguments <json>', text: 'those that change, as {"x-max-priority":5}; null takes one away' },
      { flags: '--forget', text: 'former names and arguments do not work any more' },
    ],
    needs: 'app',
    banner: ({ vhost, arguments: [queue] }) => [`Changing queue '${queue}' in vhost '${vhost}' ...`],
    check: named('queue name'),
    result: { kind: 'done' },
  },
  {
    name: 'spread_queue',
    section: 'Queues',
    summary: 'Lets any number of consumers share the backlog of a queue, in order by key',
    usage: '[--vhost <vhost>] <queue> --by <key>',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    options: [{ flags: '--by <key>', text: 'what stays in order: header:<name>, or routing-key' }],
    needs: 'app',
    banner: ({ vhost, arguments: [queue] }) => [`Spreading queue '${queue}' in vhost '${vhost}' ...`],
    check: named('queue name'),
    result: { kind: 'done' },
  },
  {
    name: 'unspread_queue',
    aliases: ['join_queue'],
    requestName: () => 'join_queue',
    section: 'Queues',
    summary: 'Undoes spread_queue: the queue delivers its messages as it did before',
    usage: '[--vhost <vhost>] <queue>',
    arguments: [{ name: 'queue', text: 'Name of the queue' }],
    options: [],
    needs: 'app',
    banner: ({ vhost, arguments: [queue] }) => [`Undoing the spread of queue '${queue}' in vhost '${vhost}' ...`],
    check: named('queue name'),
    result: { kind: 'done' },
  },
]

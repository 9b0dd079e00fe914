/** The commands on single queues and on client connections. */
import type { Json } from '@warren/rpc/client'
import { factNumber, isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import { inSection } from '../../spec/command-spec.ts'
import { named, ON_QUEUE } from '../../spec/spec-parts.ts'

const REASON = { name: 'explanation', text: 'Reason that is sent to the client' } as const

/** The column headings, by field of the node's response. */
const LEADER_COLUMNS = {
  node: 'Node name',
  quorum: 'Number of quorum queues',
  classic: 'Number of replicated classic queues',
  stream: 'Number of streams',
} as const
const REBALANCED: readonly string[] = ['all', 'classic', 'quorum', 'stream']

export const QUEUE_SPECS = inSection('Queues', [
  {
    name: 'delete_queue',
    summary: 'Deletes a queue',
    usage: '[--vhost <vhost>] <queue_name> [--if-empty|-e] [--if-unused|-u] [--timeout <timeout>]',
    arguments: [{ name: 'queue_name', text: 'Name of the queue' }],
    options: [
      { flags: '-e, --if-empty', text: 'only when it has no messages ready for delivery' },
      { flags: '-u, --if-unused', text: 'only when it has no consumers' },
    ],
    banner: ({ vhost, arguments: [queue], options }) => {
      const conditions = [
        ...(options['if-empty'] === true ? ['if queue is empty'] : []),
        ...(options['if-unused'] === true ? ['if queue is unused'] : []),
      ]
      const condition = conditions.length === 0 ? '' : ` ${conditions.join(' and ')}`
      return `Deleting queue '${queue}' on vhost '${vhost}'${condition} ...`
    },
    check: named('queue name'),
    result: {
      kind: 'done',
      text: (value) =>
        `Queue was successfully deleted with ${isFacts(value) ? factNumber(value, 'ready_messages') : 0} ready messages`,
    },
  },
  {
    name: 'purge_queue',
    summary: 'Purges a queue (removes all messages in it)',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
    banner: ({ vhost, arguments: [queue] }) => `Purging queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    name: 'sync_queue',
    summary: 'Synchronises the mirrors of a queue and waits until they are in sync; the queue stays available',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
    banner: ({ vhost, arguments: [queue] }) => `Synchronising queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    name: 'cancel_sync_queue',
    summary: 'Cancels a mirror synchronisation that sync_queue or a policy started',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
    banner: ({ vhost, arguments: [queue] }) => `Stopping synchronising queue '${queue}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (value) => (typeof value === 'string' ? value : '') },
  },
  {
    name: 'transfer_leader',
    summary: 'Moves the leader of a replicated queue to a node with a synchronised replica',
    usage: '[--vhost <vhost>] <queue> <node> [--timeout <timeout>]',
    arguments: [
      { name: 'queue', text: 'Name of the queue' },
      { name: 'node', text: 'Name of the new leader node' },
    ],
    banner: ({ vhost, arguments: [queue, node] }) =>
      `Transferring leadership of queue '${queue}' in vhost '${vhost}' to node ${node} ...`,
    check: named('queue name'),
  },
  {
    name: 'move_queue',
    summary: 'Moves a queue, or the leader of a replicated queue, to another node while it is in use, and waits',
    usage: '[--vhost <vhost>] <queue> <node> [--timeout <timeout>]',
    arguments: [
      { name: 'queue', text: 'Name of the queue' },
      { name: 'node', text: 'Name of the new leader node; the current one cancels a move' },
    ],
    banner: ({ vhost, arguments: [queue, node] }) => `Moving queue '${queue}' in vhost '${vhost}' to node ${node} ...`,
    check: named('queue name'),
  },
  {
    name: 'pause_queue',
    summary: 'Stops all deliveries from a queue until resume_queue; publishes and acknowledgements continue',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
    banner: ({ vhost, arguments: [queue] }) => `Pausing deliveries of queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    name: 'resume_queue',
    summary: 'Resumes the deliveries of a paused queue',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
    banner: ({ vhost, arguments: [queue] }) => `Resuming deliveries of queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    name: 'rebalance',
    summary:
      'Re-balances leaders of replicated queues across up-and-running cluster nodes, and spreads their replicas over zones',
    usage: '< all | classic | quorum | stream > [--vhost-pattern <pattern>] [--queue-pattern <pattern>] [--repair]',
    arguments: [{ name: 'type', text: 'queue type, must be one of: all, classic, quorum, stream' }],
    options: [
      { flags: '--queue-pattern <pattern>', text: 'regular expression to match queue names' },
      { flags: '--vhost-pattern <pattern>', text: 'regular expression to match virtual host names' },
      {
        flags: '--repair',
        text: 'first adds and synchronises missing replicas, for example after a node was replaced',
      },
    ],
    requestName: ({ options }) => (options['repair'] === true ? 'repair_and_rebalance' : 'rebalance'),
    banner: ({ arguments: [type = ''] }) =>
      REBALANCED.includes(type) ? [`Re-balancing leaders of ${type} queues...`] : [],
    result: { kind: 'done', text: leadersTable, json: leaderRows },
  },
  {
    name: 'change_queue',
    summary: 'Changes the name, type or arguments of a queue, keeping its messages, bindings and consumers',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> [--name <name>] [--type <type>] [--arguments <json>] [--forget] [--dry-run]',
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
    result: {
      kind: 'done',
      text: (preview) => (preview === undefined ? '' : JSON.stringify(preview, undefined, 2)),
      json: (preview) => preview ?? '',
    },
  },
  {
    name: 'spread_queue',
    summary: 'Splits a queue into message groups, so that many consumers can share it while order is kept per key',
    ...ON_QUEUE,
    usage: '[--vhost <vhost>] <queue> --by <key>',
    options: [{ flags: '--by <key>', text: 'group key: header:<name> or routing-key' }],
    banner: ({ vhost, arguments: [queue] }) => `Spreading queue '${queue}' in vhost '${vhost}' ...`,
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

function leadersTable(value: Json | undefined): string {
  const rows = leaderRows(value)
  if (rows.length === 0) return '┌────────┐\n│ Output │\n├────────┤\n│ []     │\n└────────┘' // RabbitMQ's output.
  return prettyTable(rows.map((row) => Object.fromEntries(row))).trimEnd()
}

/** Each row is a list of pairs, as in RabbitMQ. */
function leaderRows(value: Json | undefined): readonly (readonly [string, Json])[][] {
  const nodes = Array.isArray(value) ? value.filter(isFacts) : []
  const columns = Object.entries(LEADER_COLUMNS).filter(([key]) => key !== 'stream' || nodes[0]?.[key] !== undefined)
  return nodes.map((node) => columns.map(([key, column]) => [column, node[key] ?? 0] as const))
}

export const CONNECTION_SPECS = inSection('Operations', [
  {
    name: 'close_all_connections',
    summary: 'Instructs the broker to close all connections for the specified vhost or entire node',
    usage: '[--vhost <vhost> --limit <limit>] [-n <node> --global] [--per-connection-delay <delay>] <explanation>',
    arguments: [REASON],
    options: [
      { flags: '--global', text: 'all connections of the target node, in all virtual hosts' },
      { flags: '--limit <limit>', text: 'maximum number of connections to close', isNumber: true },
      {
        flags: '--per-connection-delay <delay>',
        text: 'delay between two connections, in milliseconds',
        isNumber: true,
      },
    ],
    banner: ({ node, vhost, arguments: [reason], options }) =>
      options['global'] === true
        ? `Closing all connections to node ${node} (across all vhosts), reason: ${reason}...`
        : `Closing ${options['limit'] ?? 'all'} connections in vhost ${vhost}, reason: ${reason}...`,
    result: {
      kind: 'done',
      text: (value) => `Closed ${isFacts(value) ? factNumber(value, 'closed') : 0} connections`,
    },
  },
  {
    name: 'close_all_user_connections',
    summary: 'Instructs the broker to close all connections of the specified user',
    arguments: [{ name: 'username', text: 'user whose connections are closed on all nodes' }, REASON],
    banner: ({ arguments: [user, reason] }) => `Closing connections of user ${user}, reason: ${reason}...`,
  },
  {
    name: 'close_connection',
    summary:
      'Instructs the broker to close the connection associated with a process id, as list_connections pid shows it',
    arguments: [{ name: 'connection pid', text: 'Connection id, as list_connections pid shows it' }, REASON],
    banner: ({ arguments: [pid, reason] }) => `Closing connection ${pid}, reason: ${reason}...`,
  },
])

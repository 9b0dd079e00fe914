/** The commands on single queues, on their messages and on client connections. */

import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import { type CommandSpec, inSection } from '../../spec/command-spec.ts'
import { EXIT_UNAVAILABLE } from '../../spec/exit-code.ts'
import { ON_QUEUE } from '../../spec/spec-parts.ts'
import { adapted } from '../actions/action-specs.ts'

/** The column headings, by field of the node's response. */
const LEADER_COLUMNS = {
  node: 'Node name',
  quorum: 'Number of quorum queues',
  classic: 'Number of replicated classic queues',
  stream: 'Number of streams',
} as const
const REBALANCED: readonly string[] = ['all', 'classic', 'quorum', 'stream']

export const QUEUE_SPECS = inSection('Queues', [
  adapted('delete_queue', {
    banner: ({ vhost, arguments: [queue], options }) => {
      const conditions = [
        ...(options['if-empty'] === true ? ['if queue is empty'] : []),
        ...(options['if-unused'] === true ? ['if queue is unused'] : []),
      ]
      const condition = conditions.length === 0 ? '' : ` ${conditions.join(' and ')}`
      return `Deleting queue '${queue}' on vhost '${vhost}'${condition} ...`
    },
  }),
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
  adapted('rebalance', {
    banner: ({ arguments: [type = ''] }) =>
      REBALANCED.includes(type) ? [`Re-balancing leaders of ${type} queues...`] : [],
    result: { kind: 'done', text: leadersTable, json: leaderRows },
  }),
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

export const CONNECTION_SPECS = [
  adapted('close_all_connections', {
    banner: ({ node, vhost, arguments: [reason], options }) =>
      options['global'] === true
        ? `Closing all connections to node ${node} (across all vhosts), reason: ${reason}...`
        : `Closing ${options['limit'] ?? 'all'} connections in vhost ${vhost}, reason: ${reason}...`,
  }),
]

/** A rate-limited job can take days. */
const WAIT_SECONDS = 7 * 24 * 3600

const JOB = {
  timeoutSeconds: WAIT_SECONDS,
  exitCodeOf: (value, { options }) =>
    options['wait'] === true && isFacts(value) && 'state' in value && value['complete'] !== true ? EXIT_UNAVAILABLE : 0,
} as const satisfies Partial<CommandSpec>

export const MESSAGE_SPECS = inSection('Queues', [
  adapted('move_messages', JOB),
  adapted('redrive', JOB),
  adapted('restore_dropped', JOB),
  adapted('cancel_scheduled_messages', JOB),
])

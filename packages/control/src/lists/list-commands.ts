/** The list_* commands. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { VhostName } from '@warren/kernel'
import {
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  type Columns,
  gatherRows,
  listRetained,
  localRows,
  type Row,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE, done, vhostOption } from '../adapter/command.ts'
import { chosenColumns } from './columns.ts'
import { listFeatureFlags } from './list-feature-flags.ts'
import { listQueues } from './list-queues.ts'
import { listUnresponsiveQueues } from './list-unresponsive.ts'
import {
  listBindings,
  listExchanges,
  listGlobalParameters,
  listOperatorPolicies,
  listParameters,
  listPermissions,
  listPolicies,
  listTopicPermissions,
  listUserPermissions,
  listUsers,
  listUserTopicPermissions,
  listVhosts,
} from './metadata-lists.ts'

/** Sending this many rows blocks the event loop for a few milliseconds. */
const EMITTED_AT_ONCE = 1000
const CONNECTION_PRESET = ['user', 'peer_host', 'peer_port', 'state']
const CHANNEL_PRESET = ['pid', 'user', 'consumer_count', 'messages_unacknowledged']
const CONSUMER_PRESET = [
  'queue_name',
  'channel_pid',
  'consumer_tag',
  'ack_required',
  'prefetch_count',
  'active',
  'arguments',
]

/** ctl prints `warnings` to standard error, so that an incomplete list is noticed. */
export interface Listed {
  /** The rows are built over several turns, so they must come from immutable records and not from live tables. */
  readonly rows: Iterable<Row>
  readonly warnings: readonly string[]
}

export const LIST_COMMANDS: ControlCommandTable = {
  list_queues: list(listQueues),
  list_unresponsive_queues: list(listUnresponsiveQueues),
  list_dropped: list((context) =>
    listRetained(context, context.app.metadata.queues(vhostOption(context.request) as VhostName)),
  ),
  list_exchanges: list(listExchanges),
  list_bindings: list(listBindings),
  list_policies: list(listPolicies),
  list_operator_policies: list(listOperatorPolicies),
  list_parameters: list(listParameters),
  list_global_parameters: list(listGlobalParameters),
  list_vhosts: list(listVhosts),
  list_users: list(listUsers),
  list_permissions: list(listPermissions),
  list_user_permissions: list(listUserPermissions),
  list_topic_permissions: list(listTopicPermissions),
  list_user_topic_permissions: list(listUserTopicPermissions),
  list_connections: list((context) => listLive(context, 'connections', CONNECTION_COLUMNS, CONNECTION_PRESET)),
  list_channels: list((context) => listLive(context, 'channels', CHANNEL_COLUMNS, CHANNEL_PRESET)),
  list_consumers: list(listConsumers),
  list_feature_flags: list(listFeatureFlags),
}

function list(rowsOf: (context: AppContext) => Listed | Promise<Listed>): ControlCommandTable[string] {
  return {
    needs: 'running',
    async run(context): Promise<ControlReply> {
      // Every node gives the same rows once it has applied the changes that were committed before the request.
      const barrier = await context.app.barrier()
      const { rows, warnings } = await rowsOf(context)
      let emitted = 0
      for (const row of rows) {
        if (emitted > 0 && emitted % EMITTED_AT_ONCE === 0) await nextTurn()
        context.emitRow(row)
        emitted += 1
      }
      const all = barrier.ok ? warnings : [`this may be out of date: ${barrier.error.text}`, ...warnings]
      return all.length === 0 ? DONE : done({ warnings: all })
    },
  }
}

async function listLive<Item>(
  context: AppContext,
  what: 'connections' | 'channels',
  known: Columns<Item>,
  preset: readonly string[],
): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(known), preset)
  const query = { what, columns } as const
  if (context.request.options['local'] === true) return { rows: await localRows(context, query), warnings: [] }
  return gatherRows(context, query)
}

async function listConsumers(context: AppContext): Promise<Listed> {
  const columns = chosenColumns(context.request.columns, Object.keys(CONSUMER_COLUMNS), CONSUMER_PRESET)
  const query = { what: 'consumers', columns: [...columns, 'vhost'] } as const
  const { rows, warnings } = await gatherRows(context, query)
  const vhost = vhostOption(context.request)
  const wanted = rows.filter((row) => row['vhost'] === vhost).map((row) => only(row, columns))
  return { rows: wanted, warnings }
}

function only(row: Row, columns: readonly string[]): Row {
  const kept: Record<string, Json> = {}
  for (const column of columns) kept[column] = row[column] ?? null
  return kept
}

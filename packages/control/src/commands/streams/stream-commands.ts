/** The commands of rabbitmq-streams for one stream and for the clients of the stream protocol. */
import { withoutPort } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import {
  type ActionOutput,
  addReplica,
  compactStream,
  listStreamClients,
  reactivateGroups,
  removeReplica,
  resetStreamPublisher,
  runOnQueue,
  STREAM_CLIENT_COLUMNS,
  type StreamClientKind,
  streamStatus,
  streamTracking,
  transferLeader,
  truncateStream,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { accepted, actionCommand, queueArgument, resultOf, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  caughtUp,
  DONE,
  done,
  flagOption,
  nameArgument,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { EXIT_BAD_DATA, type Failure, refused } from '../../adapter/failures.ts'
import { chosenColumns } from '../../lists/columns.ts'

/** RabbitMQ's commands report a missing stream with a bare term. The commands that only Warren has add its name. */
const NOT_FOUND = refused('not_found')
const ON_STREAM = { queue: (context: AppContext) => streamArgument(context, NOT_FOUND) }
const ON_NAMED_STREAM = { queue: (context: AppContext) => streamArgument(context, noSuchStream(context)) }

export const STREAM_COMMANDS: ControlCommandTable = {
  stream_status: actionCommand(streamStatus, {
    queue: (context) => streamArgument(context, NOT_FOUND, 'get stream status of'),
    reply: statusTable,
  }),
  add_replica: actionCommand(addReplica, ON_STREAM),
  delete_replica: actionCommand(removeReplica, { queue: replicatedStream }),
  restart_stream: { needs: 'running', arguments: 1, run: restartStream },
  coordinator_status: caughtUp(async (context) => done(coordinatorRows(context))),
  truncate_stream: actionCommand(truncateStream, ON_NAMED_STREAM),
  compact_stream: actionCommand(compactStream, ON_NAMED_STREAM),
  list_stream_tracking: actionCommand(streamTracking, { ...ON_STREAM, reply: trackingRows }),
  reset_stream_publisher: actionCommand(resetStreamPublisher, ON_NAMED_STREAM),
  list_stream_connections: clientList('connections'),
  list_stream_publishers: clientList('publishers'),
  list_stream_consumers: clientList('consumers'),
}

/** The stream that the first argument names. Throws CommandRefusal. */
async function streamArgument(
  context: AppContext,
  noStream: Failure,
  action = 'run a stream command on',
): Promise<QueueRecord> {
  const record = await queueArgument(context, noStream)
  if (!isStream(record)) throw new CommandRefusal(refused(`Cannot ${action} a ${record.settings.type} queue`))
  return record
}

/** RabbitMQ refuses a stream with one member before it looks at the node. */
async function replicatedStream(context: AppContext): Promise<QueueRecord> {
  await context.app.barrier() // Best effort.
  const record = await streamArgument(context, NOT_FOUND)
  if (record.mirrors.length === 0) throw new CommandRefusal(refused('Cannot delete the last member of a stream'))
  return record
}

function noSuchStream({ request }: AppContext): Failure {
  return refused(`not_found: no stream '${nameArgument(request, 0, 'queue name')}' in vhost '${vhostOption(request)}'`)
}

function statusTable({ epoch, replicas }: ActionOutput<typeof streamStatus>): ControlReply {
  return done(
    replicas.map(({ role, node, offset, committed_offset, first_offset, readers, segments }) => ({
      role: role === 'leader' ? 'writer' : role,
      node,
      epoch,
      offset,
      committed_offset,
      first_offset,
      readers,
      segments,
    })),
  )
}

/**
 * Operators restart a stream to get a new leader, or to make its single active consumers start again. Without a
 * preference, another in-sync replica takes over, if any. The groups come first, while their coordinator knows all members.
 */
async function restartStream(context: AppContext): Promise<ControlReply> {
  const record = await streamArgument(context, { ...noSuchStream(context), exitCode: EXIT_BAD_DATA })
  await reactivateGroups(context, record)
  const others = record.syncSet.filter((id) => id !== record.leader).map((id) => context.app.metadata.member(id))
  const next = others.find((member) => member?.running === true && !member.isDraining)
  const node = textOption(context.request, 'preferred-leader-node') ?? next?.name
  if (node !== undefined) accepted(await runOnQueue(context, transferLeader, record, { node: withoutPort(node) }))
  return DONE
}

/** The cluster's metadata does the work of RabbitMQ's stream coordinator. */
function coordinatorRows({ app }: AppContext) {
  const { leader } = app.view()
  return Array.from(app.metadata.members(), ({ name, running, role }) => ({
    'Node Name': name,
    'Raft State': running ? (name === leader ? 'leader' : 'follower') : 'noproc',
    Membership: role === 'disc' ? 'voter' : 'non_voter',
  }))
}

function trackingRows(tracking: ActionOutput<typeof streamTracking>, context: AppContext): ControlReply {
  const types = (['offset', 'writer'] as const).filter((type) => flagOption(context.request, type))
  const rows = (types.length === 0 ? (['offset', 'writer'] as const) : types).flatMap((type) =>
    Array.from(tracking[`${type}s`], ([name, value]) => ({
      type,
      name,
      tracking_value: value > Number.MAX_SAFE_INTEGER ? String(value) : Number(value),
    })),
  )
  return rowsReply(context, rows)
}

/** Publishers and consumers are listed for one vhost. ctl chooses the columns that it shows by default. */
function clientList(what: StreamClientKind): ControlCommand {
  return caughtUp(async (context) => {
    const known = STREAM_CLIENT_COLUMNS[what]
    const columns = chosenColumns(context.request.columns, known, known)
    const vhosts = what === 'connections' ? undefined : [vhostOption(context.request)]
    const { rows, warnings } = await resultOf(context, listStreamClients, { what, vhosts })
    const shown = rows.map((row) => Object.fromEntries(columns.map((column) => [column, row[column] ?? null])))
    return rowsReply(context, shown, warnings)
  })
}

/** The commands for super streams, consumer groups and their lag. */

import { byteCount } from '@warren/config'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { parseAgeMs } from '@warren/model'
import {
  type ActionError,
  type ActionOutput,
  activateStreamConsumer,
  addSuperStream,
  deleteSuperStream,
  type JsonObject,
  listStreamGroups,
  type Row,
  rewindStreamGroup,
  runAction,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { accepted, actionCommand, deletedQueuesReply, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, changeRefused, EXIT_SOFTWARE, refused, usage } from '../../adapter/failures.ts'

type Groups = ActionOutput<typeof listStreamGroups>

export const GROUP_COMMANDS: ControlCommandTable = {
  add_super_stream: actionCommand(addSuperStream, {
    input: ({ request }, input) => ({ ...input, arguments: streamArguments(request) }),
    refused: superStreamRefused,
  }),
  delete_super_stream: actionCommand(deleteSuperStream, { reply: deletedQueuesReply, refused: superStreamRefused }),
  list_stream_consumer_groups: actionCommand(listStreamGroups, { reply: activeGroupRows }),
  list_stream_group_consumers: actionCommand(listStreamGroups, {
    input: ({ request }, input) => ({ ...input, ...namedGroup(request) }),
    reply: (groups, context) => rowsReply(context, membersOf(groups).map(memberRow)),
  }),
  activate_stream_consumer: {
    needs: 'running',
    arguments: 0,
    async run(context) {
      const input = { vhost: vhostOption(context.request), ...namedGroup(context.request) }
      membersOf(accepted(await runAction(context, listStreamGroups, input)))
      accepted(await runAction(context, activateStreamConsumer, input))
      return DONE
    },
  },
  reset_offset: {
    needs: 'running',
    arguments: 0,
    async run(context) {
      const input = { vhost: vhostOption(context.request), ...namedGroup(context.request) }
      const groups = accepted(await runAction(context, listStreamGroups, input))
      if (groups.every(({ offset }) => offset === null)) return refused('There is no offset for the given reference')
      // RabbitMQ stores the offset 0, which means that the message at offset 1 is next.
      accepted(await runAction(context, rewindStreamGroup, { ...input, to: 1 }))
      return DONE
    },
  },
}

/** RabbitMQ exits with 70 if the cluster refuses, as for a missing vhost or a super stream that exists already. */
function superStreamRefused(error: ActionError): ControlReply | undefined {
  const isFromCluster = error.kind === 'noSuchVhost' || error.kind === 'missing' || error.kind === 'rejected'
  return isFromCluster ? { ...changeRefused(error), exitCode: EXIT_SOFTWARE } : undefined
}

function activeGroupRows(groups: Groups, context: AppContext): ControlReply {
  const rows = groups
    .filter(({ members }) => members.length > 0)
    .map((group) => ({
      stream: group.stream,
      reference: group.group,
      partition_index: partitionIndex(context, group),
      consumers: group.members.length,
    }))
  return rowsReply(context, rows)
}

function namedGroup(request: ControlRequest): { readonly stream: string; readonly group: string } {
  const [stream, group] = [textOption(request, 'stream'), textOption(request, 'reference')]
  if (stream === undefined || group === undefined)
    throw new CommandRefusal(usage('--stream and --reference are required.'))
  return { stream, group }
}

function membersOf(groups: Groups): Groups[number]['members'] {
  const members = groups.flatMap((group) => group.members)
  if (members.length === 0) throw new CommandRefusal(refused('The group does not exist'))
  return members
}

/** A member's name is its connection, followed by its subscription or channel in parentheses. */
function memberRow({ name, active }: Groups[number]['members'][number]): Row {
  const [, connection = name, id] = /^(.*) \((\d+)\)$/.exec(name) ?? []
  return {
    subscription_id: id === undefined ? null : Number(id),
    connection_name: connection,
    state: active ? 'active (connected)' : 'waiting (connected)',
  }
}

function partitionIndex({ app }: AppContext, { vhost, super_stream: name, stream }: Groups[number]): number {
  // The casts are only for a lookup.
  const partitions = name === null ? [] : app.metadata.router.partitionsOf(vhost as VhostName, name as ExchangeName)
  return partitions?.findIndex((partition) => partition.name === stream) ?? -1
}

const BYTES = byteCount(0, Number.MAX_SAFE_INTEGER, '20gb')
const DURATION = /^P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/
const DURATION_UNITS = ['Y', 'M', 'D', 'h', 'm', 's']

function streamArguments(request: ControlRequest): JsonObject {
  const converted = (
    option: string,
    convert: (text: string) => string | number | undefined,
    argument = `x-${option}`,
  ) => {
    const text = textOption(request, option)
    const value = text === undefined ? undefined : convert(text)
    if (text !== undefined && value === undefined)
      throw new CommandRefusal(badArgument(`invalid value for --${option}: ${text}`))
    return value === undefined ? [] : [[argument, value] as const]
  }
  return Object.fromEntries([
    ...converted('max-length-bytes', bytesOf),
    ...converted('stream-max-segment-size-bytes', bytesOf),
    ...converted('max-age', ageOf),
    ...converted('initial-cluster-size', Number),
    ...converted('leader-locator', String, 'x-queue-leader-locator'),
    ...converted('compaction-key', String, 'x-stream-compaction-key'),
  ])
}

function bytesOf(text: string): number | undefined {
  const bytes = BYTES.parse(text)
  return bytes.ok ? bytes.value : undefined
}

/** RabbitMQ takes an ISO 8601 duration here, and stores it in seconds. The form of the argument is accepted too. */
function ageOf(text: string): string | undefined {
  if (parseAgeMs(text) !== undefined) return text
  const parts = DURATION.exec(text)?.slice(1) ?? []
  const ms = parts.reduce((sum, count, index) => sum + (parseAgeMs(`${Number(count)}${DURATION_UNITS[index]}`) ?? 0), 0)
  return ms > 0 ? `${ms / 1000}s` : undefined
}

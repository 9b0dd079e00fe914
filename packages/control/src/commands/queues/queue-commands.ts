/** The commands that change, delete, purge and move queues. */

import { parseJson, withoutPort } from '@warren/kernel'
import {
  type ActionError,
  type ActionInput,
  actionErrorText,
  changeQueue,
  deleteQueue,
  endPauses,
  isJsonObject,
  type JsonObject,
  joinQueue,
  previewQueueChange,
  purgeQueue,
  rebalanceQueues,
  spreadQueue,
  transferLeader,
} from '@warren/operations'
import type { ControlRequest } from '@warren/rpc'
import { actionCommand, queueOrNotFound } from '../../adapter/action-command.ts'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, type Failure, notClusterNode, queueRefusal, refused } from '../../adapter/failures.ts'
import { doubleQuoted } from './policy-commands.ts'

const CHANGE = actionCommand(changeQueue, { arguments: 1, input: changeOptions, refused: queueChangeRefused })
const PREVIEW = actionCommand(previewQueueChange, {
  arguments: 1,
  input: changeOptions,
  reply: done,
  refused: queueChangeRefused,
})

export const QUEUE_COMMANDS: ControlCommandTable = {
  change_queue: {
    needs: 'running',
    run: (context) => (flagOption(context.request, 'dry-run') ? PREVIEW : CHANGE).run(context),
  },
  // A dry run has its own command name: an older node would ignore an option, and apply the change.
  check_queue_change: PREVIEW,
  spread_queue: actionCommand(spreadQueue, {
    arguments: 1,
    input: ({ request }) => ({ by: textOption(request, 'by') ?? '' }),
    refused: (error) =>
      error.kind === 'invalid'
        ? badArgument('--by must be header:NAME or routing-key')
        : refused(actionErrorText(error)),
  }),
  join_queue: actionCommand(joinQueue, {
    arguments: 1,
    input: () => ({}),
    refused: (error) => refused(error.kind === 'rejected' ? 'The queue is not spread' : actionErrorText(error)),
  }),
  delete_queue: actionCommand(deleteQueue, {
    arguments: 1,
    input: ({ request }) => ({ ifUnused: flagOption(request, 'if-unused'), ifEmpty: flagOption(request, 'if-empty') }),
    reply: (count) => done({ ready_messages: count }),
    refused: (error) => queueRefusal(actionErrorText(error)),
  }),
  purge_queue: actionCommand(purgeQueue, {
    arguments: 1,
    queue: queueOrNotFound,
    input: () => ({}),
    refused: ({ kind }) => (kind === 'missing' ? refused('not_found') : undefined),
  }),
  end_pauses: actionCommand(endPauses, { arguments: 1, input: () => ({}), reply: done }),
  transfer_leader: actionCommand(transferLeader, {
    arguments: 2,
    input: (_, _queue, node) => ({ node: withoutPort(node) }),
    refused: ({ kind }) => (kind === 'missing' ? notClusterNode() : undefined),
  }),
  rebalance: actionCommand(rebalanceQueues, {
    arguments: 1,
    input: ({ request }, type) => ({ type, ...queuePatterns(request) }),
    reply: done,
  }),
  post_upgrade: actionCommand(rebalanceQueues, { arguments: 0, input: () => ({ type: 'all' }), reply: done }),
}

export function queuePatterns(request: ControlRequest): Record<'vhostPattern' | 'queuePattern', string | undefined> {
  return { vhostPattern: textOption(request, 'vhost-pattern'), queuePattern: textOption(request, 'queue-pattern') }
}

function changeOptions({ request }: AppContext): ActionInput<typeof changeQueue> {
  allowOptions(request, ['name', 'type', 'arguments', 'forget', 'dry-run'])
  const [name, type, json] = ['name', 'type', 'arguments'].map((option) => textOption(request, option))
  const forget = flagOption(request, 'forget')
  if (name === undefined && type === undefined && json === undefined && !forget) {
    throw new CommandRefusal(badArgument('specify at least one of --name, --type, --arguments and --forget'))
  }
  return { name, type, arguments: json === undefined ? undefined : argumentsIn(json), forget }
}

function argumentsIn(json: string): JsonObject {
  const parsed = parseJson(doubleQuoted(json))
  if (!parsed.ok && parsed.error.kind !== 'syntax') throw new CommandRefusal(badArgument(parsed.error.message))
  if (parsed.ok && isJsonObject(parsed.value)) return parsed.value
  throw new CommandRefusal(badArgument('--arguments must be a JSON object, such as {"x-max-length":1000}'))
}

function queueChangeRefused(error: ActionError): Failure {
  return error.kind === 'invalid'
    ? badArgument('--type differs from x-queue-type in --arguments')
    : refused(actionErrorText(error))
}

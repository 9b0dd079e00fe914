/** The commands that change, delete, purge, pause, move and synchronise queues. */

import { parseJson, withoutPort } from '@warren/kernel'
import { isStream } from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  actionErrorText,
  changeQueue,
  deleteQueue,
  endRetryDelays,
  isJsonObject,
  type JsonObject,
  joinQueue,
  moveQueue,
  pauseQueue,
  previewQueueChange,
  purgeQueue,
  queueMoved,
  rebalanceQueues,
  resumeQueue,
  runOnQueue,
  spreadQueue,
  synchronise,
  syncMirrors,
  transferLeader,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand, queueArgument, queueOrNotFound } from '../../adapter/action-command.ts'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, type Failure, notClusterNode, queueRefusal, refused, wrongState } from '../../adapter/failures.ts'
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
  end_pauses: actionCommand(endRetryDelays, { arguments: 1, input: () => ({}), reply: done }),
  transfer_leader: actionCommand(transferLeader, {
    arguments: 2,
    input: (_, _queue, node) => ({ node: withoutPort(node) }),
    refused: ({ kind }) => (kind === 'missing' ? notClusterNode() : undefined),
  }),
  pause_queue: actionCommand(pauseQueue, { arguments: 1, input: () => ({}), refused: plainRefusal }),
  resume_queue: actionCommand(resumeQueue, { arguments: 1, input: () => ({}), refused: plainRefusal }),
  move_queue: { needs: 'running', arguments: 2, run: move },
  rebalance: rebalanceCommand(false),
  // `rebalance --repair` has its own command name, because an older node would ignore the option and report success.
  repair_and_rebalance: rebalanceCommand(true),
  post_upgrade: actionCommand(rebalanceQueues, { arguments: 0, input: () => ({ type: 'all' }), reply: done }),
  sync_queue: { needs: 'running', run: syncQueue },
  cancel_sync_queue: { needs: 'running', run: cancelSyncQueue },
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

function plainRefusal(error: ActionError): Failure {
  return refused(actionErrorText(error))
}

function queueChangeRefused(error: ActionError): Failure {
  return error.kind === 'invalid' ? badArgument('--type differs from x-queue-type in --arguments') : plainRefusal(error)
}

/** Responds once all running mirrors are in sync, or the synchronisation has been cancelled. */
async function syncQueue(context: AppContext): Promise<ControlReply> {
  const { app, node } = context
  const record = await queueOrNotFound(context)
  if (record.mirrors.length === 0 || isStream(record)) return refused('not_mirrored')
  await synchronise(context, record.uid, Number.POSITIVE_INFINITY)
  if (node.app() !== app) return wrongState('running')
  const now = app.metadata.queueByUid(record.uid)
  if (now?.state === 'down') return refused(`queue '${now.name}' in vhost '${now.vhost}' is down`)
  return now === undefined ? refused('not_found') : DONE
}

/** As in RabbitMQ, `not_syncing` is not an error, even for a queue without mirrors. */
async function cancelSyncQueue(context: AppContext): Promise<ControlReply> {
  const stopped = await runOnQueue(context, syncMirrors, await queueOrNotFound(context), { action: 'cancel' })
  return stopped.ok && (stopped.value ?? 0) > 0 ? DONE : done('not_syncing')
}

async function move(context: AppContext, _queue: string, name: string): Promise<ControlReply> {
  const queue = await queueArgument(context)
  const node = withoutPort(name)
  const started = await runOnQueue(context, moveQueue, queue, { node })
  const moved = started.ok ? await queueMoved(context, queue, node) : started
  return moved.ok ? DONE : refused(actionErrorText(moved.error))
}

function rebalanceCommand(repair: boolean): ControlCommand {
  return actionCommand(rebalanceQueues, {
    arguments: 1,
    input: ({ request }, type) => ({ type, repair, ...queuePatterns(request) }),
    reply: done,
  })
}

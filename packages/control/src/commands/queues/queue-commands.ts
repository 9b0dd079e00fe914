/** The commands that change, delete, purge, pause, move and synchronise queues. */

import { parseJson, present } from '@warren/kernel'
import { isStream } from '@warren/model'
import {
  type ActionInput,
  actionErrorText,
  changeQueue,
  deleteQueue,
  doubleQuoted,
  isJsonObject,
  type JsonObject,
  moveQueue,
  purgeQueue,
  queueMoved,
  rebalanceQueues,
  runOnQueue,
  synchronise,
  syncMirrors,
  transferLeader,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand, queueOrNotFound } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, notClusterNode, queueRefusal, refused, wrongState } from '../../adapter/failures.ts'

const CHANGE = actionCommand(changeQueue, {
  input: changeOptions,
  reply: (preview, _, { dry_run }) => (dry_run === true ? done(preview) : DONE),
})

export const QUEUE_COMMANDS: ControlCommandTable = {
  change_queue: CHANGE,
  // A dry run has its own command name: an older node would ignore an option, and apply the change.
  check_queue_change: CHANGE,
  delete_queue: actionCommand(deleteQueue, {
    reply: (count) => done({ ready_messages: count }),
    refused: (error) => queueRefusal(actionErrorText(error)),
  }),
  purge_queue: actionCommand(purgeQueue, {
    queue: queueOrNotFound,
    refused: ({ kind }) => (kind === 'missing' ? refused('not_found') : undefined),
  }),
  transfer_leader: actionCommand(transferLeader, {
    refused: ({ kind }) => (kind === 'missing' ? notClusterNode() : undefined),
  }),
  move_queue: actionCommand(moveQueue, {
    async reply(_started, context, { node }, queue) {
      const moved = await queueMoved(context, present(queue), node)
      return moved.ok ? DONE : refused(actionErrorText(moved.error))
    },
  }),
  // `rebalance --repair` has its own command name, because an older node would ignore the option and report success.
  repair_and_rebalance: actionCommand(rebalanceQueues, { input: (_, input) => ({ ...input, repair: true }) }),
  post_upgrade: actionCommand(rebalanceQueues, { reply: done }),
  sync_queue: { needs: 'running', run: syncQueue },
  cancel_sync_queue: { needs: 'running', run: cancelSyncQueue },
}

function changeOptions({ request }: AppContext): ActionInput<typeof changeQueue> {
  const [name, type, json] = ['name', 'type', 'arguments'].map((option) => textOption(request, option))
  const forget = flagOption(request, 'forget')
  if (name === undefined && type === undefined && json === undefined && !forget) {
    throw new CommandRefusal(badArgument('specify at least one of --name, --type, --arguments and --forget'))
  }
  const dry_run = request.command === 'check_queue_change' || flagOption(request, 'dry-run')
  return { name, type, arguments: json === undefined ? undefined : argumentsIn(json), forget, dry_run }
}

function argumentsIn(json: string): JsonObject {
  const parsed = parseJson(doubleQuoted(json))
  if (!parsed.ok && parsed.error.kind !== 'syntax') throw new CommandRefusal(badArgument(parsed.error.message))
  if (parsed.ok && isJsonObject(parsed.value)) return parsed.value
  throw new CommandRefusal(badArgument('--arguments must be a JSON object, such as {"x-max-length":1000}'))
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

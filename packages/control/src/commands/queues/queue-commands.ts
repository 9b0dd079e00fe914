/** The commands that change, delete, purge and synchronise queues. */

import { isStream } from '@warren/model'
import {
  type ActionInput,
  actionErrorText,
  changeQueue,
  deleteQueue,
  purgeQueue,
  rebalanceQueues,
  runOnQueue,
  synchronise,
  syncMirrors,
  transferLeader,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand, queueOrNotFound, warningsReply } from '../../adapter/action-command.ts'
import { type AppContext, CommandRefusal, type ControlCommandTable, DONE, done } from '../../adapter/command.ts'
import { badArgument, notClusterNode, queueRefusal, refused, wrongState } from '../../adapter/failures.ts'

export const QUEUE_COMMANDS: ControlCommandTable = {
  change_queue: actionCommand(changeQueue, { input: withChange }),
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
  post_upgrade: actionCommand(rebalanceQueues, {
    reply({ leaders, warnings }, context) {
      warningsReply(warnings, context)
      return done(leaders)
    },
    // Scripts run this command after each node, so a move that was cancelled must not end the upgrade.
    refused: (error, context) => (error.kind === 'rejected' ? warningsReply([error.text], context) : undefined),
  }),
  sync_queue: { needs: 'running', run: syncQueue },
  cancel_sync_queue: { needs: 'running', run: cancelSyncQueue },
}

function withChange(_: AppContext, change: ActionInput<typeof changeQueue>): ActionInput<typeof changeQueue> {
  if (change.forget === true || (change.name ?? change.type ?? change.arguments) !== undefined) return change
  throw new CommandRefusal(badArgument('specify at least one of --name, --type, --arguments and --forget'))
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

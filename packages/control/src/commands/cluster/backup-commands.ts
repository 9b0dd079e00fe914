/** Backs up and restores a running cluster. The records travel on the command's data channel, and ctl has the file. */
import { randomUUID } from 'node:crypto'
import { restoreBackup, takeBackup } from '@warren/backup'
import { definitionParts, definitionsTarget, recordBackup, selectionOf } from '@warren/operations'
import type { ControlReply, DataChannel } from '@warren/rpc'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, refused, usage } from '../../adapter/failures.ts'

/** The argument is the name of ctl's file, for the audit log. */
export const BACKUP_COMMANDS: ControlCommandTable = {
  backup: { needs: 'running', arguments: 1, run: backUp },
  restore: { needs: 'running', arguments: 1, run: restore },
}

const PROGRESS_MS = 1_000

async function backUp(context: AppContext): Promise<ControlReply> {
  const { app, request, log } = context
  allowOptions(request, ['vhost-pattern', 'queue-pattern'])
  const channel = channelOf(context)
  await app.barrier()
  const selected = selectionOf(app.metadata, {
    vhost: request.vhost,
    vhostPattern: textOption(request, 'vhost-pattern'),
    queuePattern: textOption(request, 'queue-pattern'),
  })
  if (!selected.ok) return badArgument(selected.error)
  const selection = selected.value
  const outcome = await takeBackup(app.backup, {
    id: randomUUID(),
    isSelected: selection.isSelected ?? (({ vhost }) => selection.vhosts?.has(vhost) !== false),
    definitions: () => definitionParts(app.metadata, selection),
    write: (bytes) => channel.send(bytes),
    progress: progressOf(context, 'Backed up'),
  })
  if (!outcome.ok) {
    log.warn('backup failed', { reason: outcome.error })
    return refused(`the backup failed: ${outcome.error}`)
  }
  const { id, queues, messages } = outcome.value
  log.info('backup completed', { id, queues, messages })
  const unrecorded = await recordBackup(app, selection.vhosts === undefined ? 'full' : 'selection', Date.now())
  return done({ ...outcome.value, warnings: [...outcome.value.warnings, ...unrecorded] })
}

async function restore(context: AppContext): Promise<ControlReply> {
  const { app, request, log } = context
  allowOptions(request, ['dry-run', 'append', 'allow-overflow', 'skip-definitions', 'restore-id'])
  const channel = channelOf(context)
  const isDryRun = flagOption(request, 'dry-run')
  const restoreId = textOption(request, 'restore-id')
  if (restoreId !== undefined && !/^[\w.-]{1,64}$/.test(restoreId)) {
    return badArgument('--restore-id must be 1 to 64 letters, digits, dots, dashes or underscores')
  }
  const serving = app.servingBroker
  if (serving === undefined) return refused('the node is paused by a network partition')
  const showProgress = progressOf(context, isDryRun ? 'Checked' : 'Restored')
  let hasBegun = false
  const outcome = await restoreBackup(app.backup, {
    read: () => channel.receive(),
    definitions: flagOption(request, 'skip-definitions') ? undefined : definitionsTarget(context, isDryRun),
    restoreId,
    isDryRun,
    mayAppend: flagOption(request, 'append'),
    mayOverflow: flagOption(request, 'allow-overflow'),
    messageBytesMax: serving.services.config.messageBytesMax,
    progress(messages, total) {
      hasBegun = true
      showProgress(messages, total)
    },
  })
  if (!outcome.ok) {
    log.warn('restore failed', { isDryRun, reason: outcome.error })
    const advice =
      hasBegun && !isDryRun ? '\nRun the same command again to continue. It skips the restored messages.' : ''
    return refused(`the restore ${isDryRun ? 'would fail' : 'failed'}: ${outcome.error}${advice}`)
  }
  const { id, createdMs, queues, messages, skipped, resumedQueues, warnings } = outcome.value
  if (!isDryRun) log.info('restore completed', { id, queues, messages, skipped })
  const created = new Date(createdMs).toISOString()
  return done({ id, created, queues, messages, skipped, resumed_queues: resumedQueues, dry_run: isDryRun, warnings })
}

function channelOf({ channel }: AppContext): DataChannel {
  if (channel === undefined) throw new CommandRefusal(usage('this command needs a data channel'))
  return channel
}

function progressOf({ emitRow }: AppContext, verb: string): (messages: number, total: number) => void {
  let shownAtMs = Number.NEGATIVE_INFINITY
  let wasComplete = false
  return (messages, total) => {
    const isComplete = messages === total && !wasComplete
    if (!isComplete && performance.now() - shownAtMs < PROGRESS_MS) return
    wasComplete = messages === total
    shownAtMs = performance.now()
    emitRow({ progress: `${verb} ${messages} of ${total} messages` })
  }
}

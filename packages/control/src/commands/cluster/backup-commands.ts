/** Backs up and restores a running cluster. The records travel on the command's data channel, and ctl has the file. */
import { randomUUID } from 'node:crypto'
import { restoreBackup, takeBackup } from '@warren/backup'
import {
  type BackupFilters,
  catalogOf,
  definitionParts,
  definitionsTarget,
  filterProblem,
  type PlannedRestore,
  planRestore,
  recordBackup,
  selectionOf,
  siteRefusal,
} from '@warren/operations'
import type { ControlReply, DataChannel } from '@warren/rpc'
import { runRecordingRefusal } from '../../adapter/action-command.ts'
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
import { recordRefusedChange } from '../../adapter/refused-changes.ts'

/** The argument is the name of ctl's file, for the audit log. */
export const BACKUP_COMMANDS: ControlCommandTable = {
  backup: { needs: 'running', arguments: 1, run: backUp },
  /** ctl sends this once it has synced and renamed the file, with the `scope` of the backup's result. */
  backup_written: { needs: 'running', arguments: 1, run: recordWritten },
  restore: { needs: 'running', arguments: 1, run: (context) => runRecordingRefusal(context, restore) },
}

const PROGRESS_MS = 1_000
const FILTER_OPTIONS = ['vhost-pattern', 'queue', 'queue-pattern']

async function backUp(context: AppContext): Promise<ControlReply> {
  const { app, request, log } = context
  allowOptions(request, [...FILTER_OPTIONS, 'skip-unavailable'])
  const channel = channelOf(context)
  await app.barrier()
  const selected = selectionOf(catalogOf(app.metadata), filtersOf(context, request.vhost))
  if (!selected.ok) return badArgument(selected.error)
  const selection = selected.value
  const outcome = await takeBackup(app.backup, {
    id: randomUUID(),
    isSelected: selection.isSelected ?? (({ vhost }) => selection.vhosts?.has(vhost) !== false),
    maySkip: flagOption(request, 'skip-unavailable'),
    definitions: () => definitionParts(app.metadata, selection),
    write: (bytes) => channel.send(bytes),
    progress: progressOf(context, 'Backed up'),
  })
  if (!outcome.ok) {
    log.warn('backup failed', { reason: outcome.error })
    return refused(`the backup failed: ${outcome.error}`)
  }
  const { skipped, ...summary } = outcome.value
  const { id, queues, messages } = summary
  if (skipped.length === 0) log.info('backup completed', { id, queues, messages })
  else log.warn('backup is incomplete: unavailable queues were skipped', { id, messages, skipped: skipped.length })
  const scope = selection.vhosts === undefined ? 'full' : 'selection'
  return done({ ...summary, scope, skipped_queues: skipped })
}

async function recordWritten({ app }: AppContext, scope: string): Promise<ControlReply> {
  if (scope !== 'full' && scope !== 'selection') return badArgument('the scope must be full or selection')
  return done({ warnings: await recordBackup(app, scope, Date.now()) })
}

async function restore(context: AppContext): Promise<ControlReply> {
  const { app, request, log } = context
  allowOptions(request, [
    ...['dry-run', 'append', 'allow-overflow', 'skip-definitions', 'overwrite-definitions', 'restore-id'],
    ...[...FILTER_OPTIONS, 'from-vhost', 'to-vhost', 'to-queue'],
  ])
  const channel = channelOf(context)
  const isDryRun = flagOption(request, 'dry-run')
  const restoreId = textOption(request, 'restore-id')
  if (restoreId !== undefined && !/^[\w.-]{1,64}$/.test(restoreId)) {
    return badArgument('--restore-id must be 1 to 64 letters, digits, dots, dashes or underscores')
  }
  // The vhost is an option, so that a version which would restore the whole backup refuses the request.
  const filters = {
    ...filtersOf(context, textOption(request, 'from-vhost')),
    toVhost: textOption(request, 'to-vhost'),
    toQueue: textOption(request, 'to-queue'),
  }
  const mayOverwrite = flagOption(request, 'overwrite-definitions')
  const skipsDefinitions = flagOption(request, 'skip-definitions')
  if (mayOverwrite && skipsDefinitions)
    return badArgument('--overwrite-definitions and --skip-definitions cannot be combined')
  const problem = filterProblem(filters)
  if (problem !== undefined) return badArgument(problem)
  const serving = app.servingBroker
  if (serving === undefined) return refused(siteRefusal(app) ?? 'the node is paused by a network partition')
  const showProgress = progressOf(context, isDryRun ? 'Checked' : 'Restored')
  let hasBegun = false
  let plan: PlannedRestore | undefined
  const outcome = await restoreBackup(app.backup, {
    read: () => channel.receive(),
    async plan(outline) {
      const planned = await planRestore(context, outline, { ...filters, mayOverwrite })
      if (planned.ok) plan = planned.value
      return planned
    },
    definitions: skipsDefinitions ? undefined : definitionsTarget(context, isDryRun),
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
    if (hasBegun && !isDryRun) recordRefusedChange(context, 'outcomeUnknown') // Some messages may be restored.
    const advice =
      hasBegun && !isDryRun ? '\nRun the same command again to continue. It skips the restored messages.' : ''
    return refused(`the restore ${isDryRun ? 'would fail' : 'failed'}: ${outcome.error}${advice}`)
  }
  const { id, createdMs, queues, messages, skipped, resumedQueues, missing, warnings } = outcome.value
  if (!isDryRun) log.info('restore completed', { id, queues, messages, skipped })
  return done({
    id,
    created: new Date(createdMs).toISOString(),
    queues,
    messages,
    skipped,
    resumed_queues: resumedQueues,
    skipped_queues: missing,
    new_definitions: plan?.created ?? {},
    new_users: plan?.createdUsers ?? [],
    dry_run: isDryRun,
    warnings,
  })
}

function filtersOf({ request }: AppContext, vhost: string | undefined): BackupFilters {
  const [vhostPattern, queue, queuePattern] = FILTER_OPTIONS.map((name) => textOption(request, name))
  return { vhost, vhostPattern, queue, queuePattern }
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

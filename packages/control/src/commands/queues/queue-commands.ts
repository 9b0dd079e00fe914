/** The commands that change, delete, purge, move and synchronise queues. */

import { setTimeout as sleep } from 'node:timers/promises'
import { parseJson, withoutPort } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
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
  previewQueueChange,
  purgeQueue,
  queueStatistics,
  rebalanceQueues,
  runOnNode,
  runOnQueue,
  spreadQueue,
  syncMirrors,
  transferLeader,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand, queueOrNotFound } from '../../adapter/action-command.ts'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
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
  rebalance: actionCommand(rebalanceQueues, {
    arguments: 1,
    input: ({ request }, type) => ({ type, ...queuePatterns(request) }),
    reply: done,
  }),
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

function queueChangeRefused(error: ActionError): Failure {
  return error.kind === 'invalid'
    ? badArgument('--type differs from x-queue-type in --arguments')
    : refused(actionErrorText(error))
}

const POLL_MS = 50
/** A mirror that has caught up joins the sync set only after a metadata change. This time exceeds that delay. */
const SYNC_IDLE_MS = 2000

/**
 * Synchronises the lagging mirrors while the queue keeps serving. Responds once all running mirrors are in sync, or the
 * synchronisation has been cancelled.
 */
async function syncQueue(context: AppContext): Promise<ControlReply> {
  const record = await queueOrNotFound(context)
  if (record.mirrors.length === 0 || isStream(record)) return refused('not_mirrored')
  const { app, node } = context
  let asked: QueueRecord | undefined
  let syncingAtMs = 0
  for (;;) {
    if (node.app() !== app) return wrongState('running')
    const now = app.metadata.queueByUid(record.uid)
    if (now === undefined) return refused('not_found')
    const lagging = countLagging(context, now)
    if (lagging === 0) return DONE
    if (!isRequestCurrent(now, asked)) {
      // A mirror that is not connected yet cannot start, so the request is repeated.
      if ((await toLeader(context, now, 'sync')) >= lagging) asked = now
      syncingAtMs = performance.now()
    } else if (await isSyncing(context, now)) syncingAtMs = performance.now()
    else if (performance.now() - syncingAtMs >= SYNC_IDLE_MS) return DONE
    await sleep(POLL_MS)
  }
}

/** False if the leader or the mirrors have changed since the request, which must then be repeated. */
function isRequestCurrent({ epoch, mirrorsChangedAt }: QueueRecord, asked: QueueRecord | undefined): boolean {
  return asked?.epoch === epoch && asked.mirrorsChangedAt === mirrorsChangedAt
}

/** True if a mirror is synchronising, or if the leader does not respond. */
async function isSyncing(context: AppContext, { leader, uid }: QueueRecord): Promise<boolean> {
  const statistics = await runOnNode(context, queueStatistics, leader, { uids: [uid], contents: false })
  return !statistics.ok || statistics.value[0]?.syncing !== undefined
}

/** As in RabbitMQ, `not_syncing` is not an error, even for a queue without mirrors. */
async function cancelSyncQueue(context: AppContext): Promise<ControlReply> {
  const record = await queueOrNotFound(context)
  const stopped = await toLeader(context, record, 'cancel')
  return stopped > 0 ? DONE : done('not_syncing')
}

function countLagging({ app }: AppContext, { mirrors, syncSet }: QueueRecord): number {
  return mirrors.filter((node) => !syncSet.includes(node) && app.metadata.member(node)?.running === true).length
}

/** The number of mirrors affected; 0 if the leader does not respond. */
async function toLeader(context: AppContext, record: QueueRecord, action: 'sync' | 'cancel'): Promise<number> {
  const outcome = await runOnQueue(context, syncMirrors, record, { action })
  return outcome.ok ? (outcome.value ?? 0) : 0
}

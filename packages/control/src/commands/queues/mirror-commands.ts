/** The commands that start and cancel mirror synchronisation. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { QueueRecord } from '@warren/model'
import { queueStatistics, runOnNode, runOnQueue, syncMirrors } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { queueOrNotFound } from '../../adapter/action-command.ts'
import { type AppContext, type ControlCommandTable, DONE, done } from '../../adapter/command.ts'
import { refused, wrongState } from '../../adapter/failures.ts'

export const MIRROR_COMMANDS: ControlCommandTable = {
  sync_queue: { needs: 'running', run: syncQueue },
  cancel_sync_queue: { needs: 'running', run: cancelSyncQueue },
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
  if (record.mirrors.length === 0) return refused('not_mirrored')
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

/** The steps of a node's start that concern the restores of its queues (decision 0074). */

import { asPartial } from '@warren/broker'
import type { LocalMember, MetadataService, ProposeOutcome } from '@warren/cluster'
import { type Clock, DiskFullError, type Log, type Timers } from '@warren/kernel'
import { completeReplicas, hasCapability, hasOtherCopy, isStream, type QueueRecord, wasInSync } from '@warren/model'
import type { LossWatcher, MessageLog, RecoveredQueues, StreamStore } from '@warren/storage'
import { askSyncedBlock } from '../history/peer-logs.ts'
import type { StartRecord } from '../history/restored-node.ts'

/** As many as for the announcement of the start. */
const REPORT_ATTEMPTS = 6
/** Enough for the other nodes to restart, and for a repeated fetch. A longer restore must not delay the other queues. */
const PROMOTED_WAIT_MS = 3_000
const POLL_MS = 50

interface LogLossWatcher extends LossWatcher {
  /** Must be called once the log is open. */
  recovered(messageLog: MessageLog, queues: RecoveredQueues): Promise<void>
}

interface StartingNode {
  readonly self: LocalMember
  readonly startRecord: StartRecord
  readonly timers: Timers
  readonly log: Log
}

/** RESORT-9. The start fails unless the cluster has recorded the loss. */
export function watchLogLoss(
  service: MetadataService,
  streams: StreamStore,
  { self, startRecord, timers, log }: StartingNode,
): LogLossWatcher {
  const { id: node } = self
  let { hasHoles } = startRecord
  const isActive = (): boolean =>
    hasCapability(service.current.featureFlags, 'reportsLogLoss') && [...service.current.allMembers()].length > 1
  const isAffected = (queue: QueueRecord): boolean => hasOtherCopy(queue) && wasInSync(queue, node)
  const isNeeded = (): boolean => service.current.queuesNotAlone().some(isAffected)
  const ownStreams = (): readonly QueueRecord[] =>
    [...service.current.queues()].filter((queue) => isStream(queue) && completeReplicas(queue).includes(node))
  const syncedBlock = async (): Promise<number> =>
    isNeeded() || ownStreams().length > 0 ? askSyncedBlock(service, node, log) : 0

  const report: LossWatcher['report'] = async (lost) => {
    hasHoles ||= lost !== 'end'
    if (hasHoles && isNeeded()) await startRecord.storeHoles(true) // Recovery removes the evidence before it ends.

    // A damaged entry is often obsolete. Without a standby site, it is not worth the availability of all replicated queues.
    const isMinor = lost === 'entries' && [...service.current.standbyMembers()].length === 0
    const doubtful = lost === 'end' ? ownStreams() : []
    if (isMinor || !(isNeeded() || doubtful.length > 0)) return
    log.error('message log has lost data: recovering its queues from their other replicas or the standby site')

    await markUnverified(streams, doubtful)
    await reportLogLoss(service, self, lost === 'files')
  }

  const recovered: LogLossWatcher['recovered'] = async (messageLog, queues) => {
    for (const [uid, queue] of hasHoles ? queues : []) {
      const record = service.current.queueByUid(uid)
      if (record !== undefined && hasOtherCopy(record)) queues.set(uid, asPartial(messageLog, uid, queue)) // POSITION-2
    }
    if (hasHoles && (await trySync(messageLog, timers))) await startRecord.storeHoles(false)
    if (!startRecord.isOutdated) return
    if (isActive()) await report('end') // RESTORED-2
    await startRecord.storeLossReport()
  }
  return { isActive, syncedBlock, report, recovered }
}

/** RESORT-9. Rejects unless the cluster has recorded the loss. */
export async function reportLogLoss(
  service: MetadataService,
  { id: node, incarnation }: LocalMember,
  lacksFiles: boolean,
): Promise<void> {
  let text = ''
  for (let attempt = 0; attempt < REPORT_ATTEMPTS; attempt += 1) {
    const outcome = await new Promise<ProposeOutcome>((resolve) =>
      service.propose({ kind: 'reportLogLoss', node, incarnation, lacksFiles }, resolve),
    )
    if (outcome.ok) return
    text = outcome.error.kind === 'unavailable' ? outcome.error.text : outcome.error.kind
  }
  throw new Error(`cannot report the message log's data loss to the cluster: ${text}`)
}

/** Resolves with false if the disk is full. Any other disk failure stops the process. */
export async function trySync(messageLog: MessageLog, timers: Timers): Promise<boolean> {
  const { appendedSequence } = messageLog
  messageLog.flush()
  while (messageLog.durableSequence < appendedSequence && !messageLog.isDiskFull)
    await new Promise<void>((resolve) => timers.after(POLL_MS, resolve))
  return messageLog.durableSequence >= appendedSequence
}

/**
 * STREAM-8. A snapshot also has older logs of the streams. The node must not start without these marks: its next start
 * would not detect the snapshot, and an outdated log could then replace the other replicas.
 */
async function markUnverified(store: StreamStore, streams: readonly QueueRecord[]): Promise<void> {
  try {
    for (const { uid } of streams) await store.markUnverified(String(uid))
  } catch (cause) {
    if (!(cause instanceof DiskFullError)) throw cause
    throw new DiskFullError(
      "no disk space to record that this node's streams are from an older copy. " +
        'Delete no file of the data directory. Add space, and start the node again while the other nodes are running',
      { cause },
    )
  }
}

/** RESORT-10. Waits briefly for the promoted queues, so that the first clients do not find them down. */
export async function awaitPromotedQueues(
  service: MetadataService,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): Promise<void> {
  if (service.isStandby || service.current.sites.promotions === 0) return
  const pause = (): Promise<void> => new Promise((resolve) => timers.after(POLL_MS, resolve))
  const deadlineMs = clock.nowMs() + PROMOTED_WAIT_MS
  for (const { uid } of service.current.queuesNotAlone()) {
    const isPending = (): boolean => service.current.queueByUid(uid)?.restoreCause?.kind === 'promotion'
    while (isPending() && clock.nowMs() < deadlineMs) await pause()
  }
}

/**
 * Carries out the verdicts on a starting node's disk: steps 3 to 5 in the package `recovery`. The methods are called in the
 * order in which they stand here. The start fails unless the cluster has recorded each loss (RESORT-9).
 */
import { asPartial } from '@warren/broker'
import type { LocalMember, MetadataService, ProposeOutcome } from '@warren/cluster'
import { assertNever, type Disk, DiskFullError, type Log, type Timers } from '@warren/kernel'
import {
  completeStreams,
  decideLogLoss,
  decideMarkers,
  decideQueueLog,
  type LogLoss,
  type LossAction,
  needsPeerRecords,
  reportsLogLoss,
} from '@warren/recovery'
import { readLostHistory } from '@warren/salvage'
import type { LossWatcher, MessageLog, RecoveredQueues, StreamStore } from '@warren/storage'
import { sleep } from '../timing/waits.ts'
import { askSyncedBlock } from './peer-logs.ts'
import type { StartRecord } from './restored-node.ts'
import { ignoreFullDisk, type StoredStartIndex } from './start-index.ts'

/** As many as for the announcement of the start. */
const REPORT_ATTEMPTS = 6
const SYNC_POLL_MS = 50

interface Dependencies {
  readonly self: LocalMember
  readonly startRecord: StartRecord
  readonly disk: Disk
  readonly timers: Timers
  readonly log: Log
}

export class DiskRecovery {
  readonly #service: MetadataService
  readonly #streams: StreamStore
  readonly #dependencies: Dependencies
  #hasHoles: boolean

  /** The metadata of `service` must be current. */
  constructor(service: MetadataService, streams: StreamStore, dependencies: Dependencies) {
    this.#service = service
    this.#streams = streams
    this.#dependencies = dependencies
    this.#hasHoles = dependencies.startRecord.hasHoles
  }

  /** Step 3 (MARKER-1). With a full disk, the index stays, and the next start tries again. */
  async checkMarkers(startIndex: StoredStartIndex | undefined): Promise<void> {
    if (startIndex === undefined) return
    const { self, log } = this.#dependencies
    const actions = decideMarkers({ ...startIndex, metadata: this.#service.current, self: self.id })
    if (actions.some(isReport))
      log.error('data directory restored from an older copy: recovering its queues from their other replicas')
    await this.#carryOut(actions).then(startIndex.remove).catch(ignoreFullDisk)
  }

  /** Step 4. The recovery of the message log reports its evidence to this watcher. */
  lossWatcher(): LossWatcher {
    const service = this.#service
    const { self, log } = this.#dependencies
    return {
      isActive: () => reportsLogLoss(service.current),
      syncedBlock: async () => (needsPeerRecords(service.current, self.id) ? askSyncedBlock(service, self.id, log) : 0),
      report: (loss) => this.#handleLoss(loss),
    }
  }

  /** Step 5 (POSITION-6). The notes are synced before the node forgets the evidence, unless the disk is full. */
  async checkQueueLogs(messageLog: MessageLog, queues: RecoveredQueues): Promise<void> {
    const { self, startRecord, disk, timers } = this.#dependencies
    const isOfOtherRun = startRecord.isOutdated || (await readLostHistory(disk)) !== undefined
    const evidence = { metadata: this.#service.current, self: self.id, isOfOtherRun, hasHoles: this.#hasHoles }
    let hasNotes = false
    for (const [uid, queue] of queues) {
      const verdict = decideQueueLog(evidence, uid, queue.lastEpoch)
      if (verdict.kind === 'keep') continue
      queues.set(uid, asPartial(messageLog, uid, queue, verdict.lostEpoch))
      hasNotes = true
    }
    const isSynced = (hasNotes || this.#hasHoles) && (await trySync(messageLog, timers))
    if (isSynced && this.#hasHoles) await startRecord.storeHoles(false)

    // RESTORED-2. An earlier attempt to start has found in step 1 or 2 that the disk is older. That is a loss as in step 4.
    if (!startRecord.isOutdated) return
    if (reportsLogLoss(this.#service.current)) await this.#handleLoss('end')
    await startRecord.storeLossReport()
  }

  async #handleLoss(loss: LogLoss): Promise<void> {
    const { self, log } = this.#dependencies
    const actions = decideLogLoss(this.#service.current, self.id, loss)
    if (actions.some(isReport))
      log.error('message log has lost data: recovering its queues from their other replicas or the standby site')
    await this.#carryOut(actions)
  }

  async #carryOut(actions: readonly LossAction[]): Promise<void> {
    for (const action of actions) {
      switch (action.kind) {
        case 'assumeHoles':
          this.#hasHoles = true
          if (action.isStored) await this.#dependencies.startRecord.storeHoles(true)
          break
        case 'unverifyStreams':
          await this.#unverifyStreams(action.as)
          break
        case 'reportLoss':
          await this.#reportLoss(action.lacksFiles)
          break
        default:
          assertNever(action)
      }
    }
  }

  /** STREAM-8. Rejects if the disk is full. An outdated log that stays verified could replace the other replicas. */
  async #unverifyStreams(as: 'cut' | 'lost'): Promise<void> {
    const { self, log } = this.#dependencies
    const streams = completeStreams(this.#service.current, self.id)
    if (as === 'cut' && streams.length > 0)
      log.warn('data directory may be an older copy: its streams wait for a comparison', { streams: streams.length })
    try {
      for (const { uid } of streams) await this.#streams.markUnverified(String(uid), as === 'cut' ? as : undefined)
    } catch (cause) {
      if (!(cause instanceof DiskFullError)) throw cause
      throw new DiskFullError(
        "no disk space to record that this node's streams are from an older copy. " +
          'Delete no file of the data directory. Add space, and start the node again while the other nodes are running',
        { cause },
      )
    }
  }

  /** RESORT-9. Rejects unless the cluster has recorded the loss. */
  async #reportLoss(lacksFiles: boolean): Promise<void> {
    const { id: node, incarnation } = this.#dependencies.self
    let text = ''
    for (let attempt = 0; attempt < REPORT_ATTEMPTS; attempt += 1) {
      const outcome = await new Promise<ProposeOutcome>((resolve) =>
        this.#service.propose({ kind: 'reportLogLoss', node, incarnation, lacksFiles }, resolve),
      )
      if (outcome.ok) return
      text = outcome.error.kind === 'unavailable' ? outcome.error.text : outcome.error.kind
    }
    throw new Error(`cannot report the message log's data loss to the cluster: ${text}`)
  }
}

function isReport({ kind }: LossAction): boolean {
  return kind === 'reportLoss'
}

/** Resolves with false if the disk is full. Any other disk failure stops the process. */
async function trySync(messageLog: MessageLog, timers: Timers): Promise<boolean> {
  const { appendedSequence } = messageLog
  messageLog.flush()
  while (messageLog.durableSequence < appendedSequence && !messageLog.isDiskFull) await sleep(timers, SYNC_POLL_MS)
  return messageLog.durableSequence >= appendedSequence
}

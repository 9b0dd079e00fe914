/**
 * This node's copy of a stream, whether the node leads or follows. It opens the log on first use, runs the operations
 * that replace parts of it one at a time, and lets readers see only its committed part (STREAM-3).
 *
 * STANDBY-STREAM-9 A standby replica discards its log only after it has applied a command that invalidates the lag. The
 * reported lag would otherwise promise messages that the standby site no longer has.
 */

import type { CommitPoint, ReplicaLogFacts } from '@warren/broker'
import { errorMessage, type QueueUid } from '@warren/kernel'
import { historyPointOf, isStandbyOf, type QueueRecord } from '@warren/model'
import { mustUnverifyFollower, type StreamLogSummary } from '@warren/recovery'
import { isSameQueue, salvageTarget } from '@warren/salvage'
import { type ChunkBatch, CorruptLogError, type StreamDamage, type StreamLog, type StreamReader } from '@warren/storage'
import type { Open } from '../protocol/stream-messages.ts'
import type { StreamName } from '../salvage/diverged-streams.ts'
import { DamageRepair, type IntactChunks } from './damage-repair.ts'
import { logSettings } from './log-settings.ts'
import { readRange } from './read-range.ts'
import { type Discardable, needsNoSaving, saveTail } from './save-tail.ts'
import type { StreamNode } from './stream-node.ts'

export const NOTHING_COMMITTED: CommitPoint = { index: 0, endOffset: 0, chunkOffset: -1 }

/** A repair of more than this would not fit a record between nodes. */
const REPAIR_BYTES_MAX = 536_870_912
/** As often as a full disk is checked for space. */
const STORED_CHECK_MS = 1_000
/** A cut-off standby member fails its proposals at once, so it pauses between them. */
const PROPOSE_AGAIN_MS = 1_000

export class LocalReplica {
  readonly uid: QueueUid
  /** Undefined if the metadata does not have the stream. */
  record: QueueRecord | undefined = undefined
  /** The leader's latest commit point. The log of a lagging replica ends before it. */
  committed = NOTHING_COMMITTED
  /** Whether the log is a prefix of the current leader's. The leader or the follower sets it. */
  isCurrent = false
  /** Whether the log has caught up with a leader's, or has led, since this node started (LEAD-5). */
  isCompared = false
  /** Why the log cannot be opened or cannot lead, if that is so. */
  failure: string | undefined = undefined
  /** Increases when the log's readers become invalid. */
  generation = 0
  onSynced: () => void = () => {}
  /** Whether readers may skip damage that no replica can repair. The leader sets it (STREAM-7). */
  maySkip: (damage: StreamDamage) => boolean = () => true
  readonly #node: StreamNode
  readonly #name: string
  #log: StreamLog | undefined = undefined
  #repair: DamageRepair | undefined = undefined
  #tasks: Promise<void> = Promise.resolve()
  #waitingReaders = new Set<() => void>()
  /**
   * For a diverged log, the index that must be committed before the log is released (DIVERGED-1 in diverged-streams.ts).
   */
  #divergedEnd = Number.POSITIVE_INFINITY
  /** While the log is current, the index at which it has all confirmed chunks. */
  #completeAtIndex = Number.POSITIVE_INFINITY
  /** The committed end offset for which the readers were last woken, or -1 if the next commit must wake them. */
  #announcedOffset = -1
  #isReplacing = false
  #isClosed = false

  constructor(node: StreamNode, uid: QueueUid) {
    this.#node = node
    this.uid = uid
    this.#name = String(uid)
  }

  /** Undefined while the log is not open, or a part of it is being replaced. */
  get log(): StreamLog | undefined {
    return this.#isReplacing ? undefined : this.#log
  }

  get repair(): DamageRepair | undefined {
    return this.#repair
  }

  get logFields(): Record<string, unknown> {
    return { vhost: this.record?.vhost, stream: this.record?.name ?? this.uid }
  }

  update(record: QueueRecord | undefined): void {
    const isChanged = record?.settings !== this.record?.settings
    this.record = record
    if (this.#log !== undefined && record?.leader !== this.#node.nodeId) this.failure = undefined
    if (isChanged) this.#log?.configure(logSettings(record))
  }

  /** Runs `task` after all earlier tasks. If it fails, or the log cannot be opened, the cause is logged. */
  run(task: () => Promise<void> | void, failed: () => void = () => {}): void {
    this.#tasks = this.#tasks
      .then(() => (this.#isClosed ? undefined : task()))
      .catch((error: unknown) => {
        if (this.#isClosed) return
        this.#node.log.error('stream replica operation failed', { ...this.logFields, reason: errorMessage(error) })
        failed()
      })
  }

  /** Only for a task. */
  async open(): Promise<StreamLog> {
    const log = this.#log ?? (await this.#openLog())
    const former = this.#node.diverged.nameOf(this.uid)
    if (former === undefined || this.record === undefined) return log
    await this.#node.diverged.cutOnce(this.uid, (divergedAt) => this.#cutDiverged(log, former, divergedAt))
    if (this.record === undefined || isSameQueue(former, this.record)) return log
    this.#isReplacing = true // DIVERGED-4. The log stays hidden if saving it fails.
    await this.#discard(log, await this.#saveFrom(log, former, 0, () => true), true)
    await this.#node.diverged.release(this.uid)
    return log
  }

  /** Saves and removes the chunks after the divergence, because two histories can give one id to two epochs. */
  async #cutDiverged(log: StreamLog, name: StreamName, divergedAt: number): Promise<void> {
    const { current: metadata } = this.#node.metadata
    const first = log.epochs.find(({ epoch }) => historyPointOf(metadata, epoch).index >= divergedAt)
    if (first === undefined) return
    const saved = await this.#saveFrom(log, name, first.firstIndex, () => true, { mayForkEarlier: true })
    await this.#discard(log, saved, first.firstIndex < Math.max(log.firstIndex, log.commitIndex))
  }

  async #openLog(): Promise<StreamLog> {
    const { metadata, timers } = this.#node
    // DRIVER-8. Without a log, this replica neither leads nor acknowledges.
    while (this.record !== undefined && !metadata.isStored(this.uid)) {
      await new Promise<void>((resolve) => timers.after(STORED_CHECK_MS, resolve))
      if (this.#isClosed) throw new Error('the replica is closed')
    }
    try {
      this.#log = await this.#node.store.openLog(this.#name, logSettings(this.record))
    } catch (error) {
      this.failure = errorMessage(error)
      throw error
    }
    this.failure = undefined
    this.#log.configure(logSettings(this.record))
    this.#log.onSynced = () => this.#synced()
    this.#repair = new DamageRepair(this.#node, this, this.#log)
    this.wakeReaders()
    return this.#log
  }

  /** Only for a task. A corrupt log counts as one that has lost everything. */
  async summary(): Promise<StreamLogSummary> {
    try {
      const { epochs, endIndex, commitIndex, isUnverified, isOnlyCut, isStateIncomplete, damaged } = await this.open()
      const gaps = damaged.filter((damage) => damage.endIndex > commitIndex && this.#repair?.isLost(damage) === true)
      return {
        epochs: [...epochs],
        endIndex,
        isUnverified,
        isOnlyCut,
        gapEndIndex: endOf(gaps),
        damageEndIndex: isStateIncomplete ? endOf(damaged) : undefined,
      }
    } catch (error) {
      if (error instanceof CorruptLogError) return { epochs: [], endIndex: 0, isUnverified: true }
      throw error
    }
  }

  /** Only for a task. Keeps the files of a corrupt log for the operator, so that a new log can start. */
  async setAside(openError: unknown): Promise<void> {
    if (!(openError instanceof CorruptLogError)) throw openError
    const directory = `${this.#name}.unreadable-${this.#node.clock.wallMs()}`
    await this.#node.store.setAside(this.#name, directory)
    this.#node.log.error('stream log cannot be opened: copying it from the leader', { ...this.logFields, directory })
  }

  /**
   * Only for a task. Removes the chunks that the leader lacks (STREAM-1), and saves any that may be confirmed
   * (STREAM-6). The log stays as it is if `isWanted` has turned false, because this node may lead by now.
   */
  async match(leader: Open, isWanted: () => boolean): Promise<void> {
    const log = await this.open()
    // A log without a segment may be a lost one, and must stay unverified when it has been copied in part (STREAM-8).
    if (log.segmentCount === 0 && leader.confirmableIndex > 0) await log.markUnverified()
    const common = log.commonIndex(leader.epochs, leader.endIndex)
    const isOutdated = log.mayMissDeletions && common < leader.commitIndex
    if (common >= log.endIndex && !isOutdated) return
    // A leader lacks committed chunks only if it has lost data. Below its first index, it may just not know their epochs.
    const isLost = this.#hasCommittedFrom(log, common) && common >= leader.firstIndex
    const salvaged = isLost || this.#node.diverged.has(this.uid) ? this.record : undefined
    const saved = salvaged === undefined ? needsNoSaving(common) : await this.save(salvaged, common, isWanted)
    await this.#distrustIfDamaged(log)
    const isWhole = isOutdated || common < log.commitIndex || common < log.firstIndex
    if (isWhole) await this.prepareToDiscard(isWanted)
    if (isWanted()) await this.#discard(log, saved, isWhole)
  }

  /** Only for a task, after `match`. LEAD-6. A full disk would delay the write, and with it all later tasks. */
  async unverifyIfBehind({ confirmableIndex }: Open): Promise<void> {
    const { metadata, nodeId, store } = this.#node
    const log = await this.open()
    const { record, isCompared } = this
    if (record === undefined || log.isUnverified || store.isDiskFull) return

    const evidence = { metadata: metadata.current, record, self: nodeId, isCompared, confirmableIndex }
    if (mustUnverifyFollower({ ...evidence, endIndex: log.endIndex })) await log.markUnverified('cut')
  }

  /**
   * A restart forgets the commit index, but a standby replica receives only committed chunks (STANDBY-STREAM-1). Only the
   * end of a log that it has had since before the sites changed their roles can be uncommitted.
   */
  #hasCommittedFrom(log: StreamLog, index: number): boolean {
    const { nodeId, metadata, released } = this.#node
    if (index < log.commitIndex) return true
    if (index >= log.endIndex || !isStandbyOf(this.record, nodeId)) return false

    const raftIndexOf = (begunAt = 0): number => historyPointOf(metadata.current, begunAt).index
    const wasFed = raftIndexOf(log.epochs.at(-1)?.epoch) >= raftIndexOf(metadata.current.sites.lastChange?.begunAt)
    return wasFed || index === 0 || index < released.indexIn(this.uid, log)
  }

  /** Damage may hide an epoch that the leader has too, and then the chunks that are removed next may be confirmed. */
  async #distrustIfDamaged(log: StreamLog): Promise<void> {
    if (log.isStateIncomplete) await log.markUnverified()
  }

  /** TAIL-1. With `isWhole`, the chunks that the leader has had are removed too. */
  async #discard(log: StreamLog, { index }: Discardable, isWhole: boolean): Promise<void> {
    if (isWhole) await this.replace(() => log.reset())
    else await this.replace(() => log.truncate(index))
  }

  /** Only for a task. STANDBY-STREAM-9. Returns false if `isWanted` has turned false before the lag was invalid. */
  async prepareToDiscard(isWanted: () => boolean): Promise<boolean> {
    const { metadata, nodeId, timers } = this.#node
    const isEmpty = this.#log?.endIndex === 0 // As at the start of a first copy.
    if (isEmpty || !isStandbyOf(this.record, nodeId)) return true

    while (isWanted()) {
      const isApplied = await new Promise<boolean>((resolve) =>
        metadata.propose({ kind: 'invalidateStandbyLag' }, (outcome) => resolve(outcome.ok)),
      )
      if (isApplied) {
        this.#node.log.warn('standby replica is copied again: the lag is unknown until it is complete', this.logFields)
        return true
      }
      await new Promise<void>((resolve) => timers.after(PROPOSE_AGAIN_MS, resolve))
    }
    return false
  }

  /** Only for a task. Saves the chunks from `index` on for republishing, and may cut some off while `isWanted`. */
  async save(stream: StreamName, index: number, isWanted: () => boolean): Promise<Discardable> {
    return this.#saveFrom(await this.open(), stream, index, isWanted)
  }

  #saveFrom(
    log: StreamLog,
    name: StreamName,
    index: number,
    isWanted: () => boolean,
    { mayForkEarlier = false } = {},
  ): Promise<Discardable> {
    const isHidden = this.#isReplacing
    const cutOff = async (saved: Discardable): Promise<void> => {
      await this.#distrustIfDamaged(log)
      if (!isWanted()) throw new Error('the stream has changed while its log was being saved')
      await this.#discard(log, saved, false)
      this.#isReplacing = isHidden
    }
    const hadTarget = name === this.record || salvageTarget(this.#node.metadata.current, name) !== undefined
    return saveTail(this.#node, { log, stream: { ...name, hadTarget }, index, mayForkEarlier, cutOff })
  }

  /** Only for a task. No reader uses the log while `change` runs. */
  async replace<Value>(change: () => Promise<Value>): Promise<Value> {
    this.#isReplacing = true
    this.committed = NOTHING_COMMITTED
    this.generation += 1
    try {
      return await change()
    } finally {
      this.#isReplacing = false
      this.wakeReaders()
    }
  }

  /** Only for a task. TAIL-1: the argument proves that the log has no last copy of a message. */
  async remove(_saved: Discardable): Promise<void> {
    this.#log = undefined
    this.#repair = undefined
    await this.replace(() => this.#node.store.remove(this.#name))
    this.#node.released.forget(this.uid)
    await this.#node.diverged.release(this.uid)
  }

  /** The log is a prefix of the current leader's from now on, and has all confirmed chunks at `completeAtIndex`. */
  becomeCurrent(log: StreamLog, completeAtIndex: number): void {
    this.isCurrent = true
    this.#completeAtIndex = completeAtIndex
    this.isCompared ||= this.#hasCaughtUp(log)
    if (this.#isVerificationDue(log)) this.#verify(log)
    log.flush() // The previous epoch may have ended between an append and its flush.
    if (!this.#node.diverged.has(this.uid)) return
    this.#divergedEnd = log.endIndex
    this.#node.diverged.compared(this.uid)
  }

  commit(point: CommitPoint): void {
    if (point.index >= this.committed.index) this.committed = point
    this.#applyCommit()
  }

  /** As `reader.read`, but skips damage that cannot be repaired. After undefined, `wake` is called at the next change. */
  read(
    reader: StreamReader,
    limitIndex: number,
    bytesMax: number | undefined,
    wake: () => void,
  ): ChunkBatch | undefined {
    for (;;) {
      const batch = reader.read(limitIndex, bytesMax)
      if (batch !== undefined) return batch
      const { damage } = reader
      if (damage === undefined || this.#repair?.isLost(damage) !== true || !this.maySkip(damage)) break
      reader.skipDamage()
    }
    if (reader.damage !== undefined) this.#announcedOffset = -1
    this.#waitingReaders.add(wake)
    return undefined
  }

  forget(wake: () => void): void {
    this.#waitingReaders.delete(wake)
  }

  wakeReaders(): void {
    this.#announcedOffset = -1
    if (this.#waitingReaders.size === 0) return
    const waiting = this.#waitingReaders
    this.#waitingReaders = new Set()
    this.#node.network.later(() => {
      for (const wake of waiting) wake()
    })
  }

  /** The chunks in the range, for the repair of another replica. Undefined if this replica cannot tell yet. */
  async intactChunks(firstIndex: number, endIndex: number): Promise<IntactChunks | 'missing' | undefined> {
    const { log, generation } = this
    if (log === undefined || (!this.isCurrent && endIndex > log.commitIndex)) return undefined
    const parts: Buffer[] = []
    let bytes = 0
    const take = (chunks: Buffer): void => {
      bytes += chunks.length
      if (bytes <= REPAIR_BYTES_MAX) parts.push(Buffer.from(chunks))
    }
    // Compaction merges segments differently on each replica, so retention may have removed only the start of the range.
    const startIndex = Math.max(firstIndex, log.firstIndex)
    const hasRange = startIndex < endIndex && endIndex <= log.endIndex
    const isIntact = hasRange && (await readRange(log, startIndex, endIndex, take)) && bytes <= REPAIR_BYTES_MAX
    if (generation !== this.generation || this.#isClosed) return undefined
    return isIntact ? { fromIndex: startIndex, bytes: Buffer.concat(parts) } : 'missing'
  }

  facts(): ReplicaLogFacts | undefined {
    if (this.log === undefined) return undefined
    const { firstOffset, syncedOffset, diskBytes, segmentCount, damaged } = this.log
    return { firstOffset, syncedOffset, diskBytes, segments: segmentCount, damaged }
  }

  close(): void {
    this.#isClosed = true
  }

  #synced(): void {
    const { log } = this
    if (this.#isClosed || log === undefined) return
    this.isCompared ||= this.#hasCaughtUp(log)
    if (this.#isVerificationDue(log)) {
      this.#verify(log)
      return
    }
    this.onSynced()
    this.#applyCommit()
    this.#node.turn.hurry()
  }

  #isVerificationDue(log: StreamLog): boolean {
    return log.isUnverified && this.#hasCaughtUp(log)
  }

  #hasCaughtUp(log: StreamLog): boolean {
    return this.isCurrent && log.syncedIndex >= this.#completeAtIndex
  }

  /** The sync is reported afterwards, so that a crash cannot make a log unverified that the leader counts as complete. */
  #verify(log: StreamLog): void {
    void log.markVerified().then(() => this.#synced())
  }

  #applyCommit(): void {
    const { log } = this
    if (log === undefined || !this.isCurrent) return
    const index = Math.min(this.committed.index, log.syncedIndex)
    if (index >= this.#divergedEnd) {
      this.#divergedEnd = Number.POSITIVE_INFINITY
      this.run(() => this.#node.diverged.release(this.uid))
    }
    if (index <= log.commitIndex) return
    log.commit(index)
    // The groups of a stream commit their offsets in it, and each such commit would wake the readers of all of them.
    const { endOffset } = this.committed
    if (endOffset === this.#announcedOffset) return
    this.wakeReaders()
    if (index === this.committed.index) this.#announcedOffset = endOffset
  }
}

function endOf(ranges: readonly StreamDamage[]): number {
  return ranges.reduce((index, { endIndex }) => Math.max(index, endIndex), 0)
}

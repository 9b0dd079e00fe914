/**
 * Copies a standby replica's log to the leader of a restoring stream (RESORT-2). The leader asks for one batch at a time,
 * from the end of its own log, so a restore continues where an earlier attempt has stopped.
 *
 * RESORT-5 The stream continues with the longest of these logs, at the same offsets and with its consumers' positions.
 * It takes a damaged chunk from another of them, and skips it only if none has it. New messages get unused offsets.
 */

import { ChunkBuilder } from '@warren/codec'
import { fail, type NodeId, ok } from '@warren/kernel'
import { historyPointOf, isRestoreSource, type Metadata, type QueueRecord } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import { initialOffsetOf, offsetFloorEntry } from '../protocol/offset-gaps.ts'
import { type LogShape, NO_BYTES, type RestoreQuestion, shapeOf } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'
import { epochIdOf } from './stream-leader.ts'

/** Even a slow link carries this much before the question times out. */
const BATCH_BYTES = 1_048_576
/** About the time of one sync. */
const SYNC_POLL_MS = 5

/** The answer to `restoreChunks`. `base`: retention has removed the wanted chunks. `none`: they are damaged or absent. */
type BatchKind = 'chunks' | 'base' | 'none'

interface SourceLog extends LogShape {
  readonly node: NodeId
}

/** On the standby member. */
export function answerRestore(node: StreamNode, replica: LocalReplica, question: RestoreQuestion, reply: Reply): void {
  const refuse = (text: string): void => reply(fail({ kind: 'unavailable', text }))
  const answer = async (): Promise<void> => {
    if (!isRestoreSource(replica.record, node.nodeId)) return refuse('the node has no standby replica')
    const log = await replica.open()
    if (question.kind === 'restoreShape') return reply(ok(shapeOf(log)))
    if (question.fromIndex < log.firstIndex) return reply(ok<BatchKind>('base'), (await log.base()).bytes)

    const chunks = await readBatch(log, question.fromIndex, question.skipsDamage)
    if (question.fromIndex < log.firstIndex) return refuse('retention has overtaken the copy')
    reply(ok<BatchKind>(chunks.length === 0 ? 'none' : 'chunks'), chunks)
  }
  replica.run(answer, () => refuse('the log cannot be read'))
}

/** The batch ends at damage. With `skipsDamage`, it starts behind the damage at `fromIndex`. */
async function readBatch(log: StreamLog, fromIndex: number, skipsDamage: boolean): Promise<Buffer> {
  let wake = (): void => {}
  const reader = log.reader({ index: fromIndex }, () => wake())
  const parts: Buffer[] = []
  try {
    for (let bytes = 0; bytes < BATCH_BYTES && reader.nextIndex < log.endIndex;) {
      const readable = new Promise<void>((resolve) => {
        wake = resolve
      })
      const batch = reader.read(log.endIndex)
      if (batch !== undefined) {
        parts.push(Buffer.from(batch.bytes))
        bytes += batch.bytes.length
        batch.release()
      } else if (reader.damage !== undefined) {
        if (!skipsDamage || bytes > 0) break
        reader.skipDamage()
      } else if (reader.isLoading) await readable
      else if (reader.nextIndex < log.endIndex) throw new Error('the log was closed during a read')
    }
  } finally {
    reader.close()
  }
  return Buffer.concat(parts)
}

export class LogRestore {
  readonly #node: StreamNode
  readonly #replica: LocalReplica
  readonly #record: QueueRecord
  readonly #isWanted: () => boolean

  constructor(node: StreamNode, replica: LocalReplica, record: QueueRecord, isClosed: () => boolean) {
    this.#node = node
    this.#replica = replica
    this.#record = record
    this.#isWanted = () => !isClosed() && replica.record?.epoch === record.epoch
  }

  /** As `StandbyStore.restore`. */
  run(sources: readonly NodeId[]): Promise<void> {
    return new Promise((resolve, reject) => this.#replica.run(() => this.#restore(sources).then(resolve, reject)))
  }

  async #restore(sources: readonly NodeId[]): Promise<void> {
    this.#ensureWanted()
    await this.#replica.open().catch((error: unknown) => this.#replica.setAside(error))
    const log = await this.#replica.open()
    const logs: SourceLog[] = []
    for (const node of sources) logs.push({ ...(await this.#ask<LogShape>(node, { kind: 'restoreShape' }))[0], node })

    const isPromotion = this.#record.restoreCause?.kind === 'promotion'
    const candidates = isPromotion ? inNewestEpoch(this.#node.metadata.current, log, logs) : logs
    const [longest, ...others] = candidates.sort((one, other) => other.endIndex - one.endIndex)
    if (longest !== undefined)
      await this.#copy(
        log,
        longest,
        others.filter((other) => isPrefix(other, longest)),
      )

    // After a promotion, the chunk of PROMOTED-1 has the floor.
    if (!isPromotion) await this.#skipUsedOffsets(log, logs.length > 0)
    await this.#sync(log)
  }

  async #copy(log: StreamLog, longest: SourceLog, others: readonly SourceLog[]): Promise<void> {
    const hasAll = Math.max(log.commitIndex, log.commonIndex(longest.epochs, longest.endIndex)) >= longest.endIndex
    if (hasAll) return

    const open = { kind: 'open', session: 0, mirrorsChangedAt: 0, confirmableIndex: longest.endIndex } as const
    await this.#replica.match({ ...open, ...longest }, this.#isWanted)
    while (log.endIndex < longest.endIndex) {
      if (this.#node.hasStandbyDiskAlarm()) throw new Error('this node has a disk alarm')
      const [kind, bytes] = await this.#nextBatch(log, longest, others)
      if (kind === 'none') return

      const isValid = kind === 'base' ? await this.#replica.replace(() => log.reset(bytes)) : log.appendChunks(bytes)
      if (!isValid) throw new Error('the standby node has sent invalid chunks')
      await this.#sync(log)
    }
  }

  /** Takes a damaged chunk from another log, and skips it only if none has it. */
  async #nextBatch(
    log: StreamLog,
    longest: SourceLog,
    others: readonly SourceLog[],
  ): Promise<readonly [BatchKind, Buffer]> {
    const question = { kind: 'restoreChunks', fromIndex: log.endIndex, skipsDamage: false } as const
    for (const source of [longest, ...others.filter(({ endIndex }) => endIndex > log.endIndex)]) {
      const [kind, bytes] = await this.#ask<BatchKind>(source.node, question)
      if (kind === 'chunks' || (kind === 'base' && source === longest)) return [kind, bytes]
    }

    const fields = { ...this.#replica.logFields, firstOffset: log.endOffset }
    this.#node.log.error('stream chunks are damaged in the standby site: not restored', fields)
    return this.#ask<BatchKind>(longest.node, { ...question, skipsDamage: true })
  }

  /** OFFSETGAP-1. The chunk belongs to the epoch of the restore, so a repeated attempt finds it. */
  async #skipUsedOffsets(log: StreamLog, hasSource: boolean): Promise<void> {
    const epoch = epochIdOf(this.#record)
    await log.markVerified() // STREAM-9: no other replica is complete.
    this.#ensureWanted()
    // RESORT-11. The leader of a new stream may have crashed before it created any file.
    const isUnused = hasSource && log.endIndex === 0 && this.#record.restoreCause?.kind === 'logLoss'
    if (!isUnused && log.epochs.at(-1)?.epoch !== epoch) {
      const builder = new ChunkBuilder()
      const { sites } = this.#node.metadata.current
      builder.track(offsetFloorEntry(log, sites, 'restore', initialOffsetOf(this.#record)))
      log.append(builder, epoch)
    }
  }

  async #ask<Value>(source: NodeId, question: RestoreQuestion): Promise<readonly [Value, Buffer]> {
    const { uid, epoch } = this.#record
    const [result, bytes = NO_BYTES] = await new Promise<Parameters<Reply<Value>>>((resolve) =>
      this.#node.network.askNode<Value>(source, uid, question, (...answer) => resolve(answer), epoch),
    )
    this.#ensureWanted()
    if (result.ok) return [result.value, bytes]
    const { error } = result
    throw new Error(error.kind === 'unavailable' ? `standby node: ${error.text}` : 'the standby node is unreachable')
  }

  async #sync(log: StreamLog): Promise<void> {
    log.flush()
    while (log.syncedIndex < log.endIndex) {
      await new Promise<void>((resolve) => this.#node.timers.after(SYNC_POLL_MS, resolve))
      this.#ensureWanted()
    }
  }

  #ensureWanted(): void {
    if (!this.#isWanted()) throw new Error('the restore has ended')
  }
}

/** RESORT-10. A log that ends in an earlier epoch is behind, even if it is longer. Epochs of a lost history do not count. */
function inNewestEpoch(metadata: Metadata, own: StreamLog, logs: readonly SourceLog[]): SourceLog[] {
  const lastBegunAt = ({ epochs }: Pick<LogShape, 'epochs'>): number => {
    const starts = epochs.map(({ epoch }) => historyPointOf(metadata, epoch))
    return starts.findLast((start) => metadata.includes(start))?.index ?? 0
  }
  const newest = Math.max(...[own, ...logs].map(lastBegunAt))
  return logs.filter((log) => lastBegunAt(log) === newest)
}

/** A former replica of the primary site can end with chunks that were never committed. */
function isPrefix(shorter: LogShape, longer: LogShape): boolean {
  const at = longer.epochs.findIndex(({ epoch }) => epoch === shorter.epochs.at(-1)?.epoch)
  return at >= 0 && shorter.endIndex <= (longer.epochs[at + 1]?.firstIndex ?? longer.endIndex)
}

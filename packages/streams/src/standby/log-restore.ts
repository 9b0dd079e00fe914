/**
 * Copies a standby replica's log to the leader of a restoring stream (RESORT-2). The leader asks for one batch at a time,
 * from the end of its own log, so a restore continues where an earlier attempt has stopped.
 *
 * RESORT-5 The stream continues with the longest of these logs, at the same offsets and with its consumers' positions.
 */
import { fail, type NodeId, ok } from '@warren/kernel'
import { isStandbyOf, type QueueRecord } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import { type LogShape, NO_BYTES, type RestoreQuestion, shapeOf } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'

/** Even a slow link carries this much before the question times out. */
const BATCH_BYTES = 1_048_576
/** About the time of one sync. */
const SYNC_POLL_MS = 5

/** The meaning of the bytes that answer `restoreChunks`. `base`: retention has removed the wanted chunks. */
type BatchKind = 'chunks' | 'base' | 'end'

/** On the standby member. */
export function answerRestore(node: StreamNode, replica: LocalReplica, question: RestoreQuestion, reply: Reply): void {
  const refuse = (text: string): void => reply(fail({ kind: 'unavailable', text }))
  const answer = async (): Promise<void> => {
    if (!isStandbyOf(replica.record, node.nodeId)) return refuse('the node has no standby replica')
    const log = await replica.open()
    if (question.kind === 'restoreShape') return reply(ok(shapeOf(log)))
    if (question.fromIndex < log.firstIndex) return reply(ok<BatchKind>('base'), (await log.base()).bytes)

    const chunks = await readBatch(log, question.fromIndex)
    if (question.fromIndex < log.firstIndex) return refuse('retention has overtaken the copy')
    reply(ok<BatchKind>(chunks.length === 0 ? 'end' : 'chunks'), chunks)
  }
  replica.run(answer, () => refuse('the log cannot be read'))
}

/** Empty at the end of the log. Damaged chunks are skipped, and the log reports them. */
async function readBatch(log: StreamLog, fromIndex: number): Promise<Buffer> {
  let wake = (): void => {}
  const reader = log.reader({ index: fromIndex }, () => wake())
  const parts: Buffer[] = []
  try {
    for (let bytes = 0; bytes < BATCH_BYTES && reader.nextIndex < log.endIndex; ) {
      const readable = new Promise<void>((resolve) => {
        wake = resolve
      })
      const batch = reader.read(log.endIndex)
      if (batch !== undefined) {
        parts.push(Buffer.from(batch.bytes))
        bytes += batch.bytes.length
        batch.release()
      } else if (reader.damage !== undefined) reader.skipDamage()
      else if (reader.isLoading) await readable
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
    for (const source of sources) await this.#copyFrom(source, log)
    await this.#sync(log)
  }

  async #copyFrom(source: NodeId, log: StreamLog): Promise<void> {
    const [shape] = await this.#ask<LogShape>(source, { kind: 'restoreShape' })
    const hasAll = Math.max(log.commitIndex, log.commonIndex(shape.epochs, shape.endIndex)) >= shape.endIndex
    if (hasAll) return // RESORT-5

    const open = { kind: 'open', session: 0, mirrorsChangedAt: 0, confirmableIndex: shape.endIndex } as const
    await this.#replica.match({ ...open, ...shape }, this.#isWanted)
    while (log.endIndex < shape.endIndex) {
      if (this.#node.hasStandbyDiskAlarm()) throw new Error('this node has a disk alarm')
      const [kind, bytes] = await this.#ask<BatchKind>(source, { kind: 'restoreChunks', fromIndex: log.endIndex })
      if (kind === 'end') return

      const isValid = kind === 'base' ? await this.#replica.replace(() => log.reset(bytes)) : log.appendChunks(bytes)
      if (!isValid) throw new Error('the standby node has sent invalid chunks')
      await this.#sync(log)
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

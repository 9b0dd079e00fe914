// A log of two queues with scattered settles, in many segments, most of which have summaries.
import { crc32 } from 'node:zlib'
import type { MemoryDisk } from '@warren/fakes'
import { writeMessage } from '@warren/fakes'
import { type Epoch, type LogIndex, type Position, type QueueUid, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { MessageLog, type RecoveredQueues } from '../../src/index.ts'
import type { StoredQueue } from './stored-log.ts'

const MESSAGES = 1_500
const SEGMENT_BYTES = 32_768
/** A queue that is drained completely. Its last index must survive. */
const DRAINED = 9 as QueueUid
const HELD = [7 as QueueUid, 8 as QueueUid]

export function openSummarized(
  disk: MemoryDisk,
  segmentBytes = SEGMENT_BYTES,
  pageBytes = 4096,
  /** Any finite budget enables summaries. This one pages nothing out. */
  memoryBytes = Number.MAX_SAFE_INTEGER,
): ReturnType<typeof MessageLog.open> {
  const onFailure = (error: Error): never => {
    throw error
  }
  const sizes = { segmentBytes, pageBytes, memoryBytes, diskSlackBytes: 64 * SEGMENT_BYTES }
  return MessageLog.open({ disk, crc32, log: SILENT_LOG, nodeId: 'stored', salt: 3, ...sizes, onFailure })
}

/** Returns the live messages of each queue. */
export async function fillWithSummaries(
  disk: MemoryDisk,
  segmentBytes = SEGMENT_BYTES,
): Promise<readonly StoredQueue[]> {
  const { log } = await openSummarized(disk, segmentBytes)
  const random = new SeededRandom(1)
  const held = new Map(
    HELD.map((uid) => [uid, new Map<number, { readonly body: string; readonly position: Position }>()]),
  )
  for (let i = 1; i <= MESSAGES; i += 1) {
    const body = `m${i} `.padEnd(i % 400 === 0 ? 6_000 : 300, 'x')
    const uids = i % 5 === 0 ? HELD : [HELD[i % 2] as QueueUid]
    const { position } = writeMessage(
      log,
      Buffer.from(body),
      uids.map((uid) => [uid, i]),
    )
    log.retain(position, uids.length - 1)
    for (const uid of uids) held.get(uid)?.set(i, { body, position })
    if (i < 50) {
      log.release(writeMessage(log, Buffer.from(body), [[DRAINED, i]]).position)
      settle(log, DRAINED, i)
    }
    if (i === 60) log.appendNote(HELD[0] as QueueUid, 1 as Epoch, 0 as LogIndex, 'note', 'text')
    for (const uid of HELD) {
      const index = 1 + random.below(i)
      const message = held.get(uid)?.get(index)
      if (message === undefined || random.below(3) > 0) continue
      held.get(uid)?.delete(index)
      log.release(message.position)
      settle(log, uid, index)
    }
    if (i % 10 > 0) continue
    log.maintain()
    for (let turn = 0; turn < 8; turn += 1) await new Promise((resolve) => setImmediate(resolve))
  }
  await log.close()
  return Array.from(held, ([uid, messages]) => {
    const shown = Array.from(messages, ([index, { body }]) => [index, `${body.length} ${body.slice(0, 12)}`] as const)
    return { uid, lastIndex: Math.max(...messages.keys()), lastEpoch: 1, messages: shown }
  })
}

function settle(log: MessageLog, uid: QueueUid, index: number): void {
  log.appendSettle(uid, 1 as Epoch, 0 as LogIndex, Float64Array.of(index), Float64Array.of(1), 1)
}

/** Describes the recovered queues like `fillWithSummaries`, reading the contents from disk. */
export async function heldQueues(log: MessageLog, recovered: RecoveredQueues): Promise<readonly StoredQueue[]> {
  const queues: StoredQueue[] = []
  for (const uid of HELD) {
    const { positions, indexes, lastEpoch } = recovered.get(uid) ?? { positions: [], indexes: [], lastEpoch: 0 }
    const messages: [number, string][] = []
    for (const [i, index] of indexes.entries()) {
      const position = positions[i] as Position // There is one for each.
      if (!log.isInMemory(position)) await new Promise<void>((resolve) => log.fetch(position, resolve))
      log.locate(position)
      const body = log.located.buffer.toString('latin1', log.located.contentStart, log.located.contentEnd)
      messages.push([index, `${body.length} ${body.slice(0, 12)}`])
    }
    queues.push({ uid, lastIndex: Math.max(...indexes), lastEpoch, messages })
  }
  return queues
}

export function drainedLastIndex(recovered: RecoveredQueues): number | undefined {
  return recovered.get(DRAINED)?.lastIndex
}

export function noteOf(recovered: RecoveredQueues): string | undefined {
  return recovered.get(HELD[0] as QueueUid)?.notes.get('note')
}

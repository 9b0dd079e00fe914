/** Removes saved messages from the log, for save-for-salvage.ts. */
import { asPartial, withoutReceivedFrom } from '@warren/broker'
import type { Epoch, LogIndex, Position, QueueUid } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { readProducerNote, SettleRanges } from '@warren/queue'
import type { MessageLog, Notes, RecoveredQueue, RecoveredQueues } from '@warren/storage'
import type { LostHistory } from './history/lost-history.ts'

interface DropOptions {
  readonly metadata: Metadata
  readonly messageLog: MessageLog
  readonly recovered: RecoveredQueues
}

/** A settle record counts its ranges in 16 bits. */
const RANGES_MAX = 4096

/** SAVE-1. `dropped` is the result of a complete save. */
export async function dropFromLog(options: DropOptions, dropped: NonNullable<LostHistory['dropped']>): Promise<void> {
  const { messageLog, recovered, metadata } = options
  for (const { uid, from, isOtherQueue } of dropped) {
    const queue = recovered.get(uid)
    if (queue === undefined) continue

    // The notes of another queue with this uid would mislead the winning side's queue.
    const notes = isOtherQueue === true ? forgetNotes(messageLog, uid, queue.notes, () => true) : queue.notes
    const isKept = metadata.queueByUid(uid) !== undefined
    // A log with holes must never count as ahead.
    const noted = isKept ? asPartial(messageLog, uid, { ...queue, notes }, queue.lastEpoch) : { ...queue, notes }
    const remaining = drop(messageLog, uid, withoutReceivedFrom(uid, noted, from, messageLog), from)
    if (isKept) recovered.set(uid, remaining)
    else {
      messageLog.releaseQueue(uid)
      recovered.delete(uid)
    }
  }

  // SAVE-2. The caller forgets the history next.
  await durable(messageLog)
}

/** Settles and releases the messages with index `from` or higher, and returns the others. */
function drop(messageLog: MessageLog, uid: QueueUid, queue: RecoveredQueue, from: number): RecoveredQueue {
  const { positions, indexes, bodies, lastIndex, lastEpoch, notes } = queue
  const first = offsetOf(from, indexes)
  settle(messageLog, uid, queue, { indexes: indexes.subarray(first), positions: positions.subarray(first) })

  return {
    positions: positions.subarray(0, first),
    indexes: indexes.subarray(0, first),
    bodies: bodies.subarray(0, first),
    lastIndex: Math.min(lastIndex, Math.max(0, from - 1)) as LogIndex,
    lastEpoch: lastEpoch as Epoch,
    notes: first === indexes.length ? notes : forgetProducers(messageLog, uid, notes),
  }
}

/** Settles and releases some messages of the queue. */
export function settle(
  messageLog: MessageLog,
  uid: QueueUid,
  { lastEpoch, lastIndex }: RecoveredQueue,
  { indexes, positions }: Pick<RecoveredQueue, 'indexes' | 'positions'>,
): void {
  const settled = new SettleRanges()
  const write = (): void => {
    messageLog.appendSettle(uid, lastEpoch, lastIndex, settled.firsts, settled.counts, settled.size)
    settled.clear()
  }
  for (let i = 0; i < indexes.length; i += 1) {
    settled.add(indexes[i] as LogIndex) // i < length.
    messageLog.releaseFrom(uid, positions[i] as Position)
    if (settled.size === RANGES_MAX) write()
  }
  if (settled.size > 0) write()
}

/** A queue that no longer has all messages of its producers forgets them. Resent publishes then count as unknown. */
export function forgetProducers(messageLog: MessageLog, uid: QueueUid, notes: Notes): Notes {
  return forgetNotes(messageLog, uid, notes, (key, text) => readProducerNote(key, text) !== undefined)
}

function forgetNotes(
  messageLog: MessageLog,
  uid: QueueUid,
  notes: Notes,
  isForgotten: (key: string, text: string) => boolean,
): Notes {
  const left = new Map(notes)
  for (const [key, text] of notes) {
    if (!isForgotten(key, text)) continue
    left.delete(key)
    messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, key, '')
  }
  return left
}

/** Resolves once all appends so far are synced. A disk failure stops the process. */
function durable(messageLog: MessageLog): Promise<void> {
  const { appendedSequence } = messageLog
  if (messageLog.durableSequence >= appendedSequence) return Promise.resolve()
  return new Promise((resolve) => {
    messageLog.onDurable = (upTo) => {
      if (upTo < appendedSequence) return
      messageLog.onDurable = () => {}
      resolve()
    }
    messageLog.flush()
  })
}

/** The offset of the first of the ascending `indexes` that is at least `index`, or their length if there is none. */
export function offsetOf(index: number, indexes: Float64Array): number {
  let [low, high] = [0, indexes.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((indexes[middle] as number) < index)
      low = middle + 1 // Within bounds.
    else high = middle
  }
  return low
}

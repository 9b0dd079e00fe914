/**
 * Saves messages on a disk that has no space for a second copy of them all (SAVE-4 in save-for-salvage.ts):
 *
 *   write the messages of the log's oldest segment to files -> settle them in the log -> delete the segment -> ...
 *
 * Each file is complete by itself, and no later attempt deletes it. After a crash before the settlement, the messages of
 * one step are saved twice.
 */
import { withoutReceivedFrom } from '@warren/broker'
import type { Position, QueueUid } from '@warren/kernel'
import type { RecoveredQueue, RecoveredQueues } from '@warren/storage'
import { forgetProducers, offsetOf, settle } from './drop-from-log.ts'
import { type FileDependencies, type QueueFacts, saveMessages } from './files/write-salvage-files.ts'

export interface QueueToMove {
  readonly facts: QueueFacts
  readonly queue: RecoveredQueue
  /** The messages from this index on are moved. */
  readonly moveFrom: number
  /** As in `SalvagePlan`. */
  readonly comparedBelow: number
}

/** The messages from the offset `first` in the queue up to `next` have been moved. */
interface Move extends QueueToMove {
  readonly first: number
  next: number
}

type Dependencies = FileDependencies & { readonly recovered: RecoveredQueues }

/** The titles of the files start with `prefix`. Afterwards `recovered` has only the messages that are still in the log. */
export async function moveMessages(
  dependencies: Dependencies,
  prefix: string,
  queues: readonly QueueToMove[],
): Promise<void> {
  const { messageLog, recovered } = dependencies
  const moves = new Map<QueueUid, Move>()
  for (const toMove of queues) {
    const first = offsetOf(toMove.moveFrom, toMove.queue.indexes)
    if (first < toMove.queue.indexes.length) moves.set(toMove.facts.uid, { ...toMove, first, next: first })
  }

  // COMPACT-3. A message that stays must not return to another queue that has settled it.
  messageLog.isSettled = (uid, index) => {
    const move = moves.get(uid)
    const indexes = (move?.queue ?? recovered.get(uid))?.indexes
    const at = indexes === undefined ? 0 : offsetOf(index, indexes)
    return indexes?.[at] !== index || (move !== undefined && at >= move.first && at < move.next)
  }

  for (
    let open = [...moves.values()];
    open.length > 0;
    open = open.filter(({ next, queue }) => next < queue.indexes.length)
  ) {
    const segmentId = open.reduce(
      (id, move) => Math.min(id, segmentAt(dependencies, move, move.next)),
      Number.POSITIVE_INFINITY,
    )
    for (const move of open) await moveUpTo(dependencies, prefix, move, segmentId)
    await messageLog.freeSegments(segmentId)
  }
  messageLog.isSettled = undefined
}

function segmentAt({ messageLog }: Dependencies, { queue }: Move, at: number): number {
  return messageLog.segmentIdOf(queue.positions[at] as Position) // The callers stay within bounds.
}

/** Moves the queue's next messages, as long as they are in this segment or an older one. */
async function moveUpTo(dependencies: Dependencies, prefix: string, move: Move, segmentId: number): Promise<void> {
  const { facts, queue, next, comparedBelow } = move
  let end = next
  while (end < queue.indexes.length && segmentAt(dependencies, move, end) <= segmentId) end += 1
  if (end === next) return

  const part = { indexes: queue.indexes.subarray(next, end), positions: queue.positions.subarray(next, end) }
  const title = `${prefix}${facts.uid}-${String(part.indexes[0]).padStart(16, '0')}`
  await dependencies.store.remove(title) // From before a crash. The log still has its messages.
  await saveMessages(dependencies, { title, facts, queue: part }, 0, comparedBelow)

  if (next === move.first) dependencies.recovered.set(facts.uid, remainderOf(dependencies, move))
  settle(dependencies.messageLog, facts.uid, queue, part)
  move.next = end
}

/** The queue as it is after the move. Its notes change before the first message leaves the log. */
function remainderOf({ messageLog }: Dependencies, { facts: { uid }, queue, first, moveFrom }: Move): RecoveredQueue {
  const { notes } = withoutReceivedFrom(uid, queue, moveFrom, messageLog)
  return {
    ...queue,
    positions: queue.positions.subarray(0, first),
    indexes: queue.indexes.subarray(0, first),
    bodies: queue.bodies.subarray(0, first),
    notes: forgetProducers(messageLog, uid, notes),
  }
}

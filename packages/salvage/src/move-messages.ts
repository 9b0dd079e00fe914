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

interface Move extends QueueToMove {
  /** The offset in the queue of the first message to move. */
  readonly first: number
  /** By offset, 1 for a message that has been moved. */
  readonly moved: Uint8Array
}

/** Consecutive messages of a queue in one segment. After compaction, a queue's first messages can be in any segment. */
interface Part {
  readonly move: Move
  readonly segmentId: number
  readonly from: number
  end: number
}

type Dependencies = FileDependencies & { readonly recovered: RecoveredQueues }

/** The titles of the files start with `prefix`. Afterwards `recovered` has only the messages that are still in the log. */
export async function moveMessages(
  dependencies: Dependencies,
  prefix: string,
  queues: readonly QueueToMove[],
): Promise<void> {
  const { messageLog, recovered, store } = dependencies
  const moves = new Map<QueueUid, Move>()
  for (const toMove of queues) {
    const first = offsetOf(toMove.moveFrom, toMove.queue.indexes)
    if (first < toMove.queue.indexes.length)
      moves.set(toMove.facts.uid, { ...toMove, first, moved: new Uint8Array(toMove.queue.indexes.length) })
  }

  // COMPACT-3. A message that stays must not return to another queue that has settled or replaced it.
  messageLog.isSettled = (uid, index, position) => {
    const move = moves.get(uid)
    const queue = move?.queue ?? recovered.get(uid)
    if (queue === undefined) return true
    const at = offsetOf(index, queue.indexes)
    return queue.indexes[at] !== index || queue.positions[at] !== position || move?.moved[at] === 1
  }

  const existing = await store.titles(prefix)
  const bySegment = Map.groupBy(
    [...moves.values()].flatMap((move) => partsOf(dependencies, move)),
    ({ segmentId }) => segmentId,
  )
  for (const [segmentId, parts] of [...bySegment].sort(([one], [other]) => one - other)) {
    for (const part of parts) {
      const { facts, queue } = part.move
      const title = `${prefix}${facts.uid}-${String(queue.indexes[part.from]).padStart(16, '0')}`
      if (existing.has(title)) await store.remove(title) // From before a crash. The log still has its messages.
      await movePart(dependencies, title, part)
    }
    await messageLog.freeSegments(segmentId)
  }
  messageLog.isSettled = undefined
}

function partsOf({ messageLog }: Dependencies, move: Move): readonly Part[] {
  const { positions } = move.queue
  const parts: Part[] = []
  for (let at = move.first; at < positions.length; at += 1) {
    const segmentId = messageLog.segmentIdOf(positions[at] as Position) // at < length.
    const last = parts.at(-1)
    if (last?.segmentId === segmentId) last.end += 1
    else parts.push({ move, segmentId, from: at, end: at + 1 })
  }
  return parts
}

async function movePart(dependencies: Dependencies, title: string, { move, from, end }: Part): Promise<void> {
  const { messageLog, recovered } = dependencies
  const { facts, queue, comparedBelow } = move
  const messages = { indexes: queue.indexes.subarray(from, end), positions: queue.positions.subarray(from, end) }
  await saveMessages(dependencies, { title, facts, queue: messages }, 0, comparedBelow)

  if (recovered.get(facts.uid) === queue) recovered.set(facts.uid, remainderOf(dependencies, move))
  settle(messageLog, facts.uid, queue, messages)
  move.moved.fill(1, from, end)
}

/** The queue as it is after the move. Its notes change before the first message leaves the log. */
function remainderOf({ messageLog }: Dependencies, { facts: { uid }, queue, first, moveFrom }: Move): RecoveredQueue {
  const { notes } = withoutReceivedFrom(uid, queue, moveFrom, messageLog)
  return {
    ...queue,
    positions: queue.positions.subarray(0, first),
    indexes: queue.indexes.subarray(0, first),
    bodies: queue.bodies.subarray(0, first),
    bodyBytes: undefined,
    notes: forgetProducers(messageLog, uid, notes),
  }
}

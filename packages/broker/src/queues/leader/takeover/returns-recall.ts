/**
 * Restores the requeue counts and retry delays of a new leader's messages in slices, and deletes the notes of messages
 * that are gone. A retry delay continues by the previous leader's clock, but never for longer than the queue's longest
 * delay.
 *
 * RECALL-1 The queue delivers nothing until all notes are recalled.
 * RECALL-2 A message that is claimed, moved or removed meanwhile is recalled first, and no message is recalled twice.
 * RECALL-3 A note never applies to a message that this leader has enqueued, although the index may be the same.
 */
import type { LogIndex } from '@warren/kernel'
import type { QueueMachine, UnrecalledReturns } from '@warren/queue'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { TurnTime } from '../../../turn.ts'
import { NOTES, type Note } from '../../records/notes/note-kinds.ts'
import type { QueueNotes } from '../../records/notes/queue-notes.ts'
import { RECALL_COST, returnsNote } from '../../records/notes/return-notes.ts'

export interface RecallingQueue {
  readonly machine: QueueMachine<LocalRequest>
  readonly notes: QueueNotes
  readonly isClosed: boolean
  readonly pump: { writeSettlements(): void }
  note(key: string, text: string): void
}

export class ReturnsRecall implements UnrecalledReturns {
  readonly #queue: RecallingQueue
  readonly #time: TurnTime
  readonly #lastInheritedIndex: LogIndex
  readonly #notes: Iterator<Note, undefined>
  readonly #isCountsOnly: boolean

  /**
   * Call it once the machine has inherited its messages, and before it assigns an index. `isCountsOnly`: all messages
   * are known to be ready, as in a queue that wakes.
   */
  constructor(queue: RecallingQueue, time: TurnTime, isCountsOnly = false) {
    this.#isCountsOnly = isCountsOnly
    this.#queue = queue
    this.#time = time
    this.#lastInheritedIndex = queue.machine.lastIndex
    this.#notes = queue.notes.returns()
  }

  recallSlice(sliceMessages: number): void {
    const { machine, pump, isClosed } = this.#queue
    if (isClosed) return // The notes may belong to a replica now.
    // A message may have left only just now. Until its settlement, its note may be the only record of its delivery.
    pump.writeSettlements()

    for (let left = sliceMessages / RECALL_COST; left > 0; left -= 1) {
      const note = this.#notes.next().value
      if (note === undefined) {
        machine.returns.unrecalled = undefined
        return
      }
      const [key, text] = note
      const index = Number(key.slice(NOTES.returns.length)) as LogIndex // `returnsNote` has written it.
      if (machine.returns.has(index)) continue // No message is recalled twice.
      if (this.#isInherited(index)) this.#restore(index, text)
      else this.#queue.note(key, '')
    }
  }

  recall(index: LogIndex): void {
    const { machine, notes } = this.#queue
    if (machine.returns.has(index)) return
    const text = notes.get(returnsNote(index))
    if (text !== undefined && this.#isInherited(index)) this.#restore(index, text)
  }

  #isInherited(index: LogIndex): boolean {
    // This leader's own messages can reuse the index of a note.
    return index <= this.#lastInheritedIndex && this.#queue.machine.stored.has(index)
  }

  #restore(index: LogIndex, text: string): void {
    const { machine } = this.#queue
    const { nowMs, wallMs } = this.#time
    const [returns = 0, untilMs = 0, group = 0, releases, outcomes, failing] = text.split(' ').map(Number)
    machine.returns.recall(index, returns, releases, outcomes)
    if (failing === 1) machine.returns.recallFailing(index)
    if (this.#isCountsOnly) return

    // The message was waiting to be dead-lettered. Without a target it stays, because a policy may only just have
    // lowered the limit.
    if (returns > (machine.returns.max ?? returns) && machine.endings.isDeadLettering && machine.pull(index)) {
      machine.settle(index, 'requeue', nowMs)
      return
    }
    const delayMs = Math.min(untilMs - wallMs, machine.returns.longestMs)
    if (delayMs > 0) machine.restoreDelay(index, nowMs + delayMs, group)
  }
}

/** Whether the message was requeued, or an earlier leader has noted that it may have been delivered. */
export function hasReturns({ returns }: QueueMachine<LocalRequest>, notes: QueueNotes, index: LogIndex): boolean {
  return returns.has(index) || (returns.unrecalled !== undefined && notes.get(returnsNote(index)) !== undefined)
}

/**
 * The notes that record which messages wait for a blocked dead-letter target, for what reason and in what order. The
 * next leader replays them, and so continues to dead-letter those messages instead of delivering them.
 *
 * The key is `dead ` and a number that orders the notes. The text is the writer's epoch, that epoch's `begunAt`, and a
 * word per message: a letter for the reason, and the difference between its index and the previous one.
 *
 * DEADNOTE-1 Every leaving message up to `lastTurn` is in exactly one note, and no later message is in any. The
 * exception is a message that has expired with its queue: it is in none, so the next leader has it ready (EXPIRY-8).
 * DEADNOTE-2 A note is deleted when its last message has left. Until then it also names messages that are gone, which
 * is harmless because one history never uses an index again.
 * DEADNOTE-3 The winning side of a partition may use the losing side's indexes for other messages. So a leader deletes
 * the notes from epochs that are not in its history before it assigns an index.
 * DEADNOTE-4 Nothing is delivered or dead-lettered during the replay, and messages that die meanwhile follow the
 * replayed ones.
 *
 * No client waits for a note. If a crash loses one, its messages are ready again, as after a lost rejection.
 */

import { type LogIndex, present } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { DeadEnding, DeadMessage, QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../../../queue-operations.ts'
import { NOTES } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

/** The last note is written again whenever it grows, so it should stay below a kilobyte. */
const NOTE_MESSAGES_MAX = 256
/** Notes are never paged out, and a mirror receives all of them at once. This many name a million messages in 3 MB. */
const NOTES_MAX = 4096
/** Replaying a message takes about as long as loading this many. */
const REPLAY_COST = 8

const LETTERS: Readonly<Record<DeadEnding, string>> = { rejected: 'r', expired: 'e', overflow: 'o', deliveryLimit: 'd' }
const ENDINGS: Readonly<Record<string, DeadEnding>> = { r: 'rejected', e: 'expired', o: 'overflow', d: 'deliveryLimit' }

interface NotingQueue {
  readonly record: QueueRecord
  readonly notes: QueueNotes
  readonly isClosed: boolean
  note(key: string, text: string): void
}

/** The messages of one note. */
interface Batch {
  readonly number: number
  lastTurn: number
  /** The number of its messages that are still in the queue. */
  leavingCount: number
}

export class DeadLetterNotes {
  /** The turn (`DeadMessage`) of the last message that was recorded (DEADNOTE-1). */
  lastTurn = 0
  readonly #queue: NotingQueue
  /** Ascending by number and by turn. */
  readonly #batches: Batch[] = []
  /** The messages of the last note, to which more can be added. Empty if that note has been deleted. */
  #tail: DeadMessage[] = []
  /** The numbers of the inherited notes that have yet to be replayed, descending. */
  readonly #inherited: number[] = []

  constructor(queue: NotingQueue) {
    this.#queue = queue
  }

  get isReplaying(): boolean {
    return this.#inherited.length > 0
  }

  /** The number of further messages that can be recorded now. */
  get capacity(): number {
    return this.#queue.isClosed ? 0 : Math.max(0, NOTES_MAX - this.#batches.length) * NOTE_MESSAGES_MAX
  }

  /** Finds the notes of an earlier leader. Call it before the queue assigns an index (DEADNOTE-3). */
  recall(): void {
    const { notes, record } = this.#queue
    for (const [key, text] of notes.startingWith(NOTES.dead)) {
      if (isOfLostHistory(text, record)) notes.set(key, '')
      else this.#inherited.push(Number(key.slice(NOTES.dead.length)))
    }
    this.#inherited.sort((a, b) => b - a)
  }

  /** Replays one slice of the inherited notes. All inherited messages must have been loaded. */
  replay(machine: QueueMachine<LocalRequest>, sliceMessages: number): void {
    for (let left = sliceMessages / REPLAY_COST; left > 0 && this.isReplaying; left -= NOTE_MESSAGES_MAX) {
      this.#replayNote(machine, present(this.#inherited.pop()))
    }
    if (!this.isReplaying) machine.endings.finishRestoring()
  }

  /** Records the leaving messages that follow `lastTurn`, given in order. */
  add(messages: readonly DeadMessage[]): void {
    for (const message of messages) {
      if (this.#tail.length === 0 || this.#tail.length >= NOTE_MESSAGES_MAX) this.#beginNote()
      const batch = present(this.#batches.at(-1))
      batch.lastTurn = message.turn
      batch.leavingCount += 1
      this.lastTurn = message.turn
      this.#tail.push(message)
      if (this.#tail.length === NOTE_MESSAGES_MAX || message === messages.at(-1)) {
        this.#queue.note(NOTES.dead + batch.number, noteText(this.#tail, this.#queue.record))
      }
    }
  }

  /** The messages up to `turn` that `add` has not received need no note. `forget` must not be called for them. */
  skipTo(turn: number): void {
    this.lastTurn = turn
  }

  /** Hot. The message with this turn has left the queue (DEADNOTE-2). */
  forget(turn: number): void {
    if (turn <= this.lastTurn && !this.#queue.isClosed) this.#forgetRecorded(turn)
  }

  #forgetRecorded(turn: number): void {
    let [slot, end] = [0, this.#batches.length]
    while (slot < end) {
      const middle = (slot + end) >>> 1
      if (present(this.#batches[middle]).lastTurn < turn) slot = middle + 1
      else end = middle
    }

    const batch = present(this.#batches[slot]) // Every leaving message up to `lastTurn` is in exactly one note.
    batch.leavingCount -= 1
    if (batch.leavingCount > 0) return
    this.#batches.splice(slot, 1)
    if (slot === this.#batches.length) this.#tail = []
    this.#queue.note(NOTES.dead + batch.number, '')
  }

  #beginNote(): void {
    this.#batches.push({ number: (this.#batches.at(-1)?.number ?? 0) + 1, lastTurn: 0, leavingCount: 0 })
    this.#tail = []
  }

  #replayNote(machine: QueueMachine<LocalRequest>, number: number): void {
    const restored: DeadMessage[] = []
    const words = (this.#queue.notes.get(NOTES.dead + number) ?? '').split(' ').slice(2)
    let index = 0 as LogIndex
    for (const word of words) {
      index = (index + Number(word.slice(1))) as LogIndex // `noteText` has written it.
      const ending = ENDINGS[word.charAt(0)]
      if (ending === undefined || !machine.restoreEnding(index, ending)) continue
      this.lastTurn += 1 // Restored messages take the first turns (DEADNOTE-4).
      restored.push({ index, ending, turn: this.lastTurn })
    }
    // A message that was not restored may die again, and must not be in two notes then (DEADNOTE-1).
    if (restored.length < words.length) this.#queue.note(NOTES.dead + number, noteText(restored, this.#queue.record))
    if (restored.length === 0) return
    this.#batches.push({ number, lastTurn: this.lastTurn, leavingCount: restored.length })
    this.#tail = restored
  }
}

/** Empty, which deletes the note, if there are no messages. */
function noteText(messages: readonly DeadMessage[], { epoch, epochs }: QueueRecord): string {
  if (messages.length === 0) return ''
  const words = messages.map(({ index, ending }, at) => LETTERS[ending] + (index - (messages[at - 1]?.index ?? 0)))
  return [epoch, epochs.at(-1)?.begunAt ?? 0, ...words].join(' ')
}

/** DEADNOTE-3. The record lists only recent epochs, but this leader assigns no index of an earlier one. */
function isOfLostHistory(text: string, record: QueueRecord): boolean {
  const [epoch = 0, begunAt] = text.split(' ', 2).map(Number)
  return epoch > record.epoch || record.epochs.some((known) => known.epoch === epoch && known.begunAt !== begunAt)
}

/** The notes that record how often a message has been requeued, and when its retry delay ends. */

import type { LogIndex } from '@warren/kernel'
import { impliedOutcomes, type QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../../queue-operations.ts'
import type { TurnTime } from '../../turn.ts'
import { NOTES, type Note } from './note-kinds.ts'
import type { QueueNotes } from './queue-notes.ts'

/** The key of the note that counts the requeues of a message. */
export function returnsNote(index: LogIndex): string {
  return NOTES.returns + index
}

/**
 * The note's text: the count; during a retry delay, its end (ms since 1970) and the message's group (0 for none); and
 * the releases and `Outcomes`, which older versions ignore. Trailing fields are omitted if they have their defaults.
 */
export function returnsText(
  returns: number,
  untilMs: number,
  group: number,
  releases = 0,
  outcomes: number = impliedOutcomes(returns),
): string {
  const delayed = `${returns} ${Math.ceil(untilMs)} ${group}`
  if (releases > 0 || outcomes !== impliedOutcomes(returns)) return `${delayed} ${releases} ${outcomes}`
  return untilMs === 0 ? String(returns) : delayed
}

/** The leader's note for a mirror whose clock is `aheadMs` ahead: a retry delay ends at the same moment on both. */
export function inMirrorTime(note: Note, aheadMs: number): Note {
  const [key, text] = note
  if (aheadMs === 0 || !key.startsWith(NOTES.returns)) return note
  const [returns = 0, untilMs = 0, group = 0, releases, outcomes] = text.split(' ').map(Number)
  return untilMs === 0 ? note : [key, returnsText(returns, untilMs + aheadMs, group, releases, outcomes)]
}

/** The messages that were requeued, or that an earlier leader may have delivered. */
export function deliveredIndexes(notes: QueueNotes): ReadonlySet<number> {
  return new Set(notes.startingWith(NOTES.returns).map(([key]) => Number(key.slice(NOTES.returns.length))))
}

/**
 * Restores the requeue counts of the queue's messages, and deletes the notes of messages that are gone. A retry delay
 * continues by the previous leader's clock, but never for longer than the queue's longest delay.
 */
export function recallReturns(machine: QueueMachine<LocalRequest>, notes: QueueNotes, time: TurnTime): void {
  const { nowMs, wallMs } = time
  for (const [key, text] of notes.startingWith(NOTES.returns)) {
    const index = Number(key.slice(NOTES.returns.length)) as LogIndex
    if (!machine.stored.has(index)) {
      notes.set(key, '')
      continue
    }
    const [returns = 0, untilMs = 0, group = 0, releases, outcomes] = text.split(' ').map(Number)
    machine.returns.recall(index, returns, releases, outcomes)
    // The message was waiting to be dead-lettered. Without a target it stays, because a policy may only just have
    // lowered the limit.
    if (returns > (machine.returns.max ?? returns) && machine.endings.isDeadLettering && machine.pull(index)) {
      machine.settle(index, 'requeue', nowMs)
      continue
    }
    const restMs = Math.min(untilMs - wallMs, machine.returns.longestMs)
    if (restMs > 0) machine.restoreDelay(index, nowMs + restMs, group)
  }
}

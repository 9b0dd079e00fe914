/** The notes that record how often a message has been requeued, and when its retry delay ends. */

import type { LogIndex } from '@warren/kernel'
import { impliedOutcomes } from '@warren/queue'
import { NOTES, type Note } from './note-kinds.ts'

/** The key of the note that counts the requeues of a message. */
export function returnsNote(index: LogIndex): string {
  return NOTES.returns + index
}

/**
 * The note's text: the count; during a retry delay, its end (ms since 1970) and the message's group (0 for none); and
 * the releases, the `Outcomes` and 1 for a failing message (RETURNS-3). Trailing fields are
 * omitted if they have their defaults.
 */
export function returnsText(
  returns: number,
  untilMs: number,
  group: number,
  releases = 0,
  outcomes: number = impliedOutcomes(returns),
  isFailing = false,
): string {
  const delayed = `${returns} ${Math.ceil(untilMs)} ${group}`
  if (isFailing) return `${delayed} ${releases} ${outcomes} 1`
  if (releases > 0 || outcomes !== impliedOutcomes(returns)) return `${delayed} ${releases} ${outcomes}`
  return untilMs === 0 ? String(returns) : delayed
}

/** The leader's note for a mirror whose clock is `aheadMs` ahead: its time names the same moment on both. */
export function inMirrorTime(note: Note, aheadMs: number): Note {
  const [key, text] = note
  if (aheadMs === 0 || text === '') return note
  if (key.startsWith(NOTES.clearedTopic) || key === NOTES.clearedHorizon) return [key, String(Number(text) + aheadMs)]
  if (key.startsWith(NOTES.id)) return [key, withShiftedExpiry(text, aheadMs)]
  if (!key.startsWith(NOTES.returns)) return note
  const [returns = 0, untilMs = 0, group = 0, releases, outcomes, failing] = text.split(' ').map(Number)
  return untilMs === 0 ? note : [key, returnsText(returns, untilMs + aheadMs, group, releases, outcomes, failing === 1)]
}

/** The second field of a deduplication id is its expiry time, 0 or `-` (remembered-ids.ts). */
function withShiftedExpiry(text: string, aheadMs: number): string {
  const start = text.indexOf(' ') + 1
  const end = text.indexOf(' ', start)
  const untilMs = Number(text.slice(start, end))
  return untilMs > 0 ? text.slice(0, start) + (untilMs + aheadMs) + text.slice(end) : text
}

/** Restoring the counts of a message from its note takes about as long as loading this many. */
export const RECALL_COST = 64

/** The number of requeue notes that a leader sends, or a mirror examines, in one slice. */
export function requeueNotesPerSlice({ sliceMessages }: { readonly sliceMessages: number }): number {
  return Math.ceil(sliceMessages / RECALL_COST)
}

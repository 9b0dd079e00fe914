/**
 * The state in which a stream's leader records the offsets of watched, republished messages. The ids in their chunks do not
 * suffice: a named publisher's messages are stored under its own name, and compaction removes the ids.
 */
import type { QueueUid } from '@warren/kernel'
import { INTERNAL_STREAM_STATES, parseJson } from '@warren/model'

/** Each batch rewrites the state. A client's message between two batches begins a new run, and the oldest is forgotten. */
const RUNS_MAX = 256

/** `savedEnd` is the former offset after the last message of the set of files that the run came from. */
export type RepublishedRun = readonly [firstOffset: number, endOffset: number, savedEnd: number]

/** A restore copies the states to a stream with another uid, and perhaps other offsets. */
export function republishedState(uid: QueueUid): string {
  return INTERNAL_STREAM_STATES.republishedRuns + uid
}

export function parseRuns(text: string | undefined): readonly RepublishedRun[] {
  const runs = parseJson(text ?? '[]')
  return Array.isArray(runs) ? (runs.filter(Array.isArray) as unknown as RepublishedRun[]) : [] // As `withRun` wrote them.
}

export function withRun(text: string | undefined, [firstOffset, endOffset, savedEnd]: RepublishedRun): string {
  const runs = parseRuns(text)
  const last = runs.at(-1)
  const isContinued = last?.[1] === firstOffset && last[2] === savedEnd
  const earlier = isContinued ? runs.slice(0, -1) : runs.slice(1 - RUNS_MAX)
  return JSON.stringify([...earlier, [isContinued ? last[0] : firstOffset, endOffset, savedEnd]])
}

// What a queue's record says about its earlier settings and leaders.

import { type QueueRecord, queueSettings } from '@warren/model'
import { TtlEras } from '../records/notes/ttl-eras.ts'

/** `text` is the queue's note of its eras, if it has one. */
export function erasOf({ arguments: declared, former, settings }: QueueRecord, text: string | undefined): TtlEras {
  // No policy removes a declared TTL, so most queues need not parse their arguments again.
  const hasNone = former === undefined && settings.messageTtlMs === undefined
  const declaredMs = hasNone ? undefined : queueSettings(former?.original ?? declared, undefined, false).messageTtlMs
  return new TtlEras(declaredMs ?? Number.POSITIVE_INFINITY, text)
}

/** Whether the current leader is known to have led the queue in every epoch after `since`. */
export function hasLedSince(since: number, { epoch, epochs, leader }: QueueRecord): boolean {
  const later = epochs.filter((each) => each.epoch > since)
  return later.length === epoch - since && later.every((each) => each.leader === leader)
}

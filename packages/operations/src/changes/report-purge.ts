import { type QueueRecord, queueSubject } from '@warren/model'
import { currentActor } from '../node/current-actor.ts'
import type { Place } from '../node/node-control.ts'
import type { Outcome } from '../registry/action.ts'

/** Records that the current operator has removed this many messages from the queue, or has failed to. Returns `outcome`. */
export function reportPurge(
  { app }: Place,
  queue: QueueRecord,
  outcome: Outcome<number>,
  detail?: string,
): Outcome<number> {
  const initiator = { actor: currentActor(), messages: outcome.ok ? outcome.value : undefined }
  app.changes.report(queueSubject('purge', queue, detail), initiator, outcome.ok ? undefined : outcome.error.kind)
  return outcome
}

import { type QueueRecord, queueSubject } from '@warren/model'
import { currentActor } from '../node/current-actor.ts'
import type { Place } from '../node/node-control.ts'
import type { Outcome } from '../registry/action.ts'
import { recordedKind, reportRefusal } from './report-refusal.ts'

/** Records that the current operator has removed this many messages from the queue, or has failed to. Returns `outcome`. */
export function reportPurge(
  { app }: Place,
  queue: QueueRecord,
  outcome: Outcome<number>,
  detail?: string,
): Outcome<number> {
  const subject = queueSubject('purge', queue, detail)
  if (outcome.ok) app.changes.report(subject, { actor: currentActor(), messages: outcome.value })
  else reportRefusal(app, subject, recordedKind(outcome.error))
  return outcome
}

/** Explains what a finished job did not do. */

import type { JobFacts, SkipReason } from '../node/jobs.ts'
import type { MoveSelection } from './move-order.ts'

/** Messages that do not match the filter were never selected, so they are no shortfall. */
const SKIP_REASON_TEXTS: Readonly<Record<Exclude<SkipReason, 'not_matched'>, string>> = {
  no_origin: 'never dead-lettered, so the original queue is unknown',
  gone: 'the destination queue no longer exists',
  unroutable: 'not routed to any queue',
  refused: 'no write permission on the destination',
  invalid_deliver_at: 'the delayed-message exchange cannot read the x-deliver-at header',
  unacked: 'delivered to a consumer and not yet acknowledged',
  not_found: 'not in the queue',
}

/** One line per problem; empty if the job handled every selected message. */
export function jobShortfall(job: JobFacts, select: MoveSelection): readonly string[] {
  const problems =
    job.state === 'done' ? [] : [`job ${job.id} ${job.state}${job.reason === null ? '' : `: ${job.reason}`}`]
  if (select.kind === 'first' && job.done >= select.count) return problems
  const counts: Readonly<Record<string, number | undefined>> | undefined = job.skipped_reasons
  if (counts === undefined) {
    // An older leader reports no reasons, and counts the messages that did not match the filter as skipped too.
    return job.skipped > 0 && select.kind !== 'found' ? [...problems, `${job.skipped} skipped`] : problems
  }
  const skipped = Object.entries(SKIP_REASON_TEXTS).filter(([reason]) => counts[reason] !== undefined)
  return [...problems, ...skipped.map(([reason, text]) => `${counts[reason]} skipped (${reason}): ${text}`)]
}

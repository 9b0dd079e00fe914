/** Describes the progress of a job. */
import type { JobFacts } from '@warren/operations/types'
import { countText } from '../../../text/amounts.ts'

export function placeOf({ to }: Pick<JobFacts, 'to'>): string {
  if (to.kind === 'nowhere') return 'deleted'
  return to.kind === 'origin' ? 'original queue' : `${to.kind} ${to.name === '' ? '(default)' : (to.name ?? '')}`
}

const SKIP_REASONS: Readonly<Record<string, string>> = {
  no_origin: 'never dead-lettered',
  gone: 'destination queue deleted',
  unroutable: 'unroutable',
  refused: 'no write permission',
  invalid_deliver_at: 'unreadable x-deliver-at',
  excluded: "excluded by the destination queue's selector",
  not_matched: 'filter did not match',
  unacked: 'unacknowledged',
  not_found: 'not in the queue',
}

export function progressText(job: JobFacts): string {
  const { done, failed, skipped, total, state, reason, skipped_reasons: reasons } = job
  const parts = [
    `${countText(done)} of ${countText(Math.max(total, done + failed + skipped))}`,
    ...(failed > 0 ? [`${countText(failed)} requeued`] : []),
    ...(skipped > 0 && reasons === undefined ? [`${countText(skipped)} skipped`] : []),
    ...Object.entries(reasons ?? {}).map(
      ([code, count]) => `${countText(count)} skipped (${SKIP_REASONS[code] ?? code})`,
    ),
    ...(state === 'failed' && reason !== null ? [reason] : []),
  ]
  return parts.join(', ')
}

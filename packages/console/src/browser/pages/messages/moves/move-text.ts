/** Describes move previews and job progress. */
import { counted, countText } from '../../../text/amounts.ts'

export interface Forecast {
  readonly targets: readonly { readonly queue: string; readonly messages: number }[]
  /** Set when the messages are deleted instead of moved. */
  readonly deleted?: number
  readonly skipped: Readonly<Record<string, number>>
  readonly scanned: number
  readonly end: boolean
}

export interface Job {
  readonly id: string
  readonly vhost: string
  readonly queue: string
  readonly to: { readonly kind: 'queue' | 'exchange' | 'origin' | 'nowhere'; readonly name?: string }
  readonly copy: boolean
  readonly user: string | null
  readonly state: 'running' | 'done' | 'stopped' | 'failed'
  readonly reason: string | null
  readonly done: number
  readonly failed: number
  readonly skipped: number
  readonly skipped_reasons?: Readonly<Record<string, number>>
  readonly total: number
  readonly rate: number
  readonly started: number
  readonly ended: number | null
}

const SKIPPED: Readonly<Record<string, string>> = {
  no_origin: 'will be skipped: never dead-lettered',
  gone: 'will be skipped: the original queue was deleted',
  unroutable: 'will be skipped: unroutable',
  invalid_deliver_at: 'will be skipped: invalid x-deliver-at header',
  refused: 'will be skipped: no write permission on the destination',
}

/** Lists the messages that would be skipped, by reason. */
export function skippedWords({ skipped }: Forecast): readonly string[] {
  return Object.entries(skipped)
    .filter(([, count]) => count > 0)
    .map(([code, count]) => `${counted(count, 'message')} ${SKIPPED[code] ?? code}`)
}

/** The count is a lower bound if the preview did not scan the whole queue. */
export function lossText({ deleted = 0, end }: Forecast): string {
  return `${end ? '' : 'At least '}${counted(deleted, 'message')} will be lost`
}

export function placeOf({ to }: Pick<Job, 'to'>): string {
  if (to.kind === 'nowhere') return 'deleted'
  return to.kind === 'origin' ? 'original queue' : `${to.kind} ${to.name === '' ? '(default)' : (to.name ?? '')}`
}

const SKIP_REASONS: Readonly<Record<string, string>> = {
  no_origin: 'never dead-lettered',
  gone: 'destination queue deleted',
  unroutable: 'unroutable',
  refused: 'no write permission',
  invalid_deliver_at: 'unreadable x-deliver-at',
  not_matched: 'filter did not match',
  unacked: 'unacknowledged',
  not_found: 'not in the queue',
}

export function progressText(job: Job): string {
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

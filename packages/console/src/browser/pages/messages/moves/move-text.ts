/** Moving messages in words: what would go where, and how far it is. */
import { counted, countText } from '../../../text/amounts.ts'

export interface Forecast {
  readonly targets: readonly { readonly queue: string; readonly messages: number }[]
  /** Of those that go nowhere. */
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
  no_origin: 'never died anywhere, so there is no place to send them back to',
  gone: 'died in a queue that is gone',
  unroutable: 'would reach no queue',
  invalid_deliver_at: 'would be refused because of an unreadable x-deliver-at header',
  refused: 'would go where you may not write',
}

/** Those that would stay, with the reason. */
export function skippedWords({ skipped }: Forecast): readonly string[] {
  return Object.entries(skipped)
    .filter(([, count]) => count > 0)
    .map(([code, count]) => `${counted(count, 'message')} ${SKIPPED[code] ?? code}`)
}

/** Of more than can be looked at in a second only the least is known. */
export function lossText({ deleted = 0, end }: Forecast): string {
  return `${end ? '' : 'At least '}${counted(deleted, 'message')} will be lost`
}

export function placeOf({ to }: Pick<Job, 'to'>): string {
  if (to.kind === 'nowhere') return 'nowhere: deleted'
  return to.kind === 'origin' ? 'where they died' : `${to.kind} ${to.name === '' ? '(default)' : (to.name ?? '')}`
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
    ...(failed > 0 ? [`${countText(failed)} came back`] : []),
    ...(skipped > 0 && reasons === undefined ? [`${countText(skipped)} skipped`] : []),
    ...Object.entries(reasons ?? {}).map(
      ([code, count]) => `${countText(count)} skipped (${SKIP_REASONS[code] ?? code})`,
    ),
    ...(state === 'failed' && reason !== null ? [reason] : []),
  ]
  return parts.join(', ')
}

/**
 * The text that follows the ranges of a `settled` or `produced` record, and says why those publishes have failed. It is
 * a NUL and the JSON array `[cause, limit, vhost, queue]`.
 */
import { isCause, parseJson } from '@warren/kernel'
import type { PartFailure } from '../../../confirm-parts.ts'

const CAUSE_PREFIX = '\0'

export function encodeFailure({ cause, limit = '', queue }: PartFailure): string {
  return CAUSE_PREFIX + JSON.stringify([cause, limit, queue?.vhost, queue?.name])
}

export function decodeFailure(text: string): PartFailure {
  const parsed = parseJson(text.slice(CAUSE_PREFIX.length))
  const [cause, limit, vhost, name]: readonly unknown[] = parsed.ok && Array.isArray(parsed.value) ? parsed.value : []
  return {
    cause: isCause(cause) ? cause : 'unreported',
    queue: typeof vhost === 'string' && typeof name === 'string' ? { vhost, name } : undefined,
    limit: typeof limit === 'string' && limit !== '' ? limit : undefined,
  }
}

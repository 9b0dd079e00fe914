/**
 * The text that follows the ranges of a `settled` or `produced` record, and says why those publishes have failed. It is
 * a NUL and the JSON array `[cause, limit, vhost, queue]`. Before `warren_0.7.0` it is the bare text of a limit, or empty.
 */
import { isCause, parseJson } from '@warren/kernel'
import type { PartFailure } from '../../../confirm-parts.ts'

/** No text of a limit begins with this character. */
const CAUSE_PREFIX = '\0'

/** The capabilities of the cluster that decide what the other node understands. */
export type FailureFormat = (capability: 'namesRefusalCauses' | 'namesExceededLimits') => boolean

export function encodeFailure({ cause, limit = '', queue }: PartFailure, has: FailureFormat): string {
  if (has('namesRefusalCauses')) return CAUSE_PREFIX + JSON.stringify([cause, limit, queue?.vhost, queue?.name])
  return has('namesExceededLimits') ? limit : ''
}

export function decodeFailure(text: string): PartFailure {
  if (!text.startsWith(CAUSE_PREFIX)) return { cause: 'unreported', limit: text === '' ? undefined : text }

  const parsed = parseJson(text.slice(CAUSE_PREFIX.length))
  const [cause, limit, vhost, name]: readonly unknown[] = parsed.ok && Array.isArray(parsed.value) ? parsed.value : []
  return {
    cause: isCause(cause) ? cause : 'unreported',
    queue: typeof vhost === 'string' && typeof name === 'string' ? { vhost, name } : undefined,
    limit: typeof limit === 'string' && limit !== '' ? limit : undefined,
  }
}

/** Parses the `x-death` header of a dead-lettered message. */
import type { Table } from '../../state/api-types.ts'
import { exactText } from '../../text/exact-json.ts'
import { stampMs } from '../../text/times.ts'

export interface Death {
  readonly queue: string
  /** The reason, as displayed. */
  readonly how: string
  readonly count: number
  readonly atMs: number | undefined
  readonly exchange: string
  readonly keys: readonly string[]
}

const REASONS: Readonly<Record<string, string>> = {
  expired: 'expired',
  rejected: 'rejected',
  maxlen: 'exceeded the length limit',
  delivery_limit: 'exceeded the delivery limit',
}

export function deathText(reason: string): string {
  return (Object.hasOwn(REASONS, reason) ? REASONS[reason] : undefined) ?? `dead-lettered (${reason})`
}

/** Returns the entries oldest first, or none if the header is missing or malformed. */
export function deathsOf(headers: Table): readonly Death[] {
  const found = headers['x-death']
  if (!Array.isArray(found)) return []
  return found
    .filter((entry): entry is Table => typeof entry === 'object' && entry !== null)
    .map((entry) => {
      const { queue, reason, count, time, exchange } = entry
      const keys = entry['routing-keys']
      return {
        queue: word(queue),
        how: deathText(word(reason)),
        count: typeof count === 'number' ? count : 1,
        atMs: typeof time === 'number' ? stampMs(time) : undefined,
        exchange: word(exchange),
        keys: Array.isArray(keys) ? keys.map(word) : [],
      }
    })
    .reverse()
}

function word(value: unknown): string {
  return typeof value === 'string' ? value : value === undefined ? '' : exactText(value)
}

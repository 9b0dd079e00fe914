/** A node's authentication attempts by protocol, with RabbitMQ's column names. */
import type { NodeTotals } from '../node/node-totals.ts'

export type LoginRow = {
  readonly protocol: string
  readonly auth_attempts: number
  readonly auth_attempts_failed: number
  readonly auth_attempts_succeeded: number
}

/** Protocols without attempts are omitted. */
export function loginRows({ logins }: Pick<NodeTotals, 'logins'>): readonly LoginRow[] {
  const rows = Object.entries(logins ?? {}).map(([protocol, { succeeded, failed }]) => ({
    protocol,
    auth_attempts: succeeded + failed,
    auth_attempts_failed: failed,
    auth_attempts_succeeded: succeeded,
  }))
  return rows.filter((row) => row.auth_attempts > 0)
}

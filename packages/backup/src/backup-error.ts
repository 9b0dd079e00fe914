import { fail, ok, type Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

const LINES_SHOWN = 20

/** Ends a backup or a restore from anywhere inside it. Its message is for the operator. */
export class BackupError extends Error {
  override readonly name = 'BackupError'
}

/** A queue or a node has stayed unavailable for too long. */
export class UnavailableError extends BackupError {}

export async function asResult<Value>(run: Promise<Value>): Promise<Result<Value, string>> {
  try {
    return ok(await run)
  } catch (error) {
    if (error instanceof BackupError) return fail(error.message)
    throw error
  }
}

/** One line for each of the first queues, after a heading. */
export function listed(heading: string, lines: readonly string[]): string {
  const omitted = lines.length > LINES_SHOWN ? [`and ${lines.length - LINES_SHOWN} more queues`] : []
  return [heading, ...lines.slice(0, LINES_SHOWN), ...omitted].join('\n  ')
}

export function queueLabel({ name, vhost }: Pick<QueueRecord, 'name' | 'vhost'>): string {
  return `queue '${name}' in vhost '${vhost}'`
}

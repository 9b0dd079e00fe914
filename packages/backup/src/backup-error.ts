import { fail, ok, type Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

/** Ends a backup or a restore from anywhere inside it. Its message is for the operator. */
export class BackupError extends Error {
  override readonly name = 'BackupError'
}

export async function asResult<Value>(run: Promise<Value>): Promise<Result<Value, string>> {
  try {
    return ok(await run)
  } catch (error) {
    if (error instanceof BackupError) return fail(error.message)
    throw error
  }
}

export function queueLabel({ name, vhost }: Pick<QueueRecord, 'name' | 'vhost'>): string {
  return `queue '${name}' in vhost '${vhost}'`
}

import type { ProposeOutcome } from '@warren/cluster'
import { fail, ok, type Result } from '@warren/kernel'
import type { DeleteQueue, QueueRecord } from '@warren/model'
import type { QueueError } from '../../queue-operations.ts'
import type { DeletionCause } from './queue-deletion.ts'

/** What the proposal to delete a queue came to. `isGone`: the queue is not here any more. Only what is `unavailable` may still take effect. */
export function deletionResult(outcome: ProposeOutcome, isGone: boolean): Result<void, QueueError> {
  if (outcome.ok) {
    const isDeleted = outcome.value.kind === 'queueDeleted' && outcome.value.changed
    return isDeleted ? ok(undefined) : fail({ kind: 'notFound' })
  }
  const { error } = outcome
  if (error.kind === 'notFound' || error.kind === 'noSuchVhost') return fail({ kind: 'notFound' })
  // The proposal was applied before, and its answer was lost: gone is gone.
  if (error.kind === 'outcomeUnknown' && isGone) return ok(undefined)
  return fail(error.kind === 'unavailable' ? error : { kind: 'ownerDown' }) // Else it leads elsewhere by now, or is about to.
}

/** What has to hold still when the deletion takes effect: for what this leader has seen of the queue speaks for its own epoch only. */
export function conditionsOf(
  { epoch, settings }: QueueRecord,
  cause: DeletionCause,
): Pick<DeleteQueue, 'epoch' | 'unusedMs'> {
  if (cause === 'wanted') return {}
  const { expiresMs } = settings
  return cause === 'expired' && expiresMs !== undefined ? { epoch, unusedMs: expiresMs } : { epoch }
}

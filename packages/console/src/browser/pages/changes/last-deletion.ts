import type { ChangeRow } from '@warren/operations/types'

/** `deletions` has the newest first. A merge repeats a deletion of the losing side, and its entry names no user. */
export function lastDeletion([newest, before]: readonly ChangeRow[]): ChangeRow | undefined {
  return newest?.cause === 'partition_merge' && before?.losing_side === true ? before : newest
}

import { type History, historyPointOf, type Metadata } from '@warren/model'
import { type QueueIdentity, salvageTarget } from './lost-history.ts'

export const TARGET_DELETED = 'the queue has been deleted: republishing with --queue declares it again'

/**
 * Whether the surviving history has deleted the queue or stream, as opposed to never having had it. `hadTarget`: it existed
 * when the messages were saved, perhaps through the merge of the definitions.
 */
export function isTargetDeleted(
  winner: History & Pick<Metadata, 'queue' | 'queueByUid' | 'includes' | 'mayBeDeclaredLater'>,
  lost: QueueIdentity & { readonly hadTarget?: boolean | undefined },
): boolean {
  if (salvageTarget(winner, lost) !== undefined) return false
  if (lost.hadTarget === true) return true
  return winner.includes(historyPointOf(winner, lost.uid)) && !winner.mayBeDeclaredLater(lost.uid)
}

/**
 * A restarted ram node has no metadata of its lost history. It saves the messages of a queue or stream that was declared
 * after the fork without a name, and asks the other members for the name until one of that history has returned.
 */
import { jsonObject, type RequestType } from '@warren/cluster'
import type { QueueUid } from '@warren/kernel'
import { type HistoryPoint, historyPointOf, type Metadata } from '@warren/model'
import type { DropLimits } from './drop-limits.ts'
import type { LostHistory, QueueIdentity } from './lost-history.ts'

export interface LostName extends QueueIdentity {
  readonly limits: DropLimits
  /** The last entry of the lost history. */
  readonly end: HistoryPoint
}

export const NAME_REQUEST: RequestType<{ readonly uid: QueueUid }, { readonly found?: LostName | undefined }> = {
  name: 'lost-name',
  question: jsonObject(({ uid }) => Number.isSafeInteger(uid)),
  answer: jsonObject(({ found }) => found === undefined || isLostName(found)),
  timeoutMs: 5_000,
}

/** True if the queue was declared in one of the winner's earlier lineages, after the winner had left that lineage. */
export function isDeclaredAfterFork(winner: Metadata, uid: QueueUid): boolean {
  return !winner.mayBeDeclaredLater(uid) && !winner.includes(historyPointOf(winner, uid))
}

/** The names that this node stores for the members without metadata. */
export function lostNamesOf(history: LostHistory, winner: Metadata): readonly LostName[] {
  const { lineage, appliedIndex: index = 0, allQueues = [] } = history
  const declared = allQueues.filter(({ uid }) => isDeclaredAfterFork(winner, uid))
  return declared.map((queue) => ({ ...queue, end: { lineage, index } }))
}

export function isLostName(value: unknown): value is LostName {
  const { uid, vhost, name, limits, end } = (value ?? {}) as Partial<LostName>
  const areTexts = typeof vhost === 'string' && typeof name === 'string'
  return areTexts && limits instanceof Object && [uid, end?.lineage, end?.index].every(Number.isSafeInteger)
}

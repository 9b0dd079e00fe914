/** The JSON file that describes a file of salvaged messages. */

import type { NodeId, QueueName, QueueUid, VhostName } from '@warren/kernel'
import { isCount, isRuns, type Runs } from '../copies/runs.ts'
import { areEnqueuedParts, type EnqueuedPart } from '../copies/saved-copy.ts'
import type { DropLimits } from '../history/drop-limits.ts'
import type { Declaration } from '../history/lost-declaration.ts'
import { isLostEnd, type LostEnd } from '../history/lost-end.ts'
import type { PromotionRole } from '../history/lost-history.ts'
import { parseObject } from '../history/parse-object.ts'
import type { SalvageFileFormat } from './salvage-file.ts'

export interface SalvageFileFacts {
  /** The format of both files. */
  readonly formatVersion: SalvageFileFormat
  readonly vhost: VhostName | ''
  /** Empty if the name was no longer known. */
  readonly queue: QueueName | ''
  /** As in `QueueIdentity`. */
  readonly isUnchanged?: boolean | undefined
  /** The number of messages that have yet to be republished. */
  readonly messages: number
  /** The path of the message file, relative to the data directory. */
  readonly file: string
  /** The lineage of the lost history. */
  readonly lineage: number
  readonly uid: QueueUid
  /** The queue's leader in the lost history, which must republish the messages. This node if no leader is known. */
  readonly leader: NodeId
  /** The messages that the surviving queue may have under the same index. */
  readonly compared: Runs
  /** The lineage for which `compared` holds. In another one, the same indexes may name other messages. */
  readonly comparedIn: number
  /**
   * The messages that are skipped: those of `compared` that the queue had when it was asked, and those that another node
   * has dealt with. Undefined until the queue has been asked.
   */
  readonly held: Runs | undefined
  /** All messages before this offset in the file have been republished. */
  readonly offset: number
  /** The messages wait while their queue has stricter limits than these. */
  readonly limits?: DropLimits | undefined
  /** The indexes of all messages in the file. Older versions omit this field and the following ones. */
  readonly runs?: Runs | undefined
  /** The size of the message file. */
  readonly bytes?: number | undefined
  readonly lost?: LostEnd | undefined
  readonly declaration?: Declaration | undefined
  /** As in `isTargetDeleted`. */
  readonly hadTarget?: boolean | undefined
  /** As in `LostQueue`. */
  readonly lacksClearedTopics?: true | undefined
  /** Set if the history was lost to a forced promotion. */
  readonly promotion?: PromotionRole | undefined
  /** The promotions of the lost history. */
  readonly promotions?: number | undefined
  /** The id of the commit that had prepared these messages. Their indexes are then their ordinals in its part. */
  readonly commit?: string | undefined
  /** The commits that the queue was applying, if there were any. */
  readonly enqueuedParts?: readonly EnqueuedPart[] | undefined
}

export function salvageFileFactsText(facts: SalvageFileFacts): string {
  return `${JSON.stringify(facts)}\n`
}

/** The format that this version writes. */
export const SALVAGE_FORMAT = 2

/** Undefined if the file is damaged, or was written by a later version. */
export function parseSalvageFileFacts(bytes: Uint8Array): SalvageFileFacts | undefined {
  const json = parseObject(bytes) ?? {}
  if (json['formatVersion'] !== 1 && json['formatVersion'] !== SALVAGE_FORMAT) return undefined
  const areTexts = [json['vhost'], json['queue'], json['file'], json['leader']].every(
    (text) => typeof text === 'string',
  )
  const areNumbers = [json['messages'], json['lineage'], json['uid'], json['offset'], json['comparedIn']].every(isCount)
  const areRuns = isRuns(json['compared']) && (json['held'] === undefined || isRuns(json['held']))
  const { limits = {} } = json
  // A limit can exceed the safe integers: clients send the largest 64-bit value for an unlimited queue.
  const areLimits = typeof limits === 'object' && limits !== null && Object.values(limits).every(Number.isFinite)
  // Every field has been checked. The names were parsed when they were declared.
  const isValid = areTexts && areNumbers && areRuns && areLimits && areAdditionsValid(json)
  return isValid ? (json as unknown as SalvageFileFacts) : undefined
}

function areAdditionsValid(facts: Partial<SalvageFileFacts>): boolean {
  const { runs = [], bytes = 0, declaration = [], lost, enqueuedParts = [] } = facts
  const isLost = lost === undefined || isLostEnd(lost)
  return isRuns(runs) && isCount(bytes) && Array.isArray(declaration) && isLost && areEnqueuedParts(enqueuedParts)
}

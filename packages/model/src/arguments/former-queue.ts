/**
 * The former names and declarations of a queue that was changed in place. Clients do not know about the change, so they
 * keep declaring the queue as before and publishing to its old name. Both stay valid until an operator removes them.
 */

import type { FieldTable } from '@warren/codec'
import { wasChangedUnrecorded } from '../formats/old-definitions.ts'
import type { FormerQueue, QueueRecord, QueueSettings } from '../schema/record.ts'
import { withoutQuorumPriorities } from './dropped-queue.ts'
import type { Difference } from './field-equality.ts'
import { differentInitialOffset } from './initial-offset.ts'
import { differentQueueArgument } from './queue-arguments.ts'
import { disabledFlagOfArgument } from './setting-table.ts'

/** The limit for names, and for declarations. The oldest are removed first. */
export const FORMER_MAX = 8

/**
 * Returns the first difference from the current declaration, or undefined if `received` matches a former declaration.
 */
export function differenceInPlace(
  received: FieldTable,
  queue: QueueRecord,
  enabled: ReadonlySet<string>,
): Difference | undefined {
  const otherOffset = differentInitialOffset(received, queue, enabled)
  if (otherOffset !== undefined) return otherOffset

  const difference = differentQueueArgument(received, queue.arguments, enabled)
  const { declarations = [] } = queue.former ?? {}
  const isFormer = declarations.some((former) => differentQueueArgument(received, former, enabled) === undefined)
  return isFormer ? undefined : difference
}

/** True if both settings give the same delivery order and the same distribution to consumers. */
export function areOrderedAlike(left: QueueSettings, right: QueueSettings): boolean {
  return (
    left.priorityMax === right.priorityMax &&
    left.hasStrictPriorities === right.hasStrictPriorities &&
    left.groupKey === right.groupKey &&
    left.singleActiveConsumer === right.singleActiveConsumer
  )
}

/** Returns the history of `queue`, which replaces `before`. `index` is the Raft index of the command. */
export function formerOf(
  before: QueueRecord,
  queue: QueueRecord,
  index: number,
  forgets: boolean,
  enabled: ReadonlySet<string>,
): FormerQueue {
  const { names = [], declarations = [], original = before.arguments, reorderedAt = 0 } = before.former ?? {}
  const isRenamed = before.name !== queue.name
  // `x-quorum-priorities` has no effect on a queue without defaults.
  const compared = ({ arguments: declared }: QueueRecord): FieldTable => {
    const known = declared.filter(({ name }) => isComparedByAllNodes(name, enabled))
    return queue.quorumDefaults === undefined ? withoutQuorumPriorities(known) : known
  }
  const isRedeclared = differentQueueArgument(compared(before), compared(queue), enabled) !== undefined
  const knownNames = [...names, ...(isRenamed ? [before.name] : [])].filter((name) => name !== queue.name)
  return {
    names: forgets ? [] : knownNames.slice(-FORMER_MAX),
    declarations: forgets ? [] : [...declarations, ...(isRedeclared ? [before.arguments] : [])].slice(-FORMER_MAX),
    original,
    reorderedAt: areOrderedAlike(before.settings, queue.settings) ? reorderedAt : index,
  }
}

/** A node of the previous release may have accepted an argument that it does not know. */
function isComparedByAllNodes(argument: string, enabled: ReadonlySet<string>): boolean {
  return disabledFlagOfArgument(argument, enabled) === undefined && !wasChangedUnrecorded(enabled, argument)
}

/**
 * What a queue was before it was changed in place. Clients know nothing of the change: they go on to declare it as they always have, and to
 * publish to its old name. So both hold until an operator ends that.
 */
import type { FieldTable } from '@warren/codec'
import type { FormerQueue, QueueRecord, QueueSettings } from '../schema/record.ts'
import type { Difference } from './field-equality.ts'
import { differentQueueArgument } from './queue-arguments.ts'

/** Of each sort; the oldest are forgotten. */
export const FORMER_MAX = 8

/** What the present declaration has that `received` has not; nothing if the queue was once declared so. */
export function differenceInPlace(received: FieldTable, queue: QueueRecord): Difference | undefined {
  const difference = differentQueueArgument(received, queue.arguments)
  const { declarations = [] } = queue.former ?? {}
  const isFormer = declarations.some((former) => differentQueueArgument(received, former) === undefined)
  return isFormer ? undefined : difference
}

/** Whether messages wait in another order, or are dealt to consumers in another way. */
export function areOrderedAlike(left: QueueSettings, right: QueueSettings): boolean {
  return (
    left.priorityMax === right.priorityMax &&
    left.groupKey === right.groupKey &&
    left.singleActiveConsumer === right.singleActiveConsumer
  )
}

/** Of `queue`, which was `before` until now; `index` is the Raft index of the command. */
export function formerOf(before: QueueRecord, queue: QueueRecord, index: number, forgets: boolean): FormerQueue {
  const { names = [], declarations = [], original = before.arguments, reorderedAt = 0 } = before.former ?? {}
  const isRenamed = before.name !== queue.name
  const isRedeclared = differentQueueArgument(before.arguments, queue.arguments) !== undefined
  const knownNames = [...names, ...(isRenamed ? [before.name] : [])].filter((name) => name !== queue.name)
  return {
    names: forgets ? [] : knownNames.slice(-FORMER_MAX),
    declarations: forgets ? [] : [...declarations, ...(isRedeclared ? [before.arguments] : [])].slice(-FORMER_MAX),
    original,
    reorderedAt: areOrderedAlike(before.settings, queue.settings) ? reorderedAt : index,
  }
}

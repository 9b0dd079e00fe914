/** What becomes of the messages of a queue whose `x-expires` period has passed (`x-expires-strategy`). */
import { retainedFrom, roleOf } from '../schema/names.ts'
import type { QueueRecord } from '../schema/record.ts'
import { valuesOf } from './queue-settings.ts'
import type { SettingValues } from './setting-table.ts'

type NamedQueue = Pick<QueueRecord, 'name' | 'settings'>

/** The strategy applies to no internal queue but that of dropped messages: a delay queue would release its messages early. */
export function expiryStrategyOf({ name, settings }: NamedQueue): NonNullable<SettingValues['expiresStrategy']> {
  const strategy = settings.expiresMs === undefined ? undefined : valuesOf(settings).expiresStrategy
  if (strategy === undefined) return 'drop'
  return roleOf(name).isInternal && retainedFrom(name) === undefined ? 'drop' : strategy
}

/** The queue expires, but only when it is empty. */
export function isExpiryLossless(queue: NamedQueue): boolean {
  return expiryStrategyOf(queue) !== 'drop'
}

/** The queue expires only after clients have emptied it. The store of `retain-dropped` would be deleted with the queue. */
export function awaitsEmptying(queue: NamedQueue): boolean {
  const strategy = expiryStrategyOf(queue)
  return strategy === 'when-empty' || (strategy === 'dead-letter' && queue.settings.deadLetterExchange === undefined)
}

/** The period after which a client's unused queue is deleted with its messages, if it ever is. */
export function droppingExpiryMs(settings: QueueRecord['settings']): number | undefined {
  if (settings.expiresMs === undefined) return undefined
  return (valuesOf(settings).expiresStrategy ?? 'drop') === 'drop' ? settings.expiresMs : undefined
}

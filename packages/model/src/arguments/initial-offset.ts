/** `x-stream-initial-offset`. Older releases store and ignore the argument, so it waits for the feature flag. */
import { type FieldTable, tableLookup } from '@warren/codec'
import { isStream } from '../schema/queue-types.ts'
import type { QueueRecord } from '../schema/record.ts'
import { hasCapability } from '../upgrades/capabilities.ts'
import { type Difference, differentArgument } from './field-equality.ts'
import { valuesOf } from './queue-settings.ts'
import { SETTINGS } from './setting-table.ts'

/** The offset of the first message, for a stream that has never had one. */
export function initialOffsetOf({ settings }: QueueRecord, enabled: ReadonlySet<string>): number {
  return hasCapability(enabled, 'appliesInitialOffsets') ? (valuesOf(settings).initialOffset ?? 0) : 0
}

/** A redeclare may omit the argument, as it could in older releases, but must not give another offset. */
export function differentInitialOffset(
  received: FieldTable,
  queue: QueueRecord,
  enabled: ReadonlySet<string>,
): Difference | undefined {
  const { argument, type } = SETTINGS.initialOffset
  const given = tableLookup(received, argument)
  if (given === undefined || !isStream(queue) || !hasCapability(enabled, 'appliesInitialOffsets')) return undefined
  const isSame = type.readArgument(given) === initialOffsetOf(queue, enabled)
  return isSame ? undefined : differentArgument(argument, received, queue.arguments)
}

/** The queue argument `x-stream-initial-offset`. */
import { type FieldTable, tableLookup } from '@warren/codec'
import { followsOldRule } from '../formats/old-rules.ts'
import { isStream } from '../schema/queue-types.ts'
import type { QueueRecord } from '../schema/record.ts'
import { type Difference, differentArgument } from './field-equality.ts'
import { valuesOf } from './queue-settings.ts'
import { SETTINGS } from './setting-table.ts'

/** The offset of the first message, for a stream that has never had one. */
export function initialOffsetOf({ settings }: QueueRecord): number {
  return valuesOf(settings).initialOffset ?? 0
}

/** A redeclare may omit the argument, but must not give another offset. */
export function differentInitialOffset(
  received: FieldTable,
  queue: QueueRecord,
  enabled: ReadonlySet<string>,
): Difference | undefined {
  const { argument, type } = SETTINGS.initialOffset
  const given = tableLookup(received, argument)
  if (given === undefined || !isStream(queue) || followsOldRule(enabled, 'initialOffsetsAreIgnored')) return undefined
  const isSame = type.readArgument(given) === initialOffsetOf(queue)
  return isSame ? undefined : differentArgument(argument, received, queue.arguments)
}

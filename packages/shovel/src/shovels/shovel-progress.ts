/**
 * The stored count of a dynamic shovel with `src-delete-after`.
 *
 * SHOVEL-7 A shovel continues its count at each start, on any node. The count is stored when the shovel starts and stops,
 * and once a second in between. It includes only settled messages, so a crash can make the shovel move more messages than
 * asked, but never fewer.
 */
import { type Metadata, type ParameterRecord, SHOVEL_PROGRESS, SHOVEL_PROGRESS_FLAG } from '@warren/model'
import { hash } from './owner-of.ts'

/** Limits the metadata changes of one shovel. */
export const PROGRESS_MS = 1_000

interface Progress {
  /** The hash of the shovel's value. A count that was proposed for an earlier value may be applied after the change. */
  readonly definition: number
  readonly left: number
}

/** The number of messages that the shovel has yet to move, if it is stored. */
export function storedLeft(metadata: Metadata, shovel: ParameterRecord): number | undefined {
  const stored = metadata.parameter({ ...shovel, component: SHOVEL_PROGRESS })
  const progress = stored && (JSON.parse(stored.value) as Progress) // No operator can set this component.
  return progress?.definition === hash(shovel.value) ? progress.left : undefined
}

/** The parameter that stores `left`. Undefined if it is stored already, or cannot be stored. */
export function progressOf(metadata: Metadata, shovel: ParameterRecord, left: number): ParameterRecord | undefined {
  if (!metadata.featureFlags.has(SHOVEL_PROGRESS_FLAG.name) || storedLeft(metadata, shovel) === left) return undefined
  const progress: Progress = { definition: hash(shovel.value), left }
  return { ...shovel, component: SHOVEL_PROGRESS, value: JSON.stringify(progress) }
}

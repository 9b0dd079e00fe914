/**
 * The stored progress of a shovel: its count for `src-delete-after`, and its position in a stream.
 *
 * SHOVEL-7 A dynamic shovel continues its count at each start, on any node. The progress is stored when the shovel starts
 * and stops, and at intervals in between. It includes only settled messages, so a crash can make the shovel move more
 * messages than asked, but never fewer.
 */
import { parseJson } from '@warren/kernel'
import { type Metadata, type ParameterRecord, SHOVEL_PROGRESS, SHOVEL_PROGRESS_FLAG } from '@warren/model'
import type { StreamPosition } from '../carrying/stream-cursor.ts'
import { hash } from './owner-of.ts'

/** These intervals limit the metadata changes of one shovel. An old position costs only duplicates. */
export const COUNT_MS = 1_000
export const POSITION_MS = 5_000

export interface Progress {
  /** The messages still to move, if the shovel has a limit and has run before. */
  readonly left?: number | undefined
  /** Null once the source has turned out to be no stream, which is not stored. */
  readonly stream?: StreamPosition | null | undefined
}

/** `definition` is a hash. */
type Stored = Progress & { readonly definition?: number }

/** The encoded progress of this node's static shovels, by name. It survives a restart of the node. */
export interface StaticProgress {
  get(name: string): string | undefined
  set(name: string, value: string): void
}

/** Empty if it belongs to another definition: progress that was proposed before a change may be applied after it. */
export function decodeProgress(stored: string | undefined, definition: string): Progress {
  const parsed = parseJson(stored ?? '')
  const found = parsed.ok ? (parsed.value as Stored | null) : null // No operator can set the value.
  return found?.definition === hash(definition) ? { left: found.left, stream: found.stream } : {}
}

/** Undefined if `stored` has this progress already. */
export function encodeProgress(stored: string | undefined, definition: string, progress: Progress): string | undefined {
  const encode = ({ left, stream }: Progress): string =>
    JSON.stringify({ definition: hash(definition), left, stream: stream ?? undefined })
  const value = encode(progress)
  return value === encode(decodeProgress(stored, definition)) ? undefined : value
}

export function storedProgress(metadata: Metadata, shovel: ParameterRecord): Progress {
  return decodeProgress(metadata.parameter({ ...shovel, component: SHOVEL_PROGRESS })?.value, shovel.value)
}

/** The parameter that stores `progress`. Undefined if it is stored already, or cannot be stored. */
export function progressOf(
  metadata: Metadata,
  shovel: ParameterRecord,
  progress: Progress,
): ParameterRecord | undefined {
  if (!metadata.featureFlags.has(SHOVEL_PROGRESS_FLAG.name)) return undefined
  const place = { ...shovel, component: SHOVEL_PROGRESS }
  const value = encodeProgress(metadata.parameter(place)?.value, shovel.value, progress)
  return value === undefined ? undefined : { ...place, value }
}

/**
 * The stored progress of a shovel: its count for `src-delete-after`, and its position in a stream.
 *
 * SHOVEL-7 A dynamic shovel continues its count at each start, on any node. The progress is stored when the shovel starts
 * and stops, and at intervals in between. It includes only settled messages, so a crash can make the shovel move more
 * messages than asked, but never fewer.
 * SHOVEL-11 A shovel never starts at a position from the losing side of a partition, because the merge gives that side's
 * messages new offsets. Each position is stored with its place in the metadata's history, and with some earlier
 * positions. A shovel starts at the last one that the current history includes. The nodes of a losing side restart, so
 * no position survives in memory.
 */
import { parseJson } from '@warren/kernel'
import {
  type Metadata,
  type ParameterRecord,
  type PlaceInHistory,
  SHOVEL_PROGRESS,
  SHOVEL_PROGRESS_FLAG,
} from '@warren/model'
import type { StreamPosition } from '../carrying/stream-cursor.ts'
import { hash } from './owner-of.ts'

/** These intervals limit the metadata changes of one shovel. An old position costs only duplicates. */
export const COUNT_MS = 1_000
export const POSITION_MS = 5_000
/** A merge repeats the messages of at most four times the partition's duration. A year leaves about 20 checkpoints. */
const GAP_PER_AGE = 3

export interface Progress {
  /** The messages still to move, if the shovel has a limit and has run before. */
  readonly left?: number | undefined
  /** Null once the source has turned out to be no stream, which is not stored. */
  readonly stream?: StreamPosition | null | undefined
}

/** A stored position. Without `place` it is valid in every history. */
interface Checkpoint extends StreamPosition {
  readonly place?: PlaceInHistory
}

interface Stored {
  /** A hash. */
  readonly definition?: number
  readonly left?: number
  readonly stream?: Checkpoint
  /** Oldest first. */
  readonly earlier?: readonly Checkpoint[]
}

type History = Pick<Metadata, 'lineage' | 'appliedIndex' | 'includes'>

/** The encoded progress of this node's static shovels, by name. It survives a restart of the node. */
export interface StaticProgress {
  get(name: string): string | undefined
  set(name: string, value: string): void
}

/** Empty if it belongs to another definition: progress that was proposed before a change may be applied after it. */
function readStored(stored: string | undefined, definition: string, history: History) {
  const parsed = parseJson(stored ?? '')
  const found = parsed.ok ? (parsed.value as Stored | null) : null // No operator can set the value.
  const { left, stream, earlier = [] }: Stored = found?.definition === hash(definition) ? found : {}
  const all = stream === undefined ? [] : [...earlier, stream]
  return { left, checkpoints: all.filter(({ place }) => place === undefined || history.includes(place)) }
}

export function decodeProgress(stored: string | undefined, definition: string, history: History): Progress {
  const { left, checkpoints } = readStored(stored, definition, history)
  const last = checkpoints.at(-1)
  if (last === undefined) return { left }
  const { place: _, ...stream } = last
  return { left, stream }
}

/** Undefined if `stored` has this progress already. Progress without a position keeps the stored one. */
export function encodeProgress(
  stored: string | undefined,
  definition: string,
  { left, stream }: Progress,
  history: History,
): string | undefined {
  const known = readStored(stored, definition, history)
  const last = known.checkpoints.at(-1)
  const isSame = stream === undefined || (stream?.offset === last?.offset && stream?.timeMs === last?.timeMs)
  if (isSame && left === known.left) return undefined
  const all = isSame ? known.checkpoints : stream === null ? [] : withPosition(known.checkpoints, stream, history)
  const earlier = all.length > 1 ? all.slice(0, -1) : undefined
  return JSON.stringify({ definition: hash(definition), left, stream: all.at(-1), earlier })
}

/** Appends a checkpoint, and drops those that are close to their neighbours for their age. The first one stays. */
function withPosition(known: readonly Checkpoint[], position: StreamPosition, history: History): readonly Checkpoint[] {
  // The time of the first start is valid in every history.
  if (known.length === 0 && position.offset === undefined) return [position]
  const all = [...known, { ...position, place: { lineage: history.lineage, index: history.appliedIndex } }]
  const kept: Checkpoint[] = []
  for (const [at, checkpoint] of all.entries()) {
    const [older, newer] = [kept.at(-1), all[at + 1]]
    const isSpare = older && newer && newer.timeMs - older.timeMs <= GAP_PER_AGE * (position.timeMs - newer.timeMs)
    if (!isSpare) kept.push(checkpoint)
  }
  return kept
}

export function storedProgress(metadata: Metadata, shovel: ParameterRecord): Progress {
  return decodeProgress(metadata.parameter({ ...shovel, component: SHOVEL_PROGRESS })?.value, shovel.value, metadata)
}

/** The parameter that stores `progress`. Undefined if it is stored already, or cannot be stored. */
export function progressOf(
  metadata: Metadata,
  shovel: ParameterRecord,
  progress: Progress,
): ParameterRecord | undefined {
  if (!metadata.featureFlags.has(SHOVEL_PROGRESS_FLAG.name)) return undefined
  const place = { ...shovel, component: SHOVEL_PROGRESS }
  const value = encodeProgress(metadata.parameter(place)?.value, shovel.value, progress, metadata)
  return value === undefined ? undefined : { ...place, value }
}

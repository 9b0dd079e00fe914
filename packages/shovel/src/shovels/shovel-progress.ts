/**
 * The stored progress of a shovel: its count for `src-delete-after`, and its position in a stream.
 *
 * SHOVEL-7 A dynamic shovel continues its count at each start, on any node. The progress is stored when the shovel starts
 * and stops, and at intervals in between. It includes only settled messages, so a crash can make the shovel move more
 * messages than asked, but never fewer.
 * SHOVEL-11 A shovel never starts at a position from the losing side of a partition, because the merge gives that side's
 * messages new offsets. Each position is stored with its point in the metadata's history, and with some earlier
 * positions. A shovel starts at the last one that the current history includes. The nodes of a losing side restart, so
 * no position survives in memory.
 * SHOVEL-14 A changed shovel counts from zero, but keeps its position unless its source has changed.
 * SHOVEL-16 A stored position reaches a standby site before the moved messages do. So the last position whose messages
 * the standby site is known to have is stored too, and a forced promotion discards all later ones (decision 0069).
 */
import { parseJson } from '@warren/kernel'
import { type HistoryPoint, type Metadata, type ParameterRecord, SHOVEL_PROGRESS } from '@warren/model'
import type { StreamPosition } from '../carrying/stream-cursor.ts'
import { hash } from '../parameters/hash.ts'

/** These intervals limit the metadata changes of one shovel. An old position costs only duplicates. */
export const COUNT_MS = 1_000
export const POSITION_MS = 5_000
/** A merge repeats the messages of at most four times the partition's duration. A year leaves about 20 checkpoints. */
const GAP_PER_AGE = 3

export interface Progress {
  /** The messages still to move, if the shovel has a limit and has run before. */
  readonly left?: number | undefined
  readonly stream?: StreamPosition | undefined
  /** The time from which the shovel moves messages, unless its configured offset means the same at any time. */
  readonly start?: StreamPosition | undefined
  /** A position that is still valid after a forced promotion. Without it, the stored one stays (SHOVEL-16). */
  readonly released?: StreamPosition | undefined
}

/** The version of a shovel to which progress belongs. */
export interface Definition {
  readonly text: string
  /** As `sourceHashes`. */
  readonly sources: readonly number[]
}

export function haveSameSource(one: Pick<Stored, 'sources'>, other: Definition): boolean {
  return one.sources?.some((source) => other.sources.includes(source)) === true
}

/** A stored position. Without `place` it is valid in every history. */
interface Checkpoint extends StreamPosition {
  readonly place?: HistoryPoint
}

interface Stored {
  /** A hash. */
  readonly definition?: number
  /** Absent in the progress that an old release has stored. */
  readonly sources?: readonly number[]
  readonly left?: number
  readonly stream?: Checkpoint
  /** Oldest first. */
  readonly earlier?: readonly Checkpoint[]
  readonly released?: StreamPosition
  /** The cluster's number of forced promotions when the value was stored, unless that is 0. */
  readonly promotions?: number
}

type History = Pick<Metadata, 'lineage' | 'appliedIndex' | 'includes' | 'sites'>

/** The returned function is true once a standby site has every message that was confirmed before this call. */
export type WatchRelease = () => () => boolean

/** The encoded progress of this node's static shovels, by name. It survives a restart of the node. */
export interface StaticProgress {
  get(name: string): string | undefined
  /** Calls `settled` when the write has succeeded or failed. Until then, `get` returns the earlier value. */
  set(name: string, value: string, settled: () => void): void
}

/** SHOVEL-14. Progress that was proposed before a change may also be applied after it. */
function readStored(stored: string | undefined, definition: Definition, history: History) {
  const parsed = parseJson(stored ?? '')
  const found = (parsed.ok ? (parsed.value as Stored | null) : null) ?? {} // No operator can set the value.
  const isUnchanged = found.definition === hash(definition.text)
  const { stream, earlier = [], released }: Stored = isUnchanged || haveSameSource(found, definition) ? found : {}
  const all = stream === undefined ? [] : [...earlier, stream]

  const isPromoted = (found.promotions ?? 0) !== history.sites.promotions
  const valid = isPromoted ? afterPromotion(all, released) : all
  return {
    isOutdated: stored !== undefined && (isPromoted || !(isUnchanged && found.sources !== undefined)),
    released,
    left: isUnchanged ? found.left : undefined,
    checkpoints: valid.filter(({ place }) => place === undefined || history.includes(place)),
  }
}

/** SHOVEL-16. The time of the first start claims no moved message, so it stays. */
function afterPromotion([first]: readonly Checkpoint[], released: StreamPosition | undefined): readonly Checkpoint[] {
  const start = first !== undefined && first.offset === undefined ? [first] : []
  return released === undefined ? start : [...start, released]
}

export function decodeProgress(stored: string | undefined, definition: Definition, history: History): Progress {
  const { left, checkpoints } = readStored(stored, definition, history)
  const [first, last] = [checkpoints[0], checkpoints.at(-1)]
  if (first === undefined || last === undefined) return { left }
  const { place: _, ...stream } = last
  return { left, stream, start: first.offset === undefined ? { timeMs: first.timeMs } : undefined }
}

/** Undefined if `stored` has this progress already. Progress without a position keeps the stored one. */
export function encodeProgress(
  stored: string | undefined,
  definition: Definition,
  { left, stream, start, released: newlyReleased }: Progress,
  history: History,
): string | undefined {
  const known = readStored(stored, definition, history)
  const last = known.checkpoints.at(-1)
  const isSame = stream === undefined || (stream.offset === last?.offset && stream.timeMs === last?.timeMs)
  const released = newlyReleased ?? known.released
  const isUpToDate = isSame && left === known.left && released?.offset === known.released?.offset
  if (isUpToDate && !known.isOutdated) return undefined

  const lacksStart = last === undefined && start !== undefined && stream?.offset !== undefined
  const all = isSame ? known.checkpoints : withPosition(lacksStart ? [start] : known.checkpoints, stream, history)
  const earlier = all.length > 1 ? all.slice(0, -1) : undefined
  const { text, sources } = definition
  const promotions = history.sites.promotions || undefined
  return JSON.stringify({ definition: hash(text), sources, left, stream: all.at(-1), earlier, released, promotions })
}

/** Finds the positions of one running shovel that a forced promotion may keep (SHOVEL-16). */
export class ReleasedPosition {
  readonly #watchRelease: WatchRelease | undefined
  #candidate: { readonly position: StreamPosition; readonly isReleased: () => boolean } | undefined = undefined
  #released: StreamPosition | undefined = undefined

  constructor(watchRelease: WatchRelease | undefined) {
    this.#watchRelease = watchRelease
  }

  /** Returns the latest released position among those of the earlier calls. Call it periodically. */
  next(position: StreamPosition | undefined): StreamPosition | undefined {
    if (this.#candidate?.isReleased() === true) {
      this.#released = this.#candidate.position
      this.#candidate = undefined
    }

    const isCandidate = this.#candidate === undefined && position?.offset !== undefined
    if (isCandidate && this.#watchRelease !== undefined)
      this.#candidate = { position, isReleased: this.#watchRelease() }
    return this.#released
  }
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

export function storedProgress(metadata: Metadata, shovel: ParameterRecord, definition: Definition): Progress {
  return decodeProgress(metadata.parameter({ ...shovel, component: SHOVEL_PROGRESS })?.value, definition, metadata)
}

/** The parameter that stores `progress`. Undefined if it is stored already, or cannot be stored. */
export function progressOf(
  metadata: Metadata,
  shovel: ParameterRecord,
  definition: Definition,
  progress: Progress,
): ParameterRecord | undefined {
  const place = { ...shovel, component: SHOVEL_PROGRESS }
  const value = encodeProgress(metadata.parameter(place)?.value, definition, progress, metadata)
  return value === undefined ? undefined : { ...place, value }
}

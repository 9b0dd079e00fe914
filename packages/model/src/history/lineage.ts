/**
 * Lineages are the histories of the metadata. A cluster has one until a node continues without a majority, through a
 * partition policy or force_boot. That node starts a new lineage, and the two must never be mixed.
 *
 * An id names a point in a history with one safe integer. A queue's uid is the id of its declare, and `begunAt` that of
 * the command that began an epoch or changed the primary site. The order of two ids has no meaning.
 *
 *   era 0        lineage * 2^32 + index
 *   later eras   2^52 + tag * 2^32 + index % 2^32, with the tags of eras.ts
 *
 * ERA-4 The ids of era 0 are those of all releases, and are below every id of a later era.
 */
import { asSmallInteger, type Lineage, type QueueUid, type Random } from '@warren/kernel'
import type { LineageRecord, QueueRecord } from '../schema/record.ts'
import { ERA_INDEXES, eraOf, eraTagsOf, FOUNDING_LINEAGE, type LineageStart } from './eras.ts'

export { FOUNDING_LINEAGE, type LineageStart }

/** The exclusive upper bound for lineage numbers. */
const LINEAGES = 2 ** 20
const FIRST_TAGGED_ID = LINEAGES * ERA_INDEXES // The ids of era 0 are below those of every later era.
/** The point of an id whose tag the history does not know. No history includes it. */
const UNKNOWN_POINT: HistoryPoint = { lineage: -1 as Lineage, index: Number.POSITIVE_INFINITY }

/** The part of the metadata that gives ids their meaning. */
export interface History {
  readonly lineage: Lineage
  readonly lineages: readonly LineageRecord[]
  readonly appliedIndex: number
}

/**
 * Returns a number that none of the `earlier` lineages has. The sides of a partition draw independently, so their
 * lineages collide with a probability of one in a million.
 */
export function drawLineage(random: Random, earlier: readonly LineageStart[]): Lineage {
  const used = new Set<number>(earlier.map(({ lineage }) => lineage))
  let drawn = 1 + random.below(LINEAGES - 1)
  while (used.has(drawn)) drawn = 1 + (drawn % (LINEAGES - 1))
  return drawn as Lineage
}

/**
 * Two lineages may declare different queues at the same index, and the messages of a lost lineage remain on disk, so the
 * index alone would be ambiguous.
 */
export function queueUid(history: History, index: number): QueueUid {
  return begunAt(history, index) as QueueUid
}

/** The id of the entry at `index` in the history's current lineage. */
export function begunAt({ lineage, lineages }: History, index: number): number {
  if (eraOf(index) === 0) return asSmallInteger(lineage * ERA_INDEXES + index)
  return FIRST_TAGGED_ID + eraTagsOf(lineages, index).currentTag * ERA_INDEXES + (index % ERA_INDEXES)
}

/** A Raft index, and the lineage that committed it. */
export interface HistoryPoint {
  readonly lineage: Lineage
  readonly index: number
}

export function historyPointAt(lineages: readonly LineageRecord[], index: number): HistoryPoint {
  return { lineage: lineages.findLast(({ since }) => since <= index)?.lineage ?? FOUNDING_LINEAGE, index }
}

/** True if the history that passed through `lineages` contains the entry at this point. */
export function includes(lineages: readonly LineageRecord[], { lineage, index }: HistoryPoint): boolean {
  const at = lineages.findIndex((known) => known.lineage === lineage)
  if (at < 0 && lineage !== FOUNDING_LINEAGE) return false
  return index < (lineages[at + 1]?.since ?? Number.POSITIVE_INFINITY)
}

/** The first Raft index at which two histories may differ, or Infinity if they passed through the same lineages. */
export function forkIndex(one: readonly LineageStart[], other: readonly LineageStart[]): number {
  let at = 0
  while (at < one.length && one[at]?.lineage === other[at]?.lineage) at += 1
  return Math.min(one[at]?.since ?? Number.POSITIVE_INFINITY, other[at]?.since ?? Number.POSITIVE_INFINITY)
}

/**
 * Whether a node that has followed `lineage` has only fallen behind the history with these `lineages`, because each later
 * one was the only side that continued.
 */
export function hasOnlyFallenBehind(lineage: Lineage, lineages: readonly LineageRecord[]): boolean {
  const at = lineages.findIndex((record) => record.lineage === lineage)
  const later = at < 0 && lineage !== FOUNDING_LINEAGE ? [] : lineages.slice(at + 1)
  return later.length > 0 && later.every(({ isExclusive }) => isExclusive)
}

/**
 * True if an entry that `state` has not applied yet may declare this queue. That is impossible for an earlier lineage
 * of this history, but an unknown lineage may be the one that the state is about to enter.
 */
export function mayBeDeclaredLater(state: History, uid: QueueUid): boolean {
  const { lineage, index } = historyPointOf(state, uid)
  if (lineage === state.lineage) return index > state.appliedIndex
  return lineage !== FOUNDING_LINEAGE && state.lineages.every((known) => known.lineage !== lineage)
}

/**
 * The point that a uid or a `begunAt` names. The result is exact for every id that the history includes. An id of
 * another history, or of the distant future, may instead get an unknown lineage and an infinite index.
 */
export function historyPointOf(history: History, id: number): HistoryPoint {
  const indexInEra = id % ERA_INDEXES
  if (id < FIRST_TAGGED_ID) return { lineage: Math.floor(id / ERA_INDEXES) as Lineage, index: indexInEra }

  const tag = Math.floor((id - FIRST_TAGGED_ID) / ERA_INDEXES)
  const tagged = eraTagsOf(history.lineages, history.appliedIndex).byTag.get(tag)
  if (tagged === undefined) return UNKNOWN_POINT
  return { lineage: tagged.lineage, index: tagged.era * ERA_INDEXES + indexInEra }
}

/** Whether `id` names the entry at `index`. It needs no history, because the two must be less than an era apart. */
export function isIdOfIndex(id: number, index: number): boolean {
  return id % ERA_INDEXES === index % ERA_INDEXES
}

/** Whether the last change of the queue's replicas has given it a new leader. The former leader is then its last mirror. */
export function isJustPromoted({ epochs, mirrorsChangedAt }: QueueRecord): boolean {
  const promotion = epochs.at(-1)
  return promotion !== undefined && isIdOfIndex(promotion.begunAt, mirrorsChangedAt)
}

/**
 * Lineages are the histories of the metadata. A cluster has one until a node continues without a majority, through a
 * partition policy or force_boot. That node starts a new lineage, and the two must never be mixed.
 */
import { assert, type Lineage, type QueueUid, type Random } from '@warren/kernel'
import type { LineageRecord } from '../schema/record.ts'

export const FOUNDING_LINEAGE = 0 as Lineage
/** The exclusive upper bound for lineage numbers. */
const LINEAGES = 2 ** 20
/** The exclusive upper bound for Raft indexes: seven weeks at a sustained thousand commands per second. */
const INDEXES = 2 ** 32

/** The sides of a partition draw independently, so two lineages collide with a probability of one in a million. */
export function drawLineage(random: Random): Lineage {
  return (1 + random.below(LINEAGES - 1)) as Lineage
}

/**
 * A queue's uid combines the Raft index of its declare with the lineage. Two lineages may declare different queues at
 * the same index, and the messages of a lost lineage remain on disk, so the index alone would be ambiguous.
 */
export function queueUid(lineage: Lineage, index: number): QueueUid {
  return begunAt(lineage, index) as QueueUid
}

/** Encodes a lineage and a Raft index as one number. */
export function begunAt(lineage: Lineage, index: number): number {
  assert(index < INDEXES, 'a Raft index fits a queue uid')
  return lineage * INDEXES + index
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

export type LineageStart = Pick<LineageRecord, 'lineage' | 'since'>

/** The first Raft index at which two histories may differ, or Infinity if they passed through the same lineages. */
export function forkIndex(one: readonly LineageStart[], other: readonly LineageStart[]): number {
  let at = 0
  while (at < one.length && one[at]?.lineage === other[at]?.lineage) at += 1
  return Math.min(one[at]?.since ?? Number.POSITIVE_INFINITY, other[at]?.since ?? Number.POSITIVE_INFINITY)
}

/**
 * True if an entry that `state` has not applied yet may declare this queue. That is impossible for an earlier lineage
 * of this history, but an unknown lineage may be the one that the state is about to enter.
 */
export function mayBeDeclaredLater(
  state: { readonly lineage: Lineage; readonly lineages: readonly LineageRecord[]; readonly appliedIndex: number },
  uid: QueueUid,
): boolean {
  const lineage = Math.floor(uid / INDEXES)
  if (lineage === state.lineage) return uid % INDEXES > state.appliedIndex
  return lineage !== FOUNDING_LINEAGE && state.lineages.every((known) => known.lineage !== lineage)
}

/** Returns the point in the history at which the queue was declared. */
export function historyPointOf(uid: QueueUid): HistoryPoint {
  return { lineage: Math.floor(uid / INDEXES) as Lineage, index: uid % INDEXES }
}

/**
 * An era is a run of 2^32 Raft indexes. An id has 20 bits beside the index within its era, which cannot hold both a
 * lineage and an era. So each era of each lineage has a tag of that size, except for era 0 (decision 0081).
 *
 * ERA-1 No two eras of one history have the same tag.
 * ERA-2 A tag depends only on its lineage, its era and the history before it. Every node that has applied that history
 * derives the same tag, so tags are neither stored nor sent. The derivation is therefore part of the stored format.
 * ERA-3 A lineage also owns the tag of the era after its last one. Both sides of a partition then recognise the ids of
 * the lineage that they have shared, even if only one side has entered the next era.
 */
import { assert, type Lineage } from '@warren/kernel'
import type { LineageRecord } from '../schema/record.ts'

export const FOUNDING_LINEAGE = 0 as Lineage
export const ERA_INDEXES = 2 ** 32
/** The last 2^16 values of the 20 bits belong to the uids of unlisted queues, which count down from the highest. */
const TAGS = 2 ** 20 - 2 ** 16
/** Has no common factor with `TAGS`, and spreads the eras of a lineage evenly. */
const TAG_STEP = 607_549

export type LineageStart = Pick<LineageRecord, 'lineage' | 'since'>

interface Era {
  readonly lineage: Lineage
  readonly era: number
}

interface EraTags {
  readonly lineageCount: number
  readonly currentEra: number
  /** The tag of the last lineage's `currentEra`, unless that is era 0. */
  readonly currentTag: number
  readonly byTag: ReadonlyMap<number, Era>
}

/** A history only appends to its list of lineages, so the length and the era tell whether an entry is outdated. */
const derived = new WeakMap<readonly LineageStart[], EraTags>()

export function eraOf(index: number): number {
  return Math.floor(index / ERA_INDEXES)
}

/** The tags of the history that has passed through `lineages` and reached `index`. */
export function eraTagsOf(lineages: readonly LineageStart[], index: number): EraTags {
  const currentEra = eraOf(Math.max(index, lineages.at(-1)?.since ?? 0))
  const known = derived.get(lineages)
  if (known?.lineageCount === lineages.length && known.currentEra === currentEra) return known

  const tags = deriveTags(lineages, currentEra)
  derived.set(lineages, tags)
  return tags
}

/** O(lineages + eras). */
function deriveTags(lineages: readonly LineageStart[], currentEra: number): EraTags {
  const byTag = new Map<number, Era>()
  let currentTag = 0
  for (const [at, { lineage, since }] of [{ lineage: FOUNDING_LINEAGE, since: 0 }, ...lineages].entries()) {
    const successor = lineages[at]
    const lastEra = successor === undefined ? currentEra : eraOf(successor.since)
    const lastOwnedEra = lastEra + 1 // Only one side of a partition may have entered the next era.
    for (let era = Math.max(1, eraOf(since)); era <= lastOwnedEra; era += 1) {
      const tag = freeTag(byTag, { lineage, era })
      byTag.set(tag, { lineage, era })
      if (era === lastEra) currentTag = tag
    }
  }
  return { lineageCount: lineages.length, currentEra, currentTag, byTag }
}

/** Lineage numbers are random, so the sides of a partition choose different tags without communicating. */
function freeTag(used: ReadonlyMap<number, Era>, { lineage, era }: Era): number {
  assert(used.size < TAGS, 'a history has fewer eras than there are tags')
  let tag = (lineage + era * TAG_STEP) % TAGS
  while (used.has(tag)) tag = (tag + 1) % TAGS // No two eras of one history have the same tag.
  return tag
}

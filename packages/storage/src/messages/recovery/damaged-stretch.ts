/**
 * Recovers the intact entries from a damaged range of a segment. Each entry has its own checksum, so intact entries are
 * applied normally and in order. After damage, the next entry may begin at any offset.
 */
import { BLOCK_HEADER_BYTES, type BlockOwner, isBlockHeader } from '../../block.ts'
import { targetsAt } from '../damage/damaged-target.ts'
import {
  ENTRY_COUNT,
  ENTRY_KIND,
  ENTRY_PREFIX_BYTES,
  isEntryIntact,
  KIND_MESSAGE,
  KIND_NOTE,
  KIND_SETTLE,
  QUEUE_ENTRY_BYTES,
  RANGE_BYTES,
  viewOf,
} from '../entries/entry.ts'

/** A search within a damaged entry checksums at most this many bytes without a match, in tens of milliseconds. */
const SEARCH_BYTES_MAX = 64 * 1024 * 1024

interface Stretch {
  readonly bytes: Buffer
  readonly owner: BlockOwner
  readonly from: number
  readonly to: number
}

/**
 * Visits the range in order. `damaged` receives the bytes of one or more entries; the first probably begins at `at`.
 */
export function readStretch(
  stretch: Stretch,
  intact: (at: number) => void,
  damaged: (at: number, end: number) => void,
) {
  const { bytes, owner, from, to } = stretch
  const view = viewOf(bytes)
  let at = from
  while (at < to) {
    const end = endOfIntact(view, at, to, owner.seed)
    if (end > 0) {
      intact(at)
      at = end
    } else if (isBlockHeader(bytes, at, owner)) {
      at += BLOCK_HEADER_BYTES
    } else {
      const next = nextIntact(view, stretch, at)
      damaged(at, next)
      at = next
    }
  }
}

/** Returns the end of the first entry in the damaged range from `at` to `end`. The rest belonged to other entries. */
export function endOfDamaged(view: DataView, at: number, end: number, seed: number): number {
  const isOnlyItsLength = isEntryIntact(view, at, end, seed)
  return isOnlyItsLength ? end : Math.min(end, at + view.getUint32(at))
}

/** Returns the end of the entry at `at`, or 0 if it is not intact. */
function endOfIntact(view: DataView, at: number, to: number, seed: number): number {
  if (at + ENTRY_PREFIX_BYTES > to) return 0
  const end = at + view.getUint32(at)
  return end >= at + ENTRY_PREFIX_BYTES && end <= to && isEntryIntact(view, at, end, seed) ? end : 0
}

/** Finds the next entry or block after the damage at `at`: by the entry's length if plausible, otherwise by search. */
function nextIntact(view: DataView, { bytes, owner, to }: Stretch, at: number): number {
  const isWhole = (next: number): boolean =>
    endOfIntact(view, next, to, owner.seed) > 0 || isBlockHeader(bytes, next, owner)
  const claimed = at + ENTRY_PREFIX_BYTES <= to ? at + view.getUint32(at) : to
  // The next entry may be damaged too, and should be reported separately.
  const isNext = (next: number): boolean =>
    isWhole(next) || (next + ENTRY_PREFIX_BYTES <= to && mayBeEntry(view, at, to) && mayBeEntry(view, next, to))
  const isPlausible = claimed === to || (claimed > at && claimed < to && isNext(claimed))
  if (isPlausible) {
    // A damaged length can lead to a later entry by chance, and would then skip the intact entries before that one.
    const isTrueEnd = (end: number): boolean =>
      end + ENTRY_PREFIX_BYTES <= to &&
      (isBlockHeader(bytes, end, owner) || mayBeEntry(view, end, to)) &&
      isEntryIntact(view, at, end, owner.seed)
    const earlierEnds = shorterLengths(claimed - at).map((length) => at + length)
    const trueEnd = earlierEnds.find(isTrueEnd)
    if (trueEnd !== undefined) return trueEnd

    // More than one byte of the length is damaged, or the entry is damaged elsewhere. Only an intact entry shows its end.
    const isIntactEntry = (next: number): boolean =>
      next + ENTRY_PREFIX_BYTES <= to && mayBeEntry(view, next, to) && isWhole(next)
    const found = firstIntactEntry(view, at + ENTRY_PREFIX_BYTES, claimed, owner.seed)
    if (found !== 'abandoned') return found
    return Math.min(claimed, ...earlierEnds.filter(isIntactEntry))
  }

  for (let next = at + 1; next + ENTRY_PREFIX_BYTES <= to; next += 1) {
    if (isBlockHeader(bytes, next, owner) || (mayBeEntry(view, next, to) && isWhole(next))) return next
  }
  return to
}

/**
 * Returns the offset of the first intact entry between `from` and `to`, or `to` if there is none. The search is limited,
 * because it would take quadratic time in a large body that is full of entry prefixes.
 */
function firstIntactEntry(view: DataView, from: number, to: number, seed: number): number | 'abandoned' {
  let searchedBytes = 0
  for (let at = from; at + ENTRY_PREFIX_BYTES <= to; at += 1) {
    const kind = view.getUint8(at + ENTRY_KIND)
    if (kind !== KIND_MESSAGE && kind !== KIND_SETTLE && kind !== KIND_NOTE) continue
    const entryBytes = view.getUint32(at)
    if (entryBytes > to - at) continue
    if (endOfIntact(view, at, to, seed) > 0) return at

    searchedBytes += entryBytes
    if (searchedBytes > SEARCH_BYTES_MAX) return 'abandoned'
  }
  return to
}

/** The shorter lengths that differ from `length` in one byte. Wider damage hardly ever leads to an entry. */
function shorterLengths(length: number): readonly number[] {
  const lengths: number[] = []
  for (let weight = 1; weight <= length; weight *= 256) {
    const byte = Math.floor(length / weight) % 256
    for (let less = 1; less <= byte; less += 1) lengths.push(length - less * weight)
  }
  return lengths.filter((shorter) => shorter >= ENTRY_PREFIX_BYTES)
}

/** A cheap filter that rejects nearly every offset at which no entry begins. */
function mayBeEntry(view: DataView, at: number, to: number): boolean {
  const entryBytes = view.getUint32(at)
  if (entryBytes < ENTRY_PREFIX_BYTES || entryBytes > to - at) return false
  const count = view.getUint16(at + ENTRY_COUNT)
  switch (view.getUint8(at + ENTRY_KIND)) {
    case KIND_MESSAGE:
      return targetsAt(view, at, at + entryBytes).length === count
    case KIND_SETTLE:
      return entryBytes === QUEUE_ENTRY_BYTES + count * RANGE_BYTES
    case KIND_NOTE:
      return entryBytes >= QUEUE_ENTRY_BYTES + count
    default:
      return false
  }
}

/** Loads the messages that recovery found damaged. They are live, but can never be read. */
import { HEAD_ARRIVED, HEAD_PERSISTENT, MESSAGE_HEAD_BYTES_MIN, NO_TTL, writeHead } from '@warren/kernel'
import type { DamagedOffsets } from '../damage/damaged-messages.ts'
import type { DamagedTarget } from '../damage/damaged-target.ts'
import { PageLocation } from '../segments/addresses/page-location.ts'
import { EvictedMessages } from '../segments/evicted-messages.ts'
import { EvictedPage } from '../segments/evicted-page.ts'
import { MESSAGE_BYTES_MIN } from '../segments/page.ts'
import type { PageStore } from '../segments/page-store.ts'
import type { Segment } from '../segments/segment.ts'
import type { LoadedPart } from './live-runs.ts'
import { locationOffset } from './recovery-scan.ts'

/** The targets of each damaged message, keyed by its location. */
export type DamagedLocations = ReadonlyMap<number, readonly DamagedTarget[]>

/** A neutral head for damaged messages. Its arrival time is far in the future, so the message never expires. */
const NO_HEAD = Buffer.alloc(MESSAGE_HEAD_BYTES_MIN)
writeHead(NO_HEAD, 0, HEAD_ARRIVED | HEAD_PERSISTENT, 0, 0, 2 ** 47, NO_TTL)

/** `which` contains the indexes of the damaged messages in the part. */
export function addDamaged(
  { locations, positions }: LoadedPart,
  which: readonly number[],
  damaged: DamagedLocations,
  segment: Segment,
  pages: PageStore,
): readonly [EvictedPage, DamagedOffsets] {
  const number = pages.newNumber()
  const pageLocation = new PageLocation()
  const messages = new EvictedMessages(which.length)
  const offsets = new Map<number, readonly DamagedTarget[]>()
  for (const [i, each] of which.entries()) {
    const at = i * MESSAGE_BYTES_MIN
    const location = locations[each] as number // `each` is within bounds.
    pageLocation.add(at, locationOffset(location))
    messages.add(at, 1, 0, NO_HEAD, 0, 0)
    offsets.set(at, damaged.get(location) ?? [])
    positions[each] = pages.positionOf({ number }, at)
  }
  const bytes = which.length * MESSAGE_BYTES_MIN
  const facts = {
    number,
    segment,
    spill: undefined,
    location: pageLocation,
    used: bytes,
    isSingle: false,
    isSummarized: true,
  }
  const evicted = new EvictedPage({ ...facts, liveBytes: bytes, isDamaged: true }, messages.end())
  pages.addEvicted(evicted)
  segment.liveBytes += bytes
  return [evicted, offsets]
}

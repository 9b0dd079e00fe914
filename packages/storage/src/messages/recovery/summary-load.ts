/** The second pass of recovery for a segment with a summary. Its live messages are registered as paged out. */
import { assert } from '@warren/kernel'
import type { Pause } from '../../pause.ts'
import { ENTRY_COUNT, ENTRY_FLAGS, recordBytesAt, viewOf } from '../entries/entry.ts'
import { PageLocation } from '../segments/addresses/page-location.ts'
import { EvictedMessages } from '../segments/evicted-messages.ts'
import { EvictedPage } from '../segments/evicted-page.ts'
import type { PageStore } from '../segments/page-store.ts'
import type { Segment } from '../segments/segment.ts'
import { forEachRecord, headAt } from '../segments/segment-summary.ts'
import { bodyOf, type LoadedPart } from './live-runs.ts'
import { locationOffset } from './recovery-scan.ts'

/** A range of the part's messages that fits into one page. */
interface Group {
  readonly from: number
  readonly to: number
  readonly bytes: number
}

/** The counterpart of `loadSegment`: fills the part's positions and returns the total size of the entries. */
export async function loadSummarized(
  summary: Buffer,
  segment: Segment,
  part: LoadedPart,
  pages: PageStore,
  pause: Pause,
): Promise<number> {
  const view = viewOf(summary)
  const { locations } = part
  const records = recordsOf(summary, locations)
  await pause()
  let liveBytes = 0
  for (let from = 0; from < records.length;) {
    const group = groupFrom(from, view, records, pages)
    addPage(summary, view, segment, { ...part, records }, pages, group)
    liveBytes += group.bytes
    from = group.to
  }
  segment.liveMessages = locations.length
  segment.liveBytes = liveBytes
  return liveBytes
}

/** Returns the offset in the summary of the entry for each location. */
function recordsOf(summary: Buffer, locations: Float64Array): Uint32Array {
  const records = new Uint32Array(locations.length)
  let found = 0
  forEachRecord(summary, (offset, at) => {
    if (found === locations.length || locationOffset(locations[found] as number) !== offset) return
    records[found] = at
    found += 1
  })
  assert(found === locations.length, 'a summary lacks a message that the scan found in it')
  return records
}

function groupFrom(from: number, view: DataView, records: Uint32Array, pages: PageStore): Group {
  const { sharedRecordBytesMax, pageBytes } = pages
  let bytes = view.getUint32(records[from] as number) // In bounds, as below.
  let to = from + 1
  if (bytes > sharedRecordBytesMax) return { from, to, bytes }
  for (; to < records.length; to += 1) {
    const next = view.getUint32(records[to] as number)
    if (next > sharedRecordBytesMax || bytes + next > pageBytes) break
    bytes += next
  }
  return { from, to, bytes }
}

function addPage(
  summary: Buffer,
  view: DataView,
  segment: Segment,
  { locations, positions, bodies, sizes, records }: LoadedPart & { readonly records: Uint32Array },
  pages: PageStore,
  { from, to, bytes }: Group,
): void {
  const number = pages.newNumber()
  const firstPosition = pages.positionOf({ number }, 0)
  const pageLocation = new PageLocation()
  const messages = new EvictedMessages(to - from)
  let used = 0
  for (let i = from; i < to; i += 1) {
    const at = records[i] as number // A group is a range of the part, so `i` is in bounds.
    const head = headAt(view, at)
    pageLocation.add(used, locationOffset(locations[i] as number))
    const recordBytes = recordBytesAt(view, at)
    messages.add(
      used,
      view.getUint16(at + ENTRY_COUNT) > 1 ? 1 : 0, // COMPACT-3, as in `loadSegment`.
      view.getUint8(at + ENTRY_FLAGS),
      summary,
      head,
      recordBytes,
    )
    sizes[i] = recordBytes
    positions[i] = firstPosition + used
    bodies[i] = bodyOf(summary, head)
    used += view.getUint32(at)
  }
  const isSingle = to - from === 1 && bytes > pages.sharedRecordBytesMax
  const facts = {
    number,
    segment,
    spill: undefined,
    location: pageLocation,
    used,
    isSingle,
    liveBytes: bytes,
    isSummarized: true,
  }
  pages.addEvicted(new EvictedPage(facts, messages.end()))
}

/** Puts a chunk together from the runs in which it lies in its file, with as few reads as the gaps between them allow. */

import type { EvictedPage } from '../segments/evicted-page.ts'
import type { Page } from '../segments/page.ts'

/** Read over, rather than begun anew behind it. */
const GAP_BYTES_MAX = 65536
/** Of a buffer that is kept: a chunk with the headers of its blocks, or with as much between its runs. */
const SPARE_BYTES_MAX = 2 * 1024 * 1024
/** The next stretch is about as long, and is to fit as well. */
const ROOM_FACTOR = 1.125

/** Fills all of `target`. */
export type Read = (target: Uint8Array, offset: number) => Promise<void>

export class RunReader {
  /** As many as there were reads at once: pages that were never touched cost more than the copy out of them. */
  #spares: Buffer[] = []

  /** What is missing between the runs in the file is so in the chunk, too. */
  async read(read: Read, away: EvictedPage, page: Page): Promise<void> {
    const { starts } = away.place
    for (let from = 0; from < starts.length && (starts[from] as number) < away.used; ) {
      const to = stretchFrom(away, from)
      await this.#readStretch(read, away, page, from, to)
      from = to
    }
  }

  /** To be called each second or so: a node at rest keeps no buffer. */
  rest(): void {
    this.#spares = []
  }

  /** The runs from `from` to `to`, in one go. */
  async #readStretch(read: Read, away: EvictedPage, page: Page, from: number, to: number): Promise<void> {
    const { starts, offsets } = away.place
    const endOf = (run: number): number => Math.min(starts[run + 1] ?? away.used, away.used)
    const start = starts[from] as number // from < to <= length, as below.
    const offset = offsets[from] as number
    if (to === from + 1) {
      await read(page.buffer.subarray(start, endOf(from)), offset)
      return
    }
    const last = to - 1
    const bytes = (offsets[last] as number) + endOf(last) - (starts[last] as number) - offset
    const stretch = this.#roomFor(bytes)
    await read(stretch.subarray(0, bytes), offset)
    for (let run = from; run < to; run += 1) {
      const at = (offsets[run] as number) - offset
      stretch.copy(page.buffer, starts[run] as number, at, at + endOf(run) - (starts[run] as number))
    }
    if (stretch.length <= SPARE_BYTES_MAX) this.#spares.push(stretch)
  }

  #roomFor(bytes: number): Buffer {
    const spare = this.#spares.pop()
    return spare !== undefined && spare.length >= bytes ? spare : Buffer.allocUnsafeSlow(Math.ceil(bytes * ROOM_FACTOR))
  }
}

/** Behind the last run that is read together with the one at `from`. */
function stretchFrom({ place: { starts, offsets }, used }: EvictedPage, from: number): number {
  let to = from + 1
  for (; to < starts.length && (starts[to] as number) < used; to += 1) {
    const before = offsets[to - 1] as number // Within bounds, as all here.
    const end = before + (starts[to] as number) - (starts[to - 1] as number)
    const offset = offsets[to] as number
    if (offset <= before || offset - end > GAP_BYTES_MAX) break
  }
  return to
}

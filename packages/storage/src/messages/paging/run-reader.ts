/** Assembles a page from its runs in a file, with as few reads as the gaps between the runs allow. */

import type { EvictedPage } from '../segments/evicted-page.ts'
import type { Page } from '../segments/page.ts'

/** A gap up to this size is read along with the runs, which is cheaper than a second read. */
const GAP_BYTES_MAX = 65536
/** The largest buffer that is reused: enough for a page and as many bytes of block headers and gaps. */
const SPARE_BYTES_MAX = 2 * 1024 * 1024
/** Headroom, so that the next read of a similar size fits the same buffer. */
const HEADROOM_FACTOR = 1.125

/** Fills all of `target`. */
export type Read = (target: Uint8Array, offset: number) => Promise<void>

export class RunReader {
  /** One buffer per concurrent read. They are reused because touching new OS pages costs more than the copy. */
  #spares: Buffer[] = []

  /** Parts of the page that belong to no run have undefined contents. */
  async read(read: Read, evicted: EvictedPage, page: Page): Promise<void> {
    const { starts } = evicted.location
    for (let from = 0; from < starts.length && (starts[from] as number) < evicted.used;) {
      const to = stretchFrom(evicted, from)
      await this.#readStretch(read, evicted, page, from, to)
      from = to
    }
  }

  /** Call about once a second, so that an idle node keeps no buffers. */
  maintain(): void {
    this.#spares = []
  }

  /** Reads the runs from `from` up to `to` with one read. */
  async #readStretch(read: Read, evicted: EvictedPage, page: Page, from: number, to: number): Promise<void> {
    const { starts, offsets } = evicted.location
    const endOf = (run: number): number => Math.min(starts[run + 1] ?? evicted.used, evicted.used)
    const start = starts[from] as number // from < to <= length, as below.
    const offset = offsets[from] as number
    if (to === from + 1) {
      await read(page.buffer.subarray(start, endOf(from)), offset)
      return
    }
    const last = to - 1
    const bytes = (offsets[last] as number) + endOf(last) - (starts[last] as number) - offset
    const stretch = this.#bufferFor(bytes)
    await read(stretch.subarray(0, bytes), offset)
    for (let run = from; run < to; run += 1) {
      const at = (offsets[run] as number) - offset
      stretch.copy(page.buffer, starts[run] as number, at, at + endOf(run) - (starts[run] as number))
    }
    if (stretch.length <= SPARE_BYTES_MAX) this.#spares.push(stretch)
  }

  #bufferFor(bytes: number): Buffer {
    const spare = this.#spares.pop()
    return spare !== undefined && spare.length >= bytes
      ? spare
      : Buffer.allocUnsafeSlow(Math.ceil(bytes * HEADROOM_FACTOR))
  }
}

/** Returns the index after the last run that can be read together with run `from`. */
function stretchFrom({ location: { starts, offsets }, used }: EvictedPage, from: number): number {
  let to = from + 1
  for (; to < starts.length && (starts[to] as number) < used; to += 1) {
    const before = offsets[to - 1] as number // All indexes here are in bounds.
    const end = before + (starts[to] as number) - (starts[to - 1] as number)
    const offset = offsets[to] as number
    if (offset <= before || offset - end > GAP_BYTES_MAX) break
  }
  return to
}

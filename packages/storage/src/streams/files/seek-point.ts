import { chunkBytes, chunkEndIndex, chunkEndOffset, chunkTimeMs } from '@warren/codec'

/** A boundary between chunks: the index, offset and time at which the earlier chunk ends. Only the time can fall (CHUNKTIME-1). */
export interface Boundary {
  readonly index: number
  readonly offset: number
  readonly timeMs: number
}

/** A boundary and its position in a segment file. */
export interface SeekPoint extends Boundary {
  readonly position: number
}

/** A condition that is false up to some boundary of a log and true from there on. */
export type IsPast = (boundary: Boundary) => boolean

export function seekPointAt({ index, offset, timeMs }: Boundary, position: number): SeekPoint {
  return { index, offset, timeMs, position }
}

/** The seek point after the chunk at `at` in `buffer`, which starts at `position` in its file. */
export function seekPointAfter(buffer: Buffer, at: number, position: number): SeekPoint {
  return {
    index: chunkEndIndex(buffer, at),
    offset: chunkEndOffset(buffer, at),
    timeMs: chunkTimeMs(buffer, at),
    position: position + chunkBytes(buffer, at),
  }
}

/** Binary search: the first number from `from` to `to` for which `isPast` holds, or `to`. */
export function firstPast(from: number, to: number, isPast: (n: number) => boolean): number {
  let low = from
  let high = to
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isPast(middle)) high = middle
    else low = middle + 1
  }
  return low
}

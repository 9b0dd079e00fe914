/**
 * One segment of a stream. Its file name holds everything that opening and seeking need, so neither reads old segments:
 *
 *   INDEX-OFFSET-TIME-THROUGH-GENERATION.segment     u32 'WSTR' | u32 version | u32 crc32 | chunks
 *
 * The first three numbers are the boundary at which the segment starts. A rewritten segment has a higher generation
 * than the segments that it replaces, which are those that start from INDEX to THROUGH.
 */
import type { Crc32 } from '../../block.ts'
import { type Boundary, type SeekPoint, seekPointAt } from './seek-point.ts'

export const SEGMENT_HEADER_BYTES = 12
export const STREAM_FORMAT = 1
const MAGIC = 0x57535452
const NAME = /^(\d{16})-(\d+)-(\d+)-(\d+)-(\d+)\.segment$/

export class StreamSegment {
  readonly start: SeekPoint
  readonly through: number
  readonly generation: number
  /** The end of the durable data. */
  end: SeekPoint
  /**
   * While this is the last segment: the slots of the index file that are final, and the seek points that follow them.
   */
  finalSlots = Number.POSITIVE_INFINITY
  unwrittenPoints: SeekPoint[] = []
  /** Set once the segment has been removed or replaced. Reads that fail afterwards are not damage. */
  isGone = false
  needsIndex = false

  constructor(start: Boundary, generation: number, through = start.index) {
    this.start = seekPointAt(start, SEGMENT_HEADER_BYTES)
    this.end = this.start
    this.generation = generation
    this.through = through
  }

  static parse(fileName: string): StreamSegment | undefined {
    const match = NAME.exec(fileName)
    if (match === null) return undefined
    const start = { index: Number(match[1]), offset: Number(match[2]), timeMs: Number(match[3]) }
    return new StreamSegment(start, Number(match[5]), Number(match[4]))
  }

  get isEmpty(): boolean {
    return this.end.index === this.start.index
  }

  /** Whether the chunk times go back in this segment. A reversal has a segment of its own. */
  get isReversal(): boolean {
    return this.end.timeMs < this.start.timeMs
  }

  fileName(kind: 'segment' | 'index' | 'checkpoint' | 'state'): string {
    const { index, offset, timeMs } = this.start
    const first = String(index).padStart(16, '0')
    // The state at a segment's start is the same for all its generations.
    if (kind === 'state') return `${first}.state`
    return `${first}-${offset}-${timeMs}-${this.through}-${this.generation}.${kind}`
  }

  replaces(other: StreamSegment): boolean {
    return (
      other.generation < this.generation && other.start.index >= this.start.index && other.start.index <= this.through
    )
  }
}

export function segmentHeader(crc32: Crc32): Buffer {
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES)
  header.writeUInt32BE(MAGIC, 0)
  header.writeUInt32BE(STREAM_FORMAT, 4)
  header.writeUInt32BE(crc32(header.subarray(0, 8)), 8)
  return header
}

/** Returns undefined for a damaged header. The chunks after it have their own checksums and remain usable. */
export function segmentFormat(header: Buffer, crc32: Crc32): number | undefined {
  return crc32(header.subarray(0, 8)) === header.readUInt32BE(8) ? header.readUInt32BE(4) : undefined
}

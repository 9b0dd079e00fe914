/** Lets the caller of a conversion send a large body without copying it. */
import type { ByteWriter } from '@warren/codec'
import { copyRange } from '../values/writer.ts'

/** A smaller range is copied, which costs less than a reference to it. */
const RANGE_BYTES_MIN = 2048

export interface BodySink {
  /** The range follows what the writer has received so far. The sink may empty the writer. */
  range(source: Buffer, start: number, end: number): void
}

export function writeBody(writer: ByteWriter, source: Buffer, start: number, end: number, sink?: BodySink): void {
  if (sink !== undefined && end - start >= RANGE_BYTES_MIN) sink.range(source, start, end)
  else copyRange(writer, source, start, end)
}

/** Chunks, and a stream reader that returns them. */
import { ChunkBuilder } from '@warren/codec'

/** A chunk with one message for each filter value. */
export function chunkOf(firstOffset: number, filterValues: readonly (string | undefined)[] = [undefined]): Buffer {
  const builder = new ChunkBuilder()
  for (const value of filterValues) {
    builder.addMessage(Buffer.from('m'), 0, 1)
    if (value !== undefined) builder.setFilter(Buffer.from(value), 0, value.length)
  }
  return builder.seal({ epoch: 1, firstIndex: firstOffset + 1, firstOffset, timeMs: 0 }, () => 0)
}

export function readerOf(batches: Buffer[]) {
  const reader = {
    nextOffset: 0,
    largeBytes: 0,
    isClosed: false,
    releasedCount: 0,
    read() {
      const bytes = batches.shift()
      return bytes && { bytes, release: () => reader.releasedCount++ }
    },
    close() {
      reader.isClosed = true
    },
  }
  return reader
}

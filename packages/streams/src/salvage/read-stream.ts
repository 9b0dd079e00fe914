/** Reads a stream through its handle, for the searches that precede republishing. */
import type { Stream, StreamDone } from '@warren/broker'
import { chunkBytes } from '@warren/codec'
import type { Timers } from '@warren/kernel'

/** Longer than any leader change takes. */
const READ_TIMEOUT_MS = 30_000

interface ChunkSearch {
  take(chunks: Buffer, at: number): void
  isDone(): boolean
}

/** Reads from `offset` up to the present end at most, and returns that end. Undefined if the stream is unavailable. */
export async function readStream(
  stream: Stream,
  offset: number,
  timers: Timers,
  search: ChunkSearch,
): Promise<number | undefined> {
  const start = await ask<number>((done) => stream.resolve({ kind: 'offset', offset }, done))
  const end = await ask<number>((done) => stream.resolve({ kind: 'next' }, done))
  if (start === undefined || end === undefined) return undefined

  let wake = (_isReadable: boolean): void => {}
  const reader = stream.openReader(start, { readable: () => wake(true), deleted: () => wake(false) })
  try {
    while (!search.isDone() && reader.nextOffset < end) {
      const batch = reader.read()
      if (batch !== undefined) {
        for (let at = 0; at < batch.bytes.length; at += chunkBytes(batch.bytes, at)) search.take(batch.bytes, at)
        batch.release()
        continue
      }
      if (reader.nextOffset >= end) break

      const timer = timers.after(READ_TIMEOUT_MS, () => wake(false))
      const isReadable = await new Promise<boolean>((resolve) => {
        wake = resolve
      })
      timer.cancel()
      if (!isReadable) return undefined
    }
  } finally {
    reader.close()
  }
  return end
}

/** Resolves to undefined if the request fails. */
export function ask<Value>(request: (done: StreamDone<Value>) => void): Promise<Value | undefined> {
  return new Promise((resolve) => request((result) => resolve(result.ok ? result.value : undefined)))
}

/** Reads a stream through its handle, for the searches that precede republishing. */
import type { Stream, StreamDone } from '@warren/broker'
import { chunkBytes } from '@warren/codec'
import type { Timers } from '@warren/kernel'

/** Longer than any leader change takes. */
const READ_TIMEOUT_MS = 30_000
/** Longer than most reads take. */
const TAIL_CHECK_MS = 500

type WaitEnd = 'readable' | 'deleted' | 'timeout'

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

  let wake = (_event: WaitEnd): void => {}
  const reader = stream.openReader(start, { readable: () => wake('readable'), deleted: () => wake('deleted') })
  try {
    let waitedMs = 0
    while (!search.isDone() && reader.nextOffset < end) {
      const batch = reader.read()
      if (batch !== undefined) {
        for (let at = 0; at < batch.bytes.length; at += chunkBytes(batch.bytes, at)) search.take(batch.bytes, at)
        batch.release()
        waitedMs = 0
        continue
      }
      if (reader.nextOffset >= end) break

      // A reader never reaches the end if compaction has removed the last messages.
      const waitMs = stream.record.settings.stream?.compactionKey === undefined ? READ_TIMEOUT_MS : TAIL_CHECK_MS
      const timer = timers.after(waitMs, () => wake('timeout'))
      const event = await new Promise<WaitEnd>((resolve) => {
        wake = resolve
      })
      timer.cancel()
      if (event === 'readable') continue

      waitedMs += waitMs
      if (event === 'deleted' || waitedMs >= READ_TIMEOUT_MS) return undefined
      if (await hasNoMessageFrom(stream, reader.nextOffset)) break
    }
  } finally {
    reader.close()
  }
  return end
}

/** False if the request fails. */
function hasNoMessageFrom(stream: Stream, offset: number): Promise<boolean> {
  return new Promise((resolve) => stream.timeAt(offset, (time) => resolve(time.ok && typeof time.value !== 'number')))
}

/** Resolves to undefined if the request fails. */
export function ask<Value>(request: (done: StreamDone<Value>) => void): Promise<Value | undefined> {
  return new Promise((resolve) => request((result) => resolve(result.ok ? result.value : undefined)))
}

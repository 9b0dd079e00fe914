/**
 * Passes the input of an HTTP/2 stream on without `Readable`, which follows each chunk with a tick that asks for more
 * input. The stream is never paused, so it keeps reading without that request. Node.js calls `push` for each chunk,
 * which is undocumented. If that changed, the chunks would arrive as 'data' events, and read-chunks.test.ts would fail.
 */
import type { Readable } from 'node:stream'

/** `stream` must not be paused or have other 'data' listeners. It still emits 'end'. */
export function readChunks(stream: Readable, onChunk: (chunk: Buffer) => void): void {
  const push = stream.push
  stream.on('data', onChunk)
  stream.push = (chunk: Buffer | null): boolean => {
    // A chunk must not overtake input that was buffered before the stream began to flow.
    if (chunk === null || stream.readableLength > 0) return push.call(stream, chunk)
    onChunk(chunk)
    return true
  }
}

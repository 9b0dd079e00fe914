/**
 * A TLS socket encrypts all that it is given in one step, and keeps the result until the client has read it. That would
 * be a private copy of a large body for each slow subscriber, so the socket is given one slice at a time.
 */
import type { Writable } from 'node:stream'

/** Sixteen TLS records. Smaller slices cost throughput. */
export const SLICE_BYTES = 262_144

type Chunk = { readonly chunk: Buffer; readonly encoding: BufferEncoding }
type Done = (error?: Error | null) => void

/** Applies to every writer of the socket, so the order of their writes is kept. */
export function encryptInSlices(socket: Writable): void {
  const write = socket._write.bind(socket)
  const writev = socket._writev?.bind(socket)
  if (writev === undefined) return
  const writeSlices = (chunks: Chunk[], done: Done): void => {
    let at = 0
    const next: Done = (error) => {
      if (error || at === chunks.length) return done(error)
      const slice: Chunk[] = []
      for (let room = SLICE_BYTES; room > 0 && at < chunks.length;) {
        const { chunk, encoding } = chunks[at] as Chunk // at < length.
        // Only the HTTP upgrade writes strings, which are short.
        const isSplit = chunk.length > room && typeof chunk !== 'string'
        slice.push({ chunk: isSplit ? chunk.subarray(0, room) : chunk, encoding })
        if (isSplit) chunks[at] = { chunk: chunk.subarray(room), encoding }
        else at += 1
        room -= chunk.length
      }
      writev(slice, next)
    }
    next()
  }
  socket._writev = (chunks, done) => writeSlices([...chunks], done)
  socket._write = (chunk: Buffer, encoding, done) =>
    chunk.length <= SLICE_BYTES ? write(chunk, encoding, done) : writeSlices([{ chunk, encoding }], done)
}

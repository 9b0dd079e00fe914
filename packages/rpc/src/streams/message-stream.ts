/** Reads and writes gRPC-framed messages on a Node HTTP/2 stream. */
import type { Http2Stream } from 'node:http2'
import { freeBuffer } from '@warren/kernel'
import { status } from '../wire/grpc-status.ts'
import type { StreamEnd } from './byte-stream.ts'
import {
  type FramingError,
  MessageReader,
  type MessageReaderOptions,
  PREFIX_BYTES,
  writePrefix,
} from './message-reader.ts'
import { readChunks } from './read-chunks.ts'

/** How much a peer may leave unread before its stream is closed. */
const QUEUED_BYTES_MAX = 1024 * 1024 * 1024
/** Up to this size, copying a message after its prefix is cheaper than a second write. */
const JOINED_BYTES_MAX = 16 * 1024

/** Calls `onMessage` for each message. After a framing error it calls `onBroken` once and ignores the rest. */
export function readMessages(
  stream: Http2Stream,
  options: MessageReaderOptions & { readonly onBroken: (end: StreamEnd) => void },
): MessageReader {
  const reader = new MessageReader(options)
  let isBroken = false
  let readBuffer: ArrayBufferLike | undefined
  readChunks(stream, (chunk) => {
    if (isBroken) return
    if (options.isBorrowed === true && chunk.buffer !== readBuffer) {
      // Node allocates a buffer for each read of an HTTP/2 connection. A data lane is the only stream of its connection
      // and `MessageReader` retains no chunk, so a buffer is unused once a chunk of the next one arrives.
      freeBuffer(readBuffer)
      readBuffer = chunk.buffer
    }
    const read = reader.read(chunk)
    if (read.ok) return
    isBroken = true
    options.onBroken({ code: codeOf(read.error), text: read.error.text })
  })
  return reader
}

/** Returns false, without writing, if the peer has left too much unread. The stream owns `message` until `sent`. */
export function writeMessage(stream: Http2Stream, message: Uint8Array, sent?: () => void): boolean {
  if (stream.writableLength > QUEUED_BYTES_MAX) return false
  const isJoined = message.length <= JOINED_BYTES_MAX
  const first = Buffer.allocUnsafe(isJoined ? PREFIX_BYTES + message.length : PREFIX_BYTES)
  writePrefix(first, message.length)
  // After an error, the memory may still be in use.
  const written = sent && ((error: Error | null | undefined): void => (error ? undefined : sent()))
  if (isJoined) {
    first.set(message, PREFIX_BYTES)
    stream.write(first, written)
    return true
  }
  stream.cork()
  stream.write(first)
  stream.write(message, written)
  stream.uncork()
  return true
}

function codeOf({ kind }: FramingError): number {
  return kind === 'tooLarge' ? status.RESOURCE_EXHAUSTED : status.UNIMPLEMENTED
}

/**
 * Writes bodies that are off the fast path, split into frames of the client's maximum size. Large bodies are sent as
 * views of the stored frames, which the outbox pins until the socket has taken them.
 */
import {
  contentBodyBytes,
  contentFrontEnd,
  contentHasFullFrames,
  FRAME_BODY,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  readU32,
  writeU32,
} from '@warren/codec'
import { type Outbox, STABLE_CONTENT_BYTES_MIN } from '@warren/session'

/** A smaller piece is copied, which costs less than a view. Pieces of the smallest frame_max are larger. */
const VIEW_BYTES_MIN = 2048

/** Whether the content can be sent with a single copy. Otherwise `writeBody` follows its method and header. */
export function isOneCopy(source: Buffer, start: number, end: number, frameBytesMax: number): boolean {
  return end - start < STABLE_CONTENT_BYTES_MIN && contentHasFullFrames(source, start, end, frameBytesMax)
}

/** Writes the body frames of a content. With `mayUseViews`, large pieces are not copied (`Outbox.appendView`). */
export function writeBody(
  outbox: Outbox,
  channelNumber: number,
  frameBytesMax: number,
  source: Buffer,
  start: number,
  end: number,
  mayUseViews: boolean,
): void {
  const isStable = mayUseViews && end - start >= STABLE_CONTENT_BYTES_MIN
  let bodyLeft = contentBodyBytes(source, start)
  let storedFrame = contentFrontEnd(source, start)
  let at = storedFrame + FRAME_HEAD_BYTES
  while (storedFrame < end && bodyLeft > 0) {
    const bytes = Math.min(bodyLeft, frameBytesMax - FRAME_OVERHEAD_BYTES)
    writeFrameHead(outbox, channelNumber, bytes)
    for (let frameLeft = bytes; frameLeft > 0;) {
      const storedEnd = storedFrame + FRAME_HEAD_BYTES + readU32(source, storedFrame + 3)
      const pieceEnd = Math.min(at + frameLeft, storedEnd)
      writePiece(outbox, source, at, pieceEnd, isStable && pieceEnd - at >= VIEW_BYTES_MIN)
      frameLeft -= pieceEnd - at
      at = pieceEnd
      if (at < storedEnd) continue
      storedFrame = storedEnd + 1
      at = storedFrame + FRAME_HEAD_BYTES
    }
    outbox.reserve(1)
    outbox.buffer[outbox.offset] = FRAME_END
    outbox.advance(1)
    bodyLeft -= bytes
  }
}

function writeFrameHead(outbox: Outbox, channelNumber: number, payloadBytes: number): void {
  outbox.reserve(FRAME_HEAD_BYTES)
  const { buffer, offset } = outbox
  buffer[offset] = FRAME_BODY
  buffer[offset + 1] = channelNumber >>> 8
  buffer[offset + 2] = channelNumber
  writeU32(buffer, offset + 3, payloadBytes)
  outbox.advance(FRAME_HEAD_BYTES)
}

function writePiece(outbox: Outbox, source: Buffer, start: number, end: number, isView: boolean): void {
  if (isView) {
    outbox.appendView(source.subarray(start, end))
    return
  }
  outbox.reserve(end - start)
  source.copy(outbox.buffer, outbox.offset, start, end)
  outbox.advance(end - start)
}

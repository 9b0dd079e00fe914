import type { MessageLog } from '@warren/storage'

const BUFFER_STEP_BYTES = 65_536

/** Lends a buffer of at least `bytes` for encoding or decoding one record. Few sizes occur, so the pool reuses them. */
export function withBuffer<Value>(
  { messageLog }: { readonly messageLog: MessageLog },
  bytes: number,
  use: (buffer: Buffer) => Value,
): Value {
  const buffer = messageLog.buffers.take(Math.ceil(bytes / BUFFER_STEP_BYTES) * BUFFER_STEP_BYTES)
  const value = use(buffer)
  messageLog.buffers.unpin(buffer)
  return value
}

/** Smaller buffers are left to the garbage collector, which costs less than freeing each. */
export const FREED_BYTES_MIN = 16 * 1024

/**
 * Frees a buffer now, because V8 runs a full collection for every 64 MiB of them. This empties every view of the buffer,
 * so the caller must be its only user. A buffer of Node's pool cannot be freed.
 */
export function freeBuffer(buffer: ArrayBufferLike | undefined): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength >= FREED_BYTES_MIN) buffer.transfer(0)
}

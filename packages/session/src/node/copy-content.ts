/** A delivered content of at least this size has memory of its own, and may be passed to `Outbox.appendView`. */
export const STABLE_CONTENT_BYTES_MIN = 65_536

/** A copy of the content from `start` to `end`, in memory of its own. */
export function copyContent(source: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(end - start)
  source.copy(copy, 0, start, end)
  return copy
}

/** A copy of the content from `start` to `end`, in memory of its own. */
export function copyContent(source: Buffer, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(end - start)
  source.copy(copy, 0, start, end)
  return copy
}

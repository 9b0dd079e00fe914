/** Up to this size, a loop is faster than `Buffer.copy`. */
const SHORT_COPY_BYTES = 32

/** Hot path. Returns the offset in `target` after the copy. */
export function copyBytes(source: Buffer, start: number, end: number, target: Buffer, at: number): number {
  if (end - start > SHORT_COPY_BYTES) return at + source.copy(target, at, start, end)
  let to = at
  for (let from = start; from < end; from += 1, to += 1) target[to] = source[from] as number // from < end.
  return to
}

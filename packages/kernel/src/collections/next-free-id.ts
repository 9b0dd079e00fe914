/**
 * The id that follows `last` in a range from 1 to `max`, which wraps around. An id that is still in use from an earlier
 * pass is skipped. The caller limits the ids in use to far fewer than `max`.
 */
export function nextFreeId(last: number, max: number, used: { has(id: number): boolean }): number {
  let id = (last % max) + 1
  while (used.has(id)) id = (id % max) + 1
  return id
}

/** Groups a closing channel's deliveries by queue. There may be a million, so the arrays are allocated up front. */
import type { QueueHandle } from '@warren/broker'
import type { Unacked } from './unacked.ts'

interface Source {
  readonly queue: QueueHandle
  readonly unacked: number
  readonly isMoved: boolean
}

/** The indexes in tag order. `sources` is indexed by slot. Queues whose leader has changed are skipped. */
export function unackedByQueue(
  unacked: Unacked,
  sources: readonly (Source | undefined)[],
): ReadonlyMap<QueueHandle, Float64Array> {
  const holding = sources.map((source) => (source?.isMoved === false && source.unacked > 0 ? source : undefined))
  const counts = new Map<QueueHandle, number>()
  for (const source of holding) {
    if (source !== undefined) counts.set(source.queue, (counts.get(source.queue) ?? 0) + source.unacked)
  }
  const lists = new Map([...counts].map(([queue, count]) => [queue, { indexes: new Float64Array(count), size: 0 }]))
  const bySlot = holding.map((source) => (source === undefined ? undefined : lists.get(source.queue)))
  for (let offset = 0; offset < unacked.span; offset += 1) {
    const list = bySlot[unacked.sourceAt(offset)] // Undefined for a hole.
    if (list === undefined) continue
    list.indexes[list.size] = unacked.indexAt(offset)
    list.size += 1
  }
  return new Map([...lists].map(([queue, { indexes }]) => [queue, indexes]))
}

/** How much of their limits vhosts and users use on this node. */
import type { ConnectionLimiter } from './connection-limiter.ts'
import type { LimitOwner } from './limit-table.ts'
import type { HoldingQueue } from './owner-lengths.ts'
import type { PublishMeters } from './publish-meters.ts'

export interface OwnerUsage extends LimitOwner {
  connections: number
  /** Counted for users only. */
  channels: number
  /** The rates in the last second. They are measured only if a rate limit is set, and are undefined otherwise. */
  messagesPerSecond: number | undefined
  bytesPerSecond: number | undefined
  /** The body bytes in the queues that this node leads. */
  lengthBytes: number
}

interface UsageSources {
  readonly connectionLimiter: ConnectionLimiter
  readonly meters: PublishMeters
  readonly queues: Iterable<HoldingQueue>
}

/** Omits the vhosts and users that use nothing on this node. O(owners + queues in use). */
export function limitUsage({ connectionLimiter, meters, queues }: UsageSources): readonly OwnerUsage[] {
  const found = { vhost: new Map<string, OwnerUsage>(), user: new Map<string, OwnerUsage>() }
  const usageOf = ({ kind, name }: LimitOwner): OwnerUsage => {
    let usage = found[kind].get(name)
    if (usage === undefined) {
      const rates = { messagesPerSecond: undefined, bytesPerSecond: undefined }
      usage = { kind, name, connections: 0, channels: 0, ...rates, lengthBytes: 0 }
      found[kind].set(name, usage)
    }
    return usage
  }
  for (const { place, granted } of connectionLimiter.granted())
    if (place.kind !== 'client') usageOf(place)[place.what] = granted
  for (const { owner, used } of meters.used()) Object.assign(usageOf(owner), used)
  for (const { record, storedBytes, deadLetterBytes = 0 } of queues) {
    const bytes = storedBytes + deadLetterBytes
    if (bytes === 0) continue
    usageOf({ kind: 'vhost', name: record.vhost }).lengthBytes += bytes
    if (record.declaredBy !== undefined) usageOf({ kind: 'user', name: record.declaredBy }).lengthBytes += bytes
  }
  return [...found.vhost.values(), ...found.user.values()]
}

/** How much of their limits vhosts and users use on this node. */
import type { ConnectionLimiter } from './connection-limiter.ts'
import type { LimitOwner } from './limit-table.ts'
import type { PublishMeters } from './publish-meters.ts'
import type { StoredTotals } from './stored-totals.ts'

export interface OwnerUsage extends LimitOwner {
  connections: number
  /** Counted for users only. */
  channels: number
  /** The rates in the last second. They are measured only if a rate limit is set, and are undefined otherwise. */
  messagesPerSecond: number | undefined
  bytesPerSecond: number | undefined
  /** See `StoredBytes.bytes`. */
  lengthBytes: number
}

interface UsageSources {
  readonly connectionLimiter: ConnectionLimiter
  readonly meters: PublishMeters
  readonly stored: StoredTotals
}

/** Omits the vhosts and users that use nothing on this node. O(owners + streams). */
export function limitUsage({ connectionLimiter, meters, stored }: UsageSources): readonly OwnerUsage[] {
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
  for (const { scope, granted } of connectionLimiter.granted())
    if (scope.kind !== 'client') usageOf(scope)[scope.what] = granted
  for (const { owner, used } of meters.used()) Object.assign(usageOf(owner), used)
  stored.measureStreams()
  for (const owner of [...stored.all('vhost'), ...stored.all('user')])
    if (owner.bytes > 0) usageOf(owner).lengthBytes = owner.bytes
  return [...found.vhost.values(), ...found.user.values()]
}

/** What vhosts and users have on this node of what can be limited. */
import type { ConnectionLimiter } from './connection-limiter.ts'
import type { LimitOwner } from './limit-table.ts'
import type { HoldingQueue } from './owner-lengths.ts'
import type { PublishMeters } from './publish-meters.ts'

export interface OwnerUsage extends LimitOwner {
  connections: number
  /** Of users only. */
  channels: number
  /** In the second before; undefined for an owner without a limit of them, for then nobody counts. */
  messagesPerSecond: number | undefined
  bytesPerSecond: number | undefined
  /** Of the bodies in the queues that are led here. */
  lengthBytes: number
}

interface UsageSources {
  readonly connectionLimiter: ConnectionLimiter
  readonly meters: PublishMeters
  readonly queues: Iterable<HoldingQueue>
}

/** Owners that have nothing here are left out. O(owners + queues in use). */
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
  for (const { place, held } of connectionLimiter.held()) usageOf(place)[place.what] = held
  for (const { owner, used } of meters.used()) Object.assign(usageOf(owner), used)
  for (const { record, heldBytes } of queues) {
    if (heldBytes === 0) continue
    usageOf({ kind: 'vhost', name: record.vhost }).lengthBytes += heldBytes
    if (record.declaredBy !== undefined) usageOf({ kind: 'user', name: record.declaredBy }).lengthBytes += heldBytes
  }
  return [...found.vhost.values(), ...found.user.values()]
}

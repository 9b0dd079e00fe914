export { FlowGate, type GateWaiter } from './flow-gate.ts'
export { ConnectionLimiter, type LimitSlot, type ReachedLimit } from './limits/connection-limiter.ts'
export { type LimitOwner, LimitTable, limitReachedText } from './limits/limit-table.ts'
export { limitUsage, type OwnerUsage } from './limits/limit-usage.ts'
export type { MeterWaiter, PublishMeter } from './limits/publish-meter.ts'
export { PublishMeters } from './limits/publish-meters.ts'
export { StorageQuotas } from './limits/storage-quotas.ts'
export { StoredTotals } from './limits/stored-totals.ts'
export type { Account, CacheHolder } from './memory/account.ts'
export { BodyCopies } from './memory/body-copies.ts'
export type { Lease } from './memory/lease.ts'
export { NodeMemory } from './memory/node-memory.ts'
export type { Share } from './memory/share.ts'
export { isTransitFull, TransitMemory } from './memory/transit-memory.ts'
export { VhostLeases } from './memory/vhost-leases.ts'
export { type VhostUse, vhostUse } from './memory/vhost-use.ts'
export {
  MEMORY_USE_NAMES,
  MEMORY_USES,
  type MemoryRefusal,
  type MemoryUse,
  memoryRefusalText,
  neverFitsText,
} from './memory-uses.ts'

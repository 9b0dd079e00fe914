export * from './failover.ts'
export * from './fault.ts'
export * from './jepsen-rounds.ts'

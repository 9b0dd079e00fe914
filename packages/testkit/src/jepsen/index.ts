export * from './failover.ts'
export * from './fault.ts'
export * from './jepsen-rounds.ts'
export { WORKLOAD_KINDS, type WorkloadKind } from './workloads/workload-runs.ts'

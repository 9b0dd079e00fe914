export * from './local-node.ts'
export * from './perf-run.ts'
export * from './process-cluster.ts'
export * from './process-usage.ts'

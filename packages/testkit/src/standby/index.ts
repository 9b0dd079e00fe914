export * from './standby-drill.ts'
export * from './standby-status.ts'

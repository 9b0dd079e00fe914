export { DrillLoad } from './drill-load.ts'
export { CLIENT_PORTS, QUEUE_TYPES } from './protocol-clients.ts'
export * from './standby-drill.ts'
export * from './standby-status.ts'

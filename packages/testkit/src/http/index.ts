export * from './api-client.ts'
export * from './api-cluster.ts'
export * from './route-permissions.ts'

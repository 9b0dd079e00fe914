export * from './data-archive.ts'
export * from './released-version.ts'
export * from './releases.ts'
export * from './stored-queues.ts'

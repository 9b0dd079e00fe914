export * from './fake.ts'
export * from './manual-time.ts'
export * from './memory-disk.ts'
export * from './write-message.ts'

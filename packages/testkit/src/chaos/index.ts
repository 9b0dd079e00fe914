export * from './chaos.ts'

export * from './drill.ts'

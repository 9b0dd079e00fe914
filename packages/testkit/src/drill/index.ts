export * from './drill.ts'
export * from './small-disk.ts'

export * from './zone-cuts.ts'
export * from './zone-load.ts'

export * from './zone-cuts.ts'

export * from './authority.ts'
export * from './fixed-certificates.ts'

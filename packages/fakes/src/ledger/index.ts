export * from './ledger.ts'
export * from './restart-ledger.ts'

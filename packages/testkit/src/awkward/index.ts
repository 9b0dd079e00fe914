export * from './awkward-run.ts'

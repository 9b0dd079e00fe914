export * from './deployed-queries.ts'
export * from './manual-shell.ts'
export * from './shown-output.ts'

export * from './own-packages.ts'
export * from './started-program.ts'

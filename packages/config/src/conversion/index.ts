// This file is the entry point `@warren/config/conversion`, for `ctl migrate config` and `warren --check`.
export { type ConversionReport, convertDirectory } from './convert-directory.ts'
export { findLeftovers } from './leftovers.ts'
export { parseMachines } from './rules/machines.ts'

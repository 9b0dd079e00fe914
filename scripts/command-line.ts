// Command-line parsing that the scripts share.
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'

/** Returns the values of the flags. An unknown flag prints `usage` and exits. */
export function readFlags<const Flags extends ParseArgsOptionsConfig>(usage: string, options: Flags) {
  try {
    return parseArgs({ options }).values
  } catch {
    return stop(usage)
  }
}

/** Parses a whole number from `min` to `max` inclusive. Any other text prints `usage` and exits. */
export function wholeNumber(text: string, { min, max, usage }: { min: number; max: number; usage: string }): number {
  const number = Number(text)
  return Number.isInteger(number) && number >= min && number <= max ? number : stop(usage)
}

/** Prints `text` and exits with the code for a usage error. */
export function stop(text: string): never {
  console.error(text)
  process.exit(64)
}

/** A signal would otherwise skip the exit handlers, which stop nodes and remove temporary files. */
export function exitOnSignals(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(130))
}

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Writes a file of generate-actions.ts, or with `--check` only compares it. `path` is relative to the repository. */
export function writeGenerated(path: string, text: string): void {
  const target = join(import.meta.dirname, '../..', path)
  if (!process.argv.includes('--check')) writeFileSync(target, text)
  else if (readFileSync(target, 'utf8') !== text) {
    process.stderr.write(
      `${target} is out of date: run node scripts/bootstrap.js scripts/generate/generate-actions.ts\n`,
    )
    process.exitCode = 1
  }
}

import { writeFileSync } from 'node:fs'
import type { Reporter, TestModule } from 'vitest/node'
import { LONG } from './long-tests.ts'

/** The projects whose files the list assigns to a suite. */
const UNIT_PROJECTS = new Set(['unit', 'mocking', 'exhaustive', 'isolated'])
/** A file leaves the list only well below the time at which it enters, so that noise changes nothing. */
const ENTERS_AT_MS = 500
const LEAVES_AT_MS = 150
/** The main tests of metadata, forwarding, mirrors and commits stay in `npm test`. */
const MAIN_TESTS = /\/(?:metadata|remote-queue|mirroring|committer)\.test\.ts$/

/** With `WARREN_RECORD_TIMES=1`, updates long-tests.ts from the durations of the unit test files that have passed. */
export class LongTestsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    if (process.env['WARREN_RECORD_TIMES'] !== '1') return
    const long = new Set(LONG)
    for (const module of modules) {
      if (!UNIT_PROJECTS.has(module.project.name) || !module.ok()) continue
      const { duration } = module.diagnostic()
      const file = module.relativeModuleId
      const isFast = module.project.name === 'unit' || module.project.name === 'mocking'
      if (duration < LEAVES_AT_MS) long.delete(file)
      else if (isFast && duration >= ENTERS_AT_MS && !MAIN_TESTS.test(file)) long.add(file)
    }
    const rows = [...long].sort().map((file) => `  '${file}',\n`)
    const header =
      '/** The unit test files that `npm run slow-tests` runs. long-tests-reporter.ts writes this list. */\n'
    const text = `${header}export const LONG: readonly string[] = [\n${rows.join('')}]\n`
    writeFileSync(new URL('long-tests.ts', import.meta.url), text)
  }
}

import type { Reporter, TestCase, TestModule } from 'vitest/node'

/**
 * With `WARREN_NO_SKIPS=1`, fails the run if a test was skipped. Tests skip themselves when a program or privilege is
 * missing, which suits a contributor's machine but would let CI pass without them.
 */
export class NoSkipsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const module of modules) {
      for (const test of forbiddenSkips(module)) {
        console.error(`Skipped, which WARREN_NO_SKIPS forbids: ${module.relativeModuleId} > ${test.fullName}`)
        process.exitCode = 1
      }
    }
  }
}

export function forbiddenSkips(module: TestModule): TestCase[] {
  return process.env['WARREN_NO_SKIPS'] === '1' ? [...module.children.allTests('skipped')] : []
}

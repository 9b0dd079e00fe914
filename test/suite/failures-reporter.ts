import { writeFileSync } from 'node:fs'
import { FAILURES_VARIABLE, type TestFailure } from '@warren/testkit/retries'
import type { Reporter, TestModule } from 'vitest/node'
import { forbiddenSkips } from './no-skips-reporter.ts'

type UnhandledError = { readonly message: string; readonly [field: string]: unknown }

/** Writes everything that has failed the run to a file, from which scripts/test.ts decides on a second attempt. */
export class FailuresReporter implements Reporter {
  readonly #processProjects: readonly string[]

  constructor(processProjects: readonly string[]) {
    this.#processProjects = processProjects
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly UnhandledError[]): void {
    const output = process.env[FAILURES_VARIABLE]
    if (!output) return
    const failures = [
      ...modules.flatMap((module) => failedTitles(module).map((title) => this.#failure(module, title))),
      ...unhandledErrors.map((error) => {
        const module = modules.find(({ moduleId }) => moduleId === error['VITEST_TEST_PATH'])
        return this.#failure(module, `unhandled error: ${error.message}`)
      }),
    ]
    writeFileSync(output, JSON.stringify(failures))
  }

  #failure(module: TestModule | undefined, title: string): TestFailure {
    const hasRealProcesses = module !== undefined && this.#processProjects.includes(module.project.name)
    return { file: module?.relativeModuleId, title, hasRealProcesses }
  }
}

function failedTitles(module: TestModule): string[] {
  const failed = [...module.children.allTests('failed')]
  if (failed.length > 0) return failed.map(({ fullName }) => fullName)
  if (module.state() !== 'passed' && module.state() !== 'skipped') return ['a hook, or the loading of the file']
  return forbiddenSkips(module).map(({ fullName }) => fullName)
}

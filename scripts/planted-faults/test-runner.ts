/** Runs tests in a copy of the tree. Vitest starts once, and each run gets a new worker that loads the sources again. */
import { join, relative } from 'node:path'
import { createVitest, type TestCase, type TestModule, type Vitest } from 'vitest/node'
import type { TestFailure } from './planted-fault.ts'

/** A test file, relative to the copy, and the tests to run in it. Without `ids`, all of them run. */
export interface TestSelection {
  readonly file: string
  readonly ids?: readonly string[]
}

/** A test file, relative to the copy, and the project of the configuration that contains it. */
export interface ProjectFile {
  readonly project: string
  readonly file: string
}

export interface TestResult extends TestFailure {
  readonly file: string
  readonly id: string
  readonly isPassed: boolean
  readonly durationMs: number
  /** The values that the test or a setup file has stored in `task.meta`. */
  readonly meta: object
}

export interface RunResult {
  /** The tests that ran, without the skipped ones. */
  readonly tests: readonly TestResult[]
  /** Errors outside of any test: a file that does not load, an uncaught exception, or a worker that crashed. */
  readonly errors: readonly string[]
}

export class TestRunner {
  readonly #copy: string
  readonly #vitest: Vitest
  readonly #ended: TestModule[]

  private constructor(copy: string, vitest: Vitest, ended: TestModule[]) {
    this.#copy = copy
    this.#vitest = vitest
    this.#ended = ended
  }

  /** `setupFiles` are loaded before each test file, ahead of those of the configuration. */
  static async open(copy: string, setupFiles: readonly string[] = []): Promise<TestRunner> {
    process.env['WARREN_TESTS'] = 'all'
    process.env['WARREN_BUNDLE'] = '' // Real nodes run from the sources, because a bundle would be built without the fault.
    const ended: TestModule[] = []
    const vitest = await createVitest('test', {
      root: copy,
      config: join(copy, 'test/vitest.config.ts'),
      watch: false,
      silent: true,
      maxWorkers: 1,
      reporters: [{ onTestModuleEnd: (module) => void ended.push(module) }],
    })
    await vitest.standalone()
    for (const project of vitest.projects) project.config.setupFiles.unshift(...setupFiles)
    return new TestRunner(copy, vitest, ended)
  }

  async files(): Promise<readonly ProjectFile[]> {
    const specifications = await this.#vitest.globTestSpecifications()
    return specifications.map(({ project, moduleId }) => ({
      project: project.name,
      file: relative(this.#copy, moduleId),
    }))
  }

  /** A test or hook that states its own timeout keeps it. */
  removeDefaultTimeouts(): void {
    for (const { config } of this.#vitest.projects) Object.assign(config, { testTimeout: 0, hookTimeout: 0 })
  }

  async run(selections: readonly TestSelection[], { stopsAtFailure = false } = {}): Promise<RunResult> {
    const vitest = this.#vitest
    for (const project of vitest.projects) project.config.bail = stopsAtFailure ? 1 : 0
    const specifications = selections.flatMap(({ file, ids }) =>
      vitest
        .getModuleSpecifications(join(this.#copy, file))
        .map(({ project, moduleId }) => project.createSpecification(moduleId, ids && { testIds: [...ids] })),
    )
    const { unhandledErrors } = await vitest.runTestSpecifications(specifications)
    const modules = this.#ended.splice(0)
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()])
    const errors = [...suites.flatMap((suite) => suite.errors()), ...unhandledErrors] as { message?: string }[]
    return {
      tests: modules.flatMap((module) => [...module.children.allTests()].flatMap((test) => this.#resultOf(test))),
      errors: errors.map((error) => String(error.message)),
    }
  }

  /** Call this after a change to the file. */
  invalidate(path: string): void {
    this.#vitest.invalidateFile(path)
  }

  close(): Promise<void> {
    return this.#vitest.close()
  }

  #resultOf(test: TestCase): readonly TestResult[] {
    const { state, errors = [] } = test.result()
    if (state !== 'passed' && state !== 'failed') return []
    const result: TestResult = {
      file: relative(this.#copy, test.module.moduleId),
      id: test.id,
      test: test.fullName,
      isPassed: state === 'passed',
      errors: errors.map(({ name = 'Error', message }) => ({ name, message })),
      durationMs: test.diagnostic()?.duration ?? 0,
      meta: test.meta(),
    }
    return [result]
  }
}

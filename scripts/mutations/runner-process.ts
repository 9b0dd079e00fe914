/** A `TestRunner` in a process group of its own, so that a mutation that causes an endless loop can be ended. */
import { type ChildProcess, fork } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RunResult, TestSelection } from '../planted-faults/test-runner.ts'
import { ACTIVE_FILE_VARIABLE, NO_MUTATION } from './switch.ts'

export type RunnerRequest =
  | { readonly kind: 'list' }
  | { readonly kind: 'run'; readonly selections: readonly TestSelection[]; readonly stopsAtFailure: boolean }

const START_MS_MAX = 120_000
/** Ends a mutation that allocates in an endless loop before it exhausts the machine's memory. */
const HEAP_MIB_MAX = 2048

export class RunnerProcess {
  readonly #copy: string
  readonly #activeFile: string
  #child: ChildProcess | undefined

  constructor(copy: string, number: number) {
    this.#copy = copy
    this.#activeFile = join(copy, `active-mutation-${number}`)
    writeFileSync(this.#activeFile, String(NO_MUTATION))
  }

  /** The in-process test files. Starts the process if it is not running. */
  async files(): Promise<readonly string[]> {
    const files = await this.#request<readonly string[]>({ kind: 'list' }, START_MS_MAX)
    if (files === undefined) throw new Error(`Vitest did not start within ${START_MS_MAX} ms`)
    return files
  }

  /** Returns undefined after the timeout. With a mutation, the run stops at the first failure. */
  async run(selections: readonly TestSelection[], mutation: number, timeoutMs: number): Promise<RunResult | undefined> {
    if (this.#child === undefined) await this.files() // The start does not count towards the timeout.
    writeFileSync(this.#activeFile, String(mutation))
    return this.#request({ kind: 'run', selections, stopsAtFailure: mutation !== NO_MUTATION }, timeoutMs)
  }

  stop(): void {
    const child = this.#child
    this.#child = undefined
    child?.removeAllListeners('exit')
    try {
      // The workers of a runner that has crashed may still be running.
      if (child?.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }

  #request<Answer>(request: RunnerRequest, timeoutMs: number): Promise<Answer | undefined> {
    this.#child ??= this.#start()
    const child = this.#child
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.stop()
        resolve(undefined)
      }, timeoutMs)
      child.once('exit', (code, signal) => reject(new Error(`the test runner exited with ${code ?? signal}`)))
      child.once('message', (answer) => {
        clearTimeout(timer)
        child.removeAllListeners('exit')
        resolve(answer as Answer)
      })
      child.send(request)
    })
  }

  #start(): ChildProcess {
    return fork(join(import.meta.dirname, 'runner-main.ts'), {
      cwd: this.#copy,
      detached: true,
      execArgv: [],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: {
        ...process.env,
        [ACTIVE_FILE_VARIABLE]: this.#activeFile,
        NODE_COMPILE_CACHE: join(this.#copy, 'compiled'),
        NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB_MAX}`,
        TMPDIR: this.#copy, // A killed process cannot remove its temporary files, so they are removed with the copy.
      },
    })
  }
}

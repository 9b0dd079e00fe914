/** A `TestRunner` in a process group of its own, so that a mutation that causes an endless loop can be ended. */
import { type ChildProcess, fork } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ProjectFile, RunResult, TestSelection } from '../planted-faults/test-runner.ts'
import { ACTIVE_FILE_VARIABLE, NO_MUTATION } from './switch.ts'
import { stateOfGroup, TimeMeter, type Times } from './time-meter.ts'

export type RunnerRequest =
  | { readonly kind: 'list' }
  | { readonly kind: 'run'; readonly selections: readonly TestSelection[]; readonly stopsAtFailure: boolean }

const START_LIMIT: Times = { cpuMs: 120_000, idleMs: 120_000 }
const METER_INTERVAL_MS = 1000
/** Ends a mutation that allocates in an endless loop before it exhausts the machine's memory. */
const HEAP_MIB_MAX = 2048

export class RunnerProcess {
  /** The CPU time of all finished requests. */
  cpuMs = 0
  readonly #copy: string
  readonly #activeFile: string
  #child: ChildProcess | undefined

  constructor(copy: string, number: number) {
    this.#copy = copy
    this.#activeFile = join(copy, `active-mutation-${number}`)
    writeFileSync(this.#activeFile, String(NO_MUTATION))
  }

  /** All test files. Starts the process if it is not running. */
  async files(): Promise<readonly ProjectFile[]> {
    const files = await this.#request<readonly ProjectFile[]>({ kind: 'list' }, START_LIMIT)
    if (files === undefined) throw new Error(`Vitest did not start within ${START_LIMIT.cpuMs} ms`)
    return files
  }

  /** Returns undefined if the run exceeds `limit`. With a mutation, the run stops at the first failure. */
  async run(selections: readonly TestSelection[], mutation: number, limit: Times): Promise<RunResult | undefined> {
    if (this.#child === undefined) await this.files() // The start does not count towards the limit.
    writeFileSync(this.#activeFile, String(mutation))
    return this.#request({ kind: 'run', selections, stopsAtFailure: mutation !== NO_MUTATION }, limit)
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

  #request<Answer>(request: RunnerRequest, limit: Times): Promise<Answer | undefined> {
    this.#child ??= this.#start()
    const child = this.#child
    const groupId = child.pid ?? Number.NaN
    const meter = new TimeMeter(stateOfGroup(groupId))

    return new Promise((resolve) => {
      const finish = (answer: Answer | undefined): void => {
        clearInterval(timer)
        child.removeAllListeners('exit').removeAllListeners('message')
        this.cpuMs += meter.cpuMs
        if (answer === undefined) this.stop()
        resolve(answer)
      }
      const timer = setInterval(() => {
        meter.add(stateOfGroup(groupId), METER_INTERVAL_MS)
        if (meter.exceeds(limit)) finish(undefined)
      }, METER_INTERVAL_MS)

      child.once('exit', (code, signal) => {
        throw new Error(`the test runner exited with ${code ?? signal}. Continue with --resume.`)
      })
      child.once('message', (answer) => {
        meter.add(stateOfGroup(groupId), 0)
        finish(answer as Answer)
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

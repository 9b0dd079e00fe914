// What the life cycle needs to know of a configuration management tool.
import { execFile } from 'node:child_process'
import type { Machine } from './machine.ts'

export interface Tool {
  readonly debianPackages: readonly string[]
  /** Applies the configuration, and returns the names of the resources that changed. Rejects if any resource fails. */
  apply(machine: Machine, options: { readonly folder: string; readonly isNewNode: boolean }): Promise<readonly string[]>
  /** The resources that each run must change. */
  readonly changes: Readonly<Record<'created' | 'repaired' | 'onNewNode', readonly string[]>>
}

/** Puppet repeats each failing command for three minutes, and the programs of RabbitMQ take seconds to start. */
const RUN_MS = 1_800_000

/** Runs a tool with the machine's programs first on the PATH, and returns its output. */
export function runTool(
  { bin }: Machine,
  [program = '', ...args]: readonly string[],
  { variables, exitCodes }: { readonly variables: NodeJS.ProcessEnv; readonly exitCodes: readonly number[] },
): Promise<string> {
  const env = { PATH: `${bin}:/usr/sbin:/usr/bin`, LC_ALL: 'C.UTF-8', ...variables }
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { env, timeout: RUN_MS }, (error, stdout, stderr) => {
      if (child.exitCode !== null && exitCodes.includes(child.exitCode)) resolve(stdout)
      else reject(new Error(`${program} failed:\n${stdout}${stderr}`, { cause: error }))
    })
    child.stdin?.end()
  })
}

// Runs the command of one step.
import { spawn } from 'node:child_process'
import { closeSync, openSync, writeSync } from 'node:fs'
import type { Step } from './step.ts'

/** A step that hangs must leave time for the summary. Downloads on a new machine can take several minutes. */
const OVERRUN_SECONDS_MAX = 15 * 60
/** The time in which a terminated step can stop its nodes and remove its namespaces. */
const CLEANUP_MS = 30_000

/** Resolves with true if the command exits with 0. Its output goes to a file, which a leaked process cannot block. */
export async function executeStep(step: Step, env: NodeJS.ProcessEnv, logFile: string): Promise<boolean> {
  const [program = '', ...args] = step.command
  const log = openSync(logFile, 'w')
  const child = spawn(program, args, { env, detached: true, stdio: ['ignore', log, log] })
  const terminate = (): void => signalGroup(child.pid, 'SIGTERM')
  process.once('exit', terminate)

  const limitSeconds = step.seconds + OVERRUN_SECONDS_MAX
  let hasTimedOut = false
  let timer = setTimeout(() => {
    hasTimedOut = true
    writeSync(log, `The step has not ended within ${limitSeconds} s, and is terminated.\n`)
    terminate()
    timer = setTimeout(() => signalGroup(child.pid, 'SIGKILL'), CLEANUP_MS)
  }, limitSeconds * 1000)

  child.on('error', (error) => writeSync(log, `${program} cannot be started: ${error.message}\n`))
  const code = await new Promise<number | null>((closed) => child.on('close', closed))

  clearTimeout(timer)
  process.off('exit', terminate)
  terminate() // A leaked process would take CPU time from the later steps.
  closeSync(log)
  return code === 0 && !hasTimedOut
}

function signalGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  if (leader === undefined) return
  try {
    process.kill(-leader, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

// A node that runs from an installed package, as a process of its own.
import { type ChildProcess, spawn } from 'node:child_process'

const START_MS = 60_000

/** Resolves once the node serves clients. Rejects with its log if it exits first or takes more than a minute. */
export function startedNode(
  program: string,
  { args = [], cwd, env }: { args?: readonly string[]; cwd: string; env: NodeJS.ProcessEnv },
): Promise<ChildProcess> {
  // npx is not used, because it exits before the process that it starts.
  const child = spawn(program, [...args], { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  return new Promise((settle, reject) => {
    let log = ''
    const timer = setTimeout(() => fail(`did not start within ${START_MS / 1000} s`), START_MS)
    const fail = (reason: string): void => {
      clearTimeout(timer)
      child.kill()
      reject(new Error(`${[program, ...args].join(' ')} ${reason}:\n${log}`))
    }
    child.once('error', (error) => fail(error.message))
    child.once('exit', (code) => fail(`ended with ${code}`))
    child.stdout.on('data', (chunk: Buffer) => {
      log += chunk.toString()
      if (!log.includes('application started')) return
      clearTimeout(timer)
      child.removeAllListeners('exit')
      child.stdout.removeAllListeners('data').resume() // Discards further output.
      settle(child)
    })
  })
}

export function ended(child: ChildProcess): Promise<void> {
  return new Promise((settle) => {
    if (child.exitCode !== null || child.signalCode !== null) return settle()
    child.once('exit', () => settle())
    child.kill('SIGTERM')
  })
}

// Finds and runs Helm and the programs of Kubernetes.
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'

export const ROOT = resolve(import.meta.dirname, '../..')
const PREFIX = process.env['WARREN_KUBERNETES'] ?? join(ROOT, '.warren/kubernetes')
/** The checks depend on the feature gates and the rollout order of this Kubernetes version, and on Helm's output. */
const PACKAGES = ['kubernetes-server=1.34', 'kubernetes-client=1.34', 'etcd=3', 'kubernetes-helm=4']
export const WAIT_MS = 180_000

/** Installs the programs from conda-forge on first use. Returns false if they are not available. */
export function installPrograms(): boolean {
  if (existsSync(join(PREFIX, 'bin/helm'))) return true
  const args = ['create', '-qy', '-p', PREFIX, '--override-channels', '-c', 'conda-forge', ...PACKAGES]
  return spawnSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'] }).status === 0
}

/** The user's own clusters, credentials and Helm settings are out of reach in this environment. */
export function environmentIn(folder: string): NodeJS.ProcessEnv {
  const path = [join(PREFIX, 'bin'), process.env['PATH']].join(delimiter)
  return { PATH: path, HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') }
}

/** Resolves with standard output. Rejects with both outputs if the program fails. */
export function run([program = '', ...args]: readonly string[], env: NodeJS.ProcessEnv, input = ''): Promise<string> {
  return new Promise((settle, reject) => {
    const child = execFile(program, args, { env, timeout: WAIT_MS }, (error, stdout) => {
      if (error === null) settle(stdout)
      else reject(new Error(`${error.message}${stdout}`))
    })
    // A program that exits without reading its input is judged by its exit code.
    child.stdin?.on('error', () => undefined).end(input)
  })
}

export function present<Value>(value: Value | undefined, what: string): Value {
  assert(value !== undefined, `${what} is missing`)
  return value
}

export function passed(text: string): void {
  console.log(`${(performance.now() / 1000).toFixed(0).padStart(3)} s  ${text}`)
}

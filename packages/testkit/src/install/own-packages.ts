import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'

const INSTALL_MS = 120_000

/** What `package-lock.json` of a folder of tests names, into its own node_modules. False when it could not be installed. */
export function installOwnPackages(folder: string): boolean {
  const lock = join(folder, 'package-lock.json')
  const installed = join(folder, 'node_modules/.package-lock.json')
  if (existsSync(installed) && statSync(installed).mtimeMs >= statSync(lock).mtimeMs) return true
  const options = ['--no-save', '--no-audit', '--no-fund', '--loglevel=error']
  return spawnSync('npm', ['install', ...options], { cwd: folder, stdio: 'inherit', timeout: INSTALL_MS }).status === 0
}

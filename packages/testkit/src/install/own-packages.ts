import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'

const INSTALL_MS = 120_000

/** Installs the packages in a test folder's own `package-lock.json`. Returns false if that fails. */
export function installOwnPackages(folder: string): boolean {
  const lock = join(folder, 'package-lock.json')
  const installed = join(folder, 'node_modules/.package-lock.json')
  if (existsSync(installed) && statSync(installed).mtimeMs >= statSync(lock).mtimeMs) return true
  const options = ['--no-save', '--no-audit', '--no-fund', '--loglevel=error']
  return spawnSync('npm', ['install', ...options], { cwd: folder, stdio: 'inherit', timeout: INSTALL_MS }).status === 0
}

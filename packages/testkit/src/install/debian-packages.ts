// Installs Debian packages, which needs root.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'

const APT = ['-qq', '-o', 'DPkg::Lock::Timeout=600', '-o', 'Acquire::Retries=3']
/** Package scripts start no service while this program exits with 101. */
const SERVICE_POLICY = '/usr/sbin/policy-rc.d'

/** Installs the missing packages on this machine, without starting their services. */
export function installDebianPackages(names: readonly string[]): void {
  const statusOf = (name: string): string => spawnSync('dpkg-query', ['--status', name], { encoding: 'utf8' }).stdout
  const missing = names.filter((name) => !statusOf(name).includes('Status: install ok installed'))
  if (missing.length === 0) return
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }
  const apt = (...args: string[]) => execFileSync('apt-get', [...APT, ...args], { env, stdio: ['ignore', 'ignore', 2] })
  apt('update')
  const hasPolicy = existsSync(SERVICE_POLICY)
  if (!hasPolicy) writeFileSync(SERVICE_POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  try {
    apt('install', '-y', '--no-install-recommends', ...missing)
  } finally {
    if (!hasPolicy) rmSync(SERVICE_POLICY)
  }
}

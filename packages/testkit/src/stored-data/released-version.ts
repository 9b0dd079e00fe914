// The released version of Warren, extracted from git history, for tests of upgrades.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { LocalNodeOptions } from '../nodes/index.ts'

export const RELEASED_COMMIT = '2bea9aa6'
const ROOT = resolve(import.meta.dirname, '../../../..')

/** False in a shallow clone or a source archive. */
export function hasReleasedCommit(): boolean {
  return spawnSync('git', ['cat-file', '-e', `${RELEASED_COMMIT}^{commit}`], { cwd: ROOT }).status === 0
}

/** Extracts the release below `folder`. It uses its own workspace packages and this checkout's other dependencies. */
export function extractRelease(folder: string): NonNullable<LocalNodeOptions['programs']> {
  const release = join(folder, 'release')
  const workspaces = join(release, 'node_modules', '@warren')
  mkdirSync(workspaces, { recursive: true })
  const archive = join(folder, 'release.tar')
  execFileSync('git', ['archive', '--output', archive, RELEASED_COMMIT, 'package.json', 'packages', 'proto'], {
    cwd: ROOT,
  })
  execFileSync('tar', ['-xf', archive, '-C', release])
  for (const name of readdirSync(join(release, 'packages')))
    symlinkSync(join(release, 'packages', name), join(workspaces, name))
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  return { server: join(release, 'packages/server/src/main.ts'), ctl: join(release, 'packages/ctl/src/main.ts') }
}

// Global setup: bundles the programs once per run. A node or ctl then starts in a third of the CPU time that loading
// the TypeScript sources takes, and the tests exercise the code that the package ships.
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'

const root = resolve(import.meta.dirname, '../..')

/** Returns the teardown. Several projects share one bundle. */
export function setup(): (() => void) | undefined {
  if (process.env['WARREN_BUNDLE'] !== undefined) return undefined
  // Below node_modules, so that the bundle finds its dependencies.
  const cache = join(root, 'node_modules', '.cache')
  mkdirSync(cache, { recursive: true })
  const folder = mkdtempSync(join(cache, 'bundle-'))
  copyFileSync(join(root, 'package.json'), join(folder, 'package.json'))
  execFileSync(process.execPath, [join(root, 'scripts/package/build.js'), join(folder, 'dist')], { stdio: 'inherit' })
  process.env['WARREN_BUNDLE'] = join(folder, 'dist')
  return () => rmSync(folder, { recursive: true, force: true })
}

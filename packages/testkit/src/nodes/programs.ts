// Selects the files from which Warren's programs start: the sources, or a bundle that starts in less CPU time.
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'

const ROOT = resolve(import.meta.dirname, '../../../..')
const PACKAGES = { warren: 'server', ctl: 'ctl', 'warren-perf': 'perf' } as const

interface BundleOptions {
  /** Leaves the npm dependencies out, as the package does. Bundling them saves a third of a node's start time. */
  readonly isAsShipped?: boolean
  /** Another checkout to build, whose packages must be installed. */
  readonly root?: string
}

/** The entry point of a program: in the folder that `WARREN_BUNDLE` names, or else in the sources. */
export function programFile(name: keyof typeof PACKAGES): string {
  const bundle = process.env['WARREN_BUNDLE']
  return bundle ? join(bundle, `${name}.js`) : join(ROOT, 'packages', PACKAGES[name], 'src/main.ts')
}

/** The command that `npx` runs. It chooses a version of Node and then loads `programFile(name)`. */
export function launcherFile(name: keyof typeof PACKAGES): string {
  return join(process.env['WARREN_BUNDLE'] || join(ROOT, 'packages', PACKAGES[name]), 'bin', `${name}.js`)
}

/**
 * Builds a bundle for this process and its children, unless `WARREN_BUNDLE` is set. An empty value selects the sources.
 */
export function useBundle(options: BundleOptions = {}): void {
  if (process.env['WARREN_BUNDLE'] !== undefined) return
  const { dist, remove } = buildBundle(options)
  process.once('exit', remove)
  process.env['WARREN_BUNDLE'] = dist
  // This run fills the compile cache. Node writes it only at a normal exit, and most nodes of a test are killed.
  execFileSync(process.execPath, [programFile('warren'), '--version'])
}

/** Builds the programs in the temporary folder `dist`. */
export function buildBundle({ isAsShipped, root = ROOT }: BundleOptions): {
  readonly dist: string
  readonly remove: () => void
} {
  const cache = join(root, 'node_modules', '.cache') // A bundle finds its dependencies from this folder.
  mkdirSync(cache, { recursive: true })
  const folder = mkdtempSync(join(cache, 'bundle-'))
  copyFileSync(join(root, 'package.json'), join(folder, 'package.json'))
  symlinkSync(join(root, 'scripts'), join(folder, 'scripts')) // The launchers import these scripts.
  const dist = join(folder, 'dist')
  const flags = isAsShipped ? [] : ['--with-dependencies']
  execFileSync(process.execPath, [join(root, 'scripts/package/build.js'), dist, ...flags], { stdio: 'inherit' })
  return { dist, remove: () => rmSync(folder, { recursive: true, force: true }) }
}

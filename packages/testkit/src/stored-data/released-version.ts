// The released version of Warren, extracted from git history, for tests of upgrades.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { LocalNodeOptions } from '../nodes/index.ts'
import { FIRST_RELEASE } from './releases.ts'

/** From 0.3.0 on, the code for `proto/` is not committed, and this script writes it. */
const PROTO_GENERATOR = 'scripts/generate/generate-proto.js'
const ROOT = resolve(import.meta.dirname, '../../../..')
/** Not below node_modules, where Node strips no types. */
const EXTRACTED = join(ROOT, '.warren', 'releases')

/** False in a shallow clone or a source archive. */
export function hasReleasedCommit(commit: string = FIRST_RELEASE.commit): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0
}

/**
 * Returns the programs of a release, which is extracted on first use. All tests share one copy, because Node's compile
 * cache is keyed by path, and a start without it takes several times as long.
 */
export function extractRelease(commit: string = FIRST_RELEASE.commit): NonNullable<LocalNodeOptions['programs']> {
  const release = join(EXTRACTED, commit)
  const programs = {
    server: join(release, 'packages/server/src/main.ts'),
    ctl: join(release, 'packages/ctl/src/main.ts'),
  }
  if (existsSync(release)) return programs

  mkdirSync(EXTRACTED, { recursive: true })
  const draft = mkdtempSync(`${release}-`)
  try {
    extractInto(draft, commit)
    renameSync(draft, release)
  } catch (error) {
    rmSync(draft, { recursive: true, force: true })
    // The rename fails if another test process has extracted the release meanwhile.
    if (!existsSync(release)) throw error
  }

  // These runs fill the compile cache. Node writes it only at a normal exit, and most nodes of a test are killed.
  for (const program of Object.values(programs)) execFileSync(process.execPath, [program, '--version'])
  return programs
}

/** Returns the root of a release's source tree, which is extracted on first use. */
export function releaseFolder(commit: string): string {
  extractRelease(commit)
  return join(EXTRACTED, commit)
}

/** Returns the folder of a release's bundle, which the release's own script builds on first use, as for its package. */
export function releaseBundle(commit: string): string {
  const release = releaseFolder(commit)
  const dist = join(release, 'dist')
  if (existsSync(join(dist, 'site'))) return dist // Every release builds this folder after its programs.

  const archive = execFileSync('git', ['archive', commit, 'scripts/package', 'tsconfig.json'], { cwd: ROOT })
  execFileSync('tar', ['-x', '-C', release], { input: archive })

  // From 0.6.0 on, the script reads the licences of the bundled packages below the release's own folder.
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    const link = join(release, 'node_modules', name)
    if (!name.startsWith('.') && !existsSync(link))
      symlinkSync(relative(dirname(link), join(ROOT, 'node_modules', name)), link)
  }
  execFileSync(process.execPath, [join(release, 'scripts/package/build.js')], { stdio: 'inherit' })
  return dist
}

/** The release uses its own workspace packages, and finds this checkout's other dependencies in a parent folder. */
function extractInto(folder: string, commit: string): void {
  const archive = join(folder, 'release.tar')
  const hasGenerator = spawnSync('git', ['cat-file', '-e', `${commit}:${PROTO_GENERATOR}`], { cwd: ROOT }).status === 0
  const paths = ['package.json', 'packages', 'proto', ...(hasGenerator ? [PROTO_GENERATOR] : [])]
  execFileSync('git', ['archive', '--output', archive, commit, ...paths], { cwd: ROOT })
  execFileSync('tar', ['-xf', archive, '-C', folder])
  rmSync(archive)

  const workspaces = join(folder, 'node_modules', '@warren')
  mkdirSync(workspaces, { recursive: true })
  for (const name of readdirSync(join(folder, 'packages')))
    symlinkSync(join('..', '..', 'packages', name), join(workspaces, name))

  if (hasGenerator) {
    const program = 'require(process.argv[1]).generateProto()'
    execFileSync(process.execPath, ['--eval', program, join(folder, PROTO_GENERATOR)])
  }
}

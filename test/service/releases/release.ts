// The files that the machines install.
import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { commitOf } from '@warren/testkit/stored-data'
import { ROOT } from '../../containers/programs.ts'

/** The next package has this text in the console's page and in the unit. */
export const NEXT_MARK = 'next release'

/** The releases whose Debian packages the machines upgrade from. */
const PACKAGED_RELEASES = ['0.6.0', '0.6.1'] as const

export const nextVersion = (version: string): string => `${version}+next`

/** Fills the folder `release` in `shared`, and returns the version. */
export function provideRelease(shared: string): string {
  const folder = join(shared, 'release')
  const built = process.env['WARREN_RELEASE_FILES']
  if (built) cpSync(built, folder, { recursive: true })
  else {
    const options = ['--fast', '--arch', process.arch, '--out', folder]
    execFileSync(process.execPath, [join(ROOT, 'scripts/release/files/main.ts'), ...options])
  }
  return JSON.parse(readFileSync(join(folder, 'sbom.cdx.json'), 'utf8')).metadata.component.version
}

/** Copies the package and the archive of each of these releases to a folder in `shared` that is named after its version. */
export function provideReleasedPackages(shared: string): void {
  for (const version of PACKAGED_RELEASES) {
    const commit = commitOf(version)
    const files = join(ROOT, '.warren/releases', `${commit}.files`)
    if (!existsSync(files)) buildReleasedFiles(commit, files, shared)
    const filter = (path: string): boolean => path === files || /\.(?:deb|tar\.gz)$/.test(path)
    cpSync(files, join(shared, version), { recursive: true, filter })
  }
}

/** The release's own scripts install its locked dependencies and build its files, in a folder below `scratch`. */
function buildReleasedFiles(commit: string, files: string, scratch: string): void {
  const tree = mkdtempSync(join(scratch, 'tree-'))
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim()
  git('archive', '--output', join(tree, 'release.tar'), commit)
  execFileSync('tar', ['-xf', 'release.tar'], { cwd: tree })

  mkdirSync(dirname(files), { recursive: true })
  const draft = mkdtempSync(`${files}-`)
  const time = git('log', '-1', '--format=%ct', commit)
  const env = { ...process.env, SOURCE_DATE_EPOCH: time, npm_config_prefer_offline: 'true' }
  execFileSync('npm', ['run', 'package', '--', '--fast', '--arch', process.arch, '--out', draft], { cwd: tree, env })
  renameSync(draft, files)
  rmSync(tree, { recursive: true })
}

/** Fills the folder `next` in `shared` with a newer Debian package. */
export function makeNextPackage(shared: string, version: string): void {
  const architecture = execFileSync('dpkg', ['--print-architecture'], { encoding: 'utf8' }).trim()
  const tree = join(shared, 'next-tree')
  execFileSync('dpkg-deb', ['--raw-extract', join(shared, `release/warren_${version}_${architecture}.deb`), tree])

  const page = join(tree, 'usr/lib/warren/dist/site/index.html.gz')
  writeFileSync(page, gzipSync(`${gunzipSync(readFileSync(page))}<!-- ${NEXT_MARK} -->\n`))
  appendFileSync(join(tree, 'usr/lib/systemd/system/warren.service'), `[Unit]\nDescription=${NEXT_MARK}\n`)
  const control = join(tree, 'DEBIAN/control')
  writeFileSync(control, readFileSync(control, 'utf8').replace(/(?<=^Version: ).*/m, nextVersion))

  mkdirSync(join(shared, 'next'))
  const file = join(shared, `next/warren_${nextVersion(version)}_${architecture}.deb`)
  execFileSync('dpkg-deb', ['-Znone', '--build', tree, file])
  rmSync(tree, { recursive: true })
}

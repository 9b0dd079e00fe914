// The files that the machines install.
import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { ROOT } from '../containers/programs.ts'

/** The next package has this text in the console's page and in the unit. */
export const NEXT_MARK = 'next release'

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

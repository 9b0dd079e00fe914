// `npm run package`: builds the files of a release from this checkout. packages/docs/install.md lists them.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { exitOnSignals, readFlags, stop } from '../../command-line.ts'
import { NOTICES_FILE, noticesOf } from '../../package/notices.js'
import { ARCHITECTURES, type Architecture, packFolder, ROOT, startBuild, writeFile } from './build.ts'
import { buildChart } from './chart.ts'
import { COMPONENTS_FILE, componentList } from './components.ts'
import { buildCommandsPackage, buildServicePackage } from './debian.ts'
import { makeInstallation } from './installation.ts'
import { buildNpmPackage } from './npm-package.ts'

const USAGE = `Usage: npm run package -- [--out FOLDER] [--arch x64|arm64] [--image REPOSITORY] [--fast]

  --out    an empty or new folder for the files (default: .warren/release, which is replaced)
  --arch   builds the archive and the Debian package for this architecture only
  --image  the chart's default image, without a tag, such as registry.example.org/warren
  --fast   compresses less, for tests`
const IMAGE = /^[a-z0-9][a-z0-9.-]*(?::\d+(?=\/))?(?:\/[a-z0-9][a-z0-9._-]*)*$/

const flags = readFlags(USAGE, {
  out: { type: 'string' },
  arch: { type: 'string' },
  image: { type: 'string' },
  fast: { type: 'boolean' },
})
const architectures = (Object.keys(ARCHITECTURES) as Architecture[]).filter((one) => one === (flags.arch ?? one))
if (architectures.length === 0 || (flags.image !== undefined && !IMAGE.test(flags.image))) stop(USAGE)
if (process.platform !== 'linux' || spawnSync('dpkg-deb', ['--version']).status !== 0)
  stop('The files of a release are built on Linux with dpkg-deb, for example on Debian or Ubuntu.')

const out = emptyFolder(flags.out)
exitOnSignals()
const build = startBuild(out, flags.fast === true)
buildNpmPackage(build)
buildChart(build, flags.image)
const installations = architectures.map((architecture) => makeInstallation(build, architecture))
for (const [index, installation] of installations.entries()) {
  packFolder(build, installation.folder, `${basename(installation.folder)}.tar.gz`)
  buildServicePackage(build, installation)
  if (index === 0) buildCommandsPackage(build, installation)
}
const packages = new Map(installations.flatMap((installation) => [...installation.packages]))
writeFile(join(out, NOTICES_FILE), noticesOf([...packages.values()]))
writeFile(join(out, COMPONENTS_FILE), componentList(build.version, [...packages.keys()]))
writeChecksums(out)
console.log(`${out}:\n${readdirSync(out).join('\n')}`)

function emptyFolder(given: string | undefined): string {
  if (given === undefined) {
    const standard = join(ROOT, '.warren/release')
    rmSync(standard, { recursive: true, force: true })
    return emptyFolder(standard)
  }
  // npm runs a script in the clone, and names the caller's directory in this variable.
  const folder = resolve(process.env['INIT_CWD'] ?? '', given)
  if (existsSync(folder) && (!statSync(folder).isDirectory() || readdirSync(folder).length > 0))
    stop(`${folder} is not an empty folder.`)
  mkdirSync(folder, { recursive: true })
  return folder
}

function writeChecksums(folder: string): void {
  const sumOf = (name: string): string =>
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex')
  const lines = readdirSync(folder)
    .sort()
    .map((name) => `${sumOf(name)}  ${name}\n`)
  writeFile(join(folder, 'SHA256SUMS'), lines.join(''))
}

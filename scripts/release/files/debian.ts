// The two Debian packages. Their control files and maintainer scripts are in deploy/debian/.
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { NOTICES_FILE } from '../../package/notices.js'
import { ARCHITECTURES, type Build, normaliseModes, ROOT, run, writeFile } from './build.ts'
import type { Installation } from './installation.ts'

const HOME = '/usr/lib/warren'
/** Where each of these deployment files is installed. They name the folder of a clone or an archive. */
const RELOCATED = {
  ctl: 'usr/bin',
  warren: 'usr/bin',
  'warren.service': 'usr/lib/systemd/system',
  'warren@.service': 'usr/lib/systemd/system',
}
/** Root's compile cache, because nothing may write below /usr at run time. The service has /var/cache/warren. */
const ROOT_CACHE = '/var/cache/warren-root'

export function buildServicePackage(build: Build, { architecture, folder }: Installation): void {
  const tree = mkdtempSync(join(build.work, 'debian-'))
  const home = join(tree, HOME)
  cpSync(folder, home, { recursive: true, verbatimSymlinks: true })
  for (const [name, target] of Object.entries(RELOCATED)) {
    const file = join(home, 'deploy', name)
    const text = readFileSync(file, 'utf8').replaceAll('/opt/warren', HOME)
    writeFile(join(tree, target, name), text, text.startsWith('#!') ? 0o755 : 0o644)
    rmSync(file)
  }
  link(tree, '/usr/bin/warren-perf', '../lib/warren/bin/warren-perf')
  mkdirSync(join(tree, ROOT_CACHE), { recursive: true })
  link(tree, `${HOME}/node_modules/.cache`, ROOT_CACHE)

  const licences = ['LICENSE', NOTICES_FILE].map((file) => readFileSync(join(folder, file), 'utf8'))
  writeFile(join(tree, 'usr/share/doc/warren/copyright'), licences.join('\n'))
  const changelog = gzipSync(readFileSync(join(ROOT, 'packages/docs/changelog.md')))
  writeFileSync(join(tree, 'usr/share/doc/warren/changelog.gz'), changelog)
  link(tree, '/usr/share/doc/warren/manual', '../../../lib/warren/dist/manual')
  addChecker(build, tree, folder)
  pack(build, tree, 'warren', ARCHITECTURES[architecture])
}

/**
 * preinst checks the configuration with this release's code before dpkg unpacks the package, so the control archive has
 * a copy of that code. It runs on the Node.js of the installed release.
 */
function addChecker({ epochSeconds, isFast }: Build, tree: string, folder: string): void {
  mkdirSync(join(tree, 'DEBIAN'))
  const fixed = [
    '--sort=name',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    `--mtime=@${epochSeconds}`,
    '--mode=a=rX,u+w',
  ]
  const unused = [
    '*.map',
    '*.d.ts',
    '*.md',
    'dist/site',
    'dist/manual',
    'node_modules/node-linux-*',
    'node_modules/.bin',
  ]
  const options = [...fixed, ...unused.map((pattern) => `--exclude=${pattern}`), '--hard-dereference']
  const gzip = `--use-compress-program=gzip ${isFast ? '-1' : '-6'}`
  const parts = ['dist', 'scripts', 'node_modules', 'package.json']
  run('tar', [...options, gzip, '-cf', join(tree, 'DEBIAN/checker'), '-C', folder, ...parts])
}

/** Its programs only call the service's, so the package works with every version and architecture. */
export function buildCommandsPackage(build: Build, { folder }: Installation): void {
  const name = 'warren-rabbitmq-commands'
  const tree = mkdtempSync(join(build.work, 'debian-'))
  const script = (path: string, command: string): void =>
    writeFile(join(tree, 'usr/lib', name, path), `#!/bin/sh\nexec ${command} "$@"\n`, 0o755)
  // Without `rabbitmq-server`, the init script that a removed RabbitMQ leaves behind starts nothing.
  for (const program of readdirSync(join(folder, 'sbin')).filter((one) => one !== 'rabbitmq-server'))
    script(`sbin/${program}`, `/usr/bin/ctl --script-name ${program}`)
  script('bin/rabbitmqadmin', `python3 ${HOME}/dist/shared/rabbitmqadmin`)
  cpSync(join(ROOT, 'LICENSE'), join(tree, 'usr/share/doc', name, 'copyright'))
  pack(build, tree, name, 'all')
}

function link(tree: string, path: string, target: string): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true })
  symlinkSync(target, join(tree, path))
}

function pack({ version, epochSeconds, out, isFast }: Build, tree: string, name: string, architecture: string): void {
  const sums = run('sh', ['-c', 'cd "$0" && find usr -type f -print0 | sort -z | xargs -0 md5sum', tree], {
    LC_ALL: 'C',
  })
  const kibibytes = Number.parseInt(run('du', ['--summarize', '--apparent-size', '-k', tree]), 10)
  cpSync(join(ROOT, 'deploy/debian', name), join(tree, 'DEBIAN'), { recursive: true })
  writeFile(join(tree, 'DEBIAN/md5sums'), sums)
  // With a tilde, a development version is older than its release.
  const fields = `Version: ${version.replace('-', '~')}\nArchitecture: ${architecture}\nInstalled-Size: ${kibibytes}\n`
  appendFileSync(join(tree, 'DEBIAN/control'), fields)
  normaliseModes(tree)

  // Debian 11 cannot read zstd, and xz takes several minutes for Node.js.
  const options = ['--root-owner-group', ...(isFast ? ['-Znone'] : ['-Zgzip', '-z6'])]
  const file = join(out, `${name}_${version}_${architecture}.deb`)
  run('dpkg-deb', [...options, '--build', tree, file], { SOURCE_DATE_EPOCH: epochSeconds })
  rmSync(tree, { recursive: true })
}

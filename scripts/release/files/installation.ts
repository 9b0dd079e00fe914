// The folder that the archive and the Debian package contain: the files of the container image, Node.js, and the
// deployment files. Its programs are in node_modules/.bin as in a clone, so the same systemd units run both.
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { BUNDLED_FILE, NOTICES_FILE, noticesOf } from '../../package/notices.js'
import { type Architecture, type Build, lockedPackage, ROOT, readJson, run, writeFile } from './build.ts'
import { COMPONENTS_FILE, componentList } from './components.ts'

const DEPLOYMENT_FILES = [
  'ctl',
  'grafana-dashboard.json',
  'haproxy.cfg',
  'install-service',
  'nodes.conf',
  'prometheus-alerts.yml',
  'warren',
  'warren.conf',
  'warren.service',
  'warren@.service',
]

/**
 * Once the archive is installed as the service, its programs give root and the service's user the wrappers' defaults.
 * /opt/warren may be a symbolic link to the archive's directory.
 */
const SERVICE_DEFAULTS = `installed=$programs
if [ "$programs" = "$(readlink -f /opt/warren/node_modules/.bin)" ]; then installed=/opt/warren/node_modules/.bin; fi
if grep -qsF -e "$programs/warren" -e "$installed/warren" /etc/systemd/system/warren.service; then
  case $(id -un) in root | warren) export WARREN_UNIT="\${WARREN_UNIT:-warren.service}" ;; esac
fi
`

export interface Installation {
  readonly architecture: Architecture
  readonly folder: string
  /** The folder of each third-party package, by its key in package-lock.json. */
  readonly packages: ReadonlyMap<string, string>
}

export function makeInstallation(build: Build, architecture: Architecture): Installation {
  const folder = join(build.work, `warren-${build.version}-linux-${architecture}`)
  run('sh', ['deploy/container/assemble.sh', folder, build.dist])
  addLaunchers(folder)
  const installed = [...takeInstalledPackages(folder), addNode(build, folder, architecture)]
  for (const file of DEPLOYMENT_FILES) cpSync(join(ROOT, 'deploy', file), join(folder, 'deploy', file))

  const packages = new Map([
    ...readJson<string[]>(join(build.dist, BUNDLED_FILE)).map((path) => [path, join(ROOT, path)] as const),
    ...installed.map((path) => [path, join(folder, path)] as const),
  ])
  writeFile(join(folder, NOTICES_FILE), noticesOf([...packages.values()]))
  writeFile(join(folder, COMPONENTS_FILE), componentList(build.version, [...packages.keys()]))
  return { architecture, folder, packages }
}

/** Removes npm's record of the packages, which can name the builder's registry, and returns their paths. */
function takeInstalledPackages(folder: string): string[] {
  const record = join(folder, 'node_modules/.package-lock.json')
  const { packages } = readJson<{ packages: object }>(record)
  rmSync(record)
  return Object.keys(packages).filter((path) => existsSync(join(folder, path)))
}

/** Adds the locked Node.js from the npm registry, without its headers and manuals. Returns the package's path. */
function addNode({ work }: Build, folder: string, architecture: Architecture): string {
  const name = `node-linux-${architecture}`
  const path = `node_modules/${name}`
  const { version, integrity } = lockedPackage(path)
  run('npm', ['pack', `${name}@${version}`, '--loglevel=error', '--pack-destination', work])
  const packed = join(work, `${name}-${version}.tgz`)
  if (`sha512-${createHash('sha512').update(readFileSync(packed)).digest('base64')}` !== integrity)
    throw new Error(`${name} ${version} from the registry does not have the checksum in package-lock.json`)

  mkdirSync(join(folder, path))
  const files = ['bin/node', 'LICENSE', 'package.json'].map((file) => `package/${file}`)
  run('tar', ['-xzf', packed, '--no-same-owner', '--strip-components=1', '-C', join(folder, path), ...files])
  symlinkSync(`../${name}/bin/node`, join(folder, 'node_modules/.bin/node'))
  return path
}

/**
 * Replaces the image's links, which need `node` on the PATH, with scripts. RabbitMQ's names are in sbin/, as in
 * RabbitMQ's own archive, so that bin/ can be on the PATH of a machine that has RabbitMQ.
 */
function addLaunchers(folder: string): void {
  const links = join(folder, 'node_modules/.bin')
  rmSync(links, { recursive: true, force: true })
  mkdirSync(links)
  for (const name of readdirSync(join(folder, 'bin'))) {
    const link = join(folder, 'bin', name)
    symlinkSync(join('..', readlinkSync(link)), join(links, name))
    rmSync(link)
    const script = `#!/bin/sh
programs=$(dirname "$(dirname "$(readlink -f "$0")")")/node_modules/.bin
${name === 'warren-perf' ? '' : SERVICE_DEFAULTS}exec "$programs/node" "$programs/${name}" "$@"
`
    writeFile(join(folder, name.startsWith('rabbitmq') ? 'sbin' : 'bin', name), script, 0o755)
  }
}

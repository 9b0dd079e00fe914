// Makes Debian root file systems for containers, which needs root.
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { installDebianPackages } from '@warren/testkit/install'

const EXCLUDED_FOLDERS = ['/usr/share/doc', '/usr/share/man', '/usr/share/locale']
const CA_FILE = '/etc/ssl/certs/ca-certificates.crt'

/** Fills `root` with a minimal Debian 12, and the one further library that Node.js needs. */
export function makeDebianRoot(root: string, packages: readonly string[] = []): void {
  installDebianPackages(['mmdebstrap'])
  const options = [
    '--quiet',
    '--variant=minbase',
    '--aptopt=Acquire::Retries "3"',
    '--dpkgopt=force-unsafe-io',
    ...EXCLUDED_FOLDERS.map((folder) => `--dpkgopt=path-exclude=${folder}/*`),
    ...['libatomic1', ...packages].map((name) => `--include=${name}`),
  ]
  // The private namespace removes the mounts of an interrupted run.
  execFileSync('unshare', ['--mount', 'mmdebstrap', ...options, 'bookworm', root], { stdio: 'inherit' })
}

/**
 * Adds this process's Node.js with npm to /usr/local of `root`, as in the official Node.js image. That npm uses this
 * machine's registry and CA certificates.
 */
export function addNodeJs(root: string): void {
  const local = join(root, 'usr/local')
  mkdirSync(join(local, 'bin'), { recursive: true })
  copyFileSync(process.execPath, join(local, 'bin/node'))
  const npm = realpathSync(execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim())
  cpSync(dirname(dirname(npm)), join(local, 'lib/node_modules/npm'), { recursive: true, dereference: true })
  for (const name of ['npm', 'npx']) symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, join(local, 'bin', name))

  const settings = [`registry=${execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()}`]
  mkdirSync(join(local, 'etc'), { recursive: true })
  if (existsSync(CA_FILE)) {
    copyFileSync(CA_FILE, join(local, 'etc/npm-ca.crt'))
    settings.push('cafile=/usr/local/etc/npm-ca.crt')
  }
  writeFileSync(join(local, 'etc/npmrc'), `${settings.join('\n')}\n`)
}

// The entry point of every npm script, in plain JavaScript for Node 18 or newer. It installs missing packages,
// generates the protobuf code, and then hands over to Node 26 from node_modules.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { generateProto } from './generate/generate-proto.js'
import { hasNode, root, runOnRequiredNode } from './with-node.js'

const [file, ...rest] = process.argv.slice(2)

if (Number(process.versions.node.split('.')[0]) < 18) stop(`Node 18 or newer is needed; this is ${process.version}.`)
if (file === undefined || !existsSync(join(root, file))) {
  stop(`Usage: node scripts/bootstrap.js FILE [ARGUMENT ...]; there is no file '${file ?? ''}' in this clone.`)
}
if (!isInstalled()) install()
generateProto()
process.chdir(root)
runOnRequiredNode([join(root, file), ...rest])

function isInstalled() {
  const lock = join(root, 'package-lock.json')
  const installed = join(root, 'node_modules', '.package-lock.json')
  if (!existsSync(installed) || !hasNode()) return false
  return !existsSync(lock) || (statSync(installed).mtimeMs >= statSync(lock).mtimeMs && hasNativePackages(lock))
}

/** A plain `npm install` on an old Node.js skips the native packages that require a newer one, or removes them. */
function hasNativePackages(lock) {
  const native = Object.entries(JSON.parse(readFileSync(lock, 'utf8')).packages).filter(
    ([, { os, cpu }]) => os?.includes(process.platform) && cpu?.includes(process.arch),
  )
  const present = native.map(([path]) => path).filter((path) => existsSync(join(root, path)))
  // One package of each tool is enough: Linux has one for glibc and one for musl.
  const toolOf = (path) => path.replace(/-(?:gnu|musl)$/, '')
  return native.every(([path, { engines }]) => !engines || present.some((other) => toolOf(other) === toolOf(path)))
}

function install() {
  console.log('Installing what is missing from the npm registry (once; about half a minute) ...')
  // This leaves the lock file unchanged. `npm ci` would reject a lock file that lacks the optional packages of
  // platforms that a registry does not carry.
  const flags = ['--no-save', '--include=dev', '--include=optional', '--no-audit', '--no-fund', '--loglevel=error']
  const preload = `--require ${JSON.stringify(join(root, 'scripts', 'package', 'report-packaged-node.cjs'))}`
  // npm must run on the machine's Node.js, not on the one in node_modules: Debian's npm finds its modules only there.
  const path = (process.env.PATH ?? '')
    .split(delimiter)
    .filter((folder) => !folder.startsWith(join(root, 'node_modules')))
  const result = spawnSync('npm', ['install', ...flags], {
    cwd: root,
    env: { ...process.env, PATH: path.join(delimiter), NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${preload}` },
    stdio: 'inherit',
    shell: process.platform === 'win32',
  })
  if (result.status !== 0) {
    stop('npm install failed; its output above says why. Check the network, then run this again.')
  }
}

function stop(text) {
  console.error(text)
  process.exit(1)
}

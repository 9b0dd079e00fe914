// `npm run soak -- service [NAME...]`: installs a release's files and runs the manual's commands on Debian machines, each
// of which has systemd as its process 1 and no Node.js. It needs root, and reaches only the package registries.
// A name is a group or a part of parts.ts, a page such as `backup.md`, or `recovery.md#ANCHOR` for one of its sections.
// WARREN_RELEASE_FILES names a folder with the output of `npm run package`. Otherwise the run builds the files.
// WARREN_DEBIAN_ROOT names a folder that keeps the machines' root file system for later runs.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installDebianPackages } from '@warren/testkit/install'
import { namespacesRefusal } from '@warren/testkit/network'
import { addNodeJs, makeDebianRoot } from '../containers/debian.ts'
import { GROUPS, partsNamed } from './parts.ts'
import { makeNextPackage, provideRelease, provideReleasedPackages } from './releases/release.ts'
import { makeRepository } from './releases/repository.ts'

/**
 * Its arguments are the run's folder, the name of its cgroup, and the command. The command gets a network without a
 * route to this machine's, and a PID namespace, whose end also ends the machines. Their cgroups are removed afterwards.
 */
const ISOLATE = `folder=$1; cgroup=$1/cgroups$(sed -n 's/^0:://p' /proc/self/cgroup)/$2; shift 2
mkdir "$folder/cgroups" && mount -t cgroup2 cgroup2 "$folder/cgroups" && mkdir "$cgroup" || exit
touch "$folder/outer-network" && mount --bind /proc/self/ns/net "$folder/outer-network" || exit
unshare --net --pid --mount-proc --kill-child "$@" "$cgroup" &
trap 'kill -KILL $!' INT TERM HUP
wait $!; status=$?
for attempt in 1 2 3 4 5 6 7 8 9 10; do find "$cgroup" -depth -type d -delete 2>/dev/null && break; sleep 1; done
exit $status`

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(GROUPS)
const parts = [...new Set(names.flatMap(partsNamed))]
if (names.some((name) => partsNamed(name).length === 0)) {
  console.error('Usage: npm run soak -- service [GROUP | PART | PAGE.md | recovery.md#ANCHOR]...')
  for (const group of Object.keys(GROUPS)) console.error(`  ${group}: ${partsNamed(group).join(', ')}`)
  process.exit(64)
}
if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new Error('this run needs Debian and root')
installDebianPackages(['iproute2'])
const refusal = namespacesRefusal()
if (refusal !== undefined) throw new Error(refusal)

const folder = mkdtempSync(join(tmpdir(), 'warren-service-'))
try {
  process.exitCode = await run()
} finally {
  rmSync(folder, { recursive: true, force: true })
}

async function run(): Promise<number> {
  let stopMachines = (): unknown => undefined
  // Without a handler, a signal would skip the cleanup.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stopMachines())

  const debianRoot = process.env['WARREN_DEBIAN_ROOT'] || join(folder, 'debian')
  if (!existsSync(debianRoot)) makeDebianRoot(debianRoot, ['systemd'])
  const shared = join(folder, 'shared')
  mkdirSync(shared)
  const version = provideRelease(shared)
  if (parts.includes('cluster')) makeNextPackage(shared, version)
  if (parts.includes('upgrade')) provideReleasedPackages(shared)
  if (parts.includes('single')) {
    addNodeJs(join(shared, 'node'))
    makeRepository(join(shared, 'warren.git'))
  }
  const npmCache = execFileSync('npm', ['config', 'get', 'cache'], { encoding: 'utf8' }).trim()
  console.log(`${(performance.now() / 1000).toFixed(0)} s to prepare Debian and the files`)

  const site = { folder, debianRoot, shared, npmCache, version, names, parts }
  const command = [process.execPath, join(import.meta.dirname, 'isolated.ts'), JSON.stringify(site)]
  const args = ['--mount', 'sh', '-c', ISOLATE, 'sh', folder, `warren-service-${process.pid}`, ...command]
  const child = spawn('unshare', args, { stdio: 'inherit' })
  stopMachines = () => child.kill()
  const [exitCode] = await once(child, 'exit')
  return exitCode ?? 1
}

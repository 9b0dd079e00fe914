// `npm run soak -- service`: runs the manual's commands for the systemd service on Debian machines, each of which has
// systemd as its process 1. It needs root, and reaches only the package registries.
// WARREN_DEBIAN_ROOT names a folder that keeps the machines' root file system for later runs.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { installDebianPackages } from '@warren/testkit/install'
import { namespacesRefusal } from '@warren/testkit/network'
import { makeDebianRoot } from '../containers/debian.ts'
import { makeRepository } from './repository.ts'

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
  if (!existsSync(debianRoot)) makeDebianRoot(debianRoot, ['systemd', 'git'])
  const repository = join(folder, 'warren.git')
  const commits = makeRepository(repository)
  const npmCache = execFileSync('npm', ['config', 'get', 'cache'], { encoding: 'utf8' }).trim()
  console.log(`${(performance.now() / 1000).toFixed(0)} s to prepare Debian and the repository`)

  const site = { folder, debianRoot, repository, npmCache, commits }
  const command = [process.execPath, join(import.meta.dirname, 'isolated.ts'), JSON.stringify(site)]
  const args = ['--mount', 'sh', '-c', ISOLATE, 'sh', folder, `warren-service-${process.pid}`, ...command]
  const child = spawn('unshare', args, { stdio: 'inherit' })
  stopMachines = () => child.kill()
  const [exitCode] = await once(child, 'exit')
  return exitCode ?? 1
}

// `npm run soak -- kubernetes [IMAGE_FILE]`: runs the Helm chart and the image on a real kubelet. Without a file from
// `docker save warren`, it builds the image first. Needs Debian and root.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { installDebianPackages } from '@warren/testkit/install'
import { namespacesRefusal } from '@warren/testkit/network'
import { saveImage } from '../docker/image.ts'
import { installPrograms, MACHINE_PROGRAMS, passed } from '../programs.ts'
import { cgroupsRefusal, createCgroups, removeCgroups } from './cgroups.ts'

const refusal = namespacesRefusal() ?? cgroupsRefusal()
if (refusal !== undefined) throw new Error(refusal)
if (!installPrograms(MACHINE_PROGRAMS)) throw new Error('micromamba is missing, or cannot install Kubernetes')
installDebianPackages(['busybox-static', 'containerd', 'containernetworking-plugins', 'iproute2', 'iptables'])

// Ctrl-C also reaches the checks. This process stays to clean up after them.
process.on('SIGINT', () => undefined)
const folder = mkdtempSync(join(tmpdir(), 'warren-pods-'))
try {
  const image = resolve(process.argv[2] ?? join(folder, 'warren.tar'))
  if (process.argv[2] === undefined) {
    await saveImage(folder, image)
    passed('the image is built')
  }

  // The network namespace has no route out, and the end of the checks ends every process and mount in the others.
  const enter = createCgroups(basename(folder))
  const namespaces = ['--net', '--uts', '--cgroup', '--pid', '--mount-proc', '--kill-child']
  // The shell stays as process 1, because it reaps the orphans of containerd.
  const checks = ['sh', '-c', '"$@"; exit', 'sh', process.execPath, join(import.meta.dirname, 'isolated.ts')]
  const command = ['setpriv', '--pdeathsig', 'KILL', 'unshare', ...namespaces, ...checks, folder, image]
  process.exitCode = spawnSync('sh', ['-ec', `${enter}; exec "$@"`, 'sh', ...command], { stdio: 'inherit' }).status ?? 1
} finally {
  removeCgroups(basename(folder))
  rmSync(folder, { recursive: true, force: true })
}

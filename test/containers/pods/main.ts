// `npm run soak -- kubernetes [IMAGE_FILE...]`: runs the Helm chart and the image on a real kubelet. Without files
// from `docker save` with warren:latest and the last release's warren:VERSION, it builds both. Needs Debian and root.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { installDebianPackages } from '@warren/testkit/install'
import { namespacesRefusal } from '@warren/testkit/network'
import { saveImages } from '../docker/image.ts'
import { installPrograms, MACHINE_PROGRAMS, passed } from '../programs.ts'
import { cgroupsRefusal, createCgroups, removeCgroups } from './cgroups.ts'
import { extractLastRelease, lastReleaseIn } from './last-release.ts'

const refusal = namespacesRefusal() ?? cgroupsRefusal()
if (refusal !== undefined) throw new Error(refusal)
if (!installPrograms(MACHINE_PROGRAMS)) throw new Error('micromamba is missing, or cannot install Kubernetes')
installDebianPackages(['busybox-static', 'containerd', 'containernetworking-plugins', 'iproute2', 'iptables'])

// Ctrl-C also reaches the checks. This process stays to clean up after them.
process.on('SIGINT', () => undefined)
const folder = mkdtempSync(join(tmpdir(), 'warren-pods-'))
try {
  extractLastRelease(folder)
  const images = process.argv.slice(2).map((file) => resolve(file))
  if (images.length === 0) {
    const file = join(folder, 'warren.tar')
    await saveImages(folder, file, lastReleaseIn(folder))
    images.push(file)
    passed('the images are built')
  }

  // The network namespace has no route out, and the end of the checks ends every process and mount in the others.
  const enter = createCgroups(basename(folder))
  const namespaces = ['--net', '--uts', '--cgroup', '--pid', '--mount-proc', '--kill-child']
  // The shell stays as process 1, because it reaps the orphans of containerd.
  const checks = ['sh', '-c', '"$@"; exit', 'sh', process.execPath, join(import.meta.dirname, 'isolated.ts')]
  const command = ['setpriv', '--pdeathsig', 'KILL', 'unshare', ...namespaces, ...checks, folder, ...images]
  process.exitCode = spawnSync('sh', ['-ec', `${enter}; exec "$@"`, 'sh', ...command], { stdio: 'inherit' }).status ?? 1
} finally {
  removeCgroups(basename(folder))
  rmSync(folder, { recursive: true, force: true })
}

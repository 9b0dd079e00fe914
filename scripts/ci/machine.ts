// Checks and prepares the machine for the steps of a run.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmdirSync } from 'node:fs'
import { installDebianPackages } from '@warren/testkit/install'
import { buildBundle } from '@warren/testkit/nodes'
import type { Requirement, Step } from './step.ts'

/** The steps share one list, because two runs of `apt-get update` at once would fail on their lock. */
const DEBIAN_PACKAGES = [
  'chromium-headless-shell',
  'e2fsprogs',
  'gcc',
  'haproxy',
  'iproute2',
  'libc6-dev',
  'mmdebstrap',
  'mosquitto',
  'mosquitto-clients',
  'nftables',
  'openssl',
  'procps',
  'prometheus',
  'python3-paho-mqtt',
  'python3-pika',
  'python3-qpid-proton',
  'python3-stomp',
  'rabbitmq-server',
  'slapd',
  'tcpdump',
]

const REQUIREMENTS: readonly { name: Requirement; text: string; isMet(): boolean }[] = [
  {
    name: 'debian',
    text: 'Debian, from which CI installs packages',
    isMet: () => existsSync('/etc/os-release') && /^ID=debian$/m.test(readFileSync('/etc/os-release', 'utf8')),
  },
  {
    name: 'debian',
    text: 'root, with permission to create namespaces (in a container, use --privileged)',
    isMet: () => spawnSync('unshare', ['--mount', '--net', 'true']).status === 0,
  },
  {
    name: 'micromamba',
    text: 'micromamba on the PATH, with which CI installs programs from conda-forge',
    isMet: () => spawnSync('micromamba', ['--version']).status === 0,
  },
  { name: 'loopDevice', text: 'a free loop device, and ext4 in the kernel', isMet: hasLoopDevice },
]

export function hasLoopDevice(): boolean {
  const { status, stdout } = spawnSync('losetup', ['--find'], { encoding: 'utf8' })
  return status === 0 && existsSync(stdout.trim()) && readFileSync('/proc/filesystems', 'utf8').includes('ext4')
}

/** Returns a line for each requirement that the machine lacks and that CI cannot install. */
export function missingRequirements(steps: readonly Step[]): string[] {
  return REQUIREMENTS.flatMap(({ name, text, isMet }) => {
    const affected = steps.filter(({ needs }) => needs?.includes(name)).map((step) => step.name)
    return affected.length === 0 || isMet() ? [] : [`Missing: ${text}. Needed by: ${affected.join(', ')}.`]
  })
}

/** Installs the packages of the steps, and returns a function that gives the environment of each. */
export function prepareMachine(steps: readonly Step[]): (step: Step) => NodeJS.ProcessEnv {
  // The tests of real processes use some of the frameworks' clients too.
  const hasFrameworks = steps.some(({ name }) => /^(frameworks|thread-sockets|changed-tests|processes-\d+)$/.test(name))
  if (steps.some(({ needs }) => needs?.includes('debian')))
    installDebianPackages([...DEBIAN_PACKAGES, ...(hasFrameworks ? frameworkPackages() : [])])
  const tmpfs = steps.some(({ usesTmpfs }) => usesTmpfs) ? mountTmpfs() : undefined
  const bundle = steps.some(({ usesPackageBundle }) => usesPackageBundle) ? packageBundle() : undefined

  return (step) => ({
    ...process.env,
    WARREN_NO_SKIPS: '1',
    ...(step.usesTmpfs && { TMPDIR: tmpfs }),
    ...(step.usesPackageBundle && { WARREN_BUNDLE: bundle }),
    ...step.env,
  })
}

function frameworkPackages(): string[] {
  const args = ['run', '--silent', 'soak', '--', 'frameworks', '--missing-packages']
  return execFileSync('npm', args, { encoding: 'utf8' }).match(/\S+/g) ?? []
}

function mountTmpfs(): string {
  // The name is short, because the length of a socket's path is limited.
  const folder = execFileSync('mktemp', ['-d', '/tmp/XXX'], { encoding: 'utf8' }).trim()
  // The size is only an upper limit, and is large enough not to raise a disk alarm.
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64g,mode=1777', 'tmpfs', folder])
  process.once('exit', () => {
    if (spawnSync('umount', ['--lazy', folder]).status === 0) rmdirSync(folder)
  })
  return folder
}

/** The steps cannot share `dist/`, which may be older than the sources. */
function packageBundle(): string {
  const { dist, remove } = buildBundle({ isAsShipped: true })
  process.once('exit', remove)
  return dist
}

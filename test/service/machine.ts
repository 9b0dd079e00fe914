// A Debian machine with systemd as its process 1. It has its own files, host name and address.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '@warren/testkit/nodes'

/** The parts that all machines share. */
export interface Site {
  readonly folder: string
  readonly debianRoot: string
  /** The machines have this folder at /srv/shared. */
  readonly shared: string
  readonly npmCache: string
  readonly cgroup: string
  readonly version: string
  /** The words of the command line, and the parts that they select. */
  readonly names: readonly string[]
  readonly parts: readonly string[]
}

const HOSTS = [
  ...([
    'node-1',
    'node-2',
    'node-3',
    'single',
    'balancer',
    'package',
    'archive',
    'neighbour',
    'own-package',
    'own-archive',
    'upgraded',
  ] as const),
  // The manual's further machines.
  ...(['stage-1', 'stage-2', 'stage-3', 'east-1', 'east-3', 'west-1', 'old-1', 'new-1', 'new-2'] as const),
] as const
type Host = (typeof HOSTS)[number]

const BRIDGE = 'machines'
/**
 * Without an address of its own, a bridge takes the lowest one of its ports. That changes when a machine is booted or
 * destroyed, and the other machines' packets to this process are then lost until their ARP entries expire.
 */
const BRIDGE_MAC_ADDRESS = '02:00:00:00:00:fe'
const OUTER_NETWORK = '/var/outer-network'
/** Only these programs use the real machine's network. Scripts of the same name precede them on the PATH. */
const REGISTRY_CLIENTS = {
  npm: `exec nsenter --net=${OUTER_NETWORK} /usr/local/bin/npm "$@"`,
  // The scripts of a package must see the machine's own network, and a package in a file needs no other.
  'apt-get': `case $* in
      update*) exec nsenter --net=${OUTER_NETWORK} /usr/bin/apt-get "$@" ;;
      *.deb) ;;
      install*) nsenter --net=${OUTER_NETWORK} /usr/bin/apt-get --download-only "$@" || exit ;;
    esac
    exec /usr/bin/apt-get "$@"`,
}
const ENVIRONMENT = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  DEBIAN_FRONTEND: 'noninteractive',
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_update_notifier: 'false',
}
const JOURNAL_LINES = 40
/** A script can install packages on a busy machine. */
export const WAIT_MS = 900_000

const ip = (words: string): unknown => execFileSync('ip', words.split(' '))
const addressOf = (host: Host): string => `10.0.0.${HOSTS.indexOf(host) + 1}`
/** A host keeps it on a new machine, which would otherwise be unreachable until the old ARP entries expire. */
const macAddressOf = (host: Host): string => `02:00:00:00:01:${HOSTS.indexOf(host).toString(16).padStart(2, '0')}`

/** Creates the machines' network in the namespace of this process, which can then reach them. */
export function makeNetwork(): void {
  ip(`link add ${BRIDGE} address ${BRIDGE_MAC_ADDRESS} up type bridge`)
  ip(`address add 10.0.0.254/24 dev ${BRIDGE}`)
}

export class Machine {
  static readonly running = new Set<Machine>()
  readonly host: Host
  readonly address: string
  /** The parent of systemd. */
  readonly #process: ChildProcess
  /** The variables that the manual asks its reader to set. */
  readonly #variables: Readonly<Record<string, string>>
  #systemdPid = ''

  private constructor(site: Site, host: Host) {
    this.host = host
    this.address = addressOf(host)
    this.#variables = { VERSION: site.version, ARCH: process.arch }
    const folder = mkdtempSync(join(site.folder, `${host}-`))
    const cgroup = mkdtempSync(join(site.cgroup, `${host}-`))
    mkdirSync(site.npmCache, { recursive: true })
    const mounts = [
      [site.shared, '/srv/shared'],
      [site.npmCache, '/root/.npm'],
      [join(site.folder, 'outer-network'), OUTER_NETWORK],
    ]
    const unshare = ['unshare', '--mount', '--pid', '--net', '--uts', '--ipc', '--cgroup', '--kill-child']
    const boot = ['sh', join(import.meta.dirname, 'boot.sh'), folder, site.debianRoot, host, ...mounts.flat()]
    const inCgroup = ['-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup]
    this.#process = spawn('sh', [...inCgroup, ...unshare, ...boot], { stdio: ['ignore', 'ignore', 'inherit'] })
  }

  /** The files of the release are in /root, as after a download. */
  static async boot(site: Site, host: Host): Promise<Machine> {
    const machine = new Machine(site, host)
    await machine.#awaitSystemd()
    Machine.running.add(machine)

    const link = `link${machine.#systemdPid}`
    const peer = `name eth0 address ${macAddressOf(host)} netns ${machine.#systemdPid}`
    ip(`link add ${link} up master ${BRIDGE} type veth peer ${peer}`)
    for (const words of ['link set lo up', 'link set eth0 up', `address add ${machine.address}/24 dev eth0`])
      execFileSync('nsenter', ['--target', machine.#systemdPid, '--net', 'ip', ...words.split(' ')])
    const hosts = HOSTS.map((name) => `${addressOf(name)} ${name}\n`)
    await machine.write('/etc/hosts', `127.0.0.1 localhost\n${hosts.join('')}`)

    await machine.addRegistryClient('apt-get')
    await machine.run('ln -s /srv/shared/release/* .')
    return machine
  }

  async addRegistryClient(name: keyof typeof REGISTRY_CLIENTS): Promise<void> {
    await this.write(`/usr/local/sbin/${name}`, `#!/bin/sh\n${REGISTRY_CLIENTS[name]}\n`)
    await this.run(`chmod +x /usr/local/sbin/${name}`)
  }

  /** Runs a script as root in /root. Resolves with its standard output, and rejects when one of its commands fails. */
  run(script: string, variables: Readonly<Record<string, string>> = {}, input = ''): Promise<string> {
    const options = { env: { ...ENVIRONMENT, ...this.#variables, ...variables }, timeout: WAIT_MS }
    return new Promise((resolve, reject) => {
      const child = execFile('nsenter', this.#enter(script), options, (error, stdout, stderr) => {
        if (error === null) resolve(stdout)
        else reject(new Error(`${this.host}: ended with ${error.code ?? error.signal}:\n${script}\n${stdout}${stderr}`))
      })
      // A script that exits without reading its input is checked by its exit code.
      child.stdin?.on('error', () => undefined).end(input)
    })
  }

  /** Starts a script like `run`, as the leader of a process group. */
  start(script: string, input: string): ChildProcess {
    const child = spawn('nsenter', this.#enter(script), { env: { ...ENVIRONMENT, ...this.#variables }, detached: true })
    child.stdin.on('error', () => undefined).end(input)
    return child
  }

  async write(file: string, text: string): Promise<void> {
    await this.run('cat >"$FILE"', { FILE: file }, text)
  }

  journal(): Promise<string> {
    return this.run(
      `journalctl --no-pager --unit 'warren*' --unit haproxy --unit rabbitmq-server --lines ${JOURNAL_LINES}`,
    )
  }

  /** Ends every process of the machine at once, as a power failure does. */
  async destroy(): Promise<void> {
    Machine.running.delete(this)
    ip(`link delete link${this.#systemdPid}`)
    const exited = once(this.#process, 'exit')
    this.#process.kill('SIGKILL')
    await exited
  }

  /** The arguments of nsenter. */
  #enter(script: string): readonly string[] {
    const namespaces = ['--target', this.#systemdPid, '--mount', '--pid', '--net', '--uts', '--ipc']
    return [...namespaces, 'env', '--chdir=/root', 'bash', '--norc', '-e', '-u', '-o', 'pipefail', '-c', script]
  }

  async #awaitSystemd(): Promise<void> {
    const { pid } = this.#process
    const hasBooted = async (): Promise<boolean> => {
      if (this.#process.exitCode !== null) return true
      this.#systemdPid = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()
      // Until boot.sh has become systemd, a command would see the files of the real machine.
      if (readFileSync(`/proc/${this.#systemdPid}/comm`, 'utf8') !== 'systemd\n') return false
      await this.run('systemctl start multi-user.target')
      return true
    }
    await until(`${this.host} has booted`, hasBooted, WAIT_MS)
    if (this.#process.exitCode !== null) throw new Error(`${this.host} did not boot`)
  }
}

// A private Docker Engine. Its images, socket and client settings are in one folder, and its processes and mounts are in
// namespaces of their own, so it neither sees nor disturbs an engine that is installed on the machine.
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { installDebianPackages } from '@warren/testkit/install'
import { until } from '@warren/testkit/nodes'
import { ROOT, run, WAIT_MS } from '../programs.ts'

const COMPOSE_PREFIX = join(ROOT, '.warren/docker')
const COMPOSE = join(COMPOSE_PREFIX, 'bin/docker-compose')
/** Later versions of Compose need a newer API than Debian's engine has. */
const COMPOSE_PACKAGE = 'docker-compose=2.40'
const POLL_MS = 250
/** The engine kills a container that has not stopped after ten seconds. */
const STOP_MS = 30_000
/** A private /run hides the machine's own containerd. The end of the first process ends all the others. */
const ISOLATED = [
  ...['setpriv', '--pdeathsig', 'KILL', 'unshare', '--mount', '--pid', '--mount-proc', '--kill-child'],
  ...['sh', '-c', 'mount -t tmpfs none /run && mount --make-rshared / && exec "$@"', 'sh'],
]

/**
 * `machine`: the engine leaves the network as it is, and only `--network host` connects a container.
 * `own`: the engine creates bridges and firewall rules, so the caller must be in a network namespace of its own.
 */
type Network = 'machine' | 'own'

export function installCompose(): void {
  if (existsSync(COMPOSE)) return
  const args = ['create', '-qy', '-p', COMPOSE_PREFIX, '--override-channels', '-c', 'conda-forge', COMPOSE_PACKAGE]
  execFileSync('micromamba', args, { stdio: ['ignore', 'ignore', 'inherit'] })
}

/** Most conditions start a `docker` process, so they are checked only a few times a second. */
export function waitFor(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  return until(what, () => sleep(POLL_MS).then(condition), WAIT_MS)
}

export class Engine {
  /** In this environment, `docker` and `docker compose` use this engine. */
  readonly environment: NodeJS.ProcessEnv
  readonly #folder: string
  readonly #cgroup: string
  #daemon: ChildProcess | undefined

  /** A later engine with the same folder has the same images. The folder's path must be short enough for a socket. */
  constructor(folder: string) {
    this.#folder = folder
    this.#cgroup = basename(folder)
    this.environment = {
      PATH: [join(folder, 'bin'), process.env['PATH'], '/usr/sbin'].join(delimiter),
      HOME: folder,
      DOCKER_HOST: `unix://${join(folder, 'docker.sock')}`,
      DOCKER_CONFIG: join(folder, 'client'),
    }
  }

  async start(network: Network): Promise<void> {
    installDebianPackages(['docker.io', 'iproute2'])
    this.#link('/usr/bin/docker', 'bin', 'docker')
    if (existsSync(COMPOSE)) this.#link(COMPOSE, 'client/cli-plugins', 'docker-compose')
    const settings = join(this.#folder, 'daemon.json')
    writeFileSync(settings, JSON.stringify(this.#settings(network)))

    const logFile = join(this.#folder, 'dockerd.log')
    const log = openSync(logFile, 'w')
    // A machine that is itself a container may not lower the score.
    const [program = '', ...args] = [...ISOLATED, 'dockerd', '--config-file', settings, '--oom-score-adjust', '0']
    const daemon = spawn(program, args, { env: this.environment, stdio: ['ignore', log, log] })
    this.#daemon = daemon
    const responds = (): Promise<boolean> => this.docker('version').then(Boolean, () => false)
    await waitFor('the Docker Engine responds', async () => daemon.exitCode !== null || (await responds()))
    assert.equal(daemon.exitCode, null, readFileSync(logFile, 'utf8'))
  }

  /** Resolves with standard output, without its last line end. */
  async docker(...args: string[]): Promise<string> {
    return (await run(['docker', ...args], this.environment)).trimEnd()
  }

  /** Ends the engine and its containers, and removes their cgroups. */
  async stop(): Promise<void> {
    const daemon = this.#daemon
    if (daemon?.exitCode === null && daemon.signalCode === null) {
      const exited = once(daemon, 'exit')
      // `unshare` does not pass signals on to the daemon, which is its only child.
      const child = Number(readFileSync(`/proc/${daemon.pid}/task/${daemon.pid}/children`, 'utf8'))
      if (child > 0) process.kill(child, 'SIGTERM')
      const timer = setTimeout(() => daemon.kill('SIGKILL'), STOP_MS)
      await exited
      clearTimeout(timer)
    }
    const groups = `/sys/fs/cgroup/${this.#cgroup} /sys/fs/cgroup/*/${this.#cgroup}`
    execFileSync('sh', [
      '-c',
      `for group in ${groups}; do find "$group" -depth -type d -delete 2>/dev/null; done; true`,
    ])
  }

  #settings(network: Network): object {
    const files = Number(execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' }))
    return {
      hosts: [this.environment['DOCKER_HOST']],
      'data-root': join(this.#folder, 'data'),
      'deprecated-key-path': join(this.#folder, 'key.json'),
      'cgroup-parent': `/${this.#cgroup}`,
      'exec-opts': ['native.cgroupdriver=cgroupfs'],
      'default-ulimits': { nofile: { Name: 'nofile', Soft: files, Hard: files } },
      ...(network === 'machine' && { bridge: 'none', iptables: false, 'ip-forward': false, 'ip-masq': false }),
    }
  }

  #link(target: string, folder: string, name: string): void {
    const path = join(this.#folder, folder, name)
    mkdirSync(join(this.#folder, folder), { recursive: true })
    if (!existsSync(path)) symlinkSync(target, path)
  }
}

// The cluster that the pages for operators assume: the package on the machines node-1, node-2 and node-3.
import { Machine, type Site } from '../machine.ts'
import { example } from '../manual.ts'
import { INSTALL_PACKAGE } from '../service.ts'

export type Three = readonly [Machine, Machine, Machine]

export const DATA = '/var/lib/warren'
export const COOKIE = `${DATA}/.erlang.cookie`
/** Ends the node as a crash does, and keeps systemd from restarting it. */
export const KILL = 'systemctl kill --signal KILL warren 2>/dev/null || true; systemctl stop warren'
/** The pages call these programs, which a minimal Debian lacks. */
const INSTALL_TOOLS = 'apt-get update -qq && apt-get install -qq --no-install-recommends curl openssl'
/** The files that a page or its test can change. */
const CHANGEABLE = 'etc/warren etc/hosts etc/hostname usr/local/bin var/backups var/tmp'
const SAVE = `tar -C / -cf /var/cache/installed.tar ${CHANGEABLE}`
const RESET = `${KILL}
  find ${DATA} /root -mindepth 1 -maxdepth 1 ! -name .npm -exec rm -r {} +
  cd / && rm -rf ${CHANGEABLE} && tar -xpf /var/cache/installed.tar
  hostname --file /etc/hostname && systemctl daemon-reload
  journalctl --quiet --rotate --vacuum-size 1`

/** Boots a machine, and installs the service as the manual says. */
export async function bootWithService(site: Site, host: Machine['host']): Promise<Machine> {
  const machine = await Machine.boot(site, host)
  await machine.run(example('install.md', 'Running as a systemd service'))
  return machine
}

/** Boots a machine, and installs the service without starting it. */
export async function bootStopped(site: Site, host: Machine['host']): Promise<Machine> {
  const machine = await Machine.boot(site, host)
  await machine.run(`systemctl mask warren\n${INSTALL_PACKAGE}\nsystemctl unmask warren`)
  return machine
}

export async function installCookie(machine: Machine, cookie: string): Promise<void> {
  await machine.run(`cat | install -m 400 -o warren -g warren /dev/stdin ${COOKIE}`, {}, cookie)
}

export async function onEach(machines: readonly Machine[], script: string): Promise<void> {
  await Promise.all(machines.map((machine) => machine.run(script)))
}

/** Joins two new nodes to the first. */
export async function formCluster([first, ...others]: Three): Promise<void> {
  for (const machine of others) await machine.run(`ctl join_cluster rabbit@${first.host}`)
}

/** The pages share the machines, which are booted on first use. */
export class ThreeNodes {
  readonly #site: Site
  #machines: Promise<Three> | undefined

  constructor(site: Site) {
    this.#site = site
  }

  /** Resolves with a new cluster that has no trace of the previous page. */
  async fresh(): Promise<Three> {
    this.#machines ??= this.#install()
    const machines = await this.#machines
    const start = async (machine: Machine): Promise<void> => {
      await machine.run(RESET)
      await installCookie(machine, 'THECOOKIEOFTHETHREENODES')
      await machine.run('systemctl start warren')
    }
    await Promise.all(machines.map(start))
    await formCluster(machines)
    return machines
  }

  async destroy(): Promise<void> {
    for (const machine of (await this.#machines) ?? []) await machine.destroy()
  }

  #install(): Promise<Three> {
    const install = async (host: Machine['host']): Promise<Machine> => {
      const machine = await bootWithService(this.#site, host)
      await machine.run(SAVE)
      return machine
    }
    const first = install('node-1').then((machine) => machine.run(INSTALL_TOOLS).then(() => machine))
    return Promise.all([first, install('node-2'), install('node-3')])
  }
}

// Gives each node a network namespace of its own, with two subnets. `cluster` links the nodes and can be cut. `clients`
// links each node with this process and is never cut.
//
// NETNS-1 A cut direction drops frames silently, by sending them to an unused hardware address. There is no error, RST
// or ICMP message.
// NETNS-2 Every name contains this process's id, and the next run removes the leftovers of a dead process.
import { execFile, execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import type { RelayRoute } from '../relay/index.ts'

const HOSTS_FOLDER = '/etc/netns'
const PREFIX = 'warren-'
const OURS = /^warren-(?<pid>\d+)-/
const OUR_LINK = /^w(?<pid>\d+)-/
const NODES_MAX = 9
/** RFC 2544 reserves this range for benchmarks, so it is not routed. */
const CLUSTER_NET = '198.18'
const CLIENT_NET = '198.19'
const IP_MS = 20_000
/** The relay's address for a node ends with the node's number plus this. */
const RELAYED = 100

/** Returns why namespaces cannot be created on this machine, or undefined if they can. */
export function namespacesRefusal(): string | undefined {
  if (process.platform !== 'linux') return 'network namespaces are a thing of Linux'
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  const probe = `${PREFIX}${process.pid}-probe`
  try {
    execFileSync('ip', ['netns', 'add', probe], { stdio: 'pipe', timeout: IP_MS })
    execFileSync('ip', ['link', 'add', 'probe', 'netns', probe, 'type', 'bridge'], { stdio: 'pipe', timeout: IP_MS })
    return undefined
  } catch (error) {
    return `network namespaces cannot be made: ${error instanceof Error ? error.message.trim() : String(error)}`
  } finally {
    deleteNamespace(probe)
  }
}

/** A test that needs namespaces calls this first. */
export function skipWithoutNamespaces(context: { skip(condition: boolean, note?: string): void }): void {
  const refusal = namespacesRefusal()
  context.skip(refusal !== undefined, refusal)
}

export class Namespaces {
  readonly count: number
  /** The third byte of both subnets. */
  readonly #third: number
  readonly #name: string
  readonly #link: string
  readonly #onExit = (): void => this.removeNow()

  private constructor(count: number) {
    this.count = count
    this.#third = freeSubnet()
    // The subnet distinguishes the instances of one process. A link name has at most 15 characters.
    this.#name = `${PREFIX}${process.pid}-${this.#third}-`
    this.#link = `w${process.pid}-${this.#third}`
  }

  /** Namespaces 1 to `count`, in which the hosts `hostName(1)` .. resolve to the addresses of the cluster's subnet. */
  static async create(count: number): Promise<Namespaces> {
    if (count < 1 || count > NODES_MAX) throw new Error(`between 1 and ${NODES_MAX} namespaces can be made`)
    sweep()
    const namespaces = new Namespaces(count)
    process.once('exit', namespaces.#onExit)
    try {
      await namespaces.#build()
    } catch (error) {
      namespaces.remove()
      throw error
    }
    return namespaces
  }

  hostName(number: number): string {
    return `warren${number}`
  }

  /** The address at which this process reaches listeners in namespace `number`. */
  clientAddress(number: number): string {
    return `${CLIENT_NET}.${this.#third}.${number}`
  }

  /** The prefix of a command that is to run in namespace `number`, or beside the bridge that links the nodes. */
  launcher(number: number | 'hub'): readonly string[] {
    return ['ip', 'netns', 'exec', this.#namespace(number)]
  }

  /** From now on exactly these (from, to) directions lose every packet. */
  async setLoss(isLost: (from: number, to: number) => boolean): Promise<void> {
    await Promise.all(
      this.#numbers().map((from) => {
        const others = this.#numbers().filter((to) => to !== from)
        const lines = others.map((to) => {
          const hardware = isLost(from, to) ? nobodysHardware(to) : clusterHardware(to)
          return `neigh replace ${this.#clusterAddress(to)} lladdr ${hardware} dev cluster nud permanent`
        })
        return ip(this.#namespace(from), lines)
      }),
    )
  }

  /** From now on a firewall answers the packets of exactly these (from, to) directions with a RST. Needs `nft`. */
  setRejection(isRejected: (from: number, to: number) => boolean): void {
    for (const to of this.#numbers()) {
      const senders = this.#numbers().filter((from) => from !== to && isRejected(from, to))
      // The firewall's own resets must arrive.
      const rules = senders.map(
        (from) => `ip saddr ${this.#clusterAddress(from)} tcp flags & rst == 0 reject with tcp reset`,
      )
      const chain = ['table ip warren {', 'chain input {', 'type filter hook input priority 0', ...rules, '}', '}']
      const input = ['flush ruleset', ...chain, ''].join('\n')
      execFileSync('ip', ['netns', 'exec', this.#namespace(to), 'nft', '-f', '-'], { input, timeout: IP_MS })
    }
  }

  /** Kills the namespace's processes and deletes it, as a container runtime does. Its addresses vanish for good. */
  destroy(number: number): void {
    deleteNamespace(this.#namespace(number))
  }

  /**
   * Resolves the host names in these (from, to) directions to addresses of the hub, where the caller starts a relay.
   * `setLoss` does not affect relayed connections.
   */
  async routeThroughHub(isRelayed: (from: number, to: number) => boolean): Promise<readonly RelayRoute[]> {
    const routes = this.#numbers().map((number) => ({
      listen: this.#clusterAddress(RELAYED + number),
      target: this.#clusterAddress(number),
    }))
    const addresses = routes.map(({ listen }) => `address add ${listen}/24 dev cluster`)
    await ip(this.#namespace('hub'), addresses)

    for (const from of this.#numbers()) this.#writeHosts(from, (to) => isRelayed(from, to))
    return routes
  }

  /** Connects or disconnects a node's cluster link. A disconnected node cannot even send a RST. */
  async plug(number: number, isUp: boolean): Promise<void> {
    await ip(this.#namespace('hub'), [`link set ${this.#link}a${number} ${isUp ? 'up' : 'down'}`])
  }

  /** Limits the rate at which a node receives from the others, with a buffer of 100 ms. Returns a function that undoes it. */
  limitLink(number: number, megabitsPerSecond: number): () => void {
    const tc = (verb: string, ...rest: readonly string[]): void => {
      const device = ['dev', `${this.#link}a${number}`, 'root']
      execFileSync('tc', ['-n', this.#namespace('hub'), 'qdisc', verb, ...device, ...rest], { timeout: IP_MS })
    }
    tc('add', 'tbf', 'rate', `${megabitsPerSecond}mbit`, 'burst', '16kb', 'latency', '100ms')
    return () => tc('delete')
  }

  /** Also ends the processes that still run in the namespaces. */
  remove(): void {
    process.off('exit', this.#onExit)
    this.removeNow()
  }

  /** The synchronous form, for the exit handler. */
  removeNow(): void {
    for (const part of [...this.#numbers(), 'hub'] as const) deleteNamespace(this.#namespace(part))
    // The kernel frees a namespace later, but deleting one end of a link removes the other at once.
    for (const end of [...this.#numbers(), '']) quietly('ip', ['link', 'delete', `${this.#link}b${end}`])
  }

  async #build(): Promise<void> {
    const numbers = this.#numbers()
    const [link, hub] = [this.#link, this.#namespace('hub')]
    for (const number of numbers) this.#writeHosts(number)
    await ip(undefined, [
      ...[...numbers.map((number) => this.#namespace(number)), hub].map((name) => `netns add ${name}`),
      `link add cluster netns ${hub} type bridge`,
      `link add ${link}b type bridge`,
      `address add ${CLIENT_NET}.${this.#third}.254/24 dev ${link}b`,
      `link set ${link}b up`,
      ...numbers.flatMap((number) => [
        `link add ${link}a${number} netns ${hub} type veth peer name cluster netns ${this.#namespace(number)}`,
        `link add ${link}b${number} type veth peer name clients netns ${this.#namespace(number)}`,
        `link set ${link}b${number} master ${link}b up`,
      ]),
    ])
    const plugs = numbers.map((number) => `link set ${link}a${number} master cluster up`)
    await ip(hub, ['link set cluster up', ...plugs])
    for (const number of numbers) {
      await ip(this.#namespace(number), [
        'link set lo up',
        `link set cluster address ${clusterHardware(number)}`,
        `address add ${this.#clusterAddress(number)}/24 dev cluster`,
        `address add ${this.clientAddress(number)}/24 dev clients`,
        'link set cluster up',
        'link set clients up',
      ])
    }
    await this.setLoss(() => false)
  }

  #writeHosts(number: number, isRelayed: (to: number) => boolean = () => false): void {
    const folder = join(HOSTS_FOLDER, this.#namespace(number))
    mkdirSync(folder, { recursive: true })
    const addressOf = (to: number): string => this.#clusterAddress(isRelayed(to) ? RELAYED + to : to)
    const lines = this.#numbers().map((other) => `${addressOf(other)} ${this.hostName(other)}`)
    // Erlang's tools resolve this machine's own name.
    writeFileSync(join(folder, 'hosts'), [`127.0.0.1 localhost ${hostname()}`, ...lines, ''].join('\n'))
  }

  #clusterAddress(number: number): string {
    return `${CLUSTER_NET}.${this.#third}.${number}`
  }

  #namespace(part: number | 'hub'): string {
    return `${this.#name}${part}`
  }

  #numbers(): number[] {
    return Array.from({ length: this.count }, (_, i) => i + 1)
  }
}

/** Locally administered unicast addresses. */
function clusterHardware(number: number): string {
  return `02:57:00:00:00:0${number}`
}

function nobodysHardware(number: number): string {
  return `02:57:ff:00:00:0${number}`
}

/** Finds a subnet that no interface uses. Concurrent runs start their search at different places. */
function freeSubnet(): number {
  const taken = new Set<string>()
  for (const addresses of Object.values(networkInterfaces()))
    for (const { address } of addresses ?? []) taken.add(address.split('.').slice(0, 3).join('.'))
  for (let i = 0; i < 256; i += 1) {
    const third = (process.pid + i) % 256
    if (!taken.has(`${CLIENT_NET}.${third}`)) return third
  }
  throw new Error(`all subnets of ${CLIENT_NET}.0.0/16 are taken`)
}

/** Removes the leftovers of dead processes: namespaces and their processes, links and hosts files. */
function sweep(): void {
  const namespaces = new Set(existsSync('/run/netns') ? readdirSync('/run/netns') : [])
  if (existsSync(HOSTS_FOLDER)) for (const name of readdirSync(HOSTS_FOLDER)) namespaces.add(name)
  for (const name of namespaces) if (isLeftOver(OURS.exec(name))) deleteNamespace(name)
  for (const name of readdirSync('/sys/class/net'))
    if (isLeftOver(OUR_LINK.exec(name))) quietly('ip', ['link', 'delete', name])
}

/** Whether the name contains the id of a dead process. */
export function isLeftOver(match: RegExpExecArray | null): boolean {
  const pid = match?.groups?.['pid']
  if (pid === undefined) return false
  try {
    // The state follows the name in parentheses. A killed process is a zombie until its parent reaps it.
    return readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .startsWith('Z')
  } catch {
    return true
  }
}

function deleteNamespace(name: string): void {
  for (const pid of quietly('ip', ['netns', 'pids', name]).split('\n')) {
    if (pid !== '') quietly('kill', ['-KILL', pid])
  }
  quietly('ip', ['netns', 'delete', name])
  rmSync(join(HOSTS_FOLDER, name), { recursive: true, force: true })
}

/** Returns standard output, or nothing on a failure: the object to remove may not exist. */
function quietly(program: string, args: readonly string[]): string {
  try {
    return execFileSync(program, args, { stdio: 'pipe', timeout: IP_MS }).toString()
  } catch {
    return ''
  }
}

/** Runs lines of `ip -batch` in a namespace, or on the host. */
function ip(namespace: string | undefined, lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return Promise.resolve()
  const args = [...(namespace === undefined ? [] : ['-n', namespace]), '-batch', '-']
  return new Promise((resolve, reject) => {
    const child = execFile('ip', args, { timeout: IP_MS }, (error, _stdout, stderr) => {
      if (error === null) resolve()
      else reject(new Error(`ip ${args.join(' ')}: ${stderr.trim() || error.message}`))
    })
    child.stdin?.end(`${lines.join('\n')}\n`)
  })
}

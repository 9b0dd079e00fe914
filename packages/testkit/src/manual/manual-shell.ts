/** Runs the examples of a manual page in a shell, against its own cluster of three nodes. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { delimiter, dirname, join, resolve } from 'node:path'
import type { CodeBlock } from '../markdown/index.ts'
import { freePort, type LocalNode, launcherFile, type ProcessCluster, startCluster, until } from '../nodes/index.ts'
import { missingLine } from './shown-output.ts'

const ROOT = resolve(import.meta.dirname, '../../../..')
const COMMAND_MS = 90_000
const PROMPT = '$ '
/** Marks a code block whose command keeps running while the next example runs in another terminal. */
const GOES_ON = 'goes on'
/** The data folder of the systemd service in the manual. Each node stands for one such machine. */
const SERVICE_FOLDER = '/var/lib/warren'
const HTTP_ADDRESS = 'http://127.0.0.1:15'
const BACKUP_FOLDER = '/var/backups'
const TEMPORARY_FOLDER = '/var/tmp'
/** Folders that belong to root, and the folders of the test that replace them. */
const ROOTS_FOLDERS = { '/usr/local/bin': 'bin', '/etc/warren': 'etc' }
/** The ports of nodes that a page starts without naming any. They would otherwise be RabbitMQ's defaults. */
const PORTS_OF_OTHERS = {
  WARREN_AMQP_PORT: '0',
  WARREN_CLUSTER_PORT: '0',
  WARREN_HTTP_PORT: 'none',
  WARREN_METRICS_PORT: 'none',
}
/** The first node's ports after `npm start`. */
const PROTOCOL_PORTS = [
  ['mqtt', 1883],
  ['stomp', 61_613],
  ['stream', 5552],
] as const
/** For nodes that a page starts itself. */
const FREE_PORTS = 6
/** A stand-in for `systemctl`. */
const SYSTEMCTL = '#!/bin/sh\ncurl -sf "$SERVICE_URL/$1/$2"\n'

interface Machine {
  readonly node: LocalNode
  readonly httpPort: string
  readonly metricsPort: string
}

/** A command that keeps running while later examples run. */
interface Staying {
  readonly child: ChildProcess
  readonly shown: readonly string[]
  readonly line: number
  printed: string
}

export class ManualShell {
  readonly #cluster: ProcessCluster
  #machines: readonly Machine[]
  /** Nodes have restarted, so their HTTP ports have changed. */
  #haveMoved = false
  readonly #freePorts: string[] = []
  readonly #folder: string
  readonly #services: Server
  readonly #staying: Staying[] = []

  private constructor(cluster: ProcessCluster, machines: readonly Machine[], services: Server) {
    this.#cluster = cluster
    this.#machines = machines
    this.#services = services
    this.#folder = join(dirname(cluster.node(1).options.folder), 'home')
  }

  /** Enables the protocols whose ports `examples` contain. */
  static async open(examples: readonly CodeBlock[] = []): Promise<ManualShell> {
    const words = examples.flatMap(({ lines }) => lines.flatMap((line) => line.split(/\W/)))
    const protocols = PROTOCOL_PORTS.filter(([, port]) => words.includes(String(port))).map(([protocol]) => protocol)
    const flags = ['--http-port', '0', '--metrics-port', '0']
    const cluster = await startCluster(3, { joined: true, flags, protocols })
    const machines = await Promise.all(cluster.nodes.map(machineOf))
    const services = createServer((request, response) => {
      const [, number = '', action = '', option = ''] = (request.url ?? '').split('/')
      service(cluster.node(Number(number)), action, option).then(
        () => {
          shell.#haveMoved = true
          response.end()
        },
        (error: unknown) => response.writeHead(500).end(String(error)),
      )
    })
    services.listen(0, '127.0.0.1')
    await once(services, 'listening')
    const shell = new ManualShell(cluster, machines, services)
    for (let count = 0; count < FREE_PORTS; count += 1) shell.#freePorts.push(String(await freePort()))
    shell.#furnish()
    return shell
  }

  get cluster(): ProcessCluster {
    return this.#cluster
  }

  async close(): Promise<void> {
    for (const { child } of this.#staying) end(child)
    this.#services.close()
    await this.#cluster.close()
  }

  /** Fails if a command fails or its output differs from the manual. */
  async run(block: CodeBlock): Promise<void> {
    if (this.#haveMoved && block.lines.some((line) => line.includes(HTTP_ADDRESS))) {
      this.#machines = await Promise.all(this.#cluster.nodes.map(machineOf))
      this.#haveMoved = false
    }
    for (const machine of this.#machinesOf(block)) {
      if (block.language === 'console') await this.#session(block, machine)
      else await this.#type(block.lines.join('\n'), machine, { line: block.line, shown: undefined })
    }
    if (!block.remark.includes(GOES_ON)) await this.#awaitOutput()
  }

  #machinesOf({ remark }: CodeBlock): readonly Machine[] {
    if (remark.includes('on each machine')) return this.#machines
    const number = Number(/\bon rabbit(\d)\b/.exec(remark)?.[1] ?? 1)
    return this.#machines.slice(number - 1, number)
  }

  /** Waits until the running commands have printed the output that the manual shows. A later example may cause it. */
  async #awaitOutput(): Promise<void> {
    for (const { shown, line, child } of this.#staying) {
      const complete = (): boolean => missingLine(shown, this.#printed(child)) === undefined
      await until(`line ${line}: ${shown.join(' / ')}`, complete, COMMAND_MS).catch((error: unknown) => {
        throw new Error(`${String(error)}; it printed: ${this.#printed(child)}`)
      })
    }
  }

  async #session(block: CodeBlock, machine: Machine): Promise<void> {
    const starts = block.lines.flatMap((line, at) => (line.startsWith(PROMPT) ? [at] : []))
    for (const [index, at] of starts.entries()) {
      const command = (block.lines[at] ?? '').slice(PROMPT.length)
      const shown = block.lines.slice(at + 1, starts[index + 1])
      const line = block.line + at
      if (block.remark.includes(GOES_ON)) await this.#leaveRunning(command, machine, { line, shown })
      else await this.#type(command, machine, { line, shown })
    }
  }

  async #type(
    text: string,
    machine: Machine,
    { line, shown }: { readonly line: number; readonly shown: readonly string[] | undefined },
  ): Promise<void> {
    const child = this.#start(text, machine)
    let printed = ''
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: Buffer) => (printed += chunk))
    const late = setTimeout(() => end(child), COMMAND_MS)
    const [code] = (await once(child, 'close')) as [number | null]
    clearTimeout(late)
    const missing = shown === undefined ? undefined : missingLine(shown, printed)
    // A command that fails in the manual must fail here too.
    const shallFail = shown?.some((each) => /^Error\b/.test(each)) === true
    if (missing === undefined && (code !== 0) === shallFail) return
    const problem = missing === undefined ? `ended with ${code}` : `did not print: ${missing}`
    throw new Error(`line ${line}: ${text}\n${problem}\nIt printed:\n${printed}`)
  }

  async #leaveRunning(
    text: string,
    machine: Machine,
    { line, shown }: { readonly line: number; readonly shown: readonly string[] },
  ): Promise<void> {
    const child = this.#start(text, machine)
    const staying: Staying = { child, shown, line, printed: '' }
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        staying.printed += chunk
      })
    }
    this.#staying.push(staying)
    const first = shown.find((each) => each !== '...') ?? ''
    const hasBegun = (): boolean => missingLine(['...', first, '...'], staying.printed) === undefined
    await until(`line ${line} prints: ${first}`, () => child.exitCode !== null || hasBegun(), COMMAND_MS)
    if (child.exitCode !== null) throw new Error(`line ${line}: ${text} has ended:\n${staying.printed}`)
  }

  #printed(child: ChildProcess): string {
    return this.#staying.find((each) => each.child === child)?.printed ?? ''
  }

  #start(text: string, machine: Machine): ChildProcess {
    const number = this.#machines.indexOf(machine) + 1
    const { port } = this.#services.address() as AddressInfo
    return spawn('bash', ['-e', '-o', 'pipefail', '-c', this.#here(text, machine)], {
      cwd: this.#folder,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...process.env,
        HOME: this.#folder,
        TMPDIR: dirname(this.#folder), // ctl finds nodes by name in this folder.
        PATH: [join(this.#folder, 'bin'), join(ROOT, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
        WARREN_NAME: machine.node.name,
        // The service's ctl names the cookie, so it also works while the node is stopped.
        ...(text.includes('systemctl') && { WARREN_COOKIE_FILE: machine.node.options.cookieFile }),
        ...PORTS_OF_OTHERS,
        AMQP_URL: machine.node.uri, // For the programs beside the pages.
        SERVICE_URL: `http://127.0.0.1:${port}/${number}`,
      },
    })
  }

  /** Substitutes the ports and folders of this cluster. */
  #here(text: string, { node }: Machine): string {
    const ports = this.#machines.flatMap((machine, index) => [
      [5672 + index, machine.node.options.amqpPort],
      [25672 + index, machine.node.options.clusterPort],
      [15672 + index, machine.httpPort],
      [15692 + index, machine.metricsPort],
      ...PROTOCOL_PORTS.map(([protocol, port]) => [
        port + index,
        machine.node.options.ports?.[protocol] ?? port + index,
      ]),
    ])
    const known = new Map(ports.map(([shown, own]) => [String(shown), String(own)]))
    for (const [, shown = ''] of text.matchAll(/-port (\d+)/g)) {
      const own = known.get(shown) ?? this.#freePorts.pop()
      if (own !== undefined) known.set(shown, own)
    }
    let typed = text
    for (const [shown, own] of Object.entries(ROOTS_FOLDERS)) typed = typed.replaceAll(shown, join(this.#folder, own))
    return typed
      .replaceAll('npx ', '')
      .replaceAll(`${SERVICE_FOLDER}/.erlang.cookie`, node.options.cookieFile)
      .replaceAll(SERVICE_FOLDER, node.options.folder)
      .replaceAll(TEMPORARY_FOLDER, this.#folder)
      .replaceAll(BACKUP_FOLDER, `${node.options.folder}.backups`)
      .replaceAll('-o warren -g warren ', '')
      .replace(/\b\d{4,5}\b/g, (port) => known.get(port) ?? port)
  }

  /** Makes the working directory look like a clone. */
  #furnish(): void {
    // Example programs import `warren`, which needs the bundle that `npm install` builds.
    if (!existsSync(join(ROOT, 'dist/index.js')))
      execFileSync(process.execPath, [join(ROOT, 'scripts/package/build.js')])
    for (const name of Object.values(ROOTS_FOLDERS)) mkdirSync(join(this.#folder, name), { recursive: true })
    for (const { node } of this.#machines) mkdirSync(`${node.options.folder}.backups`)
    for (const name of ['packages', 'deploy', 'node_modules', 'package.json', 'scripts'])
      symlinkSync(join(ROOT, name), join(this.#folder, name))
    for (const name of ['ctl', 'warren'] as const) symlinkSync(launcherFile(name), join(this.#folder, 'bin', name))
    writeFileSync(join(this.#folder, 'bin/systemctl'), SYSTEMCTL, { mode: 0o755 })
  }
}

async function machineOf(node: LocalNode): Promise<Machine> {
  const answer = await node.control('listeners', [])
  const listeners = (answer?.value ?? answer?.rows) as unknown
  const portOf = (protocol: string): string => {
    const found = JSON.stringify(listeners).match(new RegExp(`\\{[^{}]*"protocol":"${protocol}"[^{}]*\\}`))?.[0] ?? ''
    return String((JSON.parse(found) as { port: number }).port)
  }
  return { node, httpPort: portOf('http'), metricsPort: portOf('http/prometheus') }
}

/** As with the real unit, a start returns when the node accepts clients. */
async function service(node: LocalNode, action: string, option: string): Promise<void> {
  if (action === 'stop' || action === 'restart') await node.stop()
  if (action !== 'start' && action !== 'restart') return
  node.start()
  if (option !== '--no-block') await node.ready()
}

/** Ends the process and its children. */
function end({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

/** Runs the examples of a manual page as in a clone after `npm start`, against its own cluster of three nodes. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import type { CodeBlock } from '../markdown/index.ts'
import { type LocalNode, launcherFile, type ProcessCluster, startCluster } from '../nodes/index.ts'
import { Terminal } from './terminal.ts'

const ROOT = resolve(import.meta.dirname, '../../../..')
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

export class CloneShell {
  readonly #cluster: ProcessCluster
  /** The cluster's port for each port of `npm start`. */
  readonly #ports: ReadonlyMap<string, string>
  readonly #folder: string
  readonly #terminal = new Terminal()

  private constructor(cluster: ProcessCluster, ports: ReadonlyMap<string, string>) {
    this.#cluster = cluster
    this.#ports = ports
    this.#folder = join(dirname(cluster.node(1).options.folder), 'home')
  }

  /** Enables the protocols whose ports `examples` contain. */
  static async open(examples: readonly CodeBlock[]): Promise<CloneShell> {
    const words = examples.flatMap(({ lines }) => lines.flatMap((line) => line.split(/\W/)))
    const protocols = PROTOCOL_PORTS.filter(([, port]) => words.includes(String(port))).map(([protocol]) => protocol)
    const cluster = await startCluster(3, { joined: true, flags: ['--http-port', '0'], protocols })
    const ports = await Promise.all(cluster.nodes.map(portsOf))
    const shell = new CloneShell(cluster, new Map(ports.flat()))
    shell.#furnish()
    return shell
  }

  async close(): Promise<void> {
    this.#terminal.close()
    await this.#cluster.close()
  }

  /** Fails if a command fails or its output differs from the manual. */
  run(block: CodeBlock): Promise<void> {
    return this.#terminal.run(block, [(script) => this.#start(script)])
  }

  #start(script: string): ChildProcess {
    const node = this.#cluster.node(1)
    const typed = script.replaceAll('npx ', '').replace(/\b\d{4,5}\b/g, (port) => this.#ports.get(port) ?? port)
    return spawn('bash', ['-e', '-o', 'pipefail', '-c', typed], {
      cwd: this.#folder,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...process.env,
        HOME: this.#folder,
        TMPDIR: dirname(this.#folder), // ctl finds nodes by name in this folder.
        PATH: [join(this.#folder, 'bin'), join(ROOT, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
        WARREN_NAME: node.name,
        ...PORTS_OF_OTHERS,
        AMQP_URL: node.uri, // For the programs beside the pages.
      },
    })
  }

  /** Makes the working directory look like a clone. */
  #furnish(): void {
    // Example programs import `warren`, which needs the bundle that `npm install` builds.
    if (!existsSync(join(ROOT, 'dist/index.js')))
      execFileSync(process.execPath, [join(ROOT, 'scripts/package/build.js')])
    mkdirSync(join(this.#folder, 'bin'), { recursive: true })
    for (const name of ['packages', 'node_modules', 'package.json', 'scripts'])
      symlinkSync(join(ROOT, name), join(this.#folder, name))
    for (const name of ['ctl', 'warren'] as const) symlinkSync(launcherFile(name), join(this.#folder, 'bin', name))
  }
}

/** Pairs each port that the node at `index` has after `npm start` with the port of `node`. */
async function portsOf(node: LocalNode, index: number): Promise<readonly (readonly [string, string])[]> {
  const answer = await node.control('listeners', [])
  const listeners = JSON.stringify(answer?.value ?? answer?.rows)
  const http = JSON.parse(/\{[^{}]*"protocol":"http"[^{}]*\}/.exec(listeners)?.[0] ?? '') as { port: number }
  const pairs: readonly (readonly [number, number | undefined])[] = [
    [5672, node.options.amqpPort],
    [25_672, node.options.clusterPort],
    [15_672, http.port],
    ...PROTOCOL_PORTS.map(([protocol, port]) => [port, node.options.ports?.[protocol]] as const),
  ]
  return pairs.map(([shown, own]) => [String(shown + index), String(own ?? shown + index)])
}

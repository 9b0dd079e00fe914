// One broker process on this machine, for the demonstration cluster, the benchmarks and the tests that need real processes.
import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { executeControl, type Json, readTlsFiles, type TlsFiles } from '@warren/rpc/client'
import { freePort, freePortRange } from './free-ports.ts'
import { childProcessIds, runnableMs } from './process-usage.ts'
import { programFile } from './programs.ts'
import { watchStalls } from './stall-report.ts'
import { type StartActivity, StartDeadline } from './start-deadline.ts'
import { threadVariables } from './test-threads.ts'

/** This module ends a node when the script that started it is killed. */
const END_WITH_STARTER = resolve(import.meta.dirname, '../../../../scripts/end-with-starter.js')
const READY_MS = 60_000
/** `stop` kills a process that has not ended this long after SIGTERM. */
export const STOP_MS = 20_000
const EXIT_MS = 60_000
const HEAP_MIB = 4096
/** Makes the first node of every test cluster a node group of this size. */
const FIRST_GROUP_SIZE = Number(process.env['WARREN_TEST_GROUP'] ?? 1)

/** These processes are killed when this one exits. */
const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

const ACTIVITY: StartActivity = {
  nowMs: () => performance.now(),
  runnableMs: () => runnableMs([...running].flatMap(({ pid }) => pid ?? [])),
  isMachineOverloaded: () => (loadavg()[0] ?? 0) > availableParallelism(),
}

/** The protocols that have a port of their own. */
export const PROTOCOLS = ['mqtt', 'stomp', 'stream', 'web-amqp', 'web-mqtt', 'web-stomp'] as const
export type ProtocolName = (typeof PROTOCOLS)[number]

export interface LocalNodeOptions {
  readonly name: string
  readonly folder: string
  readonly cookieFile: string
  readonly amqpPort: number
  readonly clusterPort: number
  /** Enables these protocols. */
  readonly ports?: { readonly [protocol in ProtocolName]?: number }
  /** Its `cluster_site`. */
  readonly site?: string | undefined
  /** Needs as many consecutive ports from `clusterPort`. */
  readonly nodesPerMachine?: number
  /** Further flags of `warren`. */
  readonly flags?: readonly string[]
  /** The address of its ports. The default is the loopback address. */
  readonly address?: string
  /** A prefix for the command lines, such as `ip netns exec NAMESPACE`. It must exec the command, not fork it. */
  readonly launcher?: readonly string[]
  /** Registers the node for this user, so that `ctl -n NAME` finds it. By default only nodes in the same folder do. */
  readonly isPublic?: boolean
  /** The heap limit of a node that is not public. */
  readonly heapMib?: number
  /** The TLS files of the node and of the commands sent to it. */
  readonly tls?: TlsFiles
  /** Entry points of another version of Warren; this checkout's when absent. */
  readonly programs?: { readonly server: string; readonly ctl: string } | undefined
}

interface CtlOutcome {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

interface ControlAnswer {
  readonly value: Json | undefined
  readonly rows: readonly Json[]
}

export class LocalNode {
  readonly options: LocalNodeOptions
  readonly logFile: string
  #child: ChildProcess | undefined
  #exit: Promise<number> = Promise.resolve(0)

  constructor(options: LocalNodeOptions) {
    this.options = options
    this.logFile = `${options.folder}.log`
  }

  get name(): string {
    return this.options.name
  }

  get processId(): number | undefined {
    return this.#child?.pid
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  get uri(): string {
    return `amqp://guest:guest@${this.#address}:${this.options.amqpPort}`
  }

  port(protocol: ProtocolName): number {
    const port = this.options.ports?.[protocol]
    if (port === undefined) throw new Error(`${this.name} was not started with ${protocol}`)
    return port
  }

  /** Starts the process. Use `ready` to wait until it serves. */
  start(): void {
    if (this.#child !== undefined) return
    const { name, folder, cookieFile, amqpPort, clusterPort, flags, nodesPerMachine = 1 } = this.options
    mkdirSync(dirname(folder), { recursive: true })
    const output = openSync(this.logFile, 'a')
    const [program, args] = this.#commandLine([
      ...[
        // Otherwise a test's node on a large machine starts twice, to enlarge its heap.
        ...(this.options.isPublic === true ? [] : [`--max-old-space-size=${this.options.heapMib ?? HEAP_MIB}`]),
        '--import',
        pathToFileURL(END_WITH_STARTER).href,
        this.options.programs?.server ?? programFile('warren'),
        '--name',
        name,
        '--data-dir',
        folder,
        '--cookie-file',
        cookieFile,
      ],
      ...['--amqp-port', String(amqpPort), '--cluster-port', String(clusterPort)],
      ...Object.entries(this.options.ports ?? {}).flatMap(([protocol, port]) => [`--${protocol}-port`, String(port)]),
      ...['--http-port', '--metrics-port'].flatMap((flag) => (flags?.includes(flag) === true ? [] : [flag, 'none'])),
      ...(this.options.site === undefined ? [] : ['--site', this.options.site]),
      ...(nodesPerMachine === 1 ? [] : ['--nodes-per-machine', String(nodesPerMachine)]),
      ...[...this.#tlsFlags('--cluster-tls'), ...(flags ?? [])],
    ])
    const child = spawn(program, args, { stdio: ['ignore', output, output], env: this.#environment })
    closeSync(output)
    this.#child = child
    running.add(child)
    this.#exit = new Promise((resolveExit) => {
      child.once('exit', (code) => {
        running.delete(child)
        if (this.#child === child) this.#child = undefined
        resolveExit(code ?? 1)
      })
    })
    watchStalls(name, this.logFile, this.#exit)
  }

  /**
   * Resolves once the application runs; rejects with the end of the log when the process ends before that. The timeout
   * is extended while any node is busy, because this one may be waiting for it.
   */
  async ready(timeoutMs = READY_MS): Promise<void> {
    const deadline = new StartDeadline(timeoutMs, ACTIVITY)
    while (!deadline.hasPassed) {
      if (this.#child === undefined) throw new Error(`${this.name} ended while starting:\n${this.logTail()}`)
      // On a very busy machine, the handshake alone can take more than a second.
      const answer = await this.control('await_startup', [], Math.round(1_000 + deadline.elapsedMs / 10))
      if (answer !== undefined) return
      await sleep(50)
      deadline.sample()
    }
    throw new Error(`${this.name} did not start within ${Math.round(deadline.elapsedMs)} ms:\n${this.logTail()}`)
  }

  /** Sends a ctl command without starting ctl. Returns undefined if it fails. */
  control(
    command: string,
    args: readonly string[],
    timeoutMs = 10_000,
    options: Readonly<Record<string, string | number>> = {},
  ): Promise<ControlAnswer | undefined> {
    return this.#execute({ command, arguments: args, options }, timeoutMs)
  }

  /** Sends a list command with these columns without starting ctl. Returns undefined if it fails. */
  list(
    command: string,
    columns: readonly string[],
    timeoutMs = 10_000,
    vhost = '/',
  ): Promise<ControlAnswer | undefined> {
    return this.#execute({ command, arguments: [], options: {}, columns, vhost }, timeoutMs)
  }

  /** Starts the ctl program with pipes for its input and output. */
  spawnCtl(...args: readonly string[]): ChildProcessWithoutNullStreams {
    const { cookieFile, clusterPort, name } = this.options
    const node = ['-n', `${name}:${clusterPort}`, '--cookie-file', cookieFile, ...this.#tlsFlags('--tls')]
    const [program, rest] = this.#commandLine([this.options.programs?.ctl ?? programFile('ctl'), ...node, ...args])
    return spawn(program, rest, { env: this.#environment })
  }

  /** Runs the ctl program, as an operator does. */
  ctl(...args: readonly string[]): Promise<CtlOutcome> {
    const child = this.spawnCtl(...args)
    let stdout = ''
    let stderr = ''
    child.stdout.on('data', (chunk: Buffer) => {
      stdout += chunk.toString()
    })
    child.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString()
    })
    return new Promise((done) => child.once('close', (code) => done({ exitCode: code ?? 1, stdout, stderr })))
  }

  /** A ctl command that must succeed. */
  async mustCtl(...args: readonly string[]): Promise<string> {
    const outcome = await this.ctl(...args)
    if (outcome.exitCode !== 0)
      throw new Error(`ctl ${args.join(' ')} on ${this.name}: ${outcome.stderr || outcome.stdout}`)
    return outcome.stdout
  }

  /** Joins the cluster of `seed` with stop_app, join_cluster and start_app, without starting ctl. */
  async join(seed: LocalNode, options: { readonly ram?: true } = {}): Promise<void> {
    const { name, clusterPort } = seed.options
    const steps = [
      { command: 'stop_app', arguments: [], options: {} },
      { command: 'join_cluster', arguments: [`${name}:${clusterPort}`], options },
      { command: 'start_app', arguments: [], options: {} },
    ]
    for (const step of steps) {
      const answer = await this.#execute(step, READY_MS)
      if (answer === undefined) throw new Error(`${step.command} on ${this.name} failed:\n${this.logTail()}`)
    }
  }

  signal(signal: NodeJS.Signals): void {
    const pid = this.#child?.pid
    // A node group passes every other signal on by itself.
    const freezesGroup = (this.options.nodesPerMachine ?? 1) > 1 && (signal === 'SIGSTOP' || signal === 'SIGCONT')
    for (const child of freezesGroup && pid !== undefined ? childProcessIds(pid) : []) process.kill(child, signal)
    this.#child?.kill(signal)
  }

  /** The exit code, whenever the process ends. */
  get exit(): Promise<number> {
    return this.#exit
  }

  /** Like `exit`, but fails with the end of the log if the process does not exit in time. */
  async exited(): Promise<number> {
    const late = new AbortController()
    const tooLong = sleep(EXIT_MS, undefined, { signal: late.signal }).then(() => {
      throw new Error(`${this.name} still runs after ${EXIT_MS} ms:\n${this.logTail()}`)
    })
    try {
      return await Promise.race([this.#exit, tooLong])
    } finally {
      late.abort()
    }
  }

  /** SIGTERM, and SIGKILL when that takes too long. */
  async stop(): Promise<number> {
    this.signal('SIGTERM')
    const hurry = setTimeout(() => this.signal('SIGKILL'), STOP_MS)
    const code = await this.#exit
    clearTimeout(hurry)
    return code
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#exit
  }

  /** The wall time at which the application last started, in either log format. It is 0 before the first start. */
  lastStartMs(): number {
    const lines = readFileSync(this.logFile, 'utf8').split('\n')
    const [time] =
      /\d{4}-[\d-]+T[\d:.]+Z/.exec(lines.findLast((line) => line.includes('application started')) ?? '') ?? []
    return time === undefined ? 0 : Date.parse(time)
  }

  logTail(lines = 12): string {
    if (!existsSync(this.logFile)) return '(no log)'
    return readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-lines).join('\n')
  }

  /** Nodes and ctl find local nodes by name through files below TMPDIR. */
  get #environment(): NodeJS.ProcessEnv {
    const { isPublic, folder } = this.options
    const variables = { ...process.env, ...threadVariables() }
    // A node would start twice to set this variable.
    return isPublic === true ? variables : { MALLOC_ARENA_MAX: '2', ...variables, TMPDIR: dirname(folder) }
  }

  get #address(): string {
    return this.options.address ?? '127.0.0.1'
  }

  async #execute(
    request: Parameters<typeof executeControl>[0]['request'],
    timeoutMs: number,
  ): Promise<ControlAnswer | undefined> {
    if (!existsSync(this.options.cookieFile)) return undefined
    const rows: Json[] = []
    const result = await executeControl({
      address: { host: this.#address, port: this.options.clusterPort },
      cookie: readFileSync(this.options.cookieFile),
      tls: this.#tls(),
      // Releases before 0.8.0 cannot encrypt. A later one refuses, and the dial is then repeated with TLS.
      encryption: this.options.programs === undefined ? 'required' : 'off',
      clientName: `script-${process.pid}@localhost`,
      request,
      timeoutMs,
      onRow: (row) => rows.push(row),
    })
    return result.ok ? { value: result.value, rows } : undefined
  }

  #tlsFlags(prefix: string): readonly string[] {
    const { tls } = this.options
    if (tls === undefined) return []
    return [
      `${prefix}-cacertfile`,
      tls.caCertFile,
      `${prefix}-certfile`,
      tls.certFile,
      `${prefix}-keyfile`,
      tls.keyFile,
    ]
  }

  #tls(): Parameters<typeof executeControl>[0]['tls'] {
    const { tls } = this.options
    if (tls === undefined) return undefined
    const read = readTlsFiles(tls, { nowMs: Date.now() })
    if (!read.ok) throw new Error(read.error.join('; '))
    return read.value
  }

  #commandLine(args: readonly string[]): readonly [program: string, args: readonly string[]] {
    const [program = '', ...rest] = [...(this.options.launcher ?? []), process.execPath, ...args]
    return [program, rest]
  }
}

/** Nodes `rabbit1@localhost` .. `rabbitN@localhost` on free ports below `folder`, not yet started. */
export async function localNodes(
  count: number,
  folder: string,
  flags: readonly string[] = [],
  protocols: readonly ProtocolName[] = [],
  heapMib = HEAP_MIB,
  siteOf?: (number: number) => string | undefined,
): Promise<LocalNode[]> {
  const nodes: LocalNode[] = []
  for (let number = 1; number <= count; number += 1) {
    const ports: { [protocol in ProtocolName]?: number } = {}
    for (const protocol of protocols) ports[protocol] = await freePort()
    const nodesPerMachine = number === 1 ? FIRST_GROUP_SIZE : 1
    nodes.push(
      new LocalNode({
        name: `rabbit${number}@localhost`,
        folder: join(folder, `rabbit${number}@localhost`),
        cookieFile: join(folder, 'cookie'),
        amqpPort: await freePort(),
        clusterPort: await freePortRange(nodesPerMachine),
        nodesPerMachine,
        ports,
        flags,
        heapMib,
        site: siteOf?.(number),
      }),
    )
  }
  return nodes
}

/** Node numbers start at 1, as in the node names. */
export function nodeNumber<Node>(nodes: readonly Node[], number: number): Node {
  const found = nodes[number - 1]
  if (found === undefined) throw new Error(`there is no node ${number}`)
  return found
}

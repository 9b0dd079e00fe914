// A real RabbitMQ node for comparisons, with its own ports and folders and only the requested plugins. It uses Debian's
// rabbitmq-server, unless COMPARED_RABBITMQ names the `sbin` folder of another release. The Erlang for that release
// must come first in PATH.
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** This allows for a busy machine. */
const READY_MS = 300_000
const CALL_MS = 5_000
/** This is longer than rabbitmqctl's own timeout. */
const CTL_MS = 90_000
const STOP_MS = 60_000
const COOKIE = 'COMPARISONCOOKIE'
const DISTRIBUTION_ON_LOOPBACK = '-kernel inet_dist_use_interface {127,0,0,1}'
/** The cookie is not secret and allows running any code in the node, so the node listens only on loopback. */
const ON_LOOPBACK = {
  ERL_EPMD_ADDRESS: '127.0.0.1',
  RABBITMQ_NODE_IP_ADDRESS: '127.0.0.1',
  RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: DISTRIBUTION_ON_LOOPBACK,
  RABBITMQ_CTL_ERL_ARGS: DISTRIBUTION_ON_LOOPBACK,
}

function programPath(name: string): string {
  return join(process.env['COMPARED_RABBITMQ'] || '/usr/lib/rabbitmq/bin', name)
}

/** Whether the RabbitMQ to compare with is installed. */
export function rabbitmqInstalled(): boolean {
  return existsSync(programPath('rabbitmq-server'))
}

export interface RabbitmqNodeOptions {
  readonly name: string
  readonly amqpPort: number
  readonly distributionPort: number
  readonly folder: string
  /** A prefix for the command lines, such as `ip netns exec NAMESPACE`. The node then listens on all its addresses. */
  readonly launcher?: readonly string[]
  /** The address for clients. The default is the loopback address. */
  readonly address?: string
  /** Lines of `rabbitmq.conf`. */
  readonly settings?: readonly string[]
  /** For example `rabbitmq_management`. */
  readonly plugins?: readonly string[]
  /** Runs one scheduler without busy waiting, which leaves the CPU to other processes. Not for measurements. */
  readonly savesCpu?: boolean
}

export class RabbitmqNode {
  readonly name: string
  readonly amqpPort: number
  readonly folder: string
  readonly #options: RabbitmqNodeOptions
  #child: ChildProcess | undefined
  #exit: Promise<void> = Promise.resolve()
  /** The offset at which the output of the current start begins. */
  #outputStart = 0

  constructor(options: RabbitmqNodeOptions) {
    this.name = options.name
    this.amqpPort = options.amqpPort
    this.folder = options.folder
    this.#options = options
  }

  get uri(): string {
    return `amqp://guest:guest@${this.#options.address ?? '127.0.0.1'}:${this.amqpPort}`
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  /** The version, such as `3.10.8`. It is known once the node has started. */
  get release(): string {
    return /RabbitMQ (\d+\.\d+\.\d+)/.exec(this.#output())?.[1] ?? 'of an unknown release'
  }

  get hasMirroredQueues(): boolean {
    return this.release.startsWith('3.')
  }

  /** The id of the Erlang VM. The child process is a shell that waits for the VM. */
  get processId(): number | undefined {
    const file = join(this.folder, 'pid')
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : undefined
  }

  /** Starts the node with empty data, and resolves once it serves. */
  async start(): Promise<void> {
    rmSync(this.folder, { recursive: true, force: true })
    mkdirSync(this.folder, { recursive: true })
    writeFileSync(join(this.folder, '.erlang.cookie'), COOKIE, { mode: 0o400 })
    const { settings, plugins = [] } = this.#options
    writeFileSync(join(this.folder, 'plugins'), `[${plugins.join(',')}].`)
    if (settings !== undefined) writeFileSync(join(this.folder, 'rabbitmq.conf'), [...settings, ''].join('\n'))
    this.launch()
    await this.ready()
  }

  /** Starts the node with its existing data. Use `ready` to wait until it serves. */
  launch(): void {
    if (this.#child !== undefined) return
    this.#outputStart = this.#output().length
    rmSync(join(this.folder, 'pid'), { force: true })
    const output = openSync(join(this.folder, 'output.log'), 'a')
    const [program, args] = this.#commandLine('rabbitmq-server')
    // Mnesia writes its dumps to the working directory.
    const options = { cwd: this.folder, env: this.#environment() }
    const child = spawn(program, args, { ...options, stdio: ['ignore', output, output] })
    closeSync(output)
    this.#child = child
    this.#exit = new Promise((done) => {
      child.once('exit', () => {
        if (this.#child === child) this.#child = undefined
        done()
      })
    })
  }

  async ready(): Promise<void> {
    const deadlineMs = performance.now() + READY_MS
    while (!this.#output().slice(this.#outputStart).includes('Starting broker... completed')) {
      if (this.#child === undefined || performance.now() > deadlineMs)
        throw new Error(`RabbitMQ ${this.name} did not start:\n${this.#output().slice(-2000)}`)
      await new Promise((wake) => setTimeout(wake, 200))
    }
  }

  /** rabbitmqctl on this node; returns its standard output. */
  ctl(...args: readonly string[]): string {
    const [program, rest] = this.#commandLine('rabbitmqctl', '-n', this.name, ...args)
    const result = spawnSync(program, rest, {
      env: this.#environment(),
      encoding: 'utf8',
      timeout: CTL_MS,
      killSignal: 'SIGKILL',
    })
    if (result.status !== 0) {
      const why = result.error?.message ?? (result.stderr || result.stdout)
      throw new Error(`rabbitmqctl ${args.join(' ')}: ${why}`)
    }
    return result.stdout
  }

  /** The command line and environment for one of RabbitMQ's programs. */
  programOf(name: string): readonly [path: string, environment: NodeJS.ProcessEnv] {
    return [programPath(name), this.#environment()]
  }

  /** Joins the cluster of `seed` with stop_app, join_cluster and start_app. */
  join(seed: RabbitmqNode): void {
    this.ctl('stop_app')
    this.ctl('join_cluster', seed.name)
    this.ctl('start_app')
  }

  /** Calls a function in the node, which saves the second that rabbitmqctl takes to start. Undefined on a failure. */
  call(module: string, name: string, args: string, timeoutMs = CALL_MS): Promise<string | undefined> {
    const [program, ...rest] = [...(this.#options.launcher ?? []), 'erl_call']
    const call = ['-sname', this.name, '-c', COOKIE, '-timeout', String(Math.ceil(timeoutMs / 1000))]
    return new Promise((answer) => {
      const command = [...rest, ...call, '-a', `${module} ${name} ${args}`]
      execFile(program ?? '', command, { timeout: timeoutMs + 1_000 }, (error, stdout) => {
        answer(error === null && !stdout.includes('{badrpc,') ? stdout : undefined)
      })
    })
  }

  signal(signal: NodeJS.Signals): void {
    const processId = this.processId
    if (this.#child === undefined || processId === undefined) return
    try {
      process.kill(processId, signal)
    } catch {
      // The VM has just exited, and the child process will report that shortly.
    }
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    this.#child?.kill('SIGKILL')
    await this.#exit
  }

  /** Sends SIGTERM, then SIGKILL after a timeout, and removes the node's data. */
  async stop(): Promise<void> {
    if (this.#child === undefined) return
    if (this.processId === undefined) this.#child.kill('SIGTERM')
    else this.signal('SIGTERM')
    const hurry = setTimeout(() => void this.kill(), STOP_MS)
    await this.#exit
    clearTimeout(hurry)
    rmSync(this.folder, { recursive: true, force: true })
  }

  #output(): string {
    const file = join(this.folder, 'output.log')
    return existsSync(file) ? readFileSync(file, 'utf8') : ''
  }

  #commandLine(program: string, ...args: readonly string[]): readonly [program: string, args: readonly string[]] {
    const [first = '', ...rest] = [...(this.#options.launcher ?? []), programPath(program), ...args]
    return [first, rest]
  }

  #environment(): NodeJS.ProcessEnv {
    const { distributionPort, settings, launcher, savesCpu } = this.#options
    return {
      ...process.env,
      HOME: this.folder,
      RABBITMQ_NODENAME: this.name,
      RABBITMQ_NODE_PORT: String(this.amqpPort),
      RABBITMQ_DIST_PORT: String(distributionPort),
      RABBITMQ_MNESIA_BASE: join(this.folder, 'mnesia'),
      RABBITMQ_LOG_BASE: join(this.folder, 'log'),
      RABBITMQ_ENABLED_PLUGINS_FILE: join(this.folder, 'plugins'),
      RABBITMQ_PID_FILE: join(this.folder, 'pid'),
      ERL_CRASH_DUMP: join(this.folder, 'erl_crash.dump'),
      RABBITMQ_CONFIG_FILE: join(this.folder, settings === undefined ? 'none' : 'rabbitmq.conf'),
      ...(launcher === undefined ? ON_LOOPBACK : {}),
      ...(savesCpu === true && { ERL_FLAGS: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none' }),
    }
  }
}

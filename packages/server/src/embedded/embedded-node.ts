/** One node of an embedded broker. Its ports and its data outlast a stop, so that it can be started again. */
import { mkdir } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Config } from '@warren/config'
import { type Disk, type Log, type NodeName, present } from '@warren/kernel'
import { type DirectoryLock, directoryLockErrorText, lockDirectory } from '@warren/node-files'
import { LogControl, type LogSink, LoopMonitor, MemoryDisk, NodeDisk, NodeNames, openLog } from '@warren/platform'
import { IDENTITY_FILE } from '../lifecycle/identity-file.ts'
import type { IdentityFiles } from '../lifecycle/identity-store.ts'
import { removals } from '../lifecycle/removal/data-removal.ts'
import type { NodeRuntime } from '../node/node-runtime.ts'
import { type OpenNode, openNode } from '../node/open-node.ts'
import { startRefusalText } from '../node/start-error.ts'
import type { BrokerNode, BrokerOptions, BrokerProtocol } from './api.ts'
import { DEFAULT_HOST, embeddedConfig, type NodePlace, URL_SCHEMES } from './broker-options.ts'

/** The host application owns standard output, so an embedded broker does not guard against a stalled reader. */
const OUTPUT: LogSink = { write: (line) => process.stdout.write(line) }
const SERVING_POLL_MS = 20
/** A start takes a few seconds at most, unless the nodes that it needs are stopped. */
const RESTART_MS = 60_000
const RAFT = 'raft'

type NodeFiles = { readonly disk: Disk } & Pick<IdentityFiles, 'wipe' | 'forgetRaft'>

/** One run of the node, from `start` to `stop`. */
interface Run {
  readonly node: OpenNode
  readonly log: Log
  readonly logCloser: AbortController
  readonly loopMonitor: LoopMonitor
  /** Undefined if the data is in memory. */
  readonly lock: DirectoryLock | undefined
}

export class EmbeddedNode {
  readonly #options: BrokerOptions
  readonly #cookie: Uint8Array
  readonly #workingDirectory = process.cwd()
  readonly #memory: MemoryDisk | undefined
  #place: NodePlace
  #config: Config
  #run: Run | undefined = undefined
  /** Starts and stops run one at a time. */
  #changes: Promise<unknown> = Promise.resolve()
  /** A stop interrupts the starts that were requested before it. */
  #stopCount = 0

  /** Throws if a setting is invalid. */
  constructor(options: BrokerOptions, place: NodePlace, cookie: Uint8Array) {
    this.#options = options
    this.#place = place
    this.#cookie = cookie
    this.#config = embeddedConfig(options, place, this.#workingDirectory)
    this.#memory = options.directory === undefined ? new MemoryDisk() : undefined
  }

  get config(): Config {
    return this.#config
  }

  /** Undefined while the node is stopped. */
  get runtime(): NodeRuntime | undefined {
    return this.#run?.node.runtime
  }

  get log(): Log {
    return present(this.#run, 'a running node').log
  }

  /** True if the node has run before, so that the other members expect it at its inter-node port. */
  get isMember(): boolean {
    return this.#place.ports.cluster !== 0
  }

  /** The name with the inter-node port, which a joining node needs. */
  get seedName(): NodeName {
    return `${this.#place.name}:${this.#place.ports.cluster}` as NodeName
  }

  /** Valid once the node has served. */
  get addresses(): Pick<BrokerNode, 'port' | 'httpUrl' | 'urls'> {
    const { amqp, http, protocols } = this.#place.ports
    const host = this.#options.host ?? DEFAULT_HOST
    const urls = Object.entries(protocols).map(([name, port]) => {
      const listener = this.#config.pluginListeners.find(
        ({ plugin }) => plugin === `rabbitmq_${name.replace('-', '_')}`,
      )
      return [name, `${URL_SCHEMES[name as BrokerProtocol]}://${host}:${port}${listener?.webSocket?.path ?? ''}`]
    })
    return {
      port: amqp,
      httpUrl: http === 'none' ? undefined : `http://${host}:${http}`,
      urls: Object.fromEntries(urls),
    }
  }

  /** The first start. A new node joins the cluster through `seed`. Call `awaitClients` once all nodes have started. */
  boot(seed: NodeName | undefined): Promise<void> {
    return this.#inTurn(async () => {
      const node = await this.#open()
      if (this.#stopCount === 0) await this.#startApp(node, seed) // Otherwise the start of another node has failed.
    })
  }

  /** Waits until clients can connect, because the definitions may need the other nodes, and records the ports. */
  async awaitClients(): Promise<void> {
    const { runtime } = present(this.#run, 'a running node').node
    const { nodeName, targetClusterSize } = this.#config
    while (runtime.awaited !== undefined && targetClusterSize <= (this.#options.nodes ?? 1))
      await sleep(SERVING_POLL_MS)
    if (runtime.awaited !== undefined) throw new Error(`${nodeName} is ${runtime.awaited}: start that many nodes`)
    if (runtime.app() === undefined) throw new Error(`${nodeName} has stopped; the option log shows the reason`)

    const { listeners } = runtime.snapshot()
    const portOf = (protocol: string): number => listeners.find((listener) => listener.protocol === protocol)?.port ?? 0
    const protocols = Object.entries(URL_SCHEMES)
      .map(([name, scheme]) => [name, portOf(scheme === 'ws' ? `http/${name}` : name)])
      .filter(([, port]) => port !== 0)
    const { http, cluster } = this.#place.ports
    const ports = {
      amqp: portOf('amqp'),
      http: http === 'none' ? http : portOf('http'),
      cluster,
      protocols: Object.fromEntries(protocols),
    }
    this.#place = { ...this.#place, ports }
  }

  /** Returns a function that starts the node, unless `cancelStarts` is called in between. */
  requestStart(): () => Promise<void> {
    const stopCount = this.#stopCount
    return () => this.#start(stopCount)
  }

  /** Precedes `stop`. It is separate, because the nodes of a cluster stop one after another. */
  cancelStarts(): void {
    this.#stopCount += 1
  }

  #start(stopCount: number): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#run !== undefined) return
      if (stopCount !== this.#stopCount) throw new Error(`${this.#place.name} has not started: it was stopped`)
      this.#config = embeddedConfig(this.#options, this.#place, this.#workingDirectory)
      const node = await this.#open()
      let problem = 'it was stopped'
      const deadline = setTimeout(() => {
        problem = `it is still ${node.runtime.awaited ?? 'starting'} after ${RESTART_MS / 1000} s`
        void node.runtime.stopApp()
      }, RESTART_MS)
      try {
        const started = stopCount === this.#stopCount ? await node.start() : undefined
        if (started?.ok === true) return await this.awaitClients()
        if (started === undefined || started.error.kind === 'stopped')
          throw new Error(`${this.#place.name} has not started: ${problem}`)
        throw new Error(startRefusalText(started.error, this.#config.nodeName))
      } catch (error) {
        await this.#close()
        throw error
      } finally {
        clearTimeout(deadline)
      }
    })
  }

  async stop(): Promise<void> {
    // A start that waits for other nodes ends only when its application is stopped.
    await Promise.all([this.runtime?.stopApp(), this.#inTurn(() => this.#close())])
  }

  async dropConnections(): Promise<void> {
    await this.runtime?.app()?.dropConnections()
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const changed = this.#changes.then(change)
    this.#changes = Promise.allSettled([changed])
    return changed
  }

  async #open(): Promise<OpenNode> {
    const lock = this.#memory === undefined ? await this.#lockDirectory() : undefined
    const logCloser = new AbortController()
    try {
      const run = await this.#openRun(logCloser.signal)
      this.#run = { ...run, lock, logCloser }
      this.#place = { ...this.#place, ports: { ...this.#place.ports, cluster: run.node.clusterPort } }
      return run.node
    } catch (error) {
      logCloser.abort()
      await lock?.release()
      throw error
    }
  }

  async #lockDirectory(): Promise<DirectoryLock> {
    const { directory, name } = this.#place
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const lock = await lockDirectory(directory, name)
    if (!lock.ok) throw new Error(directoryLockErrorText(lock.error))
    return lock.value
  }

  async #openRun(signal: AbortSignal): Promise<Omit<Run, 'lock' | 'logCloser'>> {
    const config = this.#config
    const names = new NodeNames()
    const logControl = new LogControl()
    const base = { node: this.#place.name }
    const log = openLog({ names, control: logControl, outputs: config.logOutputs, base, sink: OUTPUT, signal })
    const files = await this.#openFiles(log)
    const loopMonitor = new LoopMonitor(log)
    const dependencies = { config, cookie: this.#cookie, tls: undefined, log, logControl, names, loopMonitor }
    const node = await openNode({ ...dependencies, ...files, onEnd: () => undefined }).catch((error: unknown) => {
      loopMonitor.stop()
      throw error
    })
    return { node, log, loopMonitor }
  }

  async #openFiles(log: Log): Promise<NodeFiles> {
    const memory = this.#memory
    if (memory !== undefined)
      return {
        disk: memory,
        wipe: async () => memory.clear([IDENTITY_FILE]),
        forgetRaft: () => memory.removeDirectory(RAFT),
      }
    const disk = await NodeDisk.open(this.#place.directory, log)
    return { disk, ...removals(disk) }
  }

  async #startApp(node: OpenNode, seed: NodeName | undefined): Promise<void> {
    const { nodeName } = this.#config
    if (seed !== undefined && node.runtime.isBlank) {
      const joined = await node.runtime.joinCluster(seed, 'disc')
      if (!joined.ok) throw new Error(`${nodeName} could not join ${seed}: ${joined.error.kind}`)
    }
    const started = await node.start()
    if (!started.ok) throw new Error(startRefusalText(started.error, nodeName))
  }

  async #close(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    this.#run = undefined
    await run.node.runtime.stopApp()
    await run.node.close()
    run.loopMonitor.stop()
    run.logCloser.abort()
    await run.lock?.release()
  }
}

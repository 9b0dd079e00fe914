/**
 * A broker in the caller's process, for tests and for applications that embed one. It is the same node as the program
 * runs, without the process-wide parts: it handles no signals, `ctl` does not find it, and it never exits the process.
 */
import { randomBytes } from 'node:crypto'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Config, loadConfig } from '@warren/config'
import { type Disk, fail, type Log, ok } from '@warren/kernel'
import { LogControl, type LogSink, LoopMonitor, MemoryDisk, NodeDisk, NodeNames, openLog } from '@warren/platform'
import { memoryBytes } from '../application/resource-monitor.ts'
import { IDENTITY_FILE, readAnyIdentity } from '../lifecycle/identity-file.ts'
import type { IdentityFiles } from '../lifecycle/identity-store.ts'
import { removals } from '../lifecycle/removal/data-removal.ts'
import { type OpenNode, openNode } from '../node/open-node.ts'
import { startRefusalText } from '../node/start-error.ts'
import type { Broker, BrokerNode, BrokerOptions, BrokerProtocol } from './api.ts'

const HOST = '127.0.0.1'
const NODES_MAX = 16
/** The host application owns standard output, so an embedded broker does not guard against a stalled reader. */
const OUTPUT: LogSink = { write: (line) => process.stdout.write(line) }
const SERVING_POLL_MS = 20
const RAFT = 'raft'
const URL_SCHEMES: Readonly<Record<BrokerProtocol, string>> = {
  mqtt: 'mqtt',
  stomp: 'stomp',
  stream: 'rabbitmq-stream',
  'web-amqp': 'ws',
  'web-mqtt': 'ws',
  'web-stomp': 'ws',
}

interface StartedNode {
  readonly index: number
  /** Includes the inter-node port, which joining nodes need. */
  readonly name: string
  /** Waits until clients can connect. Call it once all nodes have started, because the definitions may need them. */
  addresses(): Promise<BrokerNode>
  stop(): Promise<void>
}

interface Place {
  readonly index: number
  readonly name: string
  readonly port: number
  readonly httpPort: number | 'none'
  /** Below `options.directory`. Unused if the data is in memory. */
  readonly directory: string
  /** The previous inter-node port, where the other members expect this node, or 0 for a new node. */
  readonly clusterPort: number
}

/** Resolves when clients can connect. Rejects for an invalid option, a port in use or an unwritable directory. */
export async function startBroker(options: BrokerOptions = {}): Promise<Broker> {
  const places = await placesOf(options)
  const cookie = randomBytes(32)
  const nodes: StartedNode[] = []
  const begin = async (place: Place): Promise<void> => {
    nodes.push(await startNode(options, place, cookie, nodes[0]?.name))
  }
  const stop = async (): Promise<void> => {
    // Stopping in reverse order keeps a majority for as long as it is needed.
    for (let node = nodes.pop(); node !== undefined; node = nodes.pop()) await node.stop()
  }
  const shown: BrokerNode[] = []
  try {
    // Existing members start together, because none of them serves before a majority runs.
    await allOf(places.filter(({ clusterPort }) => clusterPort !== 0).map(begin))
    for (const place of places) if (place.clusterPort === 0) await begin(place)
    for (const node of nodes.toSorted((a, b) => a.index - b.index)) shown.push(await node.addresses())
  } catch (error) {
    await stop()
    throw error
  }
  const [first] = shown
  if (first === undefined) throw new Error('no node was started')
  return { ...first, nodes: shown, stop }
}

async function placesOf({
  nodes = 1,
  port = 0,
  http = false,
  host = HOST,
  directory,
}: BrokerOptions): Promise<Place[]> {
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX) {
    throw new Error(`nodes must be a whole number from 1 to ${NODES_MAX}, not ${nodes}`)
  }
  const folder = resolve(directory ?? '/')
  const names = Array.from({ length: nodes }, (_, index) => `warren${index + 1}@${host}`)
  const ports = directory === undefined ? new Map<string, number>() : await clusterPorts(folder, names)
  return names.map((name, index) => {
    const httpPort = http === false ? 'none' : http === true || index > 0 ? 0 : http
    const clusterPort = ports.get(name) ?? 0
    return { index, name, port: index === 0 ? port : 0, httpPort, directory: join(folder, name), clusterPort }
  })
}

/**
 * The inter-node ports that the members have stored, by name. Throws if a member is not in `names`: the others might
 * wait for it forever.
 */
async function clusterPorts(folder: string, names: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const ports = new Map<string, number>()
  for (const name of names) {
    const identity = await readAnyIdentity(await NodeDisk.open(join(folder, name)))
    for (const contact of identity?.contacts ?? []) ports.set(contact.name, contact.clusterPort)
  }
  const left = [...ports.keys()].filter((name) => !names.includes(name))
  if (left.length === 0) return ports
  throw new Error(
    `${folder} holds a cluster of ${names.length + left.length} nodes: start it with that number of nodes`,
  )
}

/** Waits for the others when one has failed, so that all that have started can be stopped. */
async function allOf(starts: readonly Promise<void>[]): Promise<void> {
  for (const { status, ...rest } of await Promise.allSettled(starts)) {
    if (status === 'rejected' && 'reason' in rest) throw rest.reason
  }
}

/** A new node joins the cluster through `seed`. */
async function startNode(
  options: BrokerOptions,
  place: Place,
  cookie: Uint8Array,
  seed: string | undefined,
): Promise<StartedNode> {
  const { name, directory } = place
  const config = embeddedConfig(options, place)
  const names = new NodeNames()
  const logControl = new LogControl()
  const log = openLog({
    names,
    control: logControl,
    outputs: config.logOutputs,
    base: { node: name },
    sink: OUTPUT,
  })
  const loopMonitor = new LoopMonitor(log)
  const files = options.directory === undefined ? inMemory() : await onDisk(directory, log)
  const dependencies = { config, cookie, tls: undefined, log, logControl, names, loopMonitor, onEnd: () => undefined }
  const node = await openNode({ ...dependencies, ...files })
  const stop = async (): Promise<void> => {
    await node.runtime.stopApp()
    await node.close()
    loopMonitor.stop()
  }
  try {
    await start(node, config, seed)
  } catch (error) {
    await stop()
    throw error
  }
  const addresses = () => addressesOf(node, config, options, place)
  return { index: place.index, name: `${name}:${node.clusterPort}`, addresses, stop }
}

async function addressesOf(
  { runtime }: OpenNode,
  config: Config,
  options: BrokerOptions,
  { httpPort }: Place,
): Promise<BrokerNode> {
  while (runtime.awaited !== undefined && config.targetClusterSize <= (options.nodes ?? 1)) await sleep(SERVING_POLL_MS)
  if (runtime.awaited !== undefined) throw new Error(`${config.nodeName} is ${runtime.awaited}: start that many nodes`)
  if (runtime.app() === undefined) throw new Error(`${config.nodeName} has stopped; the option log shows the reason`)
  const { listeners } = runtime.snapshot()
  const portOf = (protocol: string): number => listeners.find((listener) => listener.protocol === protocol)?.port ?? 0
  const login = `${encodeURIComponent(config.defaultUser)}:${encodeURIComponent(config.defaultPassword)}`
  const host = options.host ?? HOST
  return {
    url: `amqp://${login}@${host}:${portOf('amqp')}`,
    port: portOf('amqp'),
    httpUrl: httpPort === 'none' ? undefined : `http://${host}:${portOf('http')}`,
    urls: protocolUrls(config, host, portOf),
  }
}

function protocolUrls({ pluginListeners }: Config, host: string, portOf: (name: string) => number): BrokerNode['urls'] {
  const urls = Object.entries(URL_SCHEMES).flatMap(([name, scheme]) => {
    const port = portOf(scheme === 'ws' ? `http/${name}` : name)
    const listener = pluginListeners.find(({ plugin }) => plugin === `rabbitmq_${name.replace('-', '_')}`)
    return port === 0 ? [] : [[name, `${scheme}://${host}:${port}${listener?.webSocket?.path ?? ''}`]]
  })
  return Object.fromEntries(urls)
}

async function start(node: OpenNode, { nodeName }: Config, seed: string | undefined): Promise<void> {
  if (seed !== undefined && node.runtime.isBlank) {
    const joined = await node.runtime.joinCluster(seed as Config['nodeName'], 'disc') // `startNode` built this name.
    if (!joined.ok) throw new Error(`${nodeName} could not join ${seed}: ${joined.error.kind}`)
  }
  const started = await node.start()
  if (!started.ok) throw new Error(startRefusalText(started.error, nodeName))
}

type NodeFiles = { readonly disk: Disk } & Pick<IdentityFiles, 'wipe' | 'forgetRaft'>

function inMemory(): NodeFiles {
  const disk = new MemoryDisk()
  return {
    disk,
    wipe: async () => disk.clear([IDENTITY_FILE]),
    forgetRaft: () => disk.removeDirectory(RAFT),
  }
}

async function onDisk(directory: string, log: Log): Promise<NodeFiles> {
  const disk = await NodeDisk.open(directory, log)
  return { disk, ...removals(disk) }
}

/** The file name under which errors in `settings` are reported. */
const FILE = 'settings'

/** Builds the configuration without reading the machine's files or variables. Throws with one sentence per problem. */
function embeddedConfig(
  { host = HOST, settings = {}, log = 'silent', protocols = [] }: BrokerOptions,
  { name, port, httpPort, directory, clusterPort }: Place,
): Config {
  const unknown = protocols.find((protocol) => !Object.hasOwn(URL_SCHEMES, protocol))
  if (unknown !== undefined)
    throw new Error(`protocols must be among ${Object.keys(URL_SCHEMES).join(', ')}, not ${unknown}`)
  if (Number(settings['nodes_per_machine'] ?? 1) !== 1)
    throw new Error('nodes_per_machine starts processes, so startBroker does not support it; use the option nodes')
  const flags = {
    name,
    config: FILE,
    'data-dir': directory,
    'cookie-file': `${directory}/cookie`,
    'log-level': log === 'silent' ? 'none' : log,
    'amqp-port': port,
    'amqp-host': host,
    'cluster-port': clusterPort,
    'cluster-host': host,
    'http-port': httpPort,
    'http-host': host,
    'metrics-port': 'none',
    ...Object.fromEntries(protocols.map((protocol) => [`${protocol}-port`, 0])),
  }
  // The host program decides how its cores are used.
  const lines = Object.entries({ io_threads: 0, ...settings }).map(([key, value]) => `${key} = ${value}\n`)
  const loaded = loadConfig({
    argv: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, String(value)]),
    environment: {},
    hostName: 'localhost',
    homeDirectory: undefined,
    workingDirectory: '/',
    memoryBytes: memoryBytes(),
    readFile: (file) =>
      file.endsWith(FILE) ? ok(lines.join('')) : { ...fail('ENOENT: there is no such file'), code: 'ENOENT' },
  })
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error('the settings did not produce a configuration')
  return loaded.value.config
}

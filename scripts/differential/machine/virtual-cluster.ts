// One version's simulated cluster with that version's default configuration and client listeners, and its operator.
import type { Config } from '@warren/config'
import { assertNever, fail, ok, present, SILENT_LOG } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { SimCluster, SimNode, World } from '@warren/sim'
import type { Fault, Protocol } from '../script.ts'
import type { VersionModules } from './version-modules.ts'
import { VirtualNetwork } from './virtual-network.ts'
import { sleep } from './virtual-time.ts'

const FIRST_PORTS: Readonly<Record<Protocol, number>> = {
  amqp: 5000,
  amqp10: 5000,
  mqtt: 5100,
  stomp: 5200,
  stream: 5300,
}
const CONFIG_FILE = '/differential.conf'
const MEMORY_BYTES = 4 * 2 ** 30
/** The simulator's own window is so small that every burst fills it. */
const LANE_WINDOW_BYTES = 2 ** 20
const LANE_RECONNECT_MS = 100
/** As in the supervisor of a node group. */
const LAST_RECORDS_MS = 250
/** The other nodes notice meanwhile that the process has ended. */
const REBOOT_MS = 3_000
const POLL_MS = 100
const PAUSE_STEP_MS = 20
/** The additional nodes of node 1 have the numbers 11, 21 and so on. */
const GROUP_STRIDE = 10

/** Nodes are numbered from 1. */
export function portOf(protocol: Protocol, node: number): number {
  return FIRST_PORTS[protocol] + node
}

export class VirtualCluster {
  readonly network: VirtualNetwork
  readonly #version: VersionModules
  readonly #cluster: SimCluster
  /** The nodes of each machine, beginning with its first node. */
  readonly #machines: SimNode[][] = []
  #hasAlarm = false

  constructor(version: VersionModules, world: World) {
    const { partitionHandling, netTicktimeSeconds, unreachableNodeTimeoutSeconds } = defaultConfig(version, 1)
    this.#version = version
    this.network = new VirtualNetwork(world)
    this.#cluster = new version.SimCluster(world, {
      partitionHandling,
      heartbeatMs: (netTicktimeSeconds * 1000) / 4,
      hasOneHistory: true,
      cluster: { unreachableTimeoutMs: unreachableNodeTimeoutSeconds * 1000 },
    })
    this.#cluster.fabric.lanes.windowBytes = LANE_WINDOW_BYTES
    this.#cluster.fabric.reconnectMs = LANE_RECONNECT_MS
  }

  async form(size: number, nodesPerMachine = 1): Promise<void> {
    this.network.install()
    for (let number = 1; number <= size; number += 1) {
      const machine: SimNode[] = []
      const numbers = Array.from({ length: nodesPerMachine }, (_, index) => number + index * GROUP_STRIDE)
      this.#machines.push(machine)
      for (const each of numbers) {
        this.#addNode(each, machine).start()
        await this.serving()
      }
      for (const port of nodesPerMachine > 1 ? Object.values(FIRST_PORTS) : [])
        this.network.shared.set(
          port + number,
          numbers.map((each) => port + each),
        )
    }
  }

  /** Resolves when all nodes serve clients. */
  async serving(): Promise<void> {
    while (!this.#cluster.areServing()) await sleep(POLL_MS)
  }

  /** The fields are those of the metadata command, with plain strings for its names. */
  propose(kind: Command['kind'], fields: object): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#cluster.metadata.propose({ kind, ...fields } as Command, (outcome) =>
        outcome.ok ? resolve() : reject(new Error(`${kind} failed: ${JSON.stringify(outcome.error)}`)),
      ),
    )
  }

  setAlarm(isRaised: boolean): void {
    this.#hasAlarm = isRaised
    for (const { process, broker } of this.#cluster.hosts) process.run(() => broker.setAlarm('disk', isRaised))
  }

  /** Returns the function that ends the fault. The pause of a disk ends by itself, after `seconds`. */
  inject(fault: Fault, seconds: number): () => void {
    const end = this.#begin(fault, seconds)
    if (fault.endsInCrash !== true) return end
    return () => {
      const start = this.#begin({ ...fault, kind: 'crash' }, 0)
      end()
      void sleep(REBOOT_MS).then(start)
    }
  }

  /** Reports each queue that a declaration replaces, as opposed to one that is deleted and later declared again. */
  onReplaced(listener: (name: string) => void): void {
    const { metadata } = this.#cluster
    const readUids = () => new Map(Array.from(metadata.committed.queues(), ({ name, uid }) => [name, uid]))
    let uids = readUids()
    metadata.onCommitted(({ kind }) => {
      const before = uids
      uids = readUids()
      if (kind !== 'declareQueue') return
      for (const [name, uid] of uids) if (uid !== (before.get(name) ?? uid)) listener(name)
    })
  }

  #begin({ kind, node: number }: Fault, seconds: number): () => void {
    const nodes = present(this.#machines[number - 1])
    const onAll = (act: (node: SimNode) => void): void => {
      for (const node of nodes) act(node)
    }
    switch (kind) {
      case 'stall':
        onAll((node) => node.process.stop())
        return () => onAll((node) => node.process.resume())
      case 'partition':
        this.#cluster.isolate(nodes.map(({ id }) => id))
        return () => this.#cluster.network.healAll()
      case 'restart':
        return restart(nodes)
      case 'crash':
        onAll((node) => node.crash())
        return () => onAll((node) => node.start())
      case 'diskPause':
        void pauseDisks(nodes, seconds * 1000)
        return () => {}
      default:
        return assertNever(kind)
    }
  }

  #addNode(number: number, machine: SimNode[]): SimNode {
    const { ClientListeners, ListenerTable, PreLoginLimiter, ...version } = this.#version
    const config = defaultConfig(this.#version, number)
    const [first] = this.#machines.flat()
    const [firstNode] = machine
    let closeListeners = (): void => {}
    const node: SimNode = this.#cluster.add(`node${number}`, {
      ...(firstNode === undefined ? { role: 'disc' } : { role: 'ram', firstNode }),
      seed: first && (() => first.peer),
      hooks: {
        featureFlags: version.FEATURE_FLAG_NAMES,
        configure: (options) => ({
          ...options,
          cluster: { ...options.cluster, proposalFilters: version.proposalFiltersOf(config, () => undefined) },
          messageLog: { ...options.messageLog, memoryBytes: config.messageMemoryBytes },
          streams: {},
        }),
        brokerOptions: () => ({ config: version.brokerConfig(config) }) as BrokerOptions,
        onServing: ({ broker, fence }) => {
          const rows = new ListenerTable(config, new Map()).rows(config.pluginListeners.filter(isPlain))
          const preLoginLimiter = new PreLoginLimiter(config.preLoginLimits)
          const shared = { broker, fence: present(fence), log: SILENT_LOG, preLoginLimiter, proxyTimeoutMs: undefined }
          const listeners = new ClientListeners(rows, { ...shared, heldCloses: { count: 0 } })
          closeListeners = () => listeners.close('stopped')
          if (this.#hasAlarm) broker.setAlarm('disk', true)
          void listeners.open()
        },
        onEnded: () => closeListeners(),
        onCrashed: () => this.network.processEnded(node),
      },
    })
    node.process.jumpClock(Date.now() - node.process.wallMs()) // The clocks are synchronised.
    for (const firstPort of Object.values(FIRST_PORTS)) this.network.owners.set(firstPort + number, node)
    machine.push(node)
    return node
  }
}

/** Delays each operation until the end of the pause. */
async function pauseDisks(nodes: readonly SimNode[], pauseMs: number): Promise<void> {
  for (const endMs = Date.now() + pauseMs; Date.now() < endMs; await sleep(PAUSE_STEP_MS)) {
    for (const node of nodes) node.slowDisk(endMs - Date.now())
  }
  for (const node of nodes) node.slowDisk(0)
}

/** As on a real machine, all clients are disconnected first, and the node with the vote stops last. */
function restart(nodes: readonly SimNode[]): () => void {
  const [first, ...additional] = nodes
  const stop = (node: SimNode): Promise<void> => new Promise((stopped) => node.stopApp(async () => stopped()))
  if (additional.length === 0) {
    void stop(present(first))
    return () => first?.startApp()
  }
  const closeClients = ({ application }: SimNode): Promise<void> =>
    new Promise((closed) => {
      const { listeners, broker } = present(application)
      listeners.close('stopped')
      broker.stopClients(closed)
    })
  const stopped = Promise.all(nodes.map(closeClients))
    .then(() => sleep(LAST_RECORDS_MS))
    .then(() => Promise.all(additional.map(stop)))
    .then(() => stop(present(first)))
  return () =>
    void stopped.then(() => {
      for (const node of nodes) node.startApp()
    })
}

/** The simulator supplies the options that a hook omits. */
type BrokerOptions = ReturnType<NonNullable<Parameters<SimCluster['form']>[0]['brokerOptions']>>

function isPlain({ webSocket, usesClientTls }: Config['pluginListeners'][number]): boolean {
  return webSocket === undefined && !usesClientTls
}

function defaultConfig({ loadConfig }: VersionModules, node: number): Config {
  const protocols = ['amqp', 'mqtt', 'stomp', 'stream'] as const
  const ports = protocols.flatMap((protocol) => [`--${protocol}-port`, String(portOf(protocol, node))])
  const loaded = loadConfig({
    argv: ['--config', CONFIG_FILE, '--data-dir', '/data', '--cookie-file', '/cookie', ...ports],
    environment: {},
    hostName: `node${node}`,
    homeDirectory: undefined,
    workingDirectory: '/',
    memoryBytes: MEMORY_BYTES,
    readFile: (file) => (file === CONFIG_FILE ? ok('') : { ...fail('ENOENT: there is no such file'), code: 'ENOENT' }),
  })
  if (!loaded.ok || loaded.value.kind !== 'config') throw new Error(`invalid configuration: ${JSON.stringify(loaded)}`)
  return loaded.value.config
}
